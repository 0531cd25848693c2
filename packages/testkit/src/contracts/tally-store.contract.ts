import {
  type Batch,
  batchIdOf,
  type Charter,
  DATA_VERSIONS,
  DEFAULT_RULES,
  decide,
  decideClaim,
  decideConfirm,
  emptySnapshot,
  isArchived,
  LIMITS,
  statusWrites,
  type TxId,
  utf8,
  type VerifiedVote,
} from "@quorate/core";
import type {
  Change,
  CommitOutcome,
  Presence,
  PurgeLevel,
  StandaloneViolation,
  TransactionLists,
  TxCommit,
} from "@quorate/core/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { testCertifier, txIdOf, valueOf } from "../builders.ts";
import { allStored } from "../tally/stored-ids.ts";
import type { TallyClient } from "../tally/tally-streams.ts";
import { expectAborted, expectLost, expectRefused, fail, pagesOf, REASON, range } from "./laws.ts";
import { castVotes, NOW_MS, TallyFixture, type TallyWorld, Watched } from "./tally-fixture.ts";

let world: TallyWorld;
let store: TallyClient;
let fixture: TallyFixture;
/** The first charter, with five trustees and a threshold of three, and its version. */
let set: Charter;
let epochVersion: bigint;

/** The laws of all ports of the tally, for every implementation. */
export function tallyStoreContract(name: string, makeWorld: () => Promise<TallyWorld>): void {
  describe(`tally store: ${name}`, () => {
    beforeEach(async () => {
      world = await makeWorld();
      store = await world.client();
      fixture = new TallyFixture(world.clusterId, 5, { newcomers: 1 });
      set = fixture.charter;
      await store.initCluster(set);
      ({ epochVersion } = await store.readConfig());
    });
    afterEach(() => world.close());

    describe("charters", charterLaws);
    describe("proposals", proposalLaws);
    describe("commits", commitLaws);
    describe("claims", claimLaws);
    describe("violations and bans", violationLaws);
    describe("receipts", receiptLaws);
    describe("batches to sign", signingLaws);
    describe("the index of open ids", openIndexLaws);
    describe("purging", purgeLaws);
    describe("watch", watchLaws);
    describe("rollbacks", rollbackLaws);
    describe("presence and election", leaseLaws);
  });
}

const [A, B, C] = [txIdOf("tx-a"), txIdOf("tx-b"), txIdOf("tx-c")];
const idsOf = (count: number) => range(count).map((index) => txIdOf(`tx-${index}`));

/** What trustees vote: a trustee's index is its vote for 7, and `[index, value]` any other. */
type Ballot = number | readonly [number, number | bigint];
const QUORUM = [0, 1, 2];
const DOUBLE: readonly Ballot[] = [0, [0, 8]];

function votesOf(txId: TxId, ballots: readonly Ballot[], charter = set): VerifiedVote[] {
  return ballots.map((ballot) => {
    const [index, value] = typeof ballot === "number" ? [ballot, 7] : ballot;
    return fixture.vote(index, txId, valueOf(value), charter);
  });
}
const cast = (txId: TxId, ...ballots: readonly Ballot[]) =>
  castVotes(store, set, epochVersion, { txId, votes: votesOf(txId, ballots) });
/** The first trustee's vote on each of these ids, one commit each. */
async function open(...txIds: readonly TxId[]): Promise<void> {
  for (const txId of txIds) await cast(txId, 0);
}
/** The first trustee votes twice, in two commits: it is banned, and the id aborted. */
async function abort(txId: TxId): Promise<void> {
  for (const ballot of DOUBLE) await cast(txId, ballot);
}

/** The commit of these votes as decided on what is stored now. */
const prepare = async (txId: TxId, ...ballots: readonly Ballot[]) =>
  fixture.commitOn(await store.read(txId), votesOf(txId, ballots));
const prepareAll = (txIds: readonly TxId[], ...ballots: readonly Ballot[]) =>
  Promise.all(txIds.map((txId) => prepare(txId, ...ballots)));
async function prepareClaim(txId: TxId): Promise<TxCommit> {
  const { snapshot, version } = await store.read(txId);
  const claim = decideClaim(snapshot, set, fixture.verify);
  return claim.kind === "claim" ? { version, writes: claim.writes } : fail();
}

const commit = (...commits: readonly TxCommit[]) => store.commit(commits, epochVersion);
const kindsOf = (all: readonly { readonly kind: string }[]) => all.map(({ kind }) => kind);
async function expectCommitted(...commits: readonly TxCommit[]): Promise<void> {
  expect(kindsOf(await commit(...commits))).toEqual(commits.map(() => "committed"));
}
const conflictIn = ([outcome]: readonly CommitOutcome[]) =>
  outcome?.kind === "conflict" ? outcome : expect.fail(`expected a conflict, got ${outcome?.kind}`);

async function claim(txId: TxId): Promise<TxCommit> {
  await cast(txId, ...QUORUM);
  const claimed = await prepareClaim(txId);
  await expectCommitted(claimed);
  return claimed;
}
async function confirm(txId: TxId): Promise<void> {
  await claim(txId);
  const { snapshot, version } = await store.read(txId);
  const chain = { txHash: `0x${"11".repeat(32)}`, blockNumber: "5" };
  await expectCommitted({ version, writes: decideConfirm(snapshot, chain) ?? fail() });
}

const snapshotOf = async (txId: TxId) => (await store.read(txId)).snapshot;
const versionOf = async (txId: TxId) => (await store.read(txId)).version;
const votersOf = async (txId: TxId) => [...(await snapshotOf(txId)).votes.keys()].sort();
const watch = async () => new Watched(store, await store.revision());
/** The store and four more clients. */
const fiveClients = async () => [store, ...(await Promise.all(range(4).map(() => world.client())))];

/** The call must write nothing: the revision stays. */
async function silently<T>(call: () => Promise<T>): Promise<T> {
  const before = await store.revision();
  const result = await call();
  expect(await store.revision()).toBe(before);
  return result;
}

/** The charter after `before`, of the first trustees, of whom more than half must agree. */
const next = (size: number, before = set) =>
  fixture.next(before, range(size), Math.floor(size / 2) + 1);
/** @param version default: that of the charter in force */
async function advance(charter: Charter, version?: bigint, client = store) {
  const from = version ?? (await store.readConfig()).epochVersion;
  return await client.advanceCharter({ charter, signatures: [] }, from);
}
const chartersOf = (all: readonly { readonly charter: Charter }[]) => all.map((one) => one.charter);

/** A trustee's address, and its signature over a text. */
function signedBy(index: number, text = "x") {
  const signer = fixture.trustee(index).evmAddress;
  return [signer, testCertifier(signer).sign(utf8(text))] as const;
}

