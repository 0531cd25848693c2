// list-payout.generated.ts is committed, so that the demo needs no Solidity compiler.
import { expect, test } from "vitest";
import { compileWithKit } from "../testing/compile-kit.ts";

test("the committed build of the example list payout is what its source compiles to", async () => {
  const source = 'import "contracts/examples/ListPayout.sol";';
  const { abi, bytecode } = compileWithKit(source, { evmVersion: "cancun" }).ListPayout;
  await expect(`// Generated from contracts/examples. Do not edit: run "npm test -- list-payout-build -u".

export const listPayoutAbi = [
${abi.map((item) => `  ${JSON.stringify(item)},`).join("\n")}
] as const;

export const listPayoutBytecode: \`0x\${string}\` =
  "${bytecode}";
`).toMatchFileSnapshot("list-payout.generated.ts");
});
