// Prints the built-ins of the Node that runs it, as a JSON list: "Iterator" for a global,
// "Promise.try" for a static member, ".union" for a method, and "node:fs.globSync" for an export.

import { builtinModules, createRequire } from "node:module";

const require = createRequire(import.meta.url);
const names = [];
for (const name of Object.getOwnPropertyNames(globalThis)) {
  names.push(name);
  const value = globalThis[name];
  if (Object(value) !== value || value === globalThis) continue;
  for (const member of Object.getOwnPropertyNames(value)) names.push(`${name}.${member}`);
  for (const method of Object.getOwnPropertyNames(value.prototype ?? {})) names.push(`.${method}`);
}
for (const name of builtinModules) {
  const specifier = name.startsWith("node:") ? name : `node:${name}`;
  names.push(specifier);
  for (const member of Object.keys(require(specifier))) names.push(`${specifier}.${member}`);
}
for (const member of Object.keys(import.meta)) names.push(`import.meta.${member}`);
process.stdout.write(JSON.stringify(names));