function charterLaws(): void {
  test("a cluster is initialised once, and its first charter is in force", async () => {
    expect(await store.initCluster(new TallyFixture(world.clusterId, 4).charter)).toBe("exists");
    const signed = [{ charter: set, signatures: [] }];
    const sets = new Map([[1, set]]);
    expect(await store.readConfig()).toEqual({
      dataVersion: DATA_VERSIONS.newest,
      set,
      sets,
      signed,
      epochVersion,
    });
    expect(epochVersion).toBeGreaterThan(0n);
  });

  test("the next one comes into force in one step, with its signatures, and the one before is kept", async () => {
    const charter = fixture.next(set, [0, 2, 3, 5], 2);
    const second = { charter, signatures: [1, 2].map((by) => signedBy(by)[1]) };
    const watched = await watch();
    expect(await store.advanceCharter(second, epochVersion)).toBe("changed");
    const { set: inForce, epochVersion: revision, sets, signed } = await store.readConfig();
    expect(inForce).toEqual(charter);
    expect(revision).toBeGreaterThan(epochVersion);
    expect([...sets]).toEqual([set, charter].map((one, index) => [index + 1, one]));
    expect(signed).toEqual([{ charter: set, signatures: [] }, second]);
    expect((await watched.take(1)).sets).toEqual([{ revision, changes: [{ kind: "config" }] }]);
  });

  test("only what follows a charter of the store comes into force", async () => {
    for (const charter of [set, next(2, next(3))])
      await silently(() => expectRefused(advance(charter)));
  });

  test("what the contract holds replaces what somebody forged in its place, and what followed that", async () => {
    await advance(next(1));
    await advance(next(2, next(1)));
    expect(await advance(next(4))).toBe("changed");
    const { set: inForce, signed } = await store.readConfig();
    expect([inForce, chartersOf(signed)]).toEqual([next(4), [set, next(4)]]);
  });

  test("a change from a charter that is no longer in force is a conflict, unless it repeats the one made", async () => {
    await advance(next(4));
    expect(await silently(() => advance(next(6), epochVersion))).toBe("conflict");
    expect(await silently(() => advance(next(4), epochVersion))).toBe("changed");
  });

  test("of two changes at once one is made, the other is a conflict", async () => {
    const other = await world.client();
    for (const _ of range(10)) {
      const { epochVersion: version, set: before } = await store.readConfig();
      const rivals = [next(3, before), next(4, before)] as const;
      const calls = [advance(rivals[0], version), advance(rivals[1], version, other)];
      const outcomes = await Promise.all(calls);
      expect(outcomes.toSorted()).toEqual(["changed", "conflict"]);
      const config = await store.readConfig();
      expect(config.set).toEqual(rivals[outcomes.indexOf("changed")]);
      expect(config.sets.get(config.set.epoch)).toEqual(config.set);
    }
  });

  test("those that the store has lost stop nobody who knows them, and can be written back", async () => {
    const second = next(4);
    await advance(second);
    const whole = await store.readConfig();
    const { signed: known } = whole;
    await world.loseCharters(set.epoch);
    expect((await store.readConfig()).signed).toEqual(known.slice(1));
    await store.restoreCharters(known);
    expect(await store.readConfig()).toEqual(whole);
    await world.loseCharters(null);
    await expectRefused(store.readConfig());
    const lost = await store.readConfig({ known });
    expect(lost).toMatchObject({ set: second, signed: [], problem: { code: "REFUSED" } });
    await castVotes(store, second, lost.epochVersion, { txId: A, votes: votesOf(A, [0], second) });
    await store.restoreCharters(known);
    const restored = await store.readConfig();
    expect(restored).toEqual({ ...whole, epochVersion: restored.epochVersion });
    expect(restored.epochVersion).toBeGreaterThan(whole.epochVersion);
    await silently(() => store.restoreCharters(known));
  });

  test("what opened before the change goes on under the charter that it opened under", async () => {
    await cast(A, 4);
    await advance(next(4));
    const { sets, epochVersion: version } = await store.readConfig();
    const votes = votesOf(A, [0, 1]);
    await castVotes(store, sets.get(set.epoch) ?? fail(), version, { txId: A, votes });
    expect((await snapshotOf(A)).status).toBe("THRESHOLD_REACHED");
  });

  test("a hundred trustees fit one commit with a hundred values, and make room for a hundred others", async () => {
    const size = LIMITS.trusteesMax;
    const large = new TallyFixture(world.clusterId, size, { newcomers: size });
    const second = large.next(set, range(size), size);
    await advance(second);
    const config = await store.readConfig();
    const votes = range(size).map((index) => large.vote(index, A, valueOf(index), second));
    await castVotes(store, config.set, config.epochVersion, { txId: A, votes });
    const { votes: stored, record } = await snapshotOf(A);
    expect([stored.size, record?.reason]).toEqual([100, "SPLIT_VOTE"]);
    const third = large.next(second, range(2 * size).slice(size), 51);
    expect(await advance(third)).toBe("changed");
    const { set: inForce, sets } = await store.readConfig();
    expect([inForce, [...sets.keys()], sets.get(second.epoch)]).toEqual([third, [1, 2, 3], second]);
  });

  test(`all are read; transactions go by the newest ${LIMITS.epochsKept}`, async () => {
    const epochs = range(LIMITS.epochsKept + 3).map((index) => index + 1);
    for (const epoch of epochs.slice(1))
      await advance(fixture.next((await store.readConfig()).set, [epoch % 6], 1));
    const { sets, signed } = await store.readConfig();
    expect([...sets.keys()]).toEqual(epochs.slice(3));
    expect(signed.map(({ charter }) => charter.epoch)).toEqual(epochs);
  });
}

function proposalLaws(): void {
  test("are read with their signatures, a later one in the place of an earlier, and made once", async () => {
    const [a, b] = [next(3), next(4)];
    const watched = await watch();
    for (const charter of [a, b]) await store.propose(charter);
    for (const signed of [signedBy(1, "first"), signedBy(0), signedBy(1)])
      await store.approve(a.fingerprint, ...signed);
    await silently(() => store.propose(a));
    expect(await store.readProposals()).toEqual([
      { charter: a, signatures: new Map([signedBy(0), signedBy(1)]) },
      { charter: b, signatures: new Map() },
    ]);
    expect((await watched.take(5)).changes).toEqual(range(5).map(() => ({ kind: "config" })));
  });

  test("that are not there can't be approved", async () => {
    await expectRefused(store.approve(next(3).fingerprint, ...signedBy(0)));
    expect(await store.readProposals()).toEqual([]);
  });

  test("leave with their epoch, and their signatures too", async () => {
    for (const charter of [next(3), next(2)]) {
      await store.propose(charter);
      await store.approve(charter.fingerprint, ...signedBy(0));
    }
    await advance(next(3));
    expect(await store.readProposals()).toEqual([]);
    await store.propose(next(2));
    expect(await store.readProposals()).toEqual([{ charter: next(2), signatures: new Map() }]);
  });

  test(`are ${LIMITS.proposalsMax} at most, and make room when somebody says which of them leave`, async () => {
    const until = (validUntilSeconds: number) => next(3, { ...set, validUntilSeconds });
    const last = until(LIMITS.proposalsMax);
    for (const seconds of range(LIMITS.proposalsMax)) await store.propose(until(seconds));
    await expectRefused(store.propose(last));
    await store.propose(until(0));
    const full = chartersOf(await store.readProposals());
    expect(full).toHaveLength(LIMITS.proposalsMax);
    const gone = full.slice(1, 3).map(({ fingerprint }) => fingerprint);
    await store.propose(last, { makeRoom: (all) => (all.length === full.length ? gone : []) });
    expect(chartersOf(await store.readProposals())).toEqual([...full.toSpliced(1, 2), last]);
  });
}

