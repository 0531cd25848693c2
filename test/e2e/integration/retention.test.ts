import { setTimeout as sleep } from "node:timers/promises";
import {
  DEFAULT_RETENTION,
  decide,
  isArchived,
  parseEvmAddress,
  recordKeyOf,
  type TxId,
  unwrap,
} from "@quorate/core";
import {
  createAuditLog,
  createRetentionStore,
  createSubmissionStore,
} from "@quorate/etcd-mode/postgres-store";
import { castVotes, TallyFixture, testClusterId, txIdOf, valueOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { startDatabase, startTally } from "./stores.ts";
import { soon } from "./world.ts";

const DAY_MS = 86_400_000;
const SEVEN = valueOf(7);
const SENDER = { chainId: 31_337, address: unwrap(parseEvmAddress(`0x${"11".repeat(20)}`)) };
const clusterId = testClusterId("retention");
/** Nothing is purged before it: the shortest there is. */
const DEADLINE_MS = 100;
const fixture = new TallyFixture(clusterId, 4, { rules: { deadlineMs: DEADLINE_MS } });
const tally = await startTally(fixture.charter, fixture.verify);
const { store } = tally;
const pool = await (await startDatabase())("quorate_retention");
const audit = createAuditLog(pool);

function vote(txId: TxId, ...voters: readonly number[]) {
  const votes = voters.map((i) => fixture.vote(i, txId, SEVEN));
  return castVotes(store, fixture.charter, tally.epochVersion, { txId, votes });
}

async function confirm(txId: TxId): Promise<void> {
  await vote(txId, 0, 1, 2);
  await tally.claimAndConfirm([txId]);
}

async function untilProjected(): Promise<void> {
  const revision = await store.revision();
  await soon(async () => (await audit.position()) ?? 0n, 20_000).toBeGreaterThanOrEqual(revision);
}

/** A collection as it would be after so many days. */
async function collectAfter(days: number) {
  const aged = (["votesMs", "recordsMs", "submissionsMs", "voteHistoryMs"] as const).map((rule) => [
    rule,
    Math.max(0, DEFAULT_RETENTION[rule] - days * DAY_MS),
  ]);
  await sleep(DEADLINE_MS);
  return await tally.collect(createRetentionStore(pool), audit, Object.fromEntries(aged));
}

test("what both servers hold of a confirmed transaction goes in its time, and its id is taken for ever", async () => {
  const submissions = createSubmissionStore(pool);
  const stop = new AbortController();
  const projecting = tally.project(audit, stop.signal);
  const [first, unfinished] = [txIdOf("tx-1"), txIdOf("tx-2")];
  const decided = { value: SEVEN, epoch: fixture.charter.epoch, decisionRevision: 1n };
  const rows = [first, unfinished].map((txId) => ({
    txId,
    key: recordKeyOf(clusterId, txId),
    ...decided,
  }));
  for (const { txId } of rows) await confirm(txId);
  await submissions.enqueue(rows, SENDER);
  const lease = await submissions.becomeLeader(SENDER, 0n);
  await submissions.markAlreadyRecorded(lease, first, 5n);
  await submissions.markConfirmed([first]);
  await untilProjected();

  expect(await collectAfter(2)).toMatchObject({ purgedVotes: 1, purgedRecords: 0, kept: 0 });
  // That one may have compacted everything, if the projector was quick.
  await store.recordReceipts([fixture.receipt(0, 1)]);
  await untilProjected();
  const last = await collectAfter(91);
  expect(last).toMatchObject({
    purgedVotes: 0,
    purgedRecords: 1,
    archivedSubmissions: 1,
    retiredVotes: 6,
    skipped: null,
  });
  expect(last.compactedRevision).toBeGreaterThan(1n);
  // What PostgreSQL may still have to submit is whole, whatever its age and whatever etcd says.
  expect((await store.read(unfinished)).snapshot.votes.size).toBe(3);
  expect((await submissions.get(unfinished))?.state).toBe("QUEUED");
  // Nothing is left of the other but that it was.
  const { snapshot } = await store.read(first);
  expect(isArchived(snapshot)).toBe(true);
  expect(await vote(first, 3)).toBeNull();
  const context = { set: fixture.charter, bans: new Map(), verify: fixture.verify };
  const votes = [fixture.vote(3, first, SEVEN)];
  expect(decide(snapshot, { votes, nowMs: 0, deadlinePassed: false }, context).outcomes).toEqual([
    { kind: "ARCHIVED" },
  ]);
  expect(await submissions.enqueue(rows.slice(0, 1), SENDER)).toEqual([
    { kind: "archived", storedValue: SEVEN },
  ]);
  // History goes on over purges and compaction.
  await confirm(txIdOf("tx-3"));
  await untilProjected();
  stop.abort(new Error("the test is over"));
  await projecting;
});
