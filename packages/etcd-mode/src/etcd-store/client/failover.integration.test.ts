import { freePort } from "@quorate/dev/servers";
import { leaderIndex } from "@quorate/dev/servers/testing";
import {
  allStored,
  memoryLogger,
  realClock,
  testClusterId,
  txIdOf,
  valueOf,
  Watched,
} from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { createEtcdTallyStore } from "../etcd-tally-store.ts";
import { newCluster, storeAt, useEtcd } from "../testing/use-etcd.ts";

const cluster = await useEtcd(3);

async function open() {
  const world = await newCluster(cluster.endpoints, { requestTimeoutMs: 2_000 });
  /** Casts again after each failure that says it may be repeated, as the pipeline does. */
  const castUntilDone = (name: string, failures = 0): Promise<unknown> =>
    world.cast(name).catch((error: unknown) => {
      expect(error).toMatchObject({ name: "StoreError", retryable: true });
      expect(failures).toBeLessThan(20);
      return castUntilDone(name, failures + 1);
    });
  return { ...world, castUntilDone };
}

test("every member is defragmented and disarmed, and one that is down keeps nobody from it", async () => {
  const { store, raw, cast, castUntilDone } = await open();
  await castUntilDone("tx-before");
  for (const { ID } of (await raw.cluster.memberList({})).members)
    await raw.maintenance.alarm({ action: "Activate", memberID: ID, alarm: "Nospace" });
  expect((await store.storage()).alarms).toEqual(["NOSPACE"]);
  await expect(cast("tx-full")).rejects.toMatchObject({ code: "NO_SPACE", retryable: true });
  const down = cluster.members[((await leaderIndex(cluster)) + 1) % 3];
  await down?.kill();
  expect((await store.storage()).dbSizeBytes).toBeGreaterThan(0);
  await store.defragment();
  expect(await store.disarm()).toBe(3);
  expect((await store.storage()).alarms).toEqual([]);
  await castUntilDone("tx-full");
  await down?.restart();
});

describe("with three members", () => {
  test.each(["kill", "pause"] as const)(
    "when the member in use goes (%s), calls and watches go on through the others, and nothing is lost",
    async (how) => {
      const { store, castUntilDone } = await open();
      const watched = new Watched(store, await store.revision());
      const seen = () => watched.changes.flatMap((c) => (c.kind === "vote" ? [c.txId] : []));
      const names = Array.from({ length: 6 }, (_, i) => `tx-${how}-${i}`);
      for (const name of names.slice(0, 3)) await castUntilDone(name);
      const [first] = cluster.members;
      await first?.[how]();
      for (const name of names.slice(3)) await castUntilDone(name);
      await watched.until(() => seen().length >= 6, "all votes");
      await watched.stop();
      expect(seen()).toEqual(names);
      await (how === "kill" ? first?.restart() : first?.resume());
    },
  );

  test("a leader whose member is killed keeps its lease through the others", async () => {
    const { store } = await open();
    const [first] = cluster.members;
    const isLost = await store.campaign("submitter", "a", 6, async (lost) => {
      await first?.kill();
      // Longer than the first lease time.
      await realClock.sleep(8_000);
      return lost.aborted;
    });
    expect(isLost).toBe(false);
    await first?.restart();
  });
});

describe("start", () => {
  test("rejects within the dial timeout and names the hosts when no etcd answers", async () => {
    const host = `http://127.0.0.1:${await freePort()}`;
    // A start that waited for the request's timeout would outlast the test.
    const waits = { requestTimeoutMs: 3_600_000, dialTimeoutMs: 700 };
    let sleptMs = 0;
    const sleep: typeof realClock.sleep = (ms, options) => {
      sleptMs += ms;
      return realClock.sleep(ms, options);
    };
    const store = createEtcdTallyStore(
      { hosts: [host], clusterId: testClusterId("nobody"), ...waits },
      { clock: { ...realClock, sleep }, logger: memoryLogger() },
    );
    const failure = await store.start().catch((error: unknown) => error);
    expect(sleptMs).toBeLessThanOrEqual(waits.dialTimeoutMs);
    expect(failure).toMatchObject({ code: "UNAVAILABLE", retryable: true });
    expect(String(failure)).toContain(host);
    await store.stop();
  });

  test("a cluster that was never initialised is REFUSED, and a stopped store too", async () => {
    const store = storeAt(cluster.endpoints, testClusterId("uninitialised"));
    await store.start();
    await expect(store.readConfig()).rejects.toMatchObject({ code: "REFUSED", retryable: false });
    await store.stop();
    await expect(store.revision()).rejects.toMatchObject({ code: "REFUSED" });
  });

  test("an aborted call rejects with the signal's reason", async () => {
    const { store } = await open();
    const abort = new AbortController();
    const reading = store.read(txIdOf("tx"), { signal: abort.signal });
    const reason = new Error("no longer needed");
    abort.abort(reason);
    await expect(reading).rejects.toBe(reason);
  });
});

describe("what was forged in etcd", () => {
  test("a vote key that exists is not overwritten, though the status guard holds", async () => {
    const { store, raw, keys, fixture, epochVersion } = await open();
    const txId = txIdOf("tx-taken");
    const votes = [fixture.vote(0, txId, valueOf(7))];
    const commit = fixture.commitOn(await store.read(txId), votes);
    const key = `${keys.root}votes/${txId}/node-000`;
    await raw.put(key).value("taken");
    const [outcome] = await store.commit([commit], epochVersion);
    expect(outcome?.kind).toBe("conflict");
    expect(await raw.get(key).string()).toBe("taken");
  });

  test("neither crashes a read nor counts in it, and is logged", async () => {
    const { store, raw, keys, lines, cast } = await open();
    const [txId, other] = [txIdOf("tx-forged"), txIdOf("tx-other")];
    for (const id of [txId, other]) await cast(id);
    const genuine = (await raw.get(`${keys.root}votes/${other}/node-000`).string()) ?? "";
    for (const [key, text] of Object.entries({
      [`votes/${txId}/node-001`]: "{not json",
      // Genuine, but of another transaction, and under another trustee's name.
      [`votes/${txId}/node-002`]: genuine,
      [`votes/${txId}/NOT A NODE`]: genuine,
      [`votes/${txId}/node-003/extra`]: genuine,
      [`violations/${txId}/nobody/NOTHING`]: "{}",
      [`transactions/${txId}`]: "[]",
      [`transaction_status/${txId}`]: "SURELY_DONE",
      "banned/nobody": "{}",
      "silence/node-001": "-4",
      "nodes/nobody": "null",
    }))
      await raw.put(`${keys.root}${key}`).value(text);
    const { snapshot } = await store.read(txId);
    expect([...snapshot.votes.keys()]).toEqual(["node-000"]);
    expect(snapshot).toMatchObject({ status: null, record: null });
    expect(snapshot.violations.size).toBe(0);
    expect((await store.readBans()).bans.size).toBe(0);
    expect(await store.readPresence()).toEqual([]);
    expect(await store.readViolations(txId)).toEqual([]);
    const listed = await allStored(store);
    expect(listed).toMatchObject([{ txId: other }]);
    expect(lines.filter(({ level }) => level === "warn").length).toBeGreaterThanOrEqual(10);
  });
});