function commitLaws(): void {
  test("what is committed is what is read back, values up to 2^64-1 included", async () => {
    const txId = txIdOf("tx:big_1.0");
    expect(await store.read(txId)).toMatchObject({ snapshot: emptySnapshot(txId), version: 0n });
    const before = await store.revision();
    const ballots = QUORUM.map((index) => [index, LIMITS.valueMax] as const);
    const writes = await cast(txId, ...ballots);
    const { snapshot, version, revision } = await store.read(txId);
    expect([snapshot.status, snapshot.record]).toEqual(["THRESHOLD_REACHED", writes?.record]);
    expect(snapshot.record?.value).toBe(LIMITS.valueMax);
    expect(await votersOf(txId)).toEqual(["node-000", "node-001", "node-002"]);
    for (const { vote, proof } of votesOf(txId, ballots)) {
      const stored = snapshot.votes.get(vote.nodeId);
      expect([stored?.vote, stored?.proof]).toEqual([vote, proof]);
    }
    expect(version).toBeGreaterThan(before);
    for (const now of [revision, await store.revision()])
      expect(now).toBeGreaterThanOrEqual(version);
  });

  test("of two commits on one version the second is a conflict that shows the first", async () => {
    const [first, second] = [await prepare(A, 0), await prepare(A, 1)];
    await expectCommitted(first);
    const { fresh } = conflictIn(await commit(second));
    expect([...fresh.snapshot.votes.keys()]).toEqual(["node-000"]);
    expect(fresh).toEqual(await store.read(A));
  });

  test("every commit moves the version, even when the status word stays", async () => {
    await cast(A, 0);
    const before = await store.read(A);
    await cast(A, 1);
    expect((await snapshotOf(A)).status).toBe(before.snapshot.status);
    expect(await versionOf(A)).toBeGreaterThan(before.version);
  });

  test("one vote delivered to five writers at once counts once", async () => {
    const writers = await fiveClients();
    for (const txId of idsOf(20)) {
      const input = { txId, votes: votesOf(txId, [0]) };
      await Promise.all(writers.map((writer) => castVotes(writer, set, epochVersion, input)));
      const { votes, status } = await snapshotOf(txId);
      expect([votes.size, status]).toEqual([1, "COLLECTING"]);
    }
  });

  test("a commit of a lost reply, repeated, changes nothing", async () => {
    const same = await prepare(A, 0);
    await world.loseNextReply(store);
    await expectLost(commit(same));
    const { fresh } = conflictIn(await commit(same));
    expect(fresh.snapshot.votes.size).toBe(1);
    expect(conflictIn(await commit(same)).fresh.version).toBe(fresh.version);
  });

  test("when the epoch has moved on every commit is a conflict and nothing is written", async () => {
    const commits = await prepareAll([A, B], 0);
    await advance(next(5));
    expect(kindsOf(await commit(...commits))).toEqual(["conflict", "conflict"]);
    expect(await versionOf(A)).toBe(0n);
  });

  test("who was absent is kept", async () => {
    await cast(A, 0, 1, 2, 3);
    const late = { nowMs: NOW_MS + DEFAULT_RULES.deadlineMs, deadlinePassed: true };
    await castVotes(store, set, epochVersion, { txId: A, votes: [], ...late });
    expect((await snapshotOf(A)).record?.absent).toEqual(["node-004"]);
  });

  test("each commit of a batch has its own outcome, in order", async () => {
    // More conflicts than one read of etcd holds.
    const ids = idsOf(70);
    const commits = await prepareAll(ids, 0);
    const taken = ids.filter((_, i) => i % 3 === 0);
    for (const txId of taken) await cast(txId, 1);
    const outcomes = await commit(...commits);
    expect(kindsOf(outcomes)).toEqual(ids.map((_, i) => (i % 3 === 0 ? "conflict" : "committed")));
    const fresh = outcomes.flatMap((one) => (one.kind === "conflict" ? [one.fresh.snapshot] : []));
    expect(fresh).toEqual(await Promise.all(taken.map(snapshotOf)));
    const voters = await Promise.all(ids.map(votersOf));
    expect(voters).toEqual(ids.map((_, i) => [i % 3 === 0 ? "node-001" : "node-000"]));
  });

  test("more commits than one Txn holds all go in, also with bans", async () => {
    const ids = idsOf(300);
    const crimes = await Promise.all(ids.slice(0, 5).map((txId, i) => prepare(txId, i, [i, 8])));
    const plain: TxCommit[] = [];
    for (const txId of ids.slice(5)) plain.push(await prepare(txId, ...range(5)));
    await expectCommitted(...plain);
    await expectCommitted(...crimes);
    expect((await store.readBans()).bans.size).toBe(5);
    for (const { writes } of [...crimes, ...plain]) {
      const { votes, status } = await snapshotOf(writes.txId);
      expect([votes.size, status]).toEqual([writes.newVotes.length, writes.status]);
    }
  });

  test("transactions are listed page by page, each once and with when it opened", async () => {
    const ids = range(25).map((i) => txIdOf(`tx-${(i * 7) % 25}`));
    await open(...ids.slice(0, 5));
    await commit(...(await prepareAll(ids.slice(5), 0)));
    const { transactions } = await store.listStored({ after: null, limit: 4 });
    expect(transactions.length).toBeLessThanOrEqual(4);
    const rows = await allStored(store, 4);
    for (const row of rows) expect([row.status, row.record.epoch]).toEqual(["COLLECTING", 1]);
    const listed = rows.map(({ txId }) => txId);
    expect(listed.slice(0, 5)).toEqual(ids.slice(0, 5));
    expect(listed.sort()).toEqual(ids.sort());
  });

  test("one trustee's votes are read from many transactions", async () => {
    const own = [txIdOf("tx-3"), txIdOf("tx-299")];
    await open(...own);
    await cast(txIdOf("tx-4"), 1);
    const read = await store.readVotesOf(fixture.trustee(0).nodeId, idsOf(300));
    const votes = own.flatMap((txId) => votesOf(txId, [0]));
    expect(read.map(({ vote }) => vote)).toEqual(votes.map(({ vote }) => vote));
  });
}

