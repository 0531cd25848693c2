import { batchIdOf, type Charter, charterToJson, LIMITS, type PeerId } from "@quorate/core";
import type { Change } from "@quorate/ports";
import { castVotes, type LogRecord, type TallyFixture, txIdOf, valueOf } from "@quorate/testkit";
import type { Etcd3 } from "etcd3";
import { beforeEach, describe, expect, test } from "vitest";
import type { EtcdTallyStore } from "../etcd-tally-store.ts";
import type { Keys } from "../layout/keys.ts";
import { newCluster, useEtcd } from "../testing/use-etcd.ts";

/** What only the real store can get into: keys that are not ours, are missing, or that etcd itself removes. */

const SEVEN = valueOf(7);
const NOW_MS = Date.UTC(2026, 0, 1);

const { endpoints } = await useEtcd();
let fixture: TallyFixture;
let keys: Keys;
let raw: Etcd3;
let store: EtcdTallyStore;
let lines: readonly LogRecord[];

beforeEach(async () => {
  ({ fixture, keys, raw, store, lines } = await newCluster(endpoints));
});

const peerOf = (index: number): PeerId =>
  fixture.members[index]?.trustee.peerId ?? expect.fail("there are five");
const warnedOf = (key: string): boolean => lines.some(({ fields }) => fields["etcdPath"] === key);

describe("the charter in force", () => {
  const next = (): Charter => fixture.next(fixture.charter, [0, 1, 2], 2);
  const advance = async (charter: Charter): Promise<unknown> =>
    store.advanceCharter({ charter, signatures: [] }, (await store.readConfig()).epochVersion);

  test.each(["many", "9", "4294967297", ""])(
    "is not changed by an epoch of %j, which commits are guarded by all the same",
    async (text) => {
      const before = await store.readConfig();
      await raw.put(keys.epoch).value(text);
      const { epochVersion, ...rest } = await store.readConfig();
      expect({ ...before, ...rest }).toEqual(before);
      expect(epochVersion).toBe(await store.revision());
      const txId = txIdOf("tx-guarded");
      const votes = [fixture.vote(0, txId, SEVEN)];
      expect(await castVotes(store, rest.set, epochVersion, { txId, votes })).not.toBeNull();
      expect(await advance(next())).toBe("changed");
    },
  );

  test("is the one before when nobody can read its document", async () => {
    const before = await store.readConfig();
    await advance(next());
    const key = keys.charter(next().epoch);
    await raw.put(key).value((await raw.get(key).string())?.replace('"quorate-', '"other-') ?? "");
    expect((await store.readConfig()).set).toEqual(before.set);
    expect(warnedOf(key)).toBe(true);
  });

  test("does not follow from the keys that are for people, which follow it", async () => {
    await advance(next());
    const text = (key: string): Promise<string | null> => raw.get(key).string();
    expect([await text(keys.threshold), await text(keys.totalNodes)]).toEqual(["2", "3"]);
    const names = fixture.members.map(({ trustee }) => keys.trustee(trustee.nodeId));
    expect((await Promise.all(names.map(text))).map((one) => one !== null)).toEqual([
      true,
      true,
      true,
      false,
      false,
    ]);
    const before = await store.readConfig();
    for (const key of [keys.threshold, keys.totalNodes, ...names]) await raw.put(key).value("1");
    expect(await store.readConfig()).toEqual(before);
  });

  test("stands whatever else lies beside its document", async () => {
    const before = await store.readConfig();
    const junk = ["7", "01", "x", "0"].map((name) => `${keys.charters}${name}`);
    const text = (await raw.get(keys.charter(before.set.epoch)).string()) ?? "";
    for (const key of junk) await raw.put(key).value(text);
    expect(await store.readConfig()).toEqual(before);
    expect(junk.every(warnedOf)).toBe(true);
  });

  test("is found among more charters than one reply holds", async () => {
    let charter = fixture.charter;
    for (let i = 0; i < 450; i++) {
      charter = fixture.next(charter, [i % 5], 1);
      const json = JSON.stringify(charterToJson({ charter, signatures: [] }));
      await raw.put(keys.charter(charter.epoch)).value(json);
    }
    await raw.put(keys.epoch).value(String(charter.epoch));
    const { set, signed } = await store.readConfig();
    expect(set).toEqual(charter);
    expect(signed.map((one) => one.charter.epoch)).toEqual(signed.map((_, i) => i + 1));
  });

  test("is damage when there is none", async () => {
    await raw.delete().prefix(keys.charters);
    await expect(store.readConfig()).rejects.toMatchObject({ code: "CORRUPT", retryable: false });
  });
});

