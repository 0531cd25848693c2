import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAst } from "rolldown/parseAst";

/** The entries of all packages, with the folder of each below `packages`. */
export function* entriesOf(root: string) {
  for (const manifest of globSync("*/package.json", { cwd: join(root, "packages") }).toSorted()) {
    const { name, exports = {} } = JSON.parse(
      readFileSync(join(root, "packages", manifest), "utf8"),
    );
    for (const [entry, targets] of Object.entries(exports))
      yield { specifier: join(name, entry), folder: dirname(manifest), targets };
  }
  if (existsSync(join(root, "packages", KIT.folder, KIT.targets["@quorate/source"]))) yield KIT;
}

/** The bundler makes this entry of the installed package. Release 0.1.0 lacks it. */
const KIT = {
  specifier: "quorate/consumer",
  folder: "chain-evm",
  targets: { "@quorate/source": "src/consumer/kit.ts", types: "dist/consumer/kit.d.ts" },
};

/** Such an entry is for Quorate's own packages, and offers nothing. */
export const isInternal = (specifier: string): boolean => /\/internal(\/|$)/.test(specifier);

/** The offered values and types, with the arguments of functions and the members of classes. */
export function* exportsOf(root: string): Iterable<string> {
  for (const { specifier, folder, targets } of entriesOf(root)) {
    if (isInternal(specifier)) continue;
    const file = join(root, "packages", folder, targets["@quorate/source"] ?? targets);
    for (const [exported, declaration] of declarationsIn(file, root))
      yield* describe(`export ${specifier} ${exported}`, declaration);
  }
}

/** By exported name. A declaration is undefined where it lies outside the repository. */
function declarationsIn(file: string, root: string) {
  const found = new Map();
  for (const statement of statementsIn(file)) {
    if (statement.type !== "ExportNamedDeclaration") continue;
    const { declaration, specifiers, source } = statement;
    if (declaration?.id) found.set(declaration.id.name, withInherited(declaration, file, root));
    for (const { id, init } of declaration?.declarations ?? []) found.set(id.name, init);
    const originFile = source && resolve(source.value, file, root);
    const origin = originFile ? declarationsIn(originFile, root) : null;
    for (const { local, exported } of specifiers) found.set(exported.name, origin?.get(local.name));
  }
  return found;
}

const statementsIn = (file: string) => parseAst(readFileSync(file, "utf8"), { lang: "ts" }).body;

/** A class, with the members that it inherits from a class of another file. */
function withInherited(declaration, file: string, root: string) {
  const name = declaration.superClass?.name;
  if (name === undefined) return declaration;
  const imported = statementsIn(file).find(
    ({ type, specifiers }) =>
      type === "ImportDeclaration" && specifiers.some(({ local }) => local.name === name),
  );
  const parentFile = imported && resolve(imported.source.value, file, root);
  const parent = parentFile ? declarationsIn(parentFile, root).get(name) : undefined;
  const own = declaration.body.body;
  const isOverridden = ({ key }) => own.some((member) => member.key?.name === key?.name);
  const inherited = (parent?.body.body ?? []).filter((member) => !isOverridden(member));
  return { ...declaration, body: { body: [...own, ...inherited] } };
}

/** Follows a re-export into another package too, so that what moves there stays guarded. */
function resolve(specifier: string, from: string, root: string): string | null {
  if (specifier.startsWith(".")) return join(dirname(from), specifier);
  const [scope, name, ...entry] = specifier.split("/");
  if (scope !== "@quorate") return null;
  const folder = join(root, "packages", name);
  const { exports } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return join(folder, exports[[".", ...entry].join("/")]["@quorate/source"]);
}

function* describe(subject: string, declaration): Iterable<string> {
  yield subject;
  for (const [i, { type, optional }] of (declaration?.params ?? []).entries()) {
    yield `${subject} argument ${i + 1}`;
    const mayBeLeftOut = optional || type === "AssignmentPattern" || type === "RestElement";
    if (!mayBeLeftOut) yield `${subject} requires argument ${i + 1}`;
  }
  if (declaration?.type !== "ClassDeclaration") return;
  for (const { key, value, accessibility } of declaration.body.body)
    if (key?.type === "Identifier" && accessibility !== "private")
      yield* describe(`${subject}.${key.name}`, value);
}
