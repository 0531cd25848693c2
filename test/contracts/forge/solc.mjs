#!/usr/bin/env node
// Gives solc-js the command line that Forge expects, so that Forge downloads no compiler.
import { createRequire } from "node:module";
import { text } from "node:stream/consumers";

const require = createRequire(new URL("../../../packages/evm/", import.meta.url));
if (process.argv.includes("--version"))
  process.stdout.write(`Version: ${require("solc/package.json").version}+commit.0\n`);
else process.stdout.write(require("solc").compile(await text(process.stdin)));