function claimLaws(): void {
  test("one is read back with its transaction, and shown with its commit", async () => {
    await cast(A, ...QUORUM);
    expect((await snapshotOf(A)).claim).toBeNull();
    const watched = await watch();
    await expectCommitted(await prepareClaim(A));
    expect(await snapshotOf(A)).toMatchObject({ status: "SUBMITTED", claim: 7n });
    expect((await watched.take(1)).changes).toContainEqual({ kind: "claim", txId: A, value: 7n });
  });

  test("none follows an abort, though its status guard holds: a decision is written once", async () => {
    await cast(A, ...QUORUM);
    const { writes } = await prepareClaim(A);
    await cast(A, [0, 8]);
    const { fresh } = conflictIn(await commit({ version: await versionOf(A), writes }));
    expect(fresh.snapshot).toMatchObject({ status: "ABORTED_BYZANTINE", claim: null });
  });

  test("after one no abort is written, whatever its writer holds the status to be", async () => {
    await claim(A);
    const unclaimed = { status: "THRESHOLD_REACHED", claim: null, decision: null } as const;
    const { snapshot, version } = await store.read(A);
    const unaware = { snapshot: { ...snapshot, ...unclaimed }, version };
    const { writes } = fixture.commitOn(unaware, votesOf(A, [[3, 8]]));
    expect(writes.status).toBe("ABORTED_BYZANTINE");
    const late = { version, writes: { ...writes, decision: null } };
    expect(conflictIn(await silently(() => commit(late))).fresh.snapshot.claim).toBe(7n);
  });

  test("one is removed with its decision, and the transaction can be claimed again", async () => {
    const removed = { status: "THRESHOLD_REACHED", decision: null } as const;
    const writes = { ...(await claim(A)).writes, ...removed };
    const watched = await watch();
    await expectCommitted({ version: await versionOf(A), writes, removes: true });
    expect(await snapshotOf(A)).toMatchObject({ ...removed, claim: null });
    const { changes } = await watched.take(1);
    expect(changes).toContainEqual({ kind: "claim", txId: A, value: null });
    expect(changes).toContainEqual({ kind: "decision", txId: A, decision: null });
    await expectCommitted(await prepareClaim(A));
  });

  test("one takes the place of what is removed in the same step", async () => {
    const decision = { kind: "SUBMIT", value: valueOf(8) } as const;
    const writes = { ...(await claim(A)).writes, decision };
    await commit({ version: await versionOf(A), writes, removes: true });
    expect(await snapshotOf(A)).toMatchObject({ claim: 8n, decision });
  });
}

/** A forged vote caught by its envelope; the content does not matter to a store. */
function forgery(index: number, txId = B, atMs = NOW_MS): StandaloneViolation {
  const { nodeId, peerId } = fixture.trustee(index);
  const type = "INVALID_SIGNATURE" as const;
  const envelope = { from: "AA==", data: "AA==", seqno: "AA==", topic: "votes", signature: "AA==" };
  const common = { nodeId, peerId, grade: "PROOF", evidence: { type, envelope } } as const;
  return {
    violation: { ...common, txId, type, detectedAtMs: atMs },
    ban: { ...common, reason: type, bannedAtMs: atMs },
  };
}

function violationLaws(): void {
  const offender = () => fixture.trustee(0);
  const banOf = async () => (await store.readBans()).bans.get(offender().peerId);

  test("of two differing votes of one trustee the second brings proof, ban and abort in one commit", async () => {
    await abort(A);
    const { nodeId } = offender();
    const { status, votes, violations } = await snapshotOf(A);
    expect([status, votes.get(nodeId)?.vote.value]).toEqual(["ABORTED_BYZANTINE", 7n]);
    expect(violations.get(nodeId)).toEqual(new Set(["DOUBLE_VOTING"]));
    const ban = await banOf();
    expect(ban).toMatchObject({ reason: "DOUBLE_VOTING", grade: "PROOF", bannedAtMs: NOW_MS });
    const [violation] = await store.readViolations(A);
    expect(violation).toMatchObject({ type: "DOUBLE_VOTING", nodeId, txId: A });
    expect(violation?.evidence).toEqual(ban?.evidence);
  });

  test("a vote of a peer that was banned meanwhile is a conflict that names the ban", async () => {
    const late = await prepare(B, 0, 1);
    await abort(A);
    const { fresh, bans } = conflictIn(await commit(late));
    expect([fresh.version, [...bans]]).toEqual([0n, [[offender().peerId, "PROOF"]]]);
    await cast(B, 0, 1);
    expect(await votersOf(B)).toEqual(["node-001"]);
  });

  test("a ban key voids a commit only until its writer has seen the key", async () => {
    await store.recordViolation(forgery(0));
    const { revision } = await store.readBans();
    const late = await prepare(A, 0);
    conflictIn(await commit({ ...late, bansSeen: revision - 1n }));
    await expectCommitted({ ...late, bansSeen: revision });
  });

  test("an OPINION is not written over a PROOF that its writer has not heard of", async () => {
    const { peerId } = offender();
    await cast(B, [0, 8], 1, 2);
    const late = await prepare(B, 3);
    expect(late.writes.bans).toMatchObject([{ peerId, grade: "OPINION" }]);
    await abort(A);
    expect([...conflictIn(await commit(late)).bans]).toEqual([[peerId, "PROOF"]]);
    expect((await banOf())?.grade).toBe("PROOF");
  });

  test("a standalone violation is recorded and bans once, also by five clients at once", async () => {
    const entry = forgery(0);
    const calls = (await fiveClients()).map((client) => client.recordViolation(entry));
    expect((await Promise.all(calls)).filter(Boolean)).toEqual([true]);
    expect(await silently(() => store.recordViolation(entry))).toBe(false);
    expect([await banOf(), await store.readViolations(B)]).toEqual([entry.ban, [entry.violation]]);
  });

  test("a ban is written back with its violation, over the version that was read and no other", async () => {
    const real = forgery(0);
    expect(await store.restoreBan(forgery(0, B, 1), 0n)).toBe(true);
    await silently(() => store.restoreBan(real, 0n));
    const version = (await store.readBans()).versions.get(real.ban.peerId) ?? fail();
    expect(await store.restoreBan(real, version)).toBe(true);
    expect([...(await store.readBans()).bans.values()]).toEqual([real.ban]);
    expect(await store.readViolations(B)).toEqual([real.violation]);
  });

  test("those of all transactions are listed page by page, each once, in order", async () => {
    const list = (limit: number) => pagesOf((after) => store.listViolations({ after, limit }));
    expect(await list(10)).toEqual([{ violations: [], next: null }]);
    const ids = [C, A, B, txIdOf("tx-a:1"), txIdOf("tx-d")];
    const entries = ids.flatMap((txId) => [forgery(0, txId), forgery(1, txId)]);
    for (const entry of entries) await store.recordViolation(entry);
    await cast(txIdOf("tx-crime"), 2, [2, 8]);
    for (const limit of [1, 3, 10, 11, 500]) {
      const pages = (await list(limit)).map(({ violations }) => violations);
      expect(pages).toHaveLength(Math.ceil(11 / limit));
      for (const page of pages) expect(page.length).toBeLessThanOrEqual(limit);
      const listed = pages.flat();
      const keys = listed.map(({ txId, peerId, type }) => `${txId}/${peerId}/${type}`);
      expect([keys.length, keys]).toEqual([11, keys.toSorted()]);
      for (const { violation } of entries) expect(listed).toContainEqual(violation);
      expect(listed.filter(({ type }) => type === "DOUBLE_VOTING")).toHaveLength(1);
    }
  });

  test("a place that no page gave is refused", async () => {
    const foreign = Buffer.from("votes/tx-1/node-1").toString("base64url");
    for (const after of ["", "nonsense", "!", foreign])
      await expectRefused(store.listViolations({ after, limit: 10 }));
  });
}

