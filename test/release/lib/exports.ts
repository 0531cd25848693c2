import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAst } from "rolldown/parseAst";

/** Each package's exported values and types, with the arguments of functions and the members of classes. */
export function* exportsOf(root: string): Iterable<string> {
  for (const manifest of globSync("packages/*/package.json", { cwd: root })) {
    const { name, exports = {} } = JSON.parse(readFileSync(join(root, manifest), "utf8"));
    for (const [entry, targets] of Object.entries(exports)) {
      const file = join(root, dirname(manifest), targets["@quorate/source"] ?? targets);
      for (const [exported, declaration] of declarationsIn(file))
        yield* describe(`export ${join(name, entry)} ${exported}`, declaration);
    }
  }
}

/** By exported name. A declaration is undefined where it lies in another package. */
function declarationsIn(file: string) {
  const found = new Map();
  for (const statement of parseAst(readFileSync(file, "utf8"), { lang: "ts" }).body) {
    if (statement.type !== "ExportNamedDeclaration") continue;
    const { declaration, specifiers, source } = statement;
    if (declaration?.id) found.set(declaration.id.name, declaration);
    for (const { id, init } of declaration?.declarations ?? []) found.set(id.name, init);
    const origin = source?.value.startsWith(".")
      ? declarationsIn(join(dirname(file), source.value))
      : null;
    for (const { local, exported } of specifiers) found.set(exported.name, origin?.get(local.name));
  }
  return found;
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