describe("what nobody can read", () => {
  test("a proposal leaves when another one needs its place", async () => {
    const junk = Array.from({ length: LIMITS.proposalsMax }, (_, i) => `${keys.proposals}${i}`);
    for (const key of junk) await raw.put(key).value("{not json");
    const next = fixture.next(fixture.charter, [0, 1, 2], 2);
    await store.propose(next);
    expect((await store.readProposals()).map(({ charter }) => charter)).toEqual([next]);
  });

  test("a proposal or a batch takes its own place, whatever somebody has put there", async () => {
    const { charter } = fixture;
    const next = fixture.next(charter, [0, 1, 2], 2);
    const txIds = [txIdOf("tx-1")];
    const batch = { kind: "aborts", charter: charter.fingerprint, txIds } as const;
    const id = batchIdOf(batch, charter.clusterId);
    for (const key of [keys.proposal(next.fingerprint), keys.batch(id)])
      await raw.put(key).value("{not json");
    await store.propose(next);
    await store.ask(batch);
    expect((await store.readProposals()).map((one) => one.charter)).toEqual([next]);
    expect(await store.asked()).toEqual([{ id, batch, signatures: new Map() }]);
  });

  test("a ban is listed by its version", async () => {
    await raw.put(keys.banned(peerOf(0))).value("{not json");
    const { bans, versions } = await store.readBans();
    expect(bans.size).toBe(0);
    expect(versions.get(peerOf(0))).toBe(await store.revision());
  });

  test("proposals, batches and signatures are left out", async () => {
    const { charter } = fixture;
    const next = fixture.next(charter, [0, 1, 2], 2);
    const batch = {
      kind: "aborts",
      charter: charter.fingerprint,
      txIds: [txIdOf("tx-1")],
    } as const;
    await store.propose(next);
    await store.ask(batch);
    const id = batchIdOf(batch, charter.clusterId);
    const other = charter.fingerprint;
    const stored = (await raw.get(keys.proposal(next.fingerprint)).string()) ?? "";
    const junk = [
      [keys.proposal(other), stored],
      [`${keys.proposals}x`, "{}"],
      [`${keys.approvalsOf(next.fingerprint)}x`, "0x"],
      [keys.batch(other), "{}"],
      [`${keys.batches}x`, "{}"],
      [`${keys.signaturesOf(id)}${"0".repeat(42)}`, "0x"],
    ] as const;
    for (const [key, text] of junk) await raw.put(key).value(text);
    expect(await store.readProposals()).toEqual([{ charter: next, signatures: new Map() }]);
    expect(await store.asked()).toEqual([{ id, batch, signatures: new Map() }]);
    expect(junk.filter(([key]) => !warnedOf(key))).toEqual([]);
  });

  test("statuses are passed over, also more than one reply holds", async () => {
    const junk = Array.from({ length: 300 }, (_, i) => `${keys.statuses}x/${i}`);
    await Promise.all(junk.map((key) => raw.put(key).value("").exec()));
    const txId = txIdOf("tx");
    const { epochVersion } = await store.readConfig();
    const votes = [fixture.vote(0, txId, SEVEN)];
    await castVotes(store, fixture.charter, epochVersion, { txId, votes });
    expect(await store.listTransactions({ after: null, limit: 1 })).toMatchObject([{ txId }]);
  });

  test("violations are passed over, also at the end of a page", async () => {
    const evidence = {
      type: "SILENT_FAILURE",
      nodeId: "node-000",
      openedAtMs: 0,
      deadlineAtMs: 1,
      voted: [],
    } as const;
    const common = { peerId: peerOf(0), nodeId: null, grade: "OPINION", evidence } as const;
    for (const tx of ["tx-a", "tx-c"])
      await store.recordViolation({
        violation: { ...common, type: "SILENT_FAILURE", txId: txIdOf(tx), detectedAtMs: NOW_MS },
        ban: { ...common, reason: "MINORITY_VOTE", bannedAtMs: NOW_MS },
      });
    const junk = ["tx-a/zz", "tx-b/x/y", "tx-b/ü", "tx-d"].map(
      (rest) => `${keys.violations}${rest}`,
    );
    for (const key of junk) await raw.put(key).value("{}");
    for (const limit of [1, 2, 5]) {
      const found: string[] = [];
      for (let after: string | null = null; ; ) {
        const page = await store.listViolations({ after, limit });
        found.push(...page.violations.map(({ txId }) => txId));
        after = page.next;
        if (after === null) break;
      }
      expect(found).toEqual(["tx-a", "tx-c"]);
    }
    expect(junk.every(warnedOf)).toBe(true);
  });

  test("receipts are passed over, shown as unreadable, and replaced by the node whose place they hold", async () => {
    const good = fixture.receipt(1, 1);
    const mine = fixture.receipt(0, 1);
    const keyOf = (node: typeof mine.nodeId, sequence: number): string =>
      keys.receipts(node, mine.runStartedAtMs, sequence);
    const junk = [
      [keyOf(mine.nodeId, 1), "[]"],
      [keyOf(mine.nodeId, 2), JSON.stringify([fixture.receipt(1, 2)])],
      [keyOf(mine.nodeId, 3), JSON.stringify([mine])],
      [keyOf(mine.nodeId, 4), "{not json"],
      [keyOf(mine.nodeId, 6), JSON.stringify([6, 6].map((s) => fixture.receipt(0, s)))],
      [`${keys.allReceipts}node-000/x/1`, "[]"],
    ] as const;
    const after = await store.revision();
    for (const [key, text] of junk) await raw.put(key).value(text);
    await store.recordReceipts([good]);
    expect(await store.readReceipts(100)).toEqual([good]);
    expect(junk.every(([key]) => warnedOf(key))).toBe(true);
    await store.recordReceipts([mine]);
    expect(await store.readReceipts(100)).toEqual([mine, good]);
    const shown: Change[] = [];
    const abort = new AbortController();
    await store.watch(
      after,
      ({ changes }) => {
        shown.push(...changes);
        if (shown.length === junk.length + 2) abort.abort();
      },
      { signal: abort.signal },
    );
    expect(shown.map(({ kind }) => kind)).toEqual([
      ...junk.map(() => "unreadable"),
      "receipts",
      "receipts",
    ]);
  });
});