function receiptLaws(): void {
  const receiptsOf = (...sequences: readonly number[]) =>
    sequences.map((sequence) => fixture.receipt(0, sequence));

  test("of all nodes are read newest first, as many as asked for", async () => {
    const at = (second: number) =>
      fixture.receipt([3, 4].includes(second) ? 1 : 0, second, NOW_MS + second * 1_000);
    await store.recordReceipts([1, 2, 5].map(at));
    await store.recordReceipts([3, 4].map(at));
    expect(await store.readReceipts(100)).toEqual([5, 4, 3, 2, 1].map(at));
    expect(await store.readReceipts(2)).toEqual([4, 3].map(at));
    expect(await store.readReceipts(1)).toHaveLength(1);
  });

  test("that are recorded twice, also after a lost reply, are there and shown once", async () => {
    const watched = await watch();
    const [first, second] = [receiptsOf(1, 2), receiptsOf(3, 4, 5)];
    await store.recordReceipts(first);
    await silently(() => store.recordReceipts(first));
    await world.loseNextReply(store);
    await expectLost(store.recordReceipts(second));
    await silently(() => store.recordReceipts(second));
    const shown = [first, second].map((receipts) => ({ kind: "receipts", receipts }));
    expect((await watched.take(2)).changes).toEqual(shown);
    expect(await store.readReceipts(100)).toHaveLength(5);
  });

  test("that were added to ones recorded already are not lost", async () => {
    for (const count of [2, 4, 4]) await store.recordReceipts(receiptsOf(...range(count)));
    expect(await store.readReceipts(100)).toEqual(receiptsOf(3, 2, 1, 0));
  });

  test("none, and as many as may be written at once, are written", async () => {
    await silently(() => store.recordReceipts([]));
    const many = receiptsOf(...range(LIMITS.receiptsPerWriteMax));
    await store.recordReceipts(many);
    expect(await store.readReceipts(1_000)).toEqual(many.toReversed());
  });

  test("of two runs of a node with the same numbers stay apart, for the time promised", async () => {
    const one = fixture.receipt(0, 1);
    const two = { ...one, runStartedAtMs: one.runStartedAtMs + 1, issuedAtMs: NOW_MS + 1 };
    for (const receipt of [one, two]) await store.recordReceipts([receipt]);
    await world.pass(LIMITS.receiptsTtlSeconds * 1_000 - 1);
    expect(await store.readReceipts(100)).toEqual([two, one]);
  });
}

function signingLaws(): void {
  const results = (...txIds: readonly TxId[]): Batch => {
    const items = txIds.map((txId) => ({ txId, value: valueOf(7) }));
    return { kind: "results", charter: set.fingerprint, items };
  };
  const idOf = (batch: Batch) => batchIdOf(batch, world.clusterId);

  test("are asked for once and answered, oldest first, and shown as they come", async () => {
    const large = results(...idsOf(LIMITS.chainBatchMax));
    const aborts: Batch = { kind: "aborts", charter: set.fingerprint, txIds: [A, B] };
    const [batchId, answers] = [idOf(large), [signedBy(2), signedBy(0)]];
    const watched = await watch();
    for (const batch of [large, aborts]) await store.ask(batch);
    await silently(() => store.ask(large));
    for (const answer of answers) await store.answer(batchId, ...answer);
    expect(await store.asked()).toEqual([
      { id: batchId, batch: large, signatures: new Map(answers) },
      { id: idOf(aborts), batch: aborts, signatures: new Map() },
    ]);
    expect((await watched.take(4)).changes).toEqual([
      ...[large, aborts].map((batch) => ({ kind: "batch", id: idOf(batch), batch })),
      ...answers.map(([signer, signature]) => ({ kind: "signature", batchId, signer, signature })),
    ]);
  });

  test("are not asked for with claims of which one fails, and no number of claims is too many", async () => {
    for (const count of [2, 31, 32, 128]) {
      const txIds = idsOf(count).map((txId) => txIdOf(`${txId}-${count}`));
      await commit(...(await prepareAll(txIds, ...QUORUM)));
      const claims = await Promise.all(txIds.map(prepareClaim));
      await expectCommitted(...claims.slice(-1));
      const outcomes = await store.commit(claims, epochVersion, { ask: results(...txIds) });
      expect(kindsOf(outcomes)).toEqual([...txIds.slice(1).map(() => "committed"), "conflict"]);
    }
    expect(await store.asked()).toEqual([]);
  });

  test("that are withdrawn go with their signatures, and take no others", async () => {
    const [stays, late] = [results(A), results(B)];
    const batches = [stays, late, ...idsOf(68).map((txId) => results(txId))];
    const gone = batches.slice(1).map(idOf);
    for (const batch of batches) await store.ask(batch);
    for (const batch of batches.slice(0, 3)) await store.answer(idOf(batch), ...signedBy(0));
    const watched = await watch();
    await store.withdraw(gone);
    expect((await store.asked()).map(({ id }) => id)).toEqual([idOf(stays)]);
    await silently(() => store.withdraw(gone));
    await silently(() => store.answer(idOf(late), ...signedBy(1)));
    await store.ask(late);
    expect((await store.asked()).at(-1)?.signatures.size).toBe(0);
    await watched.until(({ changes }) => changes.length > gone.length, "their end");
    await watched.stop();
    const ends = gone.map((id) => ({ kind: "batch", id, batch: null }));
    expect(watched.changes.slice(0, gone.length)).toEqual(ends);
  });
}

