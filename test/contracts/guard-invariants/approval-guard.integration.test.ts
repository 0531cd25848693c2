import { approvalPayoutBytecode } from "@quorate/bridge/chain";
import { expect, test } from "vitest";
import { compileWithKit } from "../../../packages/bridge/src/chain/testing/compile-kit.ts";
import { PASSED, runInvariants } from "../forge/forge.ts";

test("forgeries stay within the guarantee, and each deposit is paid exactly once", async () => {
  expect(await runInvariants(import.meta.dirname, approvalPayoutBytecode)).toContain(PASSED);
});

const THEFT = /forgeries took more/;
const PAID_TWICE = /paid twice|exactly once/;

test.for([
  [
    "one approval too few suffices",
    "count >= approvalsRequired",
    "count + 1 >= approvalsRequired",
    THEFT,
  ],
  ["a guardian can approve twice", " || approvals.bitmap & bit != 0", "", THEFT],
  ["new guardians inherit approvals", "++_guardianChanges;", "", THEFT],
  ["a replaced guardian can approve", "delete _bitOf[previous[i]];", "{}", THEFT],
  [
    "a settled KEY is not spent",
    "super.isSpent(key) || settledHashOf[key] != 0",
    "super.isSpent(key)",
    PAID_TWICE,
  ],
  ["a paid log can be settled", "paidHashOf[key] == logHash || ", "", PAID_TWICE],
])(
  "the invariants find a planted fault: %s",
  { tags: ["slow"] },
  async ([, text, instead, failure]) => {
    const { ApprovalPayout } = compileWithKit('import "contracts/examples/ApprovalPayout.sol";', {
      edit: (source) => source.replace(text, instead),
    });
    expect(await runInvariants(import.meta.dirname, ApprovalPayout.bytecode)).toMatch(failure);
  },
);
