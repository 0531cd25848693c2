import { certifiedBatch } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ClaimsStage, SETTLE_MS } from "../testing/claims-world.ts";
import {
  CLUSTER,
  HOUR_MS,
  MINUTE_MS,
  nextOf,
  SEVEN,
  tx,
} from "../../../../engine/src/testing/fixtures.ts";

/** A claim, and so many charters after it: the last two count. The contract is seen to lack it. */
async function claimed(charters: number) {
  const stage = await ClaimsStage.open();
  const { expired } = await stage.start();
  await stage.votes("tx", "7777", SETTLE_MS + 50);
  for (let i = 0, under = CLUSTER; i < charters; i++) under = await stage.advance(nextOf(under));
  const lookAtContract = async () =>
    expired.noteUnrecorded([(await stage.row("tx")) ?? expect.fail("it is queued")], 9n);
  await lookAtContract();
  return { stage, lookAtContract };
}

test("what was claimed under a charter that counts no more is aborted for good, after an hour in which nobody signed it", async () => {
  const { stage } = await claimed(2);
  await stage.pass(HOUR_MS - MINUTE_MS);
  expect(await stage.status("tx")).toBe("SUBMITTED");
  await stage.pass(3 * MINUTE_MS);
  const ended = { status: "ABORTED_BYZANTINE", record: { reason: "QUORUM_UNREACHABLE" } };
  expect(await stage.snapshot("tx")).toMatchObject({ ...ended, claim: null });
  expect((await stage.row("tx"))?.state).toBe("ABORTED");
  expect(await stage.submissions.peekAborted(10)).toEqual(["tx"]);
});

test("it stays while its charter counts", async () => {
  const { stage } = await claimed(1);
  await stage.pass(2 * HOUR_MS);
  expect(await stage.status("tx")).toBe("SUBMITTED");
});

test("it stays when trustees who had signed it sign it again within the hour", async () => {
  const { stage, lookAtContract } = await claimed(2);
  const { certificate } = certifiedBatch([{ txId: tx("tx"), value: SEVEN }]);
  await stage.submissions.certify(stage.lease, certificate);
  await lookAtContract();
  await stage.pass(2 * HOUR_MS);
  expect(await stage.status("tx")).toBe("SUBMITTED");
});

test("it stays if it was final, and the chain has lost it", async () => {
  const { stage } = await claimed(2);
  const { submissions, lease } = stage;
  await submissions.markAlreadyRecorded(lease, tx("tx"), 5n);
  await submissions.reopen(lease, { reason: "a rollback", fromNonce: null, txIds: [tx("tx")] });
  await stage.pass(2 * HOUR_MS);
  expect([await stage.status("tx"), (await stage.row("tx"))?.state]).toEqual([
    "SUBMITTED",
    "QUEUED",
  ]);
});