function purgeLaws(): void {
  const LEVELS = ["votes", "all"] as const;
  const decision = { kind: "SUBMIT", value: 7n };
  async function purge(txId: TxId, level: PurgeLevel, through?: bigint) {
    const throughRevision = through ?? (await store.revision());
    return (await store.purge([{ txId, level, throughRevision }]))[0];
  }

  test("a dropped id leaves nothing and opens again; what changed or is decided is not dropped", async () => {
    await open(A);
    const version = await versionOf(A);
    expect(await store.drop(A, version)).toBe(true);
    expect(await snapshotOf(A)).toEqual(emptySnapshot(A));
    await open(A);
    expect(await store.drop(A, version)).toBe(false);
    await abort(A);
    expect(await store.drop(A, await versionOf(A))).toBe(false);
  });

  test("of a confirmed transaction the votes go first, and its status, record and decision stay", async () => {
    await confirm(A);
    const before = await store.read(A);
    expect(isArchived(before.snapshot)).toBe(false);
    expect(await purge(A, "votes")).toBe("purged");
    const { snapshot, version } = await store.read(A);
    const { record } = before.snapshot;
    expect(snapshot).toMatchObject({ status: "CONFIRMED", record, claim: 7n, decision });
    expect([snapshot.votes.size, isArchived(snapshot)]).toEqual([0, true]);
    expect(version).toBeGreaterThan(before.version);
  });

  test("of an aborted transaction all goes but its decision, its violations and the ban", async () => {
    await abort(A);
    expect(await purge(A, "all")).toBe("purged");
    const { snapshot, version } = await store.read(A);
    expect([snapshot.status, snapshot.record, version]).toEqual([null, null, 0n]);
    expect(snapshot.decision).toEqual({ kind: "ABORT", reason: "DOUBLE_VOTING" });
    expect(isArchived(snapshot)).toBe(true);
    expect(await store.readViolations(A)).toHaveLength(1);
    expect((await store.readBans()).bans.size).toBe(1);
    expect(await allStored(store)).toEqual([]);
  });

  test("a retired id leaves with its silences, and other violations and ids stay", async () => {
    for (const txId of [A, C]) await confirm(txId);
    await abort(B);
    const { snapshot, version } = await store.read(A);
    const deadline = { votes: [], nowMs: 0, deadlinePassed: true };
    const { writes } = decide(snapshot, deadline, { set, bans: new Map(), verify: fixture.verify });
    await expectCommitted({ version, writes: writes ?? fail() });
    expect(await store.readViolations(A)).not.toEqual([]);
    const decided = async () =>
      (await pagesOf((after) => store.listDecided({ after, limit: 2 }))).flatMap(
        (page) => page.txIds,
      );
    expect(await decided()).toEqual([A, B, C]);
    const watched = await watch();
    await store.retire([A, B]);
    const [removal] = (await watched.take(1)).sets;
    expect(removal?.changes).toContainEqual({ kind: "decision", txId: A, decision: null });
    expect(await snapshotOf(A)).toEqual(emptySnapshot(A));
    expect(await store.readViolations(B)).toMatchObject([{ type: "DOUBLE_VOTING" }]);
    expect(await decided()).toEqual([C]);
    await silently(() => store.retire([A]));
  });

  test("the mark of what is retired moves only from the value that its writer has seen", async () => {
    expect(await store.readRetiredThrough()).toBeNull();
    expect(await store.moveRetiredThrough(null, 9n)).toBe(true);
    expect(await store.moveRetiredThrough(null, 5n)).toBe(false);
    expect(await store.moveRetiredThrough(9n, 12n)).toBe(true);
    expect(await store.readRetiredThrough()).toBe(12n);
  });

  test("what is open, reached or submitted is kept", async () => {
    await open(A);
    await cast(B, ...QUORUM);
    await claim(C);
    for (const txId of [A, B, C]) {
      const before = await snapshotOf(txId);
      for (const level of LEVELS) expect(await purge(txId, level)).toBe("kept");
      expect(await snapshotOf(txId)).toEqual(before);
    }
  });

  test("what was written after the revision that history has is kept", async () => {
    await confirm(A);
    const projected = await store.revision();
    await cast(A, 3);
    for (const level of LEVELS) expect(await purge(A, level, projected)).toBe("kept");
    expect(await votersOf(A)).toHaveLength(4);
    expect(await purge(A, "votes")).toBe("purged");
    // The purge itself moved the status, and wrote nothing that history lacks.
    expect(await purge(A, "all", projected)).toBe("purged");
  });

  test("purging again writes nothing, and transactions are counted while they have a status", async () => {
    await confirm(A);
    await open(B);
    expect(await store.countTransactions()).toBe(2);
    for (const level of LEVELS) {
      expect(await purge(A, level)).toBe("purged");
      expect(await silently(() => purge(A, level))).toBe("gone");
      expect(await silently(() => purge(A, "votes"))).toBe("gone");
      expect(await store.countTransactions()).toBe(level === "all" ? 1 : 2);
    }
    expect(await purge(C, "all")).toBe("gone");
  });

  test("each request of a call has its own outcome, in order, however many there are", async () => {
    const ids = idsOf(70);
    // A split vote bans nobody, so that it can be had many times.
    for (const txId of ids.filter((_, i) => i % 7 !== 0))
      await cast(txId, 0, 1, [2, 8], [3, 8], [4, 9]);
    const request = { level: "votes", throughRevision: await store.revision() } as const;
    const outcomes = await store.purge(ids.map((txId) => ({ txId, ...request })));
    expect(outcomes).toEqual(ids.map((_, i) => (i % 7 === 0 ? "gone" : "purged")));
  });

  test("a vote that was decided on before the purge is a conflict after it, and is then refused", async () => {
    await confirm(A);
    const late = await prepare(A, 3);
    expect(await purge(A, "votes")).toBe("purged");
    const { snapshot } = conflictIn(await commit(late)).fresh;
    expect(isArchived(snapshot)).toBe(true);
    const input = { votes: late.writes.newVotes, nowMs: NOW_MS, deadlinePassed: true };
    const again = decide(snapshot, input, { set, bans: new Map(), verify: fixture.verify });
    expect(again).toMatchObject({ writes: null, outcomes: [{ kind: "ARCHIVED" }] });
    expect(await votersOf(A)).toEqual([]);
  });

  test("a purged id is never open again, though its claim left and only its decision stays", async () => {
    // Decided before anything was stored, as a node does that has never seen the id.
    const commits = await prepareAll([A, B], 3);
    await confirm(A);
    expect(await purge(A, "all")).toBe("purged");
    const outcomes = await commit(...commits);
    expect(kindsOf(outcomes)).toEqual(["conflict", "committed"]);
    expect(isArchived(conflictIn(outcomes).fresh.snapshot)).toBe(true);
    expect(await snapshotOf(A)).toMatchObject({ status: null, claim: null, decision });
  });

  test("the watch tells that votes are archived, and that a status is gone", async () => {
    await confirm(A);
    const watched = await watch();
    for (const level of LEVELS) await purge(A, level);
    const [first = [], second] = (await watched.take(2)).sets.map(({ changes }) => changes);
    expect(new Set(kindsOf(first))).toEqual(new Set(["archived", "status"]));
    expect(first).toContainEqual(statusChange(A, "CONFIRMED", false));
    expect(second).toContainEqual(statusChange(A, null, false));
  });

  test("a compaction forgets history once, and repeating it is harmless", async () => {
    await confirm(A);
    const revision = await store.revision();
    expect(await store.compact(revision)).toBe(true);
    for (const again of [revision, revision - 1n]) expect(await store.compact(again)).toBe(false);
    const { end } = new Watched(store, 1n);
    await expect(end).rejects.toMatchObject({ code: "CORRUPT", retryable: false });
    expect((await snapshotOf(A)).status).toBe("CONFIRMED");
  });

  test("a full store refuses commits, but can be read, watched, purged of votes and compacted", async ({
    skip,
  }) => {
    if (world.fill === undefined) return skip();
    const before = await store.revision();
    await confirm(A);
    const refused = await prepare(B, 0);
    await world.fill();
    try {
      await expect(commit(refused)).rejects.toMatchObject({ code: "NO_SPACE", retryable: true });
      expect((await store.storage()).alarms).toEqual(["NOSPACE"]);
      expect((await store.readConfig()).set).toEqual(set);
      await new Watched(store, before).take(1);
      const throughRevision = await store.revision();
      // Only an etcd whose file is beyond the quota refuses the whole purge.
      const [outcome] = await store.purge([{ txId: A, level: "votes", throughRevision }]);
      expect(["purged", "freed"]).toContain(outcome);
      expect(await snapshotOf(A)).toMatchObject({ status: "CONFIRMED", votes: { size: 0 } });
      expect(await store.compact(await store.revision())).toBe(true);
    } finally {
      await store.disarm();
    }
    await expectCommitted(refused);
  });

  test("storage tells sizes and alarms, and defragmenting and disarming a healthy store change nothing", async () => {
    await confirm(A);
    const { alarms, dbSizeInUseBytes, dbSizeBytes } = await store.storage();
    expect(alarms).toEqual([]);
    expect(dbSizeInUseBytes).toBeLessThanOrEqual(dbSizeBytes);
    await store.defragment();
    expect(await store.disarm()).toBe(0);
    expect((await snapshotOf(A)).status).toBe("CONFIRMED");
  });
}

