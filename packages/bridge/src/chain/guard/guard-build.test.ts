// guard.generated.ts is committed, so that the demo needs no Solidity compiler.
import { expect, test } from "vitest";
import { BASIC_PAYOUTS, compileWithKit } from "../testing/compile-kit.ts";

test("the committed build of the guard is what its source compiles to", async () => {
  const { QuorateGuard, QuorateApprovalGuard, GuardedPayout, ApprovalPayout, MockQuorateRecorder } =
    compileWithKit(`
    import "contracts/examples/ApprovalPayout.sol";
    ${BASIC_PAYOUTS}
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
  const addedTo = (base, { abi }) => {
    const inherited = new Set(base.abi.map((item) => JSON.stringify(item)));
    return abi.filter((item) => !inherited.has(JSON.stringify(item)));
  };
  await expect(
    [
      '// Generated from contracts/. Do not edit: run "npm test -- guard-build -u".\n',
      abiOf("guard", QuorateGuard.abi),
      "\n/** What GuardedPayout adds to `guardAbi`. */",
      abiOf("guardedPayout", addedTo(QuorateGuard, GuardedPayout)),
      bytecodeOf("guardedPayout", GuardedPayout),
      "\n/** What QuorateApprovalGuard adds to `guardAbi`. */",
      abiOf("approvalGuard", addedTo(QuorateGuard, QuorateApprovalGuard)),
      "\n/** What ApprovalPayout adds to `guardAbi` and `approvalGuardAbi`. */",
      abiOf("approvalPayout", addedTo(QuorateApprovalGuard, ApprovalPayout)),
      bytecodeOf("approvalPayout", ApprovalPayout),
      abiOf("mockRecorder", MockQuorateRecorder.abi),
      bytecodeOf("mockRecorder", MockQuorateRecorder),
    ].join(""),
  ).toMatchFileSnapshot("guard.generated.ts");
});
