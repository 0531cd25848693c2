import { exec } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { batchIdOf, type Charter, charterToJson, LIMITS, type PeerId } from "@quorate/core";
import { locateEtcd } from "@quorate/dev/servers";
import { allStored, type LogRecord, type TallyFixture, txIdOf } from "@quorate/testkit";
import type { Etcd3 } from "etcd3";
import { beforeEach, describe, expect, test } from "vitest";
import type { EtcdTallyStore } from "../etcd-tally-store.ts";
import type { Keys } from "../layout/keys.ts";
import { writeSubmitterFormats } from "../presence/submitters.ts";
import { castFirstVote, changesAfter, newCluster, useEtcd } from "../testing/use-etcd.ts";

/** What only the real store can get into: keys that are not ours, are missing, or that etcd itself removes. */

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

const next = (): Charter => fixture.next(fixture.charter, [0, 1, 2], 2);

function aborts() {
  const { fingerprint: charter, clusterId } = fixture.charter;
  const batch = { kind: "aborts", charter, txIds: [txIdOf("tx-1")] } as const;
  return { id: batchIdOf(batch, clusterId), batch, signatures: new Map() };
}

describe("the charter in force", () => {
  const advance = async (charter: Charter): Promise<unknown> =>
    store.advanceCharter({ charter, signatures: [] }, (await store.readConfig()).epochVersion);

  test.each(["many", "9", "4294967297", ""])("is not changed by an epoch of %j", async (text) => {
    const before = await store.readConfig();
    await raw.put(keys.epoch).value(text);
    const { epochVersion, ...rest } = await store.readConfig();
    expect({ ...before, ...rest }).toEqual(before);
    // Commits are guarded by it all the same.
    expect(epochVersion).toBe(await store.revision());
    expect(await castFirstVote(store, fixture, "tx-guarded", epochVersion)).not.toBeNull();
    expect(await advance(next())).toBe("changed");
  });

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
    const there = (await Promise.all(names.map(text))).map((one) => one !== null);
    expect(there).toEqual([true, true, true, false, false]);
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
    await store.propose(next());
    expect((await store.readProposals()).map(({ charter }) => charter)).toEqual([next()]);
  });

  test("a ban is listed by its version", async () => {
    await raw.put(keys.banned(peerOf(0))).value("{not json");
    const { bans, versions } = await store.readBans();
    expect(bans.size).toBe(0);
    expect(versions.get(peerOf(0))).toBe(await store.revision());
  });

  test("a proposal or a batch takes its own place, and junk around them is left out", async () => {
    const [charter, asked, other] = [next(), aborts(), fixture.charter.fingerprint];
    for (const key of [keys.proposal(charter.fingerprint), keys.batch(asked.id)])
      await raw.put(key).value("{not json");
    await store.propose(charter);
    await store.ask(asked.batch);
    const junk = [
      [keys.proposal(other), (await raw.get(keys.proposal(charter.fingerprint)).string()) ?? ""],
      [`${keys.proposals}x`, "{}"],
      [`${keys.approvalsOf(charter.fingerprint)}x`, "0x"],
      [keys.batch(other), "{}"],
      [`${keys.batches}x`, "{}"],
      [`${keys.signaturesOf(asked.id)}${"0".repeat(42)}`, "0x"],
    ] as const;
    for (const [key, text] of junk) await raw.put(key).value(text);
    expect(await store.readProposals()).toEqual([{ charter, signatures: new Map() }]);
    expect(await store.asked()).toEqual([asked]);
    expect(junk.filter(([key]) => !warnedOf(key))).toEqual([]);
  });

  test("statuses are passed over, also more than one reply holds", async () => {
    const junk = Array.from({ length: 300 }, (_, i) => `${keys.statuses}x/${i}`);
    await Promise.all(junk.map((key) => raw.put(key).value("").exec()));
    await castFirstVote(store, fixture, "tx");
    expect(await allStored(store)).toMatchObject([{ txId: "tx" }]);
  });

  test("violations are passed over, also at the end of a page", async () => {
    const times = { openedAtMs: 0, deadlineAtMs: 1 };
    const evidence = { type: "SILENT_FAILURE", nodeId: "node-000", ...times, voted: [] } as const;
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
      for (let after: string | null = null; ;) {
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
    const kinds = (await changesAfter(store, after, junk.length + 2)).map(({ kind }) => kind);
    expect(kinds).toEqual([...junk.map(() => "unreadable"), "receipts", "receipts"]);
  });
});

test("well-formed receipts that somebody put in a node's place hide none of the node's own", async () => {
  const own = [1, 2, 3].map((sequence) => fixture.receipt(0, sequence));
  const { nodeId, runStartedAtMs } = fixture.receipt(0, 1);
  // Another's signatures, and a last number that would cover all to come.
  const { signature } = fixture.receipt(1, 1);
  const forged = [1, Number.MAX_SAFE_INTEGER].map((n) => ({ ...fixture.receipt(0, n), signature }));
  await raw.put(keys.receipts(nodeId, runStartedAtMs, 1)).value(JSON.stringify(forged));
  await store.recordReceipts(own);
  expect((await store.readReceipts(100)).map((r) => r.signature).sort()).toEqual(
    own.map((r) => r.signature).sort(),
  );
});