test("well-formed receipts that somebody put in a node's place hide none of the node's own", async () => {
  const own = [1, 2, 3].map((sequence) => fixture.receipt(0, sequence));
  const { nodeId, runStartedAtMs } = fixture.receipt(0, 1);
  // Another's signatures, and a last number that would cover all to come.
  const forged = [
    { ...fixture.receipt(0, 1), signature: fixture.receipt(1, 1).signature },
    {
      ...fixture.receipt(0, Number.MAX_SAFE_INTEGER),
      signature: fixture.receipt(1, 2).signature,
    },
  ];
  await raw.put(keys.receipts(nodeId, runStartedAtMs, 1)).value(JSON.stringify(forged));
  await store.recordReceipts(own);
  expect((await store.readReceipts(100)).map((r) => r.signature).sort()).toEqual(
    own.map((r) => r.signature).sort(),
  );
});

describe("a receipt's lease", () => {
  const leaseIdOf = async (sequence: number): Promise<string> => {
    const { nodeId, runStartedAtMs } = fixture.receipt(0, sequence);
    const { kvs } = await raw.kv.range({
      key: Buffer.from(keys.receipts(nodeId, runStartedAtMs, sequence)),
    });
    return kvs[0]?.lease ?? expect.fail("the receipt is there");
  };

  test("lasts as long as receipts are kept, and serves more than one writing", async () => {
    for (const sequence of [1, 2]) await store.recordReceipts([fixture.receipt(0, sequence)]);
    const id = await leaseIdOf(1);
    expect(await leaseIdOf(2)).toBe(id);
    const { grantedTTL } = await raw.leaseClient.leaseTimeToLive({ ID: id });
    const ttlSeconds = Number(grantedTTL);
    expect(ttlSeconds).toBeGreaterThanOrEqual(LIMITS.receiptsTtlSeconds);
    expect(ttlSeconds).toBeLessThanOrEqual(1.5 * LIMITS.receiptsTtlSeconds);
  });

  test("that etcd has lost is replaced, and the end of the old one shows nothing", async () => {
    await store.recordReceipts([fixture.receipt(0, 1)]);
    const id = await leaseIdOf(1);
    const after = await store.revision();
    await raw.leaseClient.leaseRevoke({ ID: id });
    await store.recordReceipts([fixture.receipt(0, 2)]);
    expect(await leaseIdOf(2)).not.toBe(id);
    expect(await store.readReceipts(100)).toEqual([fixture.receipt(0, 2)]);
    const shown: Change[] = [];
    const abort = new AbortController();
    await store.watch(
      after,
      ({ changes }) => {
        shown.push(...changes);
        if (shown.length > 0) abort.abort();
      },
      { signal: abort.signal },
    );
    expect(shown).toEqual([{ kind: "receipts", receipts: [fixture.receipt(0, 2)] }]);
  });
});

