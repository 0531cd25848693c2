import { expect, test } from "vitest";
import { compileWithKit } from "../../../packages/bridge/src/chain/testing/compile-kit.ts";
import { PASSED, runInvariants } from "../forge/forge.ts";

type Edit = readonly [text: string, instead: string];

function runWith(edits: readonly Edit[]): Promise<string> {
  const { ListPayout } = compileWithKit('import "contracts/examples/ListPayout.sol";', {
    evmVersion: "cancun",
    edit: (source) => edits.reduce((text, edit) => text.replace(...edit), source),
  });
  return runInvariants(import.meta.dirname, ListPayout.bytecode);
}

test("no row is paid twice, and no name pays more than its budget", async () => {
  expect(await runWith([])).toContain(PASSED);
});

const PAID_TWICE = "a row was paid twice";
const OVER_BUDGET = "a name paid more than its budget";

test.for<[fault: string, failure: string, ...edits: Edit[]]>([
  ["a row is not marked", PAID_TWICE, ["isSpent[key] = true", "isSpent[key] = false"]],
  ["the leaf is spent, and not the key", PAID_TWICE, ["key = bytes32(row)", "key = leaf"]],
  ["a claim leaves the budget whole", OVER_BUDGET, ["budget.left -= uint152(amount);", ""]],
  ["a recovery leaves the budget whole", OVER_BUDGET, ["budgetOf[period].left = 0;", ""]],
  ["a token's fee is credited", OVER_BUDGET, ["toUint152(received)", "toUint152(amount)"]],
  [
    "the delay is halved",
    "before the delay",
    ["_now() + delaySeconds", "_now() + delaySeconds / 2"],
  ],
  [
    "cancelling does nothing",
    "a cancelled name paid",
    ["budgetOf[period].isCancelled = true;", ""],
  ],
  [
    "any proof passes",
    "a list other than",
    ["!MerkleProof.verify(proof, list.root, leaf)", "MerkleProof.processProof(proof, leaf) == 0"],
  ],
  [
    "a period can be opened again",
    "a pinned root has changed",
    ["Stage.Funded, Stage.Funded", "Stage.Funded, Stage.Delayed"],
    ["if (list.root != 0) revert AlreadyPinned(name);", ""],
  ],
  [
    "a cancelled budget can't be recovered",
    "funds are locked",
    ["Stage.Cancelled, Stage.Expired", "Stage.Expired, Stage.Expired"],
  ],
])("the invariants find a planted fault: %s", { tags: ["slow"] }, async ([, failure, ...edits]) => {
  expect(await runWith(edits)).toContain(failure);
});