function statusChange(txId: TxId, status: string | null, created: boolean) {
  return { kind: "status", txId, status, created };
}

function rollbackLaws(): void {
  /** Watches until the present revision. */
  async function bookmarkNow(client: TallyClient): Promise<string> {
    const revision = await client.revision();
    await new Watched(client, revision - 1n).take(1);
    return (await client.bookmark()) ?? fail();
  }
  const evidenceOf = async (bookmark: string) => (await world.client()).findRollback(bookmark);

  test("a bookmark holds over later writes and a compaction", async () => {
    expect(await store.bookmark()).toBeNull();
    await store.writeBeacon(0);
    await open(A);
    const bookmark = await bookmarkNow(store);
    await cast(A, 1);
    await store.writeBeacon(0);
    await open(B, C);
    expect(await evidenceOf(bookmark)).toBeNull();
    await store.compact(await store.revision());
    expect([await evidenceOf(bookmark), await evidenceOf("not a bookmark")]).toEqual([null, null]);
  });

  test("the beacon keeps the latest rollback", async () => {
    expect(await store.readBeacon()).toBe(0);
    for (const atMs of [NOW_MS, 0, NOW_MS - 1]) await store.writeBeacon(atMs);
    expect(await store.readBeacon()).toBe(NOW_MS);
  });

  test("a rollback is found before and after the old revision is passed, and after a compaction", async ({
    skip,
  }) => {
    if (world.copyData === undefined) skip();
    await store.writeBeacon(0);
    await open(A);
    const kept = await bookmarkNow(await world.client());
    const rollBack = await world.copyData?.();
    await store.writeBeacon(0);
    await open(B);
    const survivor = await world.client();
    const lost = await bookmarkNow(survivor);
    const before = await store.lineage();

    await rollBack?.();
    store = await world.client();
    expect((await store.lineage()).id).toBe(before.id);
    expect(await evidenceOf(lost)).toContain("it ends at revision");
    await open(...idsOf(4));
    expect(await store.revision()).toBeGreaterThan(before.revision);
    expect(await evidenceOf(lost)).toContain("is not what it was");
    const resumed = new Watched(survivor, before.revision);
    await expect(resumed.end).rejects.toMatchObject({ code: "CORRUPT" });
    expect(resumed.sets).toEqual([]);
    expect(await evidenceOf(kept)).toBeNull();

    await store.compact(await store.revision());
    expect(await evidenceOf(lost)).toContain("is not what it was");
    expect(await evidenceOf(kept)).toBeNull();
  });
}

function watchLaws(): void {
  function expectInOrder({ sets }: Watched): void {
    const revisions = sets.map(({ revision }) => Number(revision));
    expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b));
  }
  const isOf = (txId: TxId) => (change: Change) => "txId" in change && change.txId === txId;

  test("every revision comes once, in order, and whole", async () => {
    const watched = await watch();
    const ids = idsOf(30);
    const outcomes = await commit(...(await prepareAll(ids, 0, 1)));
    await open(A);
    await watched.until(({ changes }) => changes.some(isOf(A)), "the last commit");
    await watched.stop();
    expectInOrder(watched);
    for (const [i, txId] of ids.entries()) {
      const sets = watched.sets.filter(({ changes }) => changes.some(isOf(txId)));
      expect(sets.map(({ revision }) => ({ kind: "committed", revision }))).toEqual([outcomes[i]]);
      const own = watched.changes.filter(isOf(txId));
      expect(kindsOf(own).sort()).toEqual(["count", "record", "status", "vote", "vote"]);
      expect(own).toContainEqual(statusChange(txId, "COLLECTING", true));
    }
  });

  test("the past is delivered from any revision on, and a later status is not an opening", async () => {
    const after = await store.revision();
    for (const index of QUORUM) await cast(A, index);
    const { sets, changes } = await new Watched(store, after).take(3);
    expect(changes.filter(({ kind }) => kind === "status")).toEqual([
      statusChange(A, "COLLECTING", true),
      statusChange(A, "COLLECTING", false),
      statusChange(A, "THRESHOLD_REACHED", false),
    ]);
    const rest = await new Watched(store, sets[0]?.revision ?? fail()).take(2);
    expect(rest.sets).toEqual(sets.slice(1));
  });

  test("the next change set waits for the callback, and what that throws ends the watch", async () => {
    const after = await store.revision();
    await open(A, B, C);
    const stop = new AbortController();
    const steps: string[] = [];
    const slow = async (): Promise<void> => {
      steps.push("in");
      await new Promise((resolve) => setImmediate(resolve));
      if (steps.push("out") === 6) stop.abort();
    };
    await store.watch(after, slow, { signal: stop.signal });
    expect(steps).toEqual(["in", "out", "in", "out", "in", "out"]);
    const throwing = (): never => {
      throw REASON;
    };
    await expectAborted(store.watch(after, throwing, { signal: new AbortController().signal }));
  });

  test("an abort ends it though nothing happens", async () => {
    expect((await (await watch()).take(0)).sets).toEqual([]);
  });

  test("over a restart of the servers nothing is missed and nothing comes twice", async () => {
    const watched = await watch();
    const ids = idsOf(6);
    await open(...ids.slice(0, 3));
    await watched.until(({ sets }) => sets.length === 3, "what came before the restart");
    await world.restart();
    // The client may find its connection broken once.
    for (const txId of ids.slice(3)) await open(txId).catch(() => open(txId));
    expectInOrder(await watched.take(6));
    expect(watched.changes.flatMap((c) => (c.kind === "vote" ? [c.txId] : []))).toEqual(ids);
  });

  test("a key that nobody can read is named, and the watch goes on", async () => {
    const watched = await watch();
    await world.writeUnreadable();
    await open(A);
    expect((await watched.take(2)).sets[0]?.changes).toMatchObject([{ kind: "unreadable" }]);
  });

  test("bans, violations and decisions are shown with their commit", async () => {
    const watched = await watch();
    await cast(A, ...DOUBLE);
    const [first = fail()] = (await watched.take(1)).sets;
    const kinds = ["ban", "count", "decision", "record", "status", "violation", "vote"];
    expect(kindsOf(first.changes).sort()).toEqual(kinds);
  });
}

