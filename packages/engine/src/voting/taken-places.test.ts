import { statusWrites, type VerifiedVote, validVotes } from "@quorate/core";
import { vote } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ClaimsStage } from "../testing/claims-world.ts";
import { nextOf, peek, tx } from "../testing/node-world.ts";
import { recordOf } from "../byzantine/votes-say.ts";

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

afterEach(() => stage.close());

/** Opens "a" as any trustee could. */
async function plant(
  newVotes: readonly VerifiedVote[],
  set = stage.world.cluster.set,
): Promise<void> {
  const { world } = stage;
  const record = recordOf(await world.snapshot("a"), set, null, world.clock.nowMs());
  const writes = { ...statusWrites(tx("a"), "COLLECTING", { record, decision: null }), newVotes };
  await world.store.commit([{ version: 0n, writes }], (await world.config()).epochVersion);
  await world.clock.advance(10);
}

function forged(node: number, value: number, cluster = stage.world.cluster): VerifiedVote {
  const real = vote(cluster, node, "a", value);
  return { ...real, proof: { ...real.proof, signature: new Uint8Array(64) } };
}

/** Four trustees vote, one after the other: each is told that its vote is recorded, and it is. */
async function expectHeard(cluster = stage.world.cluster): Promise<void> {
  const { world } = stage;
  const { pipeline } = world.nodes[0] ?? expect.fail("one node runs");
  for (const node of [3, 2, 1, 0]) {
    const outcome = peek(pipeline.record(vote(cluster, node, "a", 7)));
    await world.clock.advance(20);
    expect(outcome.value()).toEqual({ kind: "RECORDED" });
  }
  const snapshot = await world.snapshot("a");
  expect(validVotes(snapshot, cluster.set, cluster.verify)).toHaveLength(4);
  expect([snapshot.status, snapshot.record?.epoch]).toEqual([
    "THRESHOLD_REACHED",
    cluster.set.epoch,
  ]);
}

test.each([7, 9])("forged votes for %i keep no vote out, and support no abort", async (value) => {
  const { queued } = await stage.start();
  await plant([forged(0, value), forged(1, value)]);
  await expectHeard();
  await stage.forge("a", { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.world.clock.advance(60_000);
  expect(queued).toEqual(["a"]);
});

test("an id that names a closed charter opens anew, over a vote from then", async () => {
  const { world } = stage;
  const second = nextOf(world.cluster);
  await world.advance(second);
  await world.advance(nextOf(second));
  await plant([vote(world.cluster, 0, "a", 7)]);
  await expectHeard(nextOf(second));
});

test("an id that names an unknown charter opens anew, but not by a node that is behind", async () => {
  const { world } = stage;
  const { pipeline } = world.nodes[0] ?? expect.fail("one node runs");
  const next = nextOf(world.cluster);
  await plant([forged(0, 7, next)], next.set);
  pipeline.setConfig({ ...(await world.config()), isBehind: true });
  const outcome = peek(pipeline.record(vote(world.cluster, 0, "a", 7)));
  await world.clock.advance(20);
  expect(outcome.value()).toEqual({ kind: "WRONG_EPOCH" });
  pipeline.setConfig(await world.config());
  await expectHeard();
});
