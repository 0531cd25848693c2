import { certifiedBatch, valueOf } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type ClaimsProcess, ClaimsStage, SETTLE_MS } from "../testing/claims-world.ts";
import { nextOf, tx } from "../testing/node-world.ts";

const HOUR_MS = 3_600_000;

let stage: ClaimsStage;
let submitter: ClaimsProcess;

beforeEach(async () => {
  stage = await ClaimsStage.open();
  submitter = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7, null]);
  await stage.world.clock.advance(SETTLE_MS + 50);
  expect(await stage.status("tx")).toBe("SUBMITTED");
});
afterEach(() => stage.close());

/** Puts as many charters in force, one after the other: of the last two each counts. */
async function replaceCharter(times: number): Promise<void> {
  let cluster = stage.world.cluster;
  for (let i = 0; i < times; i++) {
    cluster = nextOf(cluster, {});
    await stage.world.advance(cluster);
  }
}

/** The contract is seen to hold nothing of what is queued. */
async function lookAtContract(): Promise<void> {
  const { submissions } = await stage.submissions.list({ after: null, limit: 10 });
  submitter.expired.noteUnrecorded(submissions, 9n);
}

test("what was claimed under a charter that counts no more is aborted for good, after an hour in which nobody signed it", async () => {
  await replaceCharter(2);
  await lookAtContract();
  await stage.world.clock.advance(HOUR_MS - 60_000);
  expect(await stage.status("tx")).toBe("SUBMITTED");
  await stage.world.clock.advance(3 * 60_000);
  expect(await stage.world.snapshot("tx")).toMatchObject({
    status: "ABORTED_BYZANTINE",
    claim: null,
    record: { reason: "QUORUM_UNREACHABLE" },
  });
  expect((await stage.submissions.get(tx("tx")))?.state).toBe("ABORTED");
  expect(await stage.submissions.peekAborted(10)).toEqual(["tx"]);
});

test("it stays while its charter counts", async () => {
  await replaceCharter(1);
  await lookAtContract();
  await stage.world.clock.advance(2 * HOUR_MS);
  expect(await stage.status("tx")).toBe("SUBMITTED");
});

test("it stays when trustees who had signed it sign it again within the hour", async () => {
  await replaceCharter(2);
  await lookAtContract();
  const { certificate } = certifiedBatch([{ txId: tx("tx"), value: valueOf(7) }]);
  await stage.submissions.certify(stage.lease, certificate);
  await lookAtContract();
  await stage.world.clock.advance(2 * HOUR_MS);
  expect(await stage.status("tx")).toBe("SUBMITTED");
});
