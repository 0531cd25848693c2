import { validVotes, type VerifiedVote } from "@quorate/core";
import { ClaimsStage } from "@quorate/etcd-mode/submitter/testing";
import { vote } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { recordOf } from "../../shared/evidence/votes-say.ts";
import { CLUSTER, misSigned, nextOf, peek, votesOf } from "../../testing/fixtures.ts";

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

/** Opens "a" as any trustee could. */
async function plant(newVotes: readonly VerifiedVote[], { set } = CLUSTER): Promise<void> {
  const record = recordOf(await stage.snapshot("a"), set, null, stage.clock.nowMs());
  await stage.write("a", { record, newVotes });
  await stage.pass(10);
}

async function expectOutcome(voter: number, kind: string, under = CLUSTER): Promise<void> {
  const outcome = peek(stage.node.record("a", voter, 7, under));
  await stage.pass(20);
  expect(outcome.value()).toEqual({ kind });
}

/** Four trustees vote, one after the other: each is told that its vote is recorded, and it is. */
async function expectHeard(under = CLUSTER): Promise<void> {
  for (const voter of [3, 2, 1, 0]) await expectOutcome(voter, "RECORDED", under);
  const snapshot = await stage.snapshot("a");
  expect(validVotes(snapshot, under.set, under.verify)).toHaveLength(4);
  expect([snapshot.status, snapshot.record?.epoch]).toEqual(["THRESHOLD_REACHED", under.set.epoch]);
}

test.each(["77", "99"])("forged votes %s keep no vote out, and back no abort", async (ballot) => {
  const { queued } = await stage.start();
  await plant(votesOf("a", ballot).map((real) => misSigned(real)));
  await expectHeard();
  await stage.forge("a", "ABORTED_BYZANTINE", 60_000);
  expect(queued).toEqual(["a"]);
});

test("an id that names a closed charter opens anew, over a vote from then", async () => {
  const third = await stage.advance(nextOf(await stage.advance()));
  await plant(votesOf("a", "7"));
  await expectHeard(third);
});

test("an id that names an unknown charter opens anew, but not by a node that is behind", async () => {
  const next = nextOf(CLUSTER);
  await plant([misSigned(vote(next, 0, "a", 7))], next);
  stage.node.pipeline.setConfig({ ...(await stage.config()), isBehind: true });
  await expectOutcome(0, "WRONG_EPOCH");
  stage.node.pipeline.setConfig(await stage.config());
  await expectHeard();
});
