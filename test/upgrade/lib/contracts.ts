// The lines of a release's surface that the Solidity compiler derives.

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { textOf } from "./checkout.ts";
import { findModule } from "./releases.ts";
import { abiOf, digestOf } from "./shipped-files.ts";

/**
 * Each contract's ABI and storage layout, including what it inherits. Each is one line, so an
 * addition fails too: it could collide with a function or move a variable of a user's subclass.
 * @param edit changes each source before it is compiled
 */
export function* contractsOf(root: string, edit = (text: string) => text): Iterable<string> {
  const solc = createRequire(findModule(root, "evm/src/index.ts"))("solc");
  const files = globSync("contracts/**/*.sol", { cwd: root });
  const input = {
    language: "Solidity",
    sources: Object.fromEntries(files.map((file) => [file, { content: edit(textOf(root, file)) }])),
    settings: { outputSelection: { "*": { "*": ["abi", "storageLayout"] } } },
  };
  const load = (path: string) => ({ contents: textOf(root, join("node_modules", path)) });
  const { contracts, errors = [] } = JSON.parse(
    solc.compile(JSON.stringify(input), { import: load }),
  );
  assert.ok(contracts, errors.map((error) => error.formattedMessage).join("\n"));
  for (const file of files)
    for (const [name, { abi, storageLayout }] of Object.entries(contracts[file] ?? {})) {
      const items = [...abiOf(name, abi)].toSorted();
      const layout = layoutOf(storageLayout.storage, storageLayout.types);
      yield `contract ${file} ${name} has the ABI ${digestOf(JSON.stringify(items))}`;
      yield `contract ${file} ${name} has the storage layout ${digestOf(JSON.stringify(layout))}`;
    }
}

/** Expands each variable's type, because the compiler's type ids change with any edit. */
function layoutOf(variables, types): unknown[] {
  const expand = (id: string): unknown[] => {
    const { label, numberOfBytes, members = [], key, value, base } = types[id];
    const parts = [key, value, base].filter(Boolean).map(expand);
    return [label, numberOfBytes, parts, layoutOf(members, types)];
  };
  return variables.map(({ label, slot, offset, type }) => [label, slot, offset, expand(type)]);
}
