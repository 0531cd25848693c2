// stand-ins.generated.ts is committed, so that the commands need no Solidity compiler.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { compileWithKit } from "../testing/compile-kit.ts";

/** A creation code without a constructor ends in RETURN and INVALID, and the runtime code follows. */
const runtimeCodeOf = ({ bytecode }) => `0x${bytecode.slice(bytecode.indexOf("f3fe") + 4)}`;

test("the committed code of the stand-ins is what their source compiles to", async () => {
  const source = new URL("../../../contracts/StandIns.sol", import.meta.url);
  const built = compileWithKit(readFileSync(source, "utf8"));
  await expect(`// Generated from contracts/StandIns.sol. Do not edit: run "npm test -- stand-ins-build -u".

export const tokenStandInCode: \`0x\${string}\` =
  "${runtimeCodeOf(built.TokenStandIn)}";

export const recorderStandInCode: \`0x\${string}\` =
  "${runtimeCodeOf(built.RecorderStandIn)}";

export const creatorStandInCode: \`0x\${string}\` =
  "${runtimeCodeOf(built.CreatorStandIn)}";
`).toMatchFileSnapshot("stand-ins.generated.ts");
});
