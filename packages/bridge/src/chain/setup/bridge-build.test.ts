// bridge.generated.ts is committed, so that the demo needs no Solidity compiler.
import { expect, test } from "vitest";
import { compileWithKit } from "../testing/compile-kit.ts";

test("the committed build of the example bridge is what its source compiles to", async () => {
  const { Vault, Payout } = compileWithKit(`
    import "contracts/examples/Vault.sol";
    import "contracts/examples/Payout.sol";`);
  const exportsOf = (name, { abi, bytecode }) => `
export const ${name}Abi = [
${abi.map((item) => `  ${JSON.stringify(item)},`).join("\n")}
] as const;

export const ${name}Bytecode: \`0x\${string}\` =
  "${bytecode}";
`;
  const header =
    '// Generated from contracts/examples. Do not edit: run "npm test -- bridge-build -u".\n';
  await expect(
    header + exportsOf("vault", Vault) + exportsOf("payout", Payout),
  ).toMatchFileSnapshot("bridge.generated.ts");
});
