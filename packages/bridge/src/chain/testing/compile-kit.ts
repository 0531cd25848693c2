import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import solc from "solc";

const ROOT = join(import.meta.dirname, "../../../../..");

/** The import of the payout contracts with a basic guard, which are not among the users' files. */
export const BASIC_PAYOUTS = 'import "packages/bridge/contracts/BasicPayouts.sol";';

/**
 * Compiles a source that imports from "contracts/" and "@openzeppelin/". Returns all its contracts
 * by name. `edit` may change the text of each imported file.
 */
export function compileWithKit(
  body: string,
  { optimize = true, evmVersion = "london", edit = (text) => text } = {},
) {
  const content = `// SPDX-License-Identifier: Apache-2.0\npragma solidity ^0.8.20;\n${body}`;
  const settings = {
    optimizer: { enabled: optimize },
    evmVersion,
    metadata: { appendCBOR: false },
    outputSelection: { "*": { "*": ["abi", "evm.bytecode.object"] } },
  };
  const input = { language: "Solidity", sources: { "Main.sol": { content } }, settings };
  const load = (path) => {
    if (!/^(@openzeppelin\/|packages\/(evm|bridge)\/)?contracts\//.test(path))
      return { error: "users don't have it" };
    const file = join(ROOT, path.startsWith("@") ? "node_modules" : "", path);
    return { contents: edit(readFileSync(file, "utf8")) };
  };
  const { errors = [], contracts } = JSON.parse(
    solc.compile(JSON.stringify(input), { import: load }),
  );
  // Warnings too: users would see them in each of their builds.
  assert.equal(errors.map((error) => error.formattedMessage).join("\n"), "");
  return Object.fromEntries(
    Object.values(contracts)
      .flatMap((file) => Object.entries(file))
      .map(([name, { abi, evm }]) => [name, { abi, bytecode: `0x${evm.bytecode.object}` }]),
  );
}
