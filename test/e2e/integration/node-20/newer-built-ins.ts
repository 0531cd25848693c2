import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { parseSync, Visitor } from "rolldown/utils";

const MAKES_ITERATOR = /^(?:keys|values|entries|matchAll)$/;

function builtInsOf(node: string): Set<string> {
  const program = join(import.meta.dirname, "list-built-ins.mjs");
  return new Set(JSON.parse(execFileSync(node, ["--no-warnings", program], { encoding: "utf8" })));
}

/** The built-ins that the running Node has and an older Node lacks. Both are asked, so no list is kept. */
export function builtInsMissingIn(oldNode: string): Set<string> {
  const missing = builtInsOf(process.execPath).difference(builtInsOf(oldNode));
  // Arrays have methods of the same names, so these are told apart by their receiver.
  if (missing.has("Iterator"))
    for (const helper of Object.getOwnPropertyNames(Iterator.prototype))
      missing.add(`iterator.${helper}`);
  return missing;
}

/**
 * The names in a bundle that may be built-ins, in the notation of list-built-ins.mjs.
 * It knows no types, so it misses `map` on an iterator that is stored in a variable.
 */
export function namesUsedIn(code: string): Set<string> {
  const used = new Set<string>();
  const namespaces = new Map<string, string>();
  new Visitor({
    ImportDeclaration({ source, specifiers }) {
      used.add(source.value);
      for (const { imported, local } of specifiers)
        if (imported) used.add(`${source.value}.${imported.name}`);
        else namespaces.set(local.name, source.value);
    },
    VariableDeclarator({ id, init }) {
      if (init?.callee?.name !== "require") return;
      const specifier = init.arguments[0].value;
      used.add(specifier);
      namespaces.set(id.name, specifier);
    },
    MemberExpression({ object, property, computed }) {
      if (computed) return;
      const owner = object.type === "MetaProperty" ? "import.meta" : object.name;
      if (owner !== undefined)
        used.add(owner).add(`${namespaces.get(owner) ?? owner}.${property.name}`);
      if (isIterator(object)) used.add(`iterator.${property.name}`);
    },
    CallExpression({ callee }) {
      if (callee.type === "Identifier") used.add(callee.name);
      else if (callee.property?.type === "Identifier") used.add(`.${callee.property.name}`);
    },
    NewExpression({ callee }) {
      used.add(callee.name);
    },
  }).visit(parseSync("module.mjs", code).program);
  return used;
}

function isIterator({ type, callee }): boolean {
  if (type !== "CallExpression" || callee.type !== "MemberExpression") return false;
  return callee.object.name !== "Object" && MAKES_ITERATOR.test(callee.property.name);
}
