import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ChangeSet } from "@quorate/core/ports";
import { type EtcdCluster, startEtcd } from "@quorate/dev/servers";
import { createEtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import * as kit from "@quorate/testkit";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { budget, timeoutMs, sizesOf } from "./budget.ts";
import { unordered } from "./canonical.ts";
import { lateSteps, TALLY_TRUSTEES, type TallyCommand, tallyCommands } from "./tally-commands.ts";
import { TallyDriver } from "./tally-driver.ts";

let dataDir: string;
let server: EtcdCluster;
let clusters = 0;

beforeAll(async () => {
  dataDir = await mkdtemp(join(tmpdir(), "quorate-tally-model-"));
  server = await startEtcd({ dataDir, members: 1 });
});

afterAll(async () => {
  await server.stop();
  await rm(dataDir, { recursive: true, force: true });
});

/** Waits until a watch has come to the driver's last step, and ends it. */
async function upToNow(watched: kit.Watched, driver: TallyDriver, after: bigint) {
  const { revision } = driver.ago(0);
  await watched.until(({ sets }) => (sets.at(-1)?.revision ?? after) >= revision, "the last step");
  await watched.stop();
  const revisions = [after, ...watched.sets.map((set) => set.revision)];
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => Number(a - b)));
  return watched.sets;
}

/**
 * What a watch showed, step by step and revision by revision. The Txns of one call may come in
 * either order, and a revision's changes have none; "archived" may be said more than once.
 */
function seenSteps(driver: TallyDriver, sets: readonly ChangeSet[]): unknown {
  const said = sets.filter(({ changes }) => changes.length > 0);
  const wordsOf = ({ changes }: ChangeSet) =>
    new Set(unordered(changes).map((c) => JSON.stringify(c)));
  return unordered(said.map((set) => [driver.stepOf(set.revision), wordsOf(set)]));
}

/** What the changes alone add up to is what is read: counters, too, which nobody reads otherwise (I7). */
async function expectSum(driver: TallyDriver, sets: readonly ChangeSet[]): Promise<void> {
  const all = sets.flatMap(({ changes }) => changes);
  const { txs, bans } = driver.ago(0);
  for (const [txId, { snapshot }] of txs) {
    const own = all.filter((change) => "txId" in change && change.txId === txId);
    expect(own.findLast((c) => c.kind === "status")?.status ?? null).toBe(snapshot.status);
    expect(own.findLast((c) => c.kind === "decision")?.decision ?? null).toEqual(snapshot.decision);
    const standing = own.slice(own.findLastIndex(({ kind }) => kind === "archived") + 1);
    const voters = standing.filter((c) => c.kind === "vote").map(({ peerId }) => peerId);
    expect(new Set(voters).size).toBe(snapshot.votes.size);
    const counts = standing.filter((c) => c.kind === "count");
    for (const value of [7n, 8n])
      expect(counts.findLast((c) => c.value === value)?.count ?? 0).toBe(
        [...snapshot.votes.values()].filter(({ vote }) => vote.value === value).length,
      );
  }
  const banned = all.filter((c) => c.kind === "ban").map((c) => [c.peerId, c.ban] as const);
  expect(new Map(banned)).toEqual(bans.bans);
  const accused = all.flatMap((c) => (c.kind === "violation" ? [c.violation] : []));
  const { violations } = await driver.store.listViolations({ after: null, limit: 100 });
  expect(new Set(accused.map((v) => v.txId + v.peerId + v.type)).size).toBe(violations.length);
  expect(all.filter(({ kind }) => kind === "unreadable")).toEqual([]);
}

async function compare(commands: readonly TallyCommand[], late: readonly number[]): Promise<void> {
  // A cluster of its own for each run, so that a failing history can be shrunk.
  const clusterId = kit.testClusterId(`model-${++clusters}`);
  const fixture = new kit.TallyFixture(clusterId, TALLY_TRUSTEES);
  const clock = new kit.SimClock();
  const memory = new kit.MemoryTallyStore(new kit.SharedTally({ clock }), { clock });
  const real = createEtcdTallyStore(
    { hosts: server.endpoints, clusterId, requestTimeoutMs: 5_000, dialTimeoutMs: 10_000 },
    { clock: kit.realClock, logger: kit.memoryLogger() },
  );
  const [model, etcd] = [new TallyDriver(memory, fixture), new TallyDriver(real, fixture)];
  try {
    await real.start();
    await Promise.all([model.open(), etcd.open()]);
    const live = [model, etcd].map((driver) => {
      const after = driver.ago(0).revision;
      return { driver, after, watched: new kit.Watched(driver.store, after) };
    });
    for (const [at, command] of commands.entries())
      expect(await etcd.perform(command), `step ${at + 1}`).toEqual(await model.perform(command));
    const seen: unknown[] = [];
    for (const { driver, after, watched } of live) {
      const sets = await upToNow(watched, driver, after);
      await expectSum(driver, sets);
      seen.push(seenSteps(driver, sets));
      // A watch that begins in the middle of history shows exactly the rest of it.
      for (const step of late) {
        const from = (driver.moments[step] ?? driver.ago(0)).revision;
        const rest = await upToNow(new kit.Watched(driver.store, from), driver, from);
        expect(rest).toEqual(sets.filter(({ revision }) => revision > from));
      }
    }
    expect(seen[1]).toEqual(seen[0]);
  } finally {
    await Promise.all([real.stop(), memory.stop()]);
  }
}

for (const { runs, tags } of sizesOf(40))
  test(
    `in ${runs} runs of random commands etcd answers, holds and shows watchers what the tally in memory does`,
    { tags, timeout: timeoutMs() },
    () =>
      fc.assert(fc.property(tallyCommands, lateSteps, compare), budget("tally model, etcd", runs)),
  );
