import {
  type Batch,
  type Bytes32,
  batchIdOf,
  type Charter,
  decideClaim,
  type EvmAddress,
  LIMITS,
  type NodeId,
  type PeerId,
  type Receipt,
  type Signature,
  type TxId,
  type TxWrites,
  utf8,
  type ViolationType,
} from "@quorate/core";
import type { StandaloneViolation, TxCommit } from "@quorate/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { testCertifier, txIdOf } from "../builders.ts";
import type { TallyClient } from "../simulation/sim-tally-client.ts";
import {
  castVotes,
  conflictOf,
  EIGHT,
  fail,
  forgery,
  NOW_MS,
  SEVEN,
  TallyFixture,
  type TallyWorld,
  Watched,
} from "./tally-fixture.ts";

const TTL_MS = LIMITS.receiptsTtlSeconds * 1_000;

/** The laws of what `TallyStore` keeps besides transactions: charters, bans, receipts, violations, claims, proposals, batches. */
export function tallyRecordsContract(name: string, makeWorld: () => Promise<TallyWorld>): void {
  describe(`tally store's records: ${name}`, () => {
    let world: TallyWorld;
    let store: TallyClient;
    let fixture: TallyFixture;
    let set: Charter;
    let epochVersion: bigint;

    beforeEach(async () => {
      world = await makeWorld();
      store = await world.client();
      fixture = new TallyFixture(world.clusterId, 5, { newcomers: 1 });
      set = fixture.charter;
      await store.initCluster(set);
      ({ epochVersion } = await store.readConfig());
    });
    afterEach(async () => {
      await world.close();
    });

    const memberOf = (index: number): { readonly nodeId: NodeId; readonly peerId: PeerId } =>
      fixture.members[index]?.trustee ?? fail();

    /** What a call changes in the store: whether the revision moved. */
    const isSilent = async (call: () => Promise<unknown>): Promise<boolean> => {
      const before = await store.revision();
      await call();
      return (await store.revision()) === before;
    };

    const advance = (
      charter: Charter,
      version: bigint,
      client: TallyClient = store,
    ): Promise<"changed" | "conflict"> =>
      client.advanceCharter({ charter, signatures: [] }, version);

    describe("charters", () => {
      test("a new cluster has one, and it is the one in force", async () => {
        const { sets, signed } = await store.readConfig();
        expect([...sets]).toEqual([[1, set]]);
        expect(signed).toEqual([{ charter: set, signatures: [] }]);
      });

      test("the next one comes into force in one step, with its signatures, and the one before is kept", async () => {
        const charter = fixture.next(set, [0, 2, 3, 5], 2);
        const signatures = [1, 2].map((by) =>
          testCertifier(fixture.members[by]?.trustee.evmAddress ?? fail()).sign(utf8("next")),
        );
        const watched = new Watched(store, await store.revision());
        expect(await store.advanceCharter({ charter, signatures }, epochVersion)).toBe("changed");
        const config = await store.readConfig();
        expect(config.set).toEqual(charter);
        expect(config.epochVersion).toBeGreaterThan(epochVersion);
        expect([...config.sets]).toEqual([
          [1, set],
          [2, charter],
        ]);
        expect(config.signed).toEqual([
          { charter: set, signatures: [] },
          { charter, signatures },
        ]);
        await watched.until(({ sets }) => sets.length > 0, "the change");
        await watched.stop();
        expect(watched.sets).toEqual([
          { revision: config.epochVersion, changes: [{ kind: "config" }] },
        ]);
      });

      test("only what follows a charter of the store comes into force", async () => {
        const next = fixture.next(set, [0, 1, 2], 2);
        const afterNext = fixture.next(next, [0, 1], 2);
        const silent = await isSilent(async () => {
          for (const charter of [set, afterNext])
            await expect(advance(charter, epochVersion)).rejects.toMatchObject({
              code: "REFUSED",
              retryable: false,
            });
        });
        expect(silent).toBe(true);
      });

      test("what the contract holds replaces what somebody forged in its place, and what followed that", async () => {
        const forged = fixture.next(set, [0], 1);
        await advance(forged, epochVersion);
        await advance(fixture.next(forged, [0, 1], 1), (await store.readConfig()).epochVersion);
        const real = fixture.next(set, [0, 1, 2, 3], 3);
        expect(await advance(real, (await store.readConfig()).epochVersion)).toBe("changed");
        const { set: inForce, signed } = await store.readConfig();
        expect(inForce).toEqual(real);
        expect(signed.map(({ charter }) => charter)).toEqual([set, real]);
      });

      test("a change made from a charter that is no longer in force is a conflict", async () => {
        await advance(fixture.next(set, [0, 1, 2, 3], 3), epochVersion);
        const late = fixture.next(set, [0, 1, 2, 3, 4, 5], 4);
        const silent = await isSilent(async () => {
          expect(await advance(late, epochVersion)).toBe("conflict");
        });
        expect(silent).toBe(true);
      });

      test("of two changes at once one is made, the other is a conflict", async () => {
        const other = await world.client();
        for (let times = 0; times < 10; times++) {
          const { epochVersion: version, set: before } = await store.readConfig();
          const nexts = [fixture.next(before, [0, 1, 2], 2), fixture.next(before, [0, 1, 2, 3], 3)];
          const outcomes = await Promise.all(
            [store, other].map((client, at) => advance(nexts[at] ?? fail(), version, client)),
          );
          expect([...outcomes].sort()).toEqual(["changed", "conflict"]);
          const config = await store.readConfig();
          expect(config.set).toEqual(nexts[outcomes.indexOf("changed")]);
          expect(config.sets.get(config.set.epoch)).toEqual(config.set);
        }
      });

      test("a change whose reply was lost, made again, is made once", async () => {
        const next = fixture.next(set, [0, 1, 2, 3], 3);
        await advance(next, epochVersion);
        const silent = await isSilent(async () => {
          expect(await advance(next, epochVersion)).toBe("changed");
        });
        expect(silent).toBe(true);
      });

      test("those that the store has lost stop nobody who knows them, and can be written back", async () => {
        const next = fixture.next(set, [0, 1, 2, 3], 3);
        await advance(next, epochVersion);
        const whole = await store.readConfig();
        const { signed: known } = whole;
        await world.loseCharters(set.epoch);
        expect((await store.readConfig()).signed).toEqual(known.slice(1));
        await store.restoreCharters(known);
        expect(await store.readConfig()).toEqual(whole);
        await world.loseCharters(null);
        await expect(store.readConfig()).rejects.toMatchObject({ code: "REFUSED" });
        const lost = await store.readConfig({ known });
        expect(lost).toMatchObject({ set: next, signed: [], problem: { code: "REFUSED" } });
        const txId = txIdOf("tx-meanwhile");
        const votes = [fixture.vote(0, txId, SEVEN, next)];
        await castVotes(store, next, lost.epochVersion, { txId, votes });
        await store.restoreCharters(known);
        const { epochVersion: version, ...restored } = await store.readConfig();
        expect({ ...whole, ...restored }).toEqual(whole);
        expect(version).toBeGreaterThan(whole.epochVersion);
        expect(await isSilent(() => store.restoreCharters(known))).toBe(true);
      });

      test("what opened before the change goes on under the charter that it opened under", async () => {
        const txId = txIdOf("tx-open");
        await castVotes(store, set, epochVersion, { txId, votes: [fixture.vote(4, txId, SEVEN)] });
        await advance(fixture.next(set, [0, 1, 2, 3], 3), epochVersion);
        const config = await store.readConfig();
        const before = config.sets.get(set.epoch) ?? fail();
        const votes = [0, 1].map((i) => fixture.vote(i, txId, SEVEN));
        await castVotes(store, before, config.epochVersion, { txId, votes });
        expect((await store.read(txId)).snapshot.status).toBe("THRESHOLD_REACHED");
      });

      test("a hundred trustees make room for a hundred others in one step", async () => {
        const large = new TallyFixture(world.clusterId, LIMITS.trusteesMax, {
          newcomers: LIMITS.trusteesMax,
        });
        const half = (from: number): readonly number[] =>
          Array.from({ length: LIMITS.trusteesMax }, (_, i) => from + i);
        await advance(large.next(set, half(0), 67), epochVersion);
        const config = await store.readConfig();
        const others = large.next(config.set, half(LIMITS.trusteesMax), 51);
        expect(await advance(others, config.epochVersion)).toBe("changed");
        const { set: inForce, sets } = await store.readConfig();
        expect(inForce).toEqual(others);
        expect([...sets.keys()]).toEqual([1, 2, 3]);
        expect(sets.get(config.set.epoch)).toEqual(config.set);
      });

      test(`all are read; transactions go by the newest ${LIMITS.epochsKept}`, async () => {
        const last = LIMITS.epochsKept + 3;
        for (let epoch = 2; epoch <= last; epoch++) {
          const { epochVersion: version, set: before } = await store.readConfig();
          await advance(fixture.next(before, [epoch % 6], 1), version);
        }
        const { sets, signed } = await store.readConfig();
        const epochs = [...sets.keys()];
        expect(epochs).toHaveLength(LIMITS.epochsKept);
        expect([epochs[0], epochs.at(-1)]).toEqual([4, last]);
        expect(signed.map(({ charter }) => charter.epoch)).toEqual(
          Array.from({ length: last }, (_, i) => i + 1),
        );
      });
    });

    describe("bans", () => {
      test("a ban key voids a commit only until its writer has seen the key", async () => {
        await store.recordViolation(forgery(set));
        const { revision } = await store.readBans();
        const txId = txIdOf("tx-after");
        const { writes } = fixture.commitOn(await store.read(txId), [fixture.vote(2, txId, SEVEN)]);
        const commit = (bansSeen: bigint) =>
          store.commit([{ version: 0n, writes, bansSeen }], epochVersion);
        expect(await commit(revision - 1n)).toMatchObject([{ kind: "conflict" }]);
        expect(await commit(revision)).toMatchObject([{ kind: "committed" }]);
      });

      test("are written back with their violation, over the version that was read and no other", async () => {
        const real = forgery(set);
        const { violation, ban } = real;
        const other = {
          violation: { ...violation, detectedAtMs: 1 },
          ban: { ...ban, bannedAtMs: 1 },
        };
        expect(await store.restoreBan(other, 0n)).toBe(true);
        expect(await isSilent(() => store.restoreBan(real, 0n))).toBe(true);
        const version = (await store.readBans()).versions.get(ban.peerId) ?? fail();
        expect(await store.restoreBan(real, version)).toBe(true);
        expect([...(await store.readBans()).bans.values()]).toEqual([ban]);
        expect(await store.readViolations(violation.txId)).toEqual([violation]);
      });
    });

    describe("receipts", () => {
      test("of all nodes are read newest first, as many as asked for", async () => {
        const at = (second: number): number => NOW_MS + second * 1_000;
        const a = [1, 2, 5].map((s) => fixture.receipt(0, s, at(s)));
        const b = [3, 4].map((s) => fixture.receipt(1, s, at(s)));
        await store.recordReceipts(a);
        await store.recordReceipts(b);
        const seconds = (receipts: readonly Receipt[]): readonly number[] =>
          receipts.map(({ issuedAtMs }) => (issuedAtMs - NOW_MS) / 1_000);
        const all = await store.readReceipts(100);
        expect(seconds(all)).toEqual([5, 4, 3, 2, 1]);
        expect([...all].sort((x, y) => x.issuedAtMs - y.issuedAtMs)).toEqual(
          [...a, ...b].sort((x, y) => x.issuedAtMs - y.issuedAtMs),
        );
        expect(seconds(await store.readReceipts(2))).toEqual([4, 3]);
        expect(await store.readReceipts(1)).toHaveLength(1);
      });

      test("that are recorded twice, also after a lost reply, are there and shown once", async () => {
        const watched = new Watched(store, await store.revision());
        const first = [1, 2].map((s) => fixture.receipt(0, s));
        const second = [3, 4, 5].map((s) => fixture.receipt(0, s));
        await store.recordReceipts(first);
        expect(await isSilent(() => store.recordReceipts(first))).toBe(true);
        await world.loseNextReply(store);
        await expect(store.recordReceipts(second)).rejects.toMatchObject({ retryable: true });
        expect(await isSilent(() => store.recordReceipts(second))).toBe(true);
        await watched.until(({ sets }) => sets.length >= 2, "both writings");
        await watched.stop();
        expect(watched.changes).toEqual([
          { kind: "receipts", receipts: first },
          { kind: "receipts", receipts: second },
        ]);
        expect(await store.readReceipts(100)).toHaveLength(5);
      });

      test("that were added to ones recorded already are not lost", async () => {
        const receipts = [1, 2, 3, 4].map((s) => fixture.receipt(0, s));
        await store.recordReceipts(receipts.slice(0, 2));
        await store.recordReceipts(receipts);
        await store.recordReceipts(receipts);
        const kept = await store.readReceipts(100);
        expect(kept.map(({ sequence }) => sequence)).toEqual([4, 3, 2, 1]);
      });

      test("none, and as many as may be written at once, are written", async () => {
        expect(await isSilent(() => store.recordReceipts([]))).toBe(true);
        const many = Array.from({ length: LIMITS.receiptsPerWriteMax }, (_, s) =>
          fixture.receipt(0, s),
        );
        await store.recordReceipts(many);
        expect(await store.readReceipts(1_000)).toEqual([...many].reverse());
      });

      test("of two runs of a node with the same numbers stay apart", async () => {
        const one = fixture.receipt(0, 1);
        const two = { ...one, runStartedAtMs: one.runStartedAtMs + 1, issuedAtMs: NOW_MS + 1 };
        await store.recordReceipts([one]);
        await store.recordReceipts([two]);
        expect(await store.readReceipts(100)).toEqual([two, one]);
      });

      test("are kept for the time promised", async () => {
        await store.recordReceipts([fixture.receipt(0, 1)]);
        await world.pass(TTL_MS - 1);
        expect(await store.readReceipts(1)).toHaveLength(1);
      });
    });

    describe("violations of all transactions", () => {
      const violationBy = (
        index: number,
        tx: string,
        type: ViolationType = "INVALID_SIGNATURE",
      ): StandaloneViolation => {
        const { violation, ban } = forgery(set);
        const { nodeId, peerId } = memberOf(index);
        return {
          violation: { ...violation, nodeId, peerId, type, txId: txIdOf(tx) },
          ban: { ...ban, nodeId, peerId },
        };
      };

      test("are listed page by page, each once, in order", async () => {
        const entries = ["tx-c", "tx-a", "tx-b", "tx-a:1", "tx-d"].flatMap((tx) => [
          violationBy(0, tx),
          violationBy(1, tx),
        ]);
        for (const entry of entries) await store.recordViolation(entry);
        const crime = txIdOf("tx-crime");
        const votes = [SEVEN, EIGHT].map((value) => fixture.vote(2, crime, value));
        await castVotes(store, set, epochVersion, { txId: crime, votes });
        const key = (v: StandaloneViolation["violation"]): string =>
          `${v.txId}/${v.peerId}/${v.type}`;
        for (const limit of [1, 3, 10, 11, 500]) {
          const listed: StandaloneViolation["violation"][] = [];
          let pages = 0;
          for (let after: string | null = null; ; ) {
            const page = await store.listViolations({ after, limit });
            expect(page.violations.length).toBeLessThanOrEqual(limit);
            listed.push(...page.violations);
            pages++;
            after = page.next;
            if (after === null) break;
          }
          expect(pages).toBe(Math.ceil(11 / limit));
          expect(listed.map(key)).toEqual(listed.map(key).sort());
          expect(listed.map(key)).toHaveLength(11);
          for (const { violation } of entries) expect(listed).toContainEqual(violation);
          expect(listed.filter(({ type }) => type === "DOUBLE_VOTING")).toHaveLength(1);
        }
      });

      test("none are one empty page", async () => {
        expect(await store.listViolations({ after: null, limit: 10 })).toEqual({
          violations: [],
          next: null,
        });
      });

      test.each(["", "nonsense", "!", Buffer.from("votes/tx-1/node-1").toString("base64url")])(
        "a place that no page gave is refused: %j",
        async (after) => {
          const page = store.listViolations({ after, limit: 10 });
          await expect(page).rejects.toMatchObject({ code: "REFUSED", retryable: false });
        },
      );
    });

    const signerOf = (index: number): EvmAddress =>
      fixture.members[index]?.trustee.evmAddress ?? fail();
    const signatureOf = (index: number, text = "x"): Signature =>
      testCertifier(signerOf(index)).sign(utf8(text));

    test("one trustee's votes are read from many transactions", async () => {
      const txIds = Array.from({ length: 300 }, (_, i) => txIdOf(`tx-${i}`));
      const own = ["tx-3", "tx-299"].map((id) => fixture.vote(0, txIdOf(id), SEVEN));
      for (const one of [...own, fixture.vote(1, txIdOf("tx-4"), SEVEN)])
        await castVotes(store, set, epochVersion, { txId: one.vote.txId, votes: [one] });
      const read = await store.readVotesOf(own[0]?.vote.nodeId ?? fail(), txIds);
      expect(read.map(({ vote }) => vote)).toEqual(own.map(({ vote }) => vote));
    });

    describe("claims", () => {
      const reach = (txId: TxId): Promise<TxWrites | null> =>
        castVotes(store, set, epochVersion, {
          txId,
          votes: [0, 1, 2].map((i) => fixture.vote(i, txId, SEVEN)),
        });
      const claimOn = async (txId: TxId): Promise<TxCommit> => {
        const { snapshot, version } = await store.read(txId);
        const claim = decideClaim(snapshot, set, fixture.verify);
        return claim.kind === "claim" ? { version, writes: claim.writes } : fail();
      };
      /** A commit as somebody makes it who holds that the transaction was never claimed. */
      const unaware = async (txId: TxId): Promise<TxCommit> => {
        const { snapshot, version } = await store.read(txId);
        const open = {
          ...snapshot,
          status: "THRESHOLD_REACHED",
          claim: null,
          decision: null,
        } as const;
        const dissent = [fixture.vote(3, txId, EIGHT)];
        const { writes } = fixture.commitOn({ snapshot: open, version }, dissent);
        return { version, writes: { ...writes, decision: null } };
      };

      test("is read back with its transaction, and shown with its commit", async () => {
        const txId = txIdOf("tx-claim");
        await reach(txId);
        expect((await store.read(txId)).snapshot.claim).toBeNull();
        const watched = new Watched(store, await store.revision());
        const claim = await claimOn(txId);
        expect((await store.commit([claim], epochVersion))[0]?.kind).toBe("committed");
        expect((await store.read(txId)).snapshot).toMatchObject({
          status: "SUBMITTED",
          claim: SEVEN,
        });
        await watched.until(({ sets }) => sets.length === 1, "the claim");
        await watched.stop();
        expect(watched.changes).toContainEqual({ kind: "claim", txId, value: SEVEN });
      });

      test("after it no abort is written, whatever its writer holds the status to be", async () => {
        const txId = txIdOf("tx-abort");
        await reach(txId);
        await store.commit([await claimOn(txId)], epochVersion);
        const abort = await unaware(txId);
        expect(abort.writes.status).toBe("ABORTED_BYZANTINE");
        const silent = await isSilent(async () => {
          const { fresh } = conflictOf((await store.commit([abort], epochVersion))[0]);
          expect(fresh.snapshot.claim).toBe(SEVEN);
        });
        expect(silent).toBe(true);
      });

      test("is removed with its decision, and the transaction can be claimed again", async () => {
        const txId = txIdOf("tx-remove");
        await reach(txId);
        const claim = await claimOn(txId);
        await store.commit([claim], epochVersion);
        const watched = new Watched(store, await store.revision());
        const { version } = await store.read(txId);
        const writes = { ...claim.writes, status: "THRESHOLD_REACHED", decision: null } as const;
        const [outcome] = await store.commit([{ version, writes, removes: true }], epochVersion);
        expect(outcome?.kind).toBe("committed");
        const removed = { status: "THRESHOLD_REACHED", claim: null, decision: null };
        expect((await store.read(txId)).snapshot).toMatchObject(removed);
        await watched.until(({ sets }) => sets.length === 1, "the removal");
        await watched.stop();
        expect(watched.changes).toContainEqual({ kind: "claim", txId, value: null });
        expect(watched.changes).toContainEqual({ kind: "decision", txId, decision: null });
        const [again] = await store.commit([await claimOn(txId)], epochVersion);
        expect(again?.kind).toBe("committed");
      });

      test("takes the place of what is removed in the same step", async () => {
        const txId = txIdOf("tx-replace");
        await reach(txId);
        const claim = await claimOn(txId);
        await store.commit([claim], epochVersion);
        const { version } = await store.read(txId);
        const writes = { ...claim.writes, decision: { kind: "SUBMIT", value: EIGHT } } as const;
        await store.commit([{ version, writes, removes: true }], epochVersion);
        expect((await store.read(txId)).snapshot).toMatchObject({
          claim: EIGHT,
          decision: { kind: "SUBMIT", value: EIGHT },
        });
      });
    });

    describe("proposals", () => {
      test("are read with the signatures that they have got, a later one in the place of an earlier", async () => {
        const [a, b] = [fixture.next(set, [0, 1, 2], 2), fixture.next(set, [0, 1, 2, 3], 3)];
        const watched = new Watched(store, await store.revision());
        await store.propose(a);
        await store.propose(b);
        await store.approve(a.fingerprint, signerOf(1), signatureOf(1, "first"));
        await store.approve(a.fingerprint, signerOf(0), signatureOf(0));
        await store.approve(a.fingerprint, signerOf(1), signatureOf(1));
        const proposals = await store.readProposals();
        expect(proposals.map(({ charter }) => charter)).toEqual([a, b]);
        expect(new Map(proposals[0]?.signatures)).toEqual(
          new Map([0, 1].map((i) => [signerOf(i), signatureOf(i)])),
        );
        expect(proposals[1]?.signatures.size).toBe(0);
        await watched.until(({ sets }) => sets.length === 5, "all five");
        await watched.stop();
        expect(new Set(watched.changes.map(({ kind }) => kind))).toEqual(new Set(["config"]));
      });

      test("made again change nothing, and keep their signatures", async () => {
        const next = fixture.next(set, [0, 1, 2], 2);
        await store.propose(next);
        await store.approve(next.fingerprint, signerOf(0), signatureOf(0));
        expect(await isSilent(() => store.propose(next))).toBe(true);
        expect((await store.readProposals())[0]?.signatures.size).toBe(1);
      });

      test("that are not there can't be approved", async () => {
        const { fingerprint } = fixture.next(set, [0, 1, 2], 2);
        const approval = store.approve(fingerprint, signerOf(0), signatureOf(0));
        await expect(approval).rejects.toMatchObject({ code: "REFUSED", retryable: false });
        expect(await store.readProposals()).toEqual([]);
      });

      test("leave with their epoch, and their signatures too", async () => {
        const [next, rival] = [fixture.next(set, [0, 1, 2], 2), fixture.next(set, [0, 1], 2)];
        for (const charter of [next, rival]) {
          await store.propose(charter);
          await store.approve(charter.fingerprint, signerOf(0), signatureOf(0));
        }
        await store.advanceCharter({ charter: next, signatures: [] }, epochVersion);
        expect(await store.readProposals()).toEqual([]);
        await store.propose(rival);
        expect((await store.readProposals())[0]?.signatures.size).toBe(0);
      });

      test(`are ${LIMITS.proposalsMax} at most, and make room when somebody says which of them leave`, async () => {
        const nexts = Array.from({ length: LIMITS.proposalsMax + 1 }, (_, i) =>
          fixture.next({ ...set, validUntilSeconds: i }, [0, 1, 2], 2),
        );
        const [last = fail(), ...others] = nexts;
        for (const next of others) await store.propose(next);
        await expect(store.propose(last)).rejects.toMatchObject({
          code: "REFUSED",
          retryable: false,
        });
        await store.propose(others[0] ?? fail());
        const open = await store.readProposals();
        expect(open).toHaveLength(LIMITS.proposalsMax);
        const gone = open.slice(1, 3).map(({ charter }) => charter.fingerprint);
        await store.propose(last, { makeRoom: (all) => (all.length === open.length ? gone : []) });
        const left = open.filter(({ charter }) => !gone.includes(charter.fingerprint));
        expect((await store.readProposals()).map(({ charter }) => charter)).toEqual([
          ...left.map(({ charter }) => charter),
          last,
        ]);
      });
    });

    describe("batches", () => {
      const results = (from: number, count: number): Batch => ({
        kind: "results",
        charter: set.fingerprint,
        items: Array.from({ length: count }, (_, i) => ({
          txId: txIdOf(`tx-${from + i}`),
          value: SEVEN,
        })),
      });
      const idOf = (batch: Batch): Bytes32 => batchIdOf(batch, world.clusterId);

      test("are asked for and answered, oldest first, and shown as they come", async () => {
        const large = results(100, LIMITS.chainBatchMax);
        const aborts: Batch = {
          kind: "aborts",
          charter: set.fingerprint,
          txIds: [txIdOf("tx-1"), txIdOf("tx-2")],
        };
        const watched = new Watched(store, await store.revision());
        await store.ask(large);
        await store.ask(aborts);
        for (const i of [2, 0]) await store.answer(idOf(large), signerOf(i), signatureOf(i));
        expect(await store.asked()).toEqual([
          {
            id: idOf(large),
            batch: large,
            signatures: new Map([0, 2].map((i) => [signerOf(i), signatureOf(i)])),
          },
          { id: idOf(aborts), batch: aborts, signatures: new Map() },
        ]);
        await watched.until(({ sets }) => sets.length === 4, "all four");
        await watched.stop();
        expect(watched.changes).toEqual([
          { kind: "batch", id: idOf(large), batch: large },
          { kind: "batch", id: idOf(aborts), batch: aborts },
          ...[2, 0].map((i) => ({
            kind: "signature",
            batchId: idOf(large),
            signer: signerOf(i),
            signature: signatureOf(i),
          })),
        ]);
      });

      test("asked for again change nothing", async () => {
        const batch = results(0, 3);
        await store.ask(batch);
        expect(await isSilent(() => store.ask(batch))).toBe(true);
      });

      test("that are withdrawn go with their signatures, and take no others", async () => {
        const batches = Array.from({ length: 70 }, (_, i) => results(i, 1));
        const [stays = fail(), ...gone] = batches;
        for (const batch of batches) await store.ask(batch);
        for (const batch of [stays, ...gone.slice(0, 2)])
          await store.answer(idOf(batch), signerOf(0), signatureOf(0));
        const watched = new Watched(store, await store.revision());
        await store.withdraw(gone.map(idOf));
        expect((await store.asked()).map(({ id }) => id)).toEqual([idOf(stays)]);
        const late = gone[0] ?? fail();
        const silent = await isSilent(async () => {
          await store.withdraw(gone.map(idOf));
          await store.answer(idOf(late), signerOf(1), signatureOf(1));
        });
        expect(silent).toBe(true);
        await store.ask(late);
        expect((await store.asked()).at(-1)?.signatures.size).toBe(0);
        await watched.until(({ changes }) => changes.length > gone.length, "their end");
        await watched.stop();
        expect(watched.changes.slice(0, gone.length)).toEqual(
          gone.map((batch) => ({ kind: "batch", id: idOf(batch), batch: null })),
        );
      });
    });
  });
}