describe("an election", () => {
  test("is not held up by a key that ends with no process", async () => {
    const lead = (): Promise<string | null> =>
      store.campaign("submitter", "me", 5, () => store.leader("submitter"), {
        signal: AbortSignal.timeout(8_000),
      });
    await raw.put(keys.candidate("submitter", "1")).value("nobody");
    // Nor by one whose lease is another candidate's, or is kept for as long as somebody likes.
    const lease = raw.lease(60);
    await lease.put(keys.candidate("submitter", "2")).value("nobody");
    expect(await lead()).toBe("me");
    await lease.revoke();
  });
});

describe("the version of what is in etcd", () => {
  test("of a newer release refuses an older one that knows no charter, and is told to one that does", async () => {
    const { signed: known, set } = await store.readConfig();
    const newer = {
      code: "SCHEMA",
      retryable: false,
      message: expect.stringContaining("version 3"),
    };
    await raw.put(keys.dataVersion).value("3");
    await expect(store.readConfig()).rejects.toMatchObject(newer);
    expect(await store.readConfig({ known })).toMatchObject({ set, problem: newer });
    // It may be kept in another form there.
    await raw.delete().prefix(keys.charters);
    await store.restoreCharters(known);
    expect(await store.readConfig({ known })).toMatchObject({ set, signed: [], problem: newer });
  });

  test("is no number only by damage, and stops nobody when it is missing", async () => {
    const whole = await store.readConfig();
    await raw.put(keys.dataVersion).value("two");
    await expect(store.readConfig()).rejects.toMatchObject({ code: "CORRUPT" });
    expect((await store.readConfig({ known: whole.signed })).problem?.code).toBe("CORRUPT");
    await raw.delete().key(keys.dataVersion);
    expect(await store.readConfig()).toEqual(whole);
  });
});
