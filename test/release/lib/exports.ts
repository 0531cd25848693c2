import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAst } from "rolldown/parseAst";

/** Each package's exported values and types, with the arguments of functions and the members of classes. */
export function* exportsOf(root: string): Iterable<string> {
  for (const manifest of globSync("packages/*/package.json", { cwd: root })) {
    const { name, exports = {} } = JSON.parse(readFileSync(join(root, manifest), "utf8"));
    for (const [entry, targets] of Object.entries(exports)) {
      const file = join(root, dirname(manifest), targets["@quorate/source"] ?? targets);
      for (const [exported, declaration] of declarationsIn(file, root))
        yield* describe(`export ${join(name, entry)} ${exported}`, declaration);
    }
  }
}

/** By exported name. A declaration is undefined where it lies outside the repository. */
function declarationsIn(file: string, root: string) {
  const found = new Map();
  for (const statement of parseAst(readFileSync(file, "utf8"), { lang: "ts" }).body) {
    if (statement.type !== "ExportNamedDeclaration") continue;
    const { declaration, specifiers, source } = statement;
    if (declaration?.id) found.set(declaration.id.name, declaration);
    for (const { id, init } of declaration?.declarations ?? []) found.set(id.name, init);
    const originFile = source && resolve(source.value, file, root);
    const origin = originFile ? declarationsIn(originFile, root) : null;
    for (const { local, exported } of specifiers) found.set(exported.name, origin?.get(local.name));
  }
  return found;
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