describe("a receipt's lease", () => {
  const leaseIdOf = async (sequence: number): Promise<string> => {
    const { nodeId, runStartedAtMs } = fixture.receipt(0, sequence);
    const key = Buffer.from(keys.receipts(nodeId, runStartedAtMs, sequence));
    const { kvs } = await raw.kv.range({ key });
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
    const shown = await changesAfter(store, after, 1);
    expect(shown).toEqual([{ kind: "receipts", receipts: [fixture.receipt(0, 2)] }]);
  });
});

test("an election is not held up by a key that ends with no process", async () => {
  await raw.put(keys.candidate("submitter", "1")).value("nobody");
  // Nor by one whose lease is another candidate's, or is kept for as long as somebody likes.
  const lease = raw.lease(60);
  await lease.put(keys.candidate("submitter", "2")).value("nobody");
  const [lead, signal] = [() => store.leader("submitter"), AbortSignal.timeout(8_000)];
  expect(await store.campaign("submitter", "me", 5, lead, { signal })).toBe("me");
  await lease.revoke();
});

test("the runbook's query lists the projector's candidates, and nothing else", async () => {
  const runbook = new URL("../../../../../deploy/runbooks/ProjectorStuck.md", import.meta.url);
  const [query] = /^etcdctl [^`]+/m.exec(readFileSync(runbook, "utf8"));
  await store.moveRetiredThrough(null, 5n);
  for (const [election, lease, name] of [
    ["projector", "9", "leader"],
    ["projector", "1", "standby"],
    ["submitter", "2", "other"],
  ]) {
    const key = keys.candidate(election, lease);
    await raw.put(key).value(name);
    await raw
      .put(keys.formatsOf(key))
      .value(writeSubmitterFormats({ data: 3, rules: 2, schema: 7 }));
  }
  const PATH = `${dirname((await locateEtcd()).etcd)}:${process.env.PATH}`;
  const { stdout } = await promisify(exec)(query.replace("/quorate/CLUSTER/", keys.root), {
    env: { PATH, ETCDCTL_ENDPOINTS: endpoints.join() },
  });
  expect(stdout).toBe("leader\nstandby\n");
});

describe("the version of what is in etcd", () => {
  test("of a newer release refuses an older one that knows no charter, and is told to one that does", async () => {
    const { signed: known, set } = await store.readConfig();
    const message = expect.stringContaining("version 99, and this release reads up to version 3");
    const newer = { code: "SCHEMA", retryable: false, message };
    await raw.put(keys.dataVersion).value("99");
    await expect(store.readConfig()).rejects.toMatchObject(newer);
    expect(await store.readConfig({ known })).toMatchObject({ set, problem: newer });
    // It may be kept in another form there.
    await raw.delete().prefix(keys.charters);
    await store.restoreCharters(known);
    expect(await store.readConfig({ known })).toMatchObject({ set, signed: [], problem: newer });
  });

  test("a charter in force with newer rules is not called lost, and no earlier one stands in", async () => {
    const { signed: known, set } = await store.readConfig();
    const text = await raw.get(keys.charter(set.epoch)).string();
    const newer = { code: "SCHEMA", message: expect.stringMatching(/"rules" .*version 7/) };
    for (const epoch of [set.epoch + 1, set.epoch]) {
      await raw.put(keys.charter(epoch)).value(text.replace(/"version": ?\d/, '"version":7'));
      await raw.put(keys.epoch).value(String(epoch));
      await expect(store.readConfig()).rejects.toMatchObject(newer);
      expect(await store.readConfig({ known })).toMatchObject({ set, problem: newer });
    }
  });

  test("is no number only by damage, and stops nobody when it is missing", async () => {
    const whole = await store.readConfig();
    await raw.put(keys.dataVersion).value("two");
    await expect(store.readConfig()).rejects.toMatchObject({ code: "CORRUPT" });
    expect((await store.readConfig({ known: whole.signed })).problem?.code).toBe("CORRUPT");
    await raw.delete().key(keys.dataVersion);
    expect(await store.readConfig()).toEqual({ ...whole, dataVersion: undefined });
  });
});

test("a batch is asked for in the revision of its commits", async () => {
  const asked = aborts();
  const txId = txIdOf("tx-1");
  const commit = fixture.commitOn(await store.read(txId), [fixture.vote(0, txId, 7n)]);
  const { epochVersion } = await store.readConfig();
  const [{ revision }] = await store.commit([commit], epochVersion, { ask: asked.batch });
  expect([await store.asked(), await store.revision()]).toEqual([[asked], revision]);
});
