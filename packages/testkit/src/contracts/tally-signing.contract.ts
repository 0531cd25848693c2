import {
  type Batch,
  type Bytes32,
  batchIdOf,
  type Charter,
  decide,
  decideClaim,
  type EvmAddress,
  LIMITS,
  type Signature,
  type TxId,
  type TxWrites,
  utf8,
} from "@quorate/core";
import type { TxCommit } from "@quorate/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { testCertifier, txIdOf } from "../builders.ts";
import type { TallyClient } from "../simulation/sim-tally-client.ts";
import {
  castVotes,
  conflictOf,
  EIGHT,
  fail,
  NOW_MS,
  SEVEN,
  TallyFixture,
  type TallyWorld,
  Watched,
} from "./tally-fixture.ts";

/** The laws of claims, `CharterProposals` and `SignatureExchange`, for every implementation. */
export function tallySigningContract(name: string, makeWorld: () => Promise<TallyWorld>): void {
  describe(`what trustees sign: ${name}`, () => {
    let world: TallyWorld;
    let store: TallyClient;
    let fixture: TallyFixture;
    let set: Charter;
    let epochVersion: bigint;

    beforeEach(async () => {
      world = await makeWorld();
      store = await world.client();
      fixture = new TallyFixture(world.clusterId, 5);
      set = fixture.charter;
      await store.initCluster(set);
      ({ epochVersion } = await store.readConfig());
    });
    afterEach(async () => {
      await world.close();
    });

    const signerOf = (index: number): EvmAddress =>
      fixture.members[index]?.trustee.evmAddress ?? fail();
    const signatureOf = (index: number, text = "x"): Signature =>
      testCertifier(signerOf(index)).sign(utf8(text));
    const isSilent = async (call: () => Promise<unknown>): Promise<boolean> => {
      const before = await store.revision();
      await call();
      return (await store.revision()) === before;
    };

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
        const { writes } = decide(
          { ...snapshot, status: "THRESHOLD_REACHED", claim: null, decision: null },
          { votes: [fixture.vote(3, txId, EIGHT)], nowMs: NOW_MS, deadlinePassed: false },
          { set, bans: new Map(), verify: fixture.verify },
        );
        return { version, writes: { ...(writes ?? fail()), decision: null } };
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