function leaseLaws(): void {
  function presenceOf(index: number): Presence {
    const { peerId, nodeId } = fixture.trustee(index);
    const place = { addresses: [`/ip4/127.0.0.1/tcp/${4_000 + index}`], apiUrl: null };
    const run = { version: "0.1.0", startedAtMs: NOW_MS, answers: NOW_MS + 1 };
    return { peerId, nodeId, ...place, ...run, signature: "c2lnbmVk" };
  }
  const shows = (isThere: boolean) => (watched: Watched) =>
    watched.changes.some((c) => c.kind === "presence" && (c.presence !== null) === isThere);
  /** Crashes a client, and lets three lives of a lease of 2 s pass. */
  async function crash(client: TallyClient): Promise<void> {
    await world.crash(client);
    for (const _ of range(12)) await world.pass(500);
  }
  /** Candidate "a" leads until it is released or loses its lease. */
  async function leading(client: TallyClient, ttlSeconds = 60) {
    const began = Promise.withResolvers<void>();
    const { promise, resolve: release } = Promise.withResolvers<string>();
    const ended = client.campaign("n", "a", ttlSeconds, (lost) => {
      lost.addEventListener("abort", () => release("lost"));
      began.resolve();
      return promise;
    });
    await began.promise;
    return { ended, release, reason: promise };
  }

  test("an announced node is seen, and gone at once when it ends in good order", async () => {
    const watched = await watch();
    const stop = new AbortController();
    const announced = store.announce(presenceOf(0), 60, { signal: stop.signal });
    await watched.until(shows(true), "the presence");
    expect(await store.readPresence()).toEqual([presenceOf(0)]);
    stop.abort();
    await announced;
    await watched.until(shows(false), "its end");
    await watched.stop();
    expect(await store.readPresence()).toEqual([]);
  });

  test("a crashed node is gone when its lease has run out, a live one stays", async () => {
    const [crashing, watched, stop] = [await world.client(), await watch(), new AbortController()];
    const options = { signal: stop.signal };
    const both = [store, crashing].map((client, i) => client.announce(presenceOf(i), 2, options));
    await watched.until(({ sets }) => sets.length >= 2, "both presences");
    await crash(crashing);
    await watched.until(shows(false), "the crashed node's end");
    expect(await store.readPresence()).toEqual([presenceOf(0)]);
    stop.abort();
    await Promise.allSettled(both);
    await watched.stop();
  });

  test("candidates lead one after another, in the order of their coming", async () => {
    const second = await world.client();
    const a = await leading(store);
    const order: string[] = [];
    void a.reason.then((reason) => order.push(reason));
    expect(await second.leader("n")).toBe("a");
    const b = second.campaign("n", "b", 60, async () => order.push("b"));
    a.release("a ends");
    expect(await Promise.all([a.ended, b])).toEqual(["a ends", 2]);
    expect([order, await store.leader("n")]).toEqual([["a ends", "b"], null]);
  });

  test("a full store keeps its leader, and elects no other until it is disarmed", async ({
    skip,
  }) => {
    if (world.fill === undefined) return skip();
    const a = await leading(store);
    await world.fill();
    const b = store.campaign("other", "b", 60, async () => (await store.storage()).alarms);
    try {
      await world.pass(1_000);
      expect([await store.leader("n"), await store.leader("other")]).toEqual(["a", null]);
    } finally {
      await store.disarm();
    }
    await world.pass(1_000);
    expect(await b).toEqual([]);
    a.release("a ends");
    expect(await a.ended).toBe("a ends");
  });

  test("a waiting candidate keeps its turn over a compaction and a restart of the servers", async () => {
    const [second, a] = [await world.client(), await leading(store)];
    const b = second.campaign("n", "b", 60, async () => "b leads");
    // Meanwhile the candidate begins to wait, at a revision that is then compacted.
    await open(...idsOf(20));
    await store.compact(await store.revision());
    await world.restart();
    // A watch that resumes later than the candidate's shows that the client has reconnected.
    const resumed = new Watched(second, await second.revision().catch(() => second.revision()));
    await open(A).catch(() => open(A));
    await resumed.take(1);
    a.release("a ends");
    expect(await b).toBe("b leads");
    await a.ended;
  });

  test("a candidate that gives up waiting leaves the queue", async () => {
    const [second, a, stop] = [await world.client(), await leading(store), new AbortController()];
    const b = second.campaign("n", "b", 60, async () => {}, { signal: stop.signal });
    stop.abort(REASON);
    await expectAborted(b);
    a.release("a ends");
    await a.ended;
    expect(await store.leader("n")).toBeNull();
  });

  test("names do not meet, even when one begins like another", async () => {
    const leaders = async () => [await store.leader("a"), await store.leader("a/b")];
    await store.campaign("a", "x", 60, async () => {
      expect(await leaders()).toEqual(["x", null]);
      expect(await store.campaign("a/b", "y", 60, leaders)).toEqual(["x", "y"]);
    });
  });

  test("what the leader throws is thrown, and the leadership is free", async () => {
    await expectAborted(store.campaign("n", "a", 60, () => Promise.reject(REASON)));
    expect(await store.leader("n")).toBeNull();
  });

  test("a crashed leader learns that it has lost, and the next one takes over", async () => {
    const crashing = await world.client();
    const a = await leading(crashing, 2);
    const b = store.campaign("n", "b", 2, () => store.leader("n"));
    await crash(crashing);
    expect([await b, await a.reason]).toEqual(["b", "lost"]);
    await Promise.allSettled([a.ended]);
  });
}

function openIndexLaws(): void {
  async function idsIn(list: keyof TransactionLists): Promise<TxId[]> {
    const pages = await pagesOf((after) => store[list]({ after, limit: 2 }));
    return pages.flatMap(({ transactions }) => transactions.map(({ txId }) => txId)).sort();
  }

  test("an id is in it from its first vote until it is confirmed and awaits no vote", async () => {
    const unanimous = txIdOf("unanimous");
    await cast(unanimous, 3, 4);
    await confirm(unanimous);
    await confirm(A);
    await claim(B);
    await abort(C);
    expect(await idsIn("listOpen")).toEqual([A, B, C]);
    const { snapshot, version } = await store.read(A);
    const record = { ...(snapshot.record ?? fail()), absent: [] };
    await expectCommitted({
      version,
      writes: statusWrites(A, "CONFIRMED", { record, decision: null }),
    });
    expect(await idsIn("listOpen")).toEqual([B, C]);
    expect(await idsIn("listStored")).toEqual([A, B, C, unanimous]);
  });

  test("a repair is written once, and not after the id has changed", async () => {
    await open(A, B);
    const { transactions } = await store.listOpen({ after: null, limit: 10 });
    const repair = (change: "add" | "remove") =>
      store.repairIndex(transactions.map((tx) => ({ ...tx, change })));
    await cast(B, 1);
    await repair("remove");
    expect(await idsIn("listOpen")).toEqual([B]);
    await repair("add");
    await silently(() => repair("add"));
    expect(await idsIn("listOpen")).toEqual([A, B]);
  });

  test("an entry without a transaction is an orphan", async () => {
    await store.repairIndex([{ txId: A, version: 0n, change: "add" }]);
    const page = await store.listOpen({ after: null, limit: 10 });
    expect(page).toEqual({ transactions: [], orphans: [{ txId: A, version: 0n }], next: null });
  });

  test("a list continues behind an id that was dropped", async () => {
    await open(A, B, C);
    const { next } = await store.listStored({ after: null, limit: 2 });
    await store.drop(B, await versionOf(B));
    const created = await versionOf(C);
    await cast(C, 1);
    const { transactions } = await store.listStored({ after: next, limit: 2 });
    expect(transactions).toMatchObject([{ txId: C, created, version: await versionOf(C) }]);
  });
}
