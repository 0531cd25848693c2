// guard.generated.ts is committed, so that the demo needs no Solidity compiler.
import { expect, test } from "vitest";
import { compileWithKit } from "../testing/compile-kit.ts";

test("the committed build of the guard is what its source compiles to", async () => {
  const { QuorateGuard, GuardedPayout, MockQuorateRecorder } = compileWithKit(`
    import "contracts/examples/GuardedPayout.sol";
    import "contracts/MockQuorateRecorder.sol";`);
  const abiOf = (name, abi) => `
export const ${name}Abi = [
${abi.map((item) => `  ${JSON.stringify(item)},`).join("\n")}
] as const;
`;
  const bytecodeOf = (name, { bytecode }) => `
export const ${name}Bytecode: \`0x\${string}\` =
  "${bytecode}";
`;
  const inherited = new Set(QuorateGuard.abi.map((item) => JSON.stringify(item)));
  const added = GuardedPayout.abi.filter((item) => !inherited.has(JSON.stringify(item)));
  await expect(
    [
      '// Generated from contracts/. Do not edit: run "npm test -- guard-build -u".\n',
      abiOf("guard", QuorateGuard.abi),
      "\n/** What GuardedPayout adds to `guardAbi`. */",
      abiOf("guardedPayout", added),
      bytecodeOf("guardedPayout", GuardedPayout),
      abiOf("mockRecorder", MockQuorateRecorder.abi),
      bytecodeOf("mockRecorder", MockQuorateRecorder),
    ].join(""),
  ).toMatchFileSnapshot("guard.generated.ts");
});
