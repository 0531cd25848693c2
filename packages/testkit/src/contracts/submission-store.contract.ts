import { utf8 } from "@quorate/core";
import type { SenderLease } from "@quorate/ports";
import { describe, expect, test } from "vitest";

import { certificateLaws } from "./submission-certificate.contract.ts";
import {
  again,
  attempt,
  certifiedBatch,
  expectRefused,
  FEES,
  firstHash,
  GAS_LIMIT,
  hexOf,
  inclusion,
  itemOf,
  recorded,
  SENDER,
  type Sign,
  type SubmissionStoreWorld,
  sign,
  steps,
  store,
  submission,
  txIdOf,
  useWorld,
  WINDOW_MAX,
  world,
} from "./submission-fixture.ts";
import { accountLaws } from "./submission-account.contract.ts";
import { recoveryLaws } from "./submission-recovery.contract.ts";
import { reservationLaws } from "./submission-reservation.contract.ts";

/** The contract of SubmissionStore: to be run on each implementation. */
export function submissionStoreContract(
  name: string,
  makeWorld: () => Promise<SubmissionStoreWorld>,
): void {
  describe(`SubmissionStore contract: ${name}`, () => {
    useWorld(makeWorld);

    describe("leadership", () => {
      test("each new leader gets a higher epoch, and only the newest leads", async () => {
        const first = await steps.lead(0n);
        expect(await store.isLeader(first)).toBe(true);
        const second = await world.other.becomeLeader(SENDER, 0n);
        expect(second.leaderEpoch).toBeGreaterThan(first.leaderEpoch);
        expect(await store.isLeader(first)).toBe(false);
        expect(await store.isLeader(second)).toBe(true);
      });

      test("nobody leads a sender that is not there", async () => {
        expect(await store.isLeader({ ...SENDER, leaderEpoch: 1n })).toBe(false);
      });

      test("leaders of two chains do not depose each other", async () => {
        const here = await steps.lead(0n);
        await store.becomeLeader({ ...SENDER, chainId: 1 }, 0n);
        expect(await store.isLeader(here)).toBe(true);
      });

      test("the floor raises the next nonce and never lowers it", async () => {
        const raised = await steps.assigned(await steps.lead(5n), "tx-a");
        expect(raised.nonce).toBe(5n);
        const kept = await steps.assigned(await steps.lead(2n), "tx-b");
        expect(kept.nonce).toBe(6n);
        const last = await steps.assigned(await steps.lead(9n), "tx-c");
        expect(last.nonce).toBe(9n);
      });

      test("two leaders fencing: the deposed one changes nothing by any call", async () => {
        const old = await steps.lead(0n);
        const slot = await steps.assigned(old, "tx-a");
        const [waiting] = await steps.certify(old, "tx-b");
        if (waiting === undefined) throw new Error("one was certified");
        await steps.enqueue("tx-c");
        const current = await world.other.becomeLeader(SENDER, 0n);
        const before = await store.liveSlots(SENDER);

        let signed = 0;
        const counting: Sign = (nonce) => {
          signed += 1;
          return sign(nonce);
        };
        expect(await steps.assign(old, [waiting], { sign: counting })).toEqual({ kind: "fenced" });
        expect(await steps.reserve(old, [waiting])).toEqual({ kind: "fenced" });
        expect(signed).toBe(0);
        expect(await store.addAttempt(old, 0n, attempt("BUMP", "late"))).toBe("fenced");
        expect(await store.markIncluded(old, 0n, inclusion(firstHash(slot), 1n))).toBe("fenced");
        expect(await store.markReorged(old, 0n, "late")).toBe("fenced");
        const final = again("tx-a");
        expect(await store.markFinalized(old, 0n, final)).toBe("fenced");
        expect(await store.markAlreadyRecorded(old, waiting.txId, 1n)).toBe("fenced");
        expect(await store.quarantine(old, waiting.txId, "late")).toBe("fenced");
        expect(await store.uncertify(old, certifiedBatch([waiting]).id)).toBe("fenced");
        const late = certifiedBatch([itemOf(submission("tx-c"))]);
        expect(await store.certify(old, late.certificate)).toBe("fenced");
        expect(await store.abort(old, [txIdOf("tx-c")], "late")).toEqual({ kind: "fenced" });

        expect(await store.liveSlots(SENDER)).toEqual(before);
        expect(await steps.stateOf("tx-a")).toBe("ASSIGNED");
        expect(await steps.stateOf("tx-b")).toBe("CERTIFIED");
        expect(await steps.stateOf("tx-c")).toBe("QUEUED");
        // And no nonce was lost on the way.
        const next = await steps.assign(current, [waiting]);
        expect(next).toMatchObject({ kind: "assigned", slot: { nonce: 1n } });
      });
    });

    describe("queue", () => {
      test("a decided transaction is queued once, however often it is enqueued", async () => {
        expect(await store.enqueue([submission("tx-a")], SENDER)).toEqual([{ kind: "queued" }]);
        expect(await world.other.enqueue([submission("tx-a")], SENDER)).toEqual([
          { kind: "exists", state: "QUEUED" },
        ]);
        expect(await store.peekQueued(SENDER, 10)).toEqual([itemOf(submission("tx-a"))]);
        expect(await steps.get("tx-a")).toMatchObject({
          ...submission("tx-a"),
          state: "QUEUED",
          certificate: null,
          nonce: null,
          txHash: null,
          blockNumber: null,
          finalizedAtMs: null,
        });
      });

      test("outcomes come one per input, in order", async () => {
        await steps.enqueue("tx-b");
        const inputs = [submission("tx-c"), submission("tx-b"), submission("tx-a")];
        expect(await store.enqueue(inputs, SENDER)).toEqual([
          { kind: "queued" },
          { kind: "exists", state: "QUEUED" },
          { kind: "queued" },
        ]);
        expect(await store.enqueue([], SENDER)).toEqual([]);
      });

      test("an id twice in one call is queued once", async () => {
        expect(await store.enqueue([submission("tx-a"), submission("tx-a")], SENDER)).toEqual([
          { kind: "queued" },
          { kind: "exists", state: "QUEUED" },
        ]);
      });

      test("the same id with another value is a conflict, and is quarantined", async () => {
        await steps.enqueue("tx-a", "tx-b");
        const inputs = [submission("tx-a", 8n), submission("tx-b")];
        expect(await store.enqueue(inputs, SENDER)).toEqual([
          { kind: "conflict", storedValue: 7n },
          { kind: "exists", state: "QUEUED" },
        ]);
        expect(await steps.get("tx-a")).toMatchObject({ state: "QUARANTINED", value: 7n });
        expect(await store.peekQueued(SENDER, 10)).toEqual([itemOf(submission("tx-b"))]);
        // The value that was stored first is still known, and still quarantined.
        expect(await store.enqueue([submission("tx-a")], SENDER)).toEqual([
          { kind: "exists", state: "QUARANTINED" },
        ]);
      });

      test("two values for one id in one call are a conflict", async () => {
        expect(
          await store.enqueue([submission("tx-a", 1n), submission("tx-a", 2n)], SENDER),
        ).toEqual([{ kind: "queued" }, { kind: "conflict", storedValue: 1n }]);
        expect(await steps.stateOf("tx-a")).toBe("QUARANTINED");
      });

      test("values up to 2^64 - 1 are kept exactly", async () => {
        const values = [0n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n];
        const inputs = values.map((value, index) => submission(`tx-${index}`, value));
        await store.enqueue(inputs, SENDER);
        const queued = await store.peekQueued(SENDER, 10);
        expect(queued.map(({ value }) => value)).toEqual(values);
        const lease = await steps.lead(0n);
        const { certificate } = certifiedBatch(queued);
        await store.certify(lease, certificate);
        await steps.assign(lease, queued);
        const [slot] = await store.liveSlots(SENDER);
        expect(slot?.items).toEqual(queued);
      });

      test("the queue is read oldest first, up to the limit, per chain", async () => {
        await steps.enqueue("tx-c", "tx-a");
        await steps.enqueue("tx-b");
        await store.enqueue([submission("tx-elsewhere")], { ...SENDER, chainId: 1 });
        const ids = (await store.peekQueued(SENDER, 10)).map(({ txId }) => txId);
        expect(ids).toEqual(["tx-c", "tx-a", "tx-b"]);
        expect(await store.peekQueued(SENDER, 2)).toHaveLength(2);
      });

      test("processes that enqueue the same ids at once queue each exactly once", async () => {
        const names = Array.from({ length: 20 }, (_, index) => `tx-${index}`);
        const forward = names.map((each) => submission(each));
        const outcomes = await Promise.all([
          store.enqueue(forward, SENDER),
          world.other.enqueue(forward.toReversed(), SENDER),
        ]);
        const kinds = outcomes.flat().map(({ kind }) => kind);
        expect(kinds.filter((kind) => kind === "queued")).toHaveLength(20);
        expect(kinds.filter((kind) => kind === "exists")).toHaveLength(20);
      });

      test("a key that belongs to another id refuses the whole call", async () => {
        await steps.enqueue("tx-a");
        const stolen = { ...submission("tx-b"), key: submission("tx-a").key };
        await expectRefused(store.enqueue([submission("tx-c"), stolen], SENDER));
        expect(await steps.get("tx-b")).toBeNull();
        expect(await steps.get("tx-c")).toBeNull();
      });

      test("counts name every state", async () => {
        const open = { QUEUED: 0, CERTIFIED: 0, ASSIGNED: 0, INCLUDED: 0 };
        const zero = { ...open, FINALIZED: 0, ABORTED: 0 };
        expect(await store.counts()).toEqual({ ...zero, QUARANTINED: 0 });
        const lease = await steps.lead(0n);
        await steps.assigned(lease, "tx-a");
        await steps.enqueue("tx-b", "tx-c");
        await steps.certify(lease, "tx-d", "tx-e");
        await store.quarantine(lease, txIdOf("tx-c"), "for the count");
        const some = { QUEUED: 1, CERTIFIED: 2, ASSIGNED: 1, QUARANTINED: 1 };
        expect(await store.counts()).toEqual({ ...zero, ...some });
      });
    });

    describe("assign", () => {
      test("claims, signs and stores in one step, and reads the slot back", async () => {
        const lease = await steps.lead(3n);
        const items = await steps.certify(lease, "tx-a", "tx-b");
        const outcome = await steps.assign(lease, items);
        const signed = await sign(3n);
        expect(outcome).toMatchObject({
          kind: "assigned",
          slot: {
            nonce: 3n,
            state: "SIGNED",
            gasLimit: GAS_LIMIT,
            certified: certifiedBatch(items),
            items,
            attempts: [
              { ...FEES, hash: signed.hash, raw: signed.raw, kind: "ORIGINAL", sentCount: 0 },
            ],
            included: null,
          },
        });
        expect(await world.other.liveSlots(SENDER)).toEqual(
          outcome.kind === "assigned" ? [outcome.slot] : [],
        );
        expect(await steps.get("tx-b")).toMatchObject({ state: "ASSIGNED", nonce: 3n });
        expect(await store.peekCertified(SENDER, 10)).toEqual([]);
      });

      test("a batch of which nothing waits takes no nonce and signs nothing", async () => {
        const lease = await steps.lead(0n);
        const never: Sign = () => Promise.reject(new Error("must not sign"));
        const nothing = { kind: "nothing-certified" };
        expect(await steps.assign(lease, await steps.enqueue("tx-a"), { sign: never })).toEqual(
          nothing,
        );
        const taken = (await steps.assigned(lease, "tx-b")).items;
        expect(await steps.assign(lease, taken, { sign: never })).toEqual(nothing);
        expect((await steps.assigned(lease, "tx-c")).nonce).toBe(1n);
      });

      test("crash between sign and commit: a sign that throws changes nothing and burns no nonce", async () => {
        const lease = await steps.lead(0n);
        const items = await steps.certify(lease, "tx-a");
        const crash = new Error("crashed while signing");
        await expect(
          steps.assign(lease, items, { sign: () => Promise.reject(crash) }),
        ).rejects.toBe(crash);
        expect(await store.liveSlots(SENDER)).toEqual([]);
        expect(await steps.stateOf("tx-a")).toBe("CERTIFIED");
        expect(await steps.assign(lease, items)).toMatchObject({
          kind: "assigned",
          slot: { nonce: 0n },
        });
      });

      test("an abort before the commit changes nothing and rejects with the signal's reason", async () => {
        const lease = await steps.lead(0n);
        const items = await steps.certify(lease, "tx-a");
        const controller = new AbortController();
        const reason = new Error("shutting down");
        const aborting: Sign = (nonce) => {
          controller.abort(reason);
          return sign(nonce);
        };
        const batch = certifiedBatch(items).id;
        const request = { batch, windowMax: WINDOW_MAX, gasLimit: GAS_LIMIT, sign: aborting };
        const call = store.assign(lease, request, { signal: controller.signal });
        await expect(call).rejects.toBe(reason);
        expect(await steps.stateOf("tx-a")).toBe("CERTIFIED");
        expect(await steps.assign(lease, items)).toMatchObject({
          kind: "assigned",
          slot: { nonce: 0n },
        });
      });

      test("a request that names a nonce takes no other", async () => {
        const lease = await steps.lead(0n);
        const items = await steps.certify(lease, "tx-a");
        await store.raiseFloor(lease, 9n);
        expect(await steps.assign(lease, items, { nonce: 0n })).toEqual({ kind: "nonce-moved" });
        expect(await steps.assign(lease, items, { nonce: 9n })).toMatchObject({ kind: "assigned" });
      });

      test("a full window takes nothing until a nonce is mined", async () => {
        const lease = await steps.lead(0n);
        const first = await steps.assigned(lease, "tx-a");
        await steps.assigned(lease, "tx-b");
        const items = await steps.certify(lease, "tx-c");
        expect(await steps.assign(lease, items, { windowMax: 2 })).toEqual({ kind: "window-full" });
        expect(await steps.stateOf("tx-c")).toBe("CERTIFIED");
        await store.markIncluded(lease, 0n, inclusion(firstHash(first), 1n));
        expect(await steps.assign(lease, items, { windowMax: 2 })).toMatchObject({
          kind: "assigned",
          slot: { nonce: 2n },
        });
      });

      test("concurrent calls by one leader get distinct nonces without a gap", async () => {
        const lease = await steps.lead(10n);
        const names = Array.from({ length: 6 }, (_, index) => `tx-${index}`);
        const batches = await Promise.all(names.map((name) => steps.certify(lease, name)));
        const outcomes = await Promise.all(batches.map((items) => steps.assign(lease, items)));
        const nonces = outcomes.map((each) => (each.kind === "assigned" ? each.slot.nonce : -1n));
        expect(nonces.toSorted((a, b) => Number(a - b))).toEqual([10n, 11n, 12n, 13n, 14n, 15n]);
        const slots = await store.liveSlots(SENDER);
        expect(slots.map(({ nonce }) => nonce)).toEqual([10n, 11n, 12n, 13n, 14n, 15n]);
      });

      test("concurrent calls for one batch assign it once", async () => {
        const lease = await steps.lead(0n);
        const batch = certifiedBatch(await steps.certify(lease, "tx-a")).id;
        const request = { batch, windowMax: WINDOW_MAX, gasLimit: GAS_LIMIT, sign };
        const calls = [store, world.other, store].map((each) => each.assign(lease, request));
        const kinds = (await Promise.all(calls)).map(({ kind }) => kind).toSorted();
        expect(kinds).toEqual(["assigned", "nothing-certified", "nothing-certified"]);
      });

      test("a leader deposed while it signs has either committed before its successor leads, or is fenced", async () => {
        const lease = await steps.lead(0n);
        const items = await steps.certify(lease, "tx-a");
        let successor: Promise<SenderLease> | undefined;
        const slow: Sign = (nonce) => {
          successor = world.other.becomeLeader(SENDER, 0n);
          return sign(nonce);
        };
        const outcome = await steps.assign(lease, items, { sign: slow });
        const next = await successor;
        if (next === undefined) throw new Error("the signer ran");
        expect(outcome.kind).toBe("assigned");
        expect(await store.isLeader(lease)).toBe(false);
        expect(await steps.assigned(next, "tx-b")).toMatchObject({ nonce: 1n });
      });

      test("a frozen sender takes no nonce until it is released", async () => {
        const lease = await steps.lead(0n);
        await store.freeze(SENDER, "for the test");
        const items = await steps.certify(lease, "tx-a");
        expect(await steps.assign(lease, items)).toEqual({ kind: "frozen" });
        expect(await steps.stateOf("tx-a")).toBe("CERTIFIED");
        // A new leader does not unfreeze it.
        const next = await steps.lead(0n);
        expect(await steps.assign(next, items)).toEqual({ kind: "frozen" });
        await store.unfreeze(SENDER, "ada");
        expect(await steps.assign(next, items)).toMatchObject({ kind: "assigned" });
      });
    });

    describe("attempts", () => {
      test("are kept with the nonce, oldest first, and survive a new leader", async () => {
        const lease = await steps.lead(0n);
        const slot = await steps.assigned(lease, "tx-a");
        expect(await store.addAttempt(lease, 0n, attempt("BUMP", "bump"))).toBe("done");
        const next = await steps.lead(0n);
        expect(await store.addAttempt(next, 0n, attempt("CANCEL", "cancel"))).toBe("done");
        const [read] = await world.other.liveSlots(SENDER);
        expect(read?.attempts.map(({ kind }) => kind)).toEqual(["ORIGINAL", "BUMP", "CANCEL"]);
        expect(read?.attempts[0]).toEqual(slot.attempts[0]);
        expect(read?.attempts[1]).toMatchObject(attempt("BUMP", "bump"));
      });

      test("the same one again is a no-op; its hash with other bytes is refused", async () => {
        const lease = await steps.lead(0n);
        await steps.assigned(lease, "tx-a");
        await store.addAttempt(lease, 0n, attempt("BUMP", "bump"));
        expect(await store.addAttempt(lease, 0n, attempt("BUMP", "bump"))).toBe("done");
        const forged = { ...attempt("BUMP", "bump"), raw: utf8("other bytes") };
        await expectRefused(store.addAttempt(lease, 0n, forged));
        const [slot] = await store.liveSlots(SENDER);
        expect(slot?.attempts).toHaveLength(2);
      });

      test("only a gap-filler opens a nonce that a floor jumped over, and none that was never taken", async () => {
        const lease = await steps.lead(2n);
        await expectRefused(store.addAttempt(lease, 1n, attempt("BUMP", "bump")));
        await expectRefused(store.addAttempt(lease, 2n, attempt("GAPFILL", "ahead")));
        expect(await store.addAttempt(lease, 1n, attempt("GAPFILL", "gap"))).toBe("done");
        expect(await store.liveSlots(SENDER)).toMatchObject([
          { nonce: 1n, state: "SIGNED", items: [], attempts: [{ kind: "GAPFILL" }] },
        ]);
      });

      test("a final nonce takes no more attempts", async () => {
        const lease = await steps.lead(0n);
        await steps.assigned(lease, "tx-a");
        await store.markFinalized(lease, 0n, again("tx-a"));
        await expectRefused(store.addAttempt(lease, 0n, attempt("BUMP", "late")));
      });

      test("sends are counted, and a send of an unknown hash is forgotten", async () => {
        const lease = await steps.lead(0n);
        const hash = firstHash(await steps.assigned(lease, "tx-a"));
        await store.noteSent(hash, "accepted");
        await store.noteSent(hash, "x".repeat(1_000));
        await store.noteSent(hexOf("unknown"), "accepted");
        const [slot] = await store.liveSlots(SENDER);
        expect(slot?.attempts[0]?.sentCount).toBe(2);
      });
    });

    describe("inclusion and reorg", () => {
      test("include, reorg, include elsewhere, finalize", async () => {
        const lease = await steps.lead(0n);
        const slot = await steps.assigned(lease, "tx-a", "tx-b");
        const mined = firstHash(slot);
        expect(await store.markIncluded(lease, 0n, inclusion(mined, 5n))).toBe("done");
        expect(await steps.get("tx-a")).toMatchObject({
          state: "INCLUDED",
          txHash: mined,
          blockNumber: 5n,
          finalizedAtMs: null,
        });
        expect(await store.liveSlots(SENDER)).toMatchObject([
          { state: "INCLUDED", included: { hash: mined, blockNumber: 5n } },
        ]);

        expect(await store.markReorged(lease, 0n, "block 5 is not canonical")).toBe("done");
        expect(await store.liveSlots(SENDER)).toEqual([slot]);
        expect(await steps.get("tx-b")).toMatchObject({
          state: "ASSIGNED",
          nonce: 0n,
          txHash: null,
          blockNumber: null,
        });

        await store.markIncluded(lease, 0n, inclusion(mined, 6n));
        const final = recorded(mined, 6n, "tx-a", "tx-b");
        expect(await store.markFinalized(lease, 0n, final)).toBe("done");
        expect(await store.liveSlots(SENDER)).toEqual([]);
        const done = await steps.get("tx-b");
        expect(done).toMatchObject({
          state: "FINALIZED",
          nonce: 0n,
          txHash: mined,
          blockNumber: 6n,
        });
        expect(done?.finalizedAtMs).toBeGreaterThan(0);
      });

      test("every step repeated is a no-op", async () => {
        const lease = await steps.lead(0n);
        const mined = firstHash(await steps.assigned(lease, "tx-a"));
        await store.markReorged(lease, 0n, "never included");
        expect(await steps.stateOf("tx-a")).toBe("ASSIGNED");
        await store.markIncluded(lease, 0n, inclusion(mined, 5n));
        expect(await store.markIncluded(lease, 0n, inclusion(mined, 5n))).toBe("done");
        const final = recorded(mined, 5n, "tx-a");
        await store.markFinalized(lease, 0n, final);
        const once = await steps.get("tx-a");
        expect(await store.markFinalized(lease, 0n, final)).toBe("done");
        expect(await store.markIncluded(lease, 0n, inclusion(mined, 5n))).toBe("done");
        expect(await steps.get("tx-a")).toEqual(once);
      });

      test("found in another block without a reorg between, it stands in the newer one", async () => {
        const lease = await steps.lead(0n);
        const mined = firstHash(await steps.assigned(lease, "tx-a"));
        await store.markIncluded(lease, 0n, inclusion(mined, 5n));
        await store.markIncluded(lease, 0n, inclusion(mined, 7n));
        expect(await steps.get("tx-a")).toMatchObject({
          state: "INCLUDED",
          blockNumber: 7n,
        });
      });

      test.each(["reverted", "cancelled"])(
        "a %s inclusion takes the nonce but includes no submission",
        async (how) => {
          const lease = await steps.lead(0n);
          const original = firstHash(await steps.assigned(lease, "tx-a"));
          const cancel = attempt("CANCEL", "cancel");
          await store.addAttempt(lease, 0n, cancel);
          // First it looked well, then another block told otherwise.
          await store.markIncluded(lease, 0n, inclusion(original, 5n));
          const second =
            how === "reverted" ? inclusion(original, 6n, "reverted") : inclusion(cancel.hash, 6n);
          expect(await store.markIncluded(lease, 0n, second)).toBe("done");
          expect(await store.liveSlots(SENDER)).toMatchObject([{ state: "INCLUDED" }]);
          expect(await steps.stateOf("tx-a")).toBe("ASSIGNED");
        },
      );

      test("a hash that was never signed for the nonce is refused", async () => {
        const lease = await steps.lead(0n);
        await steps.assigned(lease, "tx-a");
        const other = firstHash(await steps.assigned(lease, "tx-b"));
        await expectRefused(store.markIncluded(lease, 0n, inclusion(other, 5n)));
        await expectRefused(store.markIncluded(lease, 7n, inclusion(other, 5n)));
        expect(await steps.stateOf("tx-a")).toBe("ASSIGNED");
      });
    });

    describe("finality", () => {
      test("what the nonce did not record goes again, with its certificate and at its place", async () => {
        const lease = await steps.lead(0n);
        const mined = firstHash(await steps.assigned(lease, "tx-a", "tx-b", "tx-c"));
        await steps.certify(lease, "tx-z");
        // Also what was INCLUDED goes again.
        await store.markIncluded(lease, 0n, inclusion(mined, 5n));
        const items = [
          { txId: txIdOf("tx-a"), outcome: "again", txHash: null },
          { txId: txIdOf("tx-b"), outcome: "quarantine", txHash: null },
          { txId: txIdOf("tx-c"), outcome: "finalized", txHash: mined },
        ] as const;
        const final = { ...again(), state: "FINALIZED_REVERTED", blockNumber: 5n, items } as const;
        expect(await store.markFinalized(lease, 0n, final)).toBe("done");
        expect(await steps.get("tx-a")).toMatchObject({ state: "CERTIFIED", nonce: null });
        expect(await steps.stateOf("tx-b")).toBe("QUARANTINED");
        expect(await steps.stateOf("tx-c")).toBe("FINALIZED");
        const batch = ["tx-a", "tx-b", "tx-c"].map((id) => itemOf(submission(id)));
        expect(await store.peekCertified(SENDER, 10)).toMatchObject([
          certifiedBatch(batch),
          certifiedBatch([itemOf(submission("tx-z"))]),
        ]);
        expect(await steps.assign(lease, batch)).toMatchObject({
          slot: { nonce: 1n, items: batch },
        });
        // The repetition of the old step does not take them back.
        expect(await store.markFinalized(lease, 0n, final)).toBe("done");
        expect(await steps.get("tx-a")).toMatchObject({ state: "ASSIGNED", nonce: 1n });
        expect(await steps.stateOf("tx-c")).toBe("FINALIZED");
      });

      test("an item that was quarantined meanwhile stays so when its nonce is final", async () => {
        const lease = await steps.lead(0n);
        const mined = firstHash(await steps.assigned(lease, "tx-a"));
        await store.enqueue([submission("tx-a", 8n)], SENDER);
        expect(await steps.stateOf("tx-a")).toBe("QUARANTINED");
        // The bytes are signed; the slot still names what they carry.
        expect(await store.liveSlots(SENDER)).toMatchObject([{ items: [{ txId: "tx-a" }] }]);
        await store.markFinalized(lease, 0n, recorded(mined, 5n, "tx-a"));
        expect(await steps.stateOf("tx-a")).toBe("QUARANTINED");
        expect(await store.liveSlots(SENDER)).toEqual([]);
      });

      test("an outcome that forgets an item, or names a stranger, is refused whole", async () => {
        const lease = await steps.lead(0n);
        await steps.assigned(lease, "tx-a", "tx-b");
        for (const final of [again("tx-a"), again("tx-a", "tx-b", "tx-stranger")])
          await expectRefused(store.markFinalized(lease, 0n, final));
        expect(await store.liveSlots(SENDER)).toMatchObject([{ state: "SIGNED" }]);
        expect(await steps.stateOf("tx-a")).toBe("ASSIGNED");
      });

      test("a final nonce never moves again", async () => {
        const lease = await steps.lead(0n);
        const mined = firstHash(await steps.assigned(lease, "tx-a"));
        const final = { ...again("tx-a"), blockNumber: null };
        await store.markFinalized(lease, 0n, final);
        const other = { ...final, state: "FINALIZED_OK" } as const;
        await expectRefused(store.markFinalized(lease, 0n, other));
        await expectRefused(store.markIncluded(lease, 0n, inclusion(mined, 5n)));
        await expectRefused(store.markReorged(lease, 0n, "too deep"));
        expect(await steps.stateOf("tx-a")).toBe("CERTIFIED");
      });

      test("what the contract already holds is settled without a nonce", async () => {
        const lease = await steps.lead(0n);
        await steps.enqueue("tx-a");
        expect(await store.markAlreadyRecorded(lease, txIdOf("tx-a"), 4n)).toBe("done");
        expect(await store.markAlreadyRecorded(lease, txIdOf("tx-a"), 5n)).toBe("done");
        expect(await steps.get("tx-a")).toMatchObject({
          state: "FINALIZED",
          nonce: null,
          txHash: null,
          blockNumber: 4n,
        });
        await expectRefused(store.markAlreadyRecorded(lease, txIdOf("tx-unknown"), 4n));
      });

      test("quarantine is a no-op when repeated, and too late after finality", async () => {
        const lease = await steps.lead(0n);
        await steps.enqueue("tx-a", "tx-b");
        expect(await store.quarantine(lease, txIdOf("tx-a"), "guard differs")).toBe("done");
        expect(await store.quarantine(lease, txIdOf("tx-a"), "again")).toBe("done");
        expect(await steps.stateOf("tx-a")).toBe("QUARANTINED");
        await expectRefused(store.markAlreadyRecorded(lease, txIdOf("tx-a"), 4n));
        await store.markAlreadyRecorded(lease, txIdOf("tx-b"), 4n);
        await expectRefused(store.quarantine(lease, txIdOf("tx-b"), "too late"));
        await expectRefused(store.quarantine(lease, txIdOf("tx-unknown"), "no such"));
      });
    });

    describe("confirmation and retention", () => {
      test("finalized submissions are unconfirmed, oldest first, until marked", async () => {
        const lease = await steps.lead(0n);
        await steps.enqueue("tx-a", "tx-b", "tx-c");
        for (const id of ["tx-c", "tx-a"]) await store.markAlreadyRecorded(lease, txIdOf(id), 4n);
        const waiting = await store.unconfirmed(10);
        expect(new Set(waiting.map(({ txId }) => txId))).toEqual(new Set(["tx-c", "tx-a"]));
        const times = waiting.map(({ finalizedAtMs }) => finalizedAtMs ?? 0);
        expect(times).toEqual(times.toSorted((a, b) => a - b));
        expect(await store.unconfirmed(1)).toEqual(waiting.slice(0, 1));
        // One that is not final yet is not confirmed by being named.
        const ids = [txIdOf("tx-c"), txIdOf("tx-b")];
        await store.markConfirmed(ids);
        await store.markConfirmed(ids);
        await store.markConfirmed([]);
        expect((await store.unconfirmed(10)).map(({ txId }) => txId)).toEqual(["tx-a"]);
        await store.markAlreadyRecorded(lease, txIdOf("tx-b"), 5n);
        const left = (await store.unconfirmed(10)).map(({ txId }) => txId);
        expect(new Set(left)).toEqual(new Set(["tx-a", "tx-b"]));
      });

      test("tombstone: an archived id can never be enqueued again", async () => {
        const lease = await steps.lead(0n);
        await steps.enqueue("tx-a");
        await store.markAlreadyRecorded(lease, txIdOf("tx-a"), 4n);
        await store.markConfirmed([txIdOf("tx-a")]);
        await world.archive(txIdOf("tx-a"));
        for (const value of [7n, 8n]) {
          expect(await store.enqueue([submission("tx-a", value)], SENDER)).toEqual([
            { kind: "archived", storedValue: 7n },
          ]);
        }
        expect(await store.peekQueued(SENDER, 10)).toEqual([]);
      });

      test("an aborted signal rejects with its reason and changes nothing", async () => {
        const reason = new Error("stopped");
        const options = { signal: AbortSignal.abort(reason) };
        await expect(store.becomeLeader(SENDER, 0n, options)).rejects.toBe(reason);
        await expect(store.enqueue([submission("tx-a")], SENDER, options)).rejects.toBe(reason);
        await expect(store.counts(options)).rejects.toBe(reason);
        expect(await steps.get("tx-a")).toBeNull();
      });
    });

    certificateLaws();
    reservationLaws();
    accountLaws();
    recoveryLaws();
  });
}
