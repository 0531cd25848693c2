import { type ResultItem, utf8 } from "@quorate/core";
import type { SenderLease } from "@quorate/core/ports";
import { describe, expect, test, vi } from "vitest";
import { expectAborted, expectRefused, fail, REASON, range } from "./laws.ts";
import {
  A,
  add,
  again,
  assign,
  assigned,
  attempt,
  attemptKinds,
  B,
  C,
  certifiedBatch,
  certify,
  D,
  depose,
  enqueue,
  expectState,
  finalize,
  GAS_LIMIT,
  hashAt,
  include,
  inclusion,
  itemsOf,
  lead,
  lease,
  liveSlots,
  loseReply,
  REQUEUES_MAX,
  recorded,
  request,
  reserved,
  SENDER,
  sign,
  slotIn,
  store,
  submission,
  UNKNOWN,
  world,
} from "./submission-fixture.ts";

const NOTHING = { kind: "nothing-certified" };
const FINAL_STATES = ["FINALIZED_OK", "FINALIZED_REVERTED", "FINALIZED_CANCEL"] as const;

/** A nonce's way from being taken to finality. Each law begins with a leader at nonce 0. */
export function nonceLaws(): void {
  describe.each(["assign", "reserve"] as const)("a nonce taken by %s", takingLaws);
  describe("assign", assignLaws);
  describe("reserve", reserveLaws);
  describe("attempts and gaps", attemptLaws);
  describe("inclusion and reorg", inclusionLaws);
  describe("finality", finalityLaws);
}

function takingLaws(call: "assign" | "reserve"): void {
  const taken = call === "assign" ? "assigned" : "reserved";
  const take = (items: readonly ResultItem[], changes = {}) =>
    store[call](lease, request(items, changes));

  test("is stored with its items in one step, and read back", async () => {
    await lead(3n);
    const items = await certify(A, B);
    const outcome = await take(items);
    const slot = { nonce: 3n, gasLimit: GAS_LIMIT, certified: certifiedBatch(items), items };
    const original = { ...(await sign(3n)), kind: "ORIGINAL", sentCount: 0 };
    const own =
      call === "assign"
        ? { state: "SIGNED", attempts: [expect.objectContaining(original)] }
        : { state: "RESERVED", attempts: [] };
    expect(outcome).toEqual({ kind: taken, slot: { ...slot, ...own, included: null } });
    expect(await world.other.liveSlots(SENDER)).toEqual([slotIn(outcome)]);
    await expectState(B, "ASSIGNED", { nonce: 3n });
    expect(await store.peekCertified(SENDER, 10)).toEqual([]);
    expect(await assigned(C)).toMatchObject({ nonce: 4n });
  });

  test("needs a batch of which something waits, or nothing is signed", async () => {
    const never = { sign: () => Promise.reject(new Error("must not sign")) };
    await enqueue(A);
    expect(await take(itemsOf(A), never)).toEqual(NOTHING);
    expect(await take((await assigned(B)).items, never)).toEqual(NOTHING);
    expect(await assigned(C)).toMatchObject({ nonce: 1n });
  });

  test("needs room in the window, which signed and reserved nonces fill until they are mined", async () => {
    await assigned(A);
    await reserved(B);
    const items = await certify(C);
    expect(await take(items, { windowMax: 2 })).toEqual({ kind: "window-full" });
    await expectState(C, "CERTIFIED");
    await include(1n);
    expect(await take(items, { windowMax: 2 })).toMatchObject({ kind: taken, slot: { nonce: 2n } });
    expect(await take(await certify(D), { windowMax: 3 })).toMatchObject({ slot: { nonce: 3n } });
  });

  test("needs a sender that is not frozen, and a new leader unfreezes none", async () => {
    await store.freeze(SENDER, "why");
    const items = await certify(A);
    expect(await take(items)).toEqual({ kind: "frozen" });
    await expectState(A, "CERTIFIED");
    const old = await depose();
    expect(await take(items)).toEqual({ kind: "frozen" });
    // A deposed leader is told that, also while the sender is frozen.
    expect(await store[call](old, request(items))).toEqual({ kind: "fenced" });
    expect(await store.unfreeze(SENDER, "ada")).toBe(true);
    expect(await liveSlots()).toEqual([]);
    expect(await take(items)).toMatchObject({ kind: taken, slot: { nonce: 0n } });
  });

  test("is the only one for a batch that several processes take at once", async () => {
    const same = request(await certify(A));
    const calls = [store, world.other, store].map((each) => each[call](lease, same));
    const kinds = (await Promise.all(calls)).map(({ kind }) => kind);
    expect(kinds.sort()).toEqual([taken, NOTHING.kind, NOTHING.kind].sort());
    expect(await store.senderState(SENDER)).toMatchObject({ nextNonce: 1n });
  });
}

function assignLaws(): void {
  test("a signer that throws, or an abort before the commit, changes nothing and burns no nonce", async () => {
    const items = await certify(A);
    await expectAborted(assign(items, { sign: () => Promise.reject(REASON) }));
    const controller = new AbortController();
    const aborting: typeof sign = (nonce) => {
      controller.abort(REASON);
      return sign(nonce);
    };
    const { signal } = controller;
    await expectAborted(store.assign(lease, request(items, { sign: aborting }), { signal }));
    expect(await liveSlots()).toEqual([]);
    await expectState(A, "CERTIFIED");
    expect(await assign(items)).toMatchObject({ kind: "assigned", slot: { nonce: 0n } });
  });

  test("a request that names a nonce takes no other", async () => {
    const items = await certify(A);
    await store.raiseFloor(lease, 9n);
    expect(await assign(items, { nonce: 0n })).toEqual({ kind: "nonce-moved" });
    expect(await assign(items, { nonce: 9n })).toMatchObject({ kind: "assigned" });
  });

  test("concurrent calls by one leader get distinct nonces without a gap", async () => {
    await lead(10n);
    const batches = await Promise.all(range(6).map((index) => certify(`tx-${index}`)));
    const slots = (await Promise.all(batches.map((items) => assign(items)))).map(slotIn);
    const nonces = [10n, 11n, 12n, 13n, 14n, 15n];
    expect(new Set(slots.map(({ nonce }) => nonce))).toEqual(new Set(nonces));
    expect((await liveSlots()).map(({ nonce }) => nonce)).toEqual(nonces);
  });

  test("a leader deposed while it signs commits before its successor leads", async () => {
    let deposed: Promise<SenderLease> | undefined;
    const slow: typeof sign = (nonce) => {
      deposed = depose();
      return sign(nonce);
    };
    expect(await assign(await certify(A), { sign: slow })).toMatchObject({ kind: "assigned" });
    expect(await store.isLeader((await deposed) ?? fail())).toBe(false);
    expect(await assigned(B)).toMatchObject({ nonce: 1n });
  });

  test("a deposed leader changes nothing by any call", async () => {
    await assigned(A);
    const waiting = await certify(B);
    await enqueue(C);
    const old = await depose();
    const before = [await liveSlots(), await store.senderState(SENDER)];
    const signer = vi.fn(sign);
    expect([
      (await store.assign(old, request(waiting, { sign: signer }))).kind,
      (await store.reserve(old, request(waiting))).kind,
      await store.addAttempt(old, 0n, attempt("BUMP")),
      await store.markIncluded(old, 0n, inclusion(hashAt(0n), 1n)),
      await store.markReorged(old, 0n, "late"),
      await store.markFinalized(old, 0n, again(A)),
      await store.markAlreadyRecorded(old, B, 1n),
      await store.quarantine(old, B, "late"),
      await store.uncertify(old, certifiedBatch(waiting).id),
      await store.certify(old, certifiedBatch(itemsOf(C)).certificate),
      await store.raiseFloor(old, 9n),
    ]).toEqual(Array(11).fill("fenced"));
    expect(signer).not.toHaveBeenCalled();
    expect([await liveSlots(), await store.senderState(SENDER)]).toEqual(before);
    await expectState(A, "ASSIGNED");
    await expectState(B, "CERTIFIED");
    await expectState(C, "QUEUED");
    expect(await assign(waiting)).toMatchObject({ kind: "assigned", slot: { nonce: 1n } });
  });
}

function reserveLaws(): void {
  const original = attempt("ORIGINAL");

  test("its ORIGINAL makes it SIGNED, once and for ever, also after lost replies", async () => {
    const same = request(await certify(A));
    await loseReply((lossy) => lossy.reserve(lease, same));
    expect(await liveSlots()).toMatchObject([{ nonce: 0n, state: "RESERVED" }]);
    expect(await world.lossy.reserve(lease, same)).toEqual(NOTHING);
    await loseReply((lossy) => lossy.addAttempt(lease, 0n, original));
    expect(await liveSlots()).toMatchObject([{ nonce: 0n, state: "SIGNED", attempts: [original] }]);
    // A remote signer may answer twice, and not with the same bytes.
    expect(await add(0n, "ORIGINAL")).toBe("done");
    await expectRefused(add(0n, "ORIGINAL", "another"));
    expect(await add(0n, "BUMP")).toBe("done");
    expect(await attemptKinds()).toEqual(["ORIGINAL", "BUMP"]);
  });

  test("before its ORIGINAL it takes nothing else and is in no block", async () => {
    await reserved(A);
    for (const kind of ["BUMP", "CANCEL", "GAPFILL"] as const) await expectRefused(add(0n, kind));
    await expectRefused(include(5n));
    expect(await store.markReorged(lease, 0n, "never included")).toBe("done");
    expect(await liveSlots()).toMatchObject([{ state: "RESERVED", attempts: [] }]);
    await expectState(A, "ASSIGNED");
  });

  test("a new leader signs what a deposed one reserved, and the late answer is fenced", async () => {
    await reserved(A);
    const old = await depose();
    expect(await store.addAttempt(old, 0n, attempt("ORIGINAL", "late"))).toBe("fenced");
    expect(await add(0n, "ORIGINAL")).toBe("done");
    expect(await store.addAttempt(old, 0n, attempt("ORIGINAL", "late"))).toBe("fenced");
    expect(await liveSlots()).toMatchObject([{ attempts: [original] }]);
  });

  test("never sent, it can only end by somebody else's transaction", async () => {
    await reserved(A);
    for (const state of FINAL_STATES) await expectRefused(finalize({ ...again(A), state }));
    await expectState(A, "ASSIGNED");
    expect(await finalize(again(A))).toBe("done");
    await expectState(A, "CERTIFIED", { nonce: null, tries: 1 });
    await expectRefused(add(0n, "ORIGINAL"));
  });
}

function attemptLaws(): void {
  test("attempts are kept with the nonce, oldest first and each once, and survive a new leader", async () => {
    const [first] = (await assigned(A)).attempts;
    expect([await add(0n, "BUMP"), await add(0n, "BUMP")]).toEqual(["done", "done"]);
    const forged = { ...attempt("BUMP"), raw: utf8("other bytes") };
    await expectRefused(store.addAttempt(lease, 0n, forged));
    await expectRefused(add(0n, "ORIGINAL"));
    await lead();
    expect(await add(0n, "CANCEL")).toBe("done");
    const attempts = [first, attempt("BUMP"), attempt("CANCEL")];
    expect(await world.other.liveSlots(SENDER)).toMatchObject([{ attempts }]);
  });

  test("sends are counted, and a send of an unknown hash is forgotten", async () => {
    await assigned(A);
    await store.noteSent(hashAt(0n), "accepted");
    await store.noteSent(hashAt(0n), "x".repeat(1_000));
    await store.noteSent(hashAt(1n), "accepted");
    expect(await liveSlots()).toMatchObject([{ attempts: [{ sentCount: 2 }] }]);
  });

  test("gaps are the nonces below the next one that no slot has, from where one asks", async () => {
    await lead(2n);
    await assigned(A);
    await lead(6n);
    expect(await store.gaps(SENDER, 0n, 10)).toEqual([0n, 1n, 3n, 4n, 5n]);
    expect(await store.gaps(SENDER, 1n, 2)).toEqual([1n, 3n]);
    expect(await store.gaps(SENDER, 2n, 10)).toEqual([3n, 4n, 5n]);
    expect(await store.gaps(SENDER, 6n, 10)).toEqual([]);
    expect(await store.gaps({ ...SENDER, chainId: 1 }, 0n, 10)).toEqual([]);
    await add(3n, "GAPFILL");
    expect(await store.gaps(SENDER, 2n, 10)).toEqual([4n, 5n]);
  });

  test("only a filler opens a gap; it may be filled or bumped again, and goes nowhere else", async () => {
    await lead(1n);
    await assigned(A);
    for (const kind of ["ORIGINAL", "BUMP"] as const) await expectRefused(add(0n, kind));
    // Nonce 1 carries a batch, and nonce 2 was never taken.
    for (const nonce of [1n, 2n]) await expectRefused(add(nonce, "GAPFILL"));
    expect(await add(0n, "GAPFILL")).toBe("done");
    expect((await liveSlots())[0]).toMatchObject({ nonce: 0n, state: "SIGNED", items: [] });
    expect([await add(0n, "GAPFILL", "second"), await add(0n, "BUMP")]).toEqual(["done", "done"]);
    await expectRefused(add(0n, "ORIGINAL"));
    expect(await attemptKinds()).toEqual(["GAPFILL", "GAPFILL", "BUMP"]);
    expect(await finalize(recorded(9n))).toBe("done");
    expect(await liveSlots()).toMatchObject([{ nonce: 1n }]);
  });
}

function inclusionLaws(): void {
  const txHash = hashAt(0n);

  test("include, reorg, include elsewhere, finalize", async () => {
    const slot = await assigned(A, B);
    expect(await include(5n)).toBe("done");
    await expectState(A, "INCLUDED", { txHash, blockNumber: 5n, finalizedAtMs: null });
    const included = { hash: txHash, blockNumber: 5n };
    expect(await liveSlots()).toMatchObject([{ state: "INCLUDED", included }]);

    expect(await store.markReorged(lease, 0n, "block 5 is not canonical")).toBe("done");
    expect(await liveSlots()).toEqual([slot]);
    await expectState(B, "ASSIGNED", { nonce: 0n, txHash: null, blockNumber: null });

    await include(6n);
    expect(await finalize(recorded(6n, A, B))).toBe("done");
    expect(await liveSlots()).toEqual([]);
    await expectState(B, "FINALIZED", { nonce: 0n, txHash, blockNumber: 6n });
    expect((await store.get(B))?.finalizedAtMs).toBeGreaterThan(0);
  });

  test("every step repeated is a no-op", async () => {
    await assigned(A);
    await store.markReorged(lease, 0n, "never included");
    await expectState(A, "ASSIGNED");
    expect([await include(5n), await include(5n)]).toEqual(["done", "done"]);
    await finalize(recorded(5n, A));
    const once = await store.get(A);
    expect([await finalize(recorded(5n, A)), await include(5n)]).toEqual(["done", "done"]);
    expect(await store.get(A)).toEqual(once);
  });

  // A reverted or cancelled inclusion takes the nonce but includes no submission.
  test.each([
    ["successful", txHash, undefined, "INCLUDED", 7n],
    ["reverted", txHash, "reverted", "ASSIGNED", null],
    ["cancelled", attempt("CANCEL").hash, undefined, "ASSIGNED", null],
  ] as const)(
    "found %s in another block without a reorg between, the newer one stands",
    async (_, mined, status, state, blockNumber) => {
      await assigned(A);
      await add(0n, "CANCEL");
      await include(5n);
      expect(await include(7n, mined, status)).toBe("done");
      expect(await liveSlots()).toMatchObject([{ state: "INCLUDED" }]);
      await expectState(A, state, { blockNumber });
    },
  );

  test("a hash that was never signed for the nonce is refused", async () => {
    await assigned(A);
    await assigned(B);
    await expectRefused(include(5n, hashAt(1n)));
    await expectRefused(store.markIncluded(lease, 7n, inclusion(hashAt(1n), 5n)));
    await expectState(A, "ASSIGNED");
  });
}

function finalityLaws(): void {
  test("the last final nonce is the highest, with its block", async () => {
    for (const txId of [A, B, C]) await assigned(txId);
    await include(5n);
    expect(await store.lastFinalNonce(SENDER)).toBeNull();
    await finalize(again(B), 1n);
    await finalize(recorded(5n, A));
    expect(await store.lastFinalNonce(SENDER)).toEqual({ nonce: 1n, blockNumber: 9n });
  });

  test("what the nonce did not record goes again, with its certificate and at its place", async () => {
    const { items: batch } = await assigned(A, B, C);
    const later = await certify(D);
    // Also what was INCLUDED goes again.
    await include(5n);
    const quarantined = { txId: B, outcome: "quarantine", txHash: null } as const;
    const items = [...again(A).items, quarantined, ...recorded(5n, C).items];
    const final = { ...recorded(5n), state: "FINALIZED_REVERTED", items } as const;
    expect(await finalize(final)).toBe("done");
    await expectState(A, "CERTIFIED", { nonce: null });
    await expectState(B, "QUARANTINED");
    await expectState(C, "FINALIZED");
    expect(await store.peekCertified(SENDER, 10)).toEqual([batch, later].map(certifiedBatch));
    expect(await assign(batch)).toMatchObject({ slot: { nonce: 1n, items: batch } });
    // The repetition of the old step does not take them back.
    expect(await finalize(final)).toBe("done");
    await expectState(A, "ASSIGNED", { nonce: 1n });
    await expectState(C, "FINALIZED");
  });

  test("an item that was quarantined meanwhile stays so when its nonce is final", async () => {
    await assigned(A);
    await enqueue(submission(A, 8n));
    await expectState(A, "QUARANTINED");
    // The bytes are signed; the slot still names what they carry.
    expect(await liveSlots()).toMatchObject([{ items: [{ txId: A }] }]);
    await finalize(recorded(5n, A));
    await expectState(A, "QUARANTINED");
    expect(await liveSlots()).toEqual([]);
  });

  test("an outcome that forgets an item, or names a stranger, is refused whole", async () => {
    await assigned(A, B);
    for (const final of [again(A), again(A, B, UNKNOWN)]) await expectRefused(finalize(final));
    expect(await liveSlots()).toMatchObject([{ state: "SIGNED" }]);
    await expectState(A, "ASSIGNED");
  });

  test("a final nonce never moves again, and takes no more attempts", async () => {
    await assigned(A);
    const final = { ...again(A), blockNumber: null };
    await finalize(final);
    await expectRefused(finalize({ ...final, state: "FINALIZED_OK" }));
    await expectRefused(include(5n));
    await expectRefused(store.markReorged(lease, 0n, "too deep"));
    await expectRefused(add(0n, "BUMP"));
    await expectState(A, "CERTIFIED");
  });

  test("items come back once when a reply is lost, and are quarantined after too many tries", async () => {
    const items = await certify(A);
    for (const tries of range(REQUEUES_MAX + 1)) {
      await expectState(A, "CERTIFIED", { tries, reason: null });
      await assign(items);
      await loseReply((lossy) => lossy.markFinalized(lease, BigInt(tries), again(A)));
      expect(await finalize(again(A), BigInt(tries))).toBe("done");
    }
    const reason = "nonce 3 became FINALIZED_FOREIGN without recording it, after 3 earlier tries";
    await expectState(A, "QUARANTINED", { tries: REQUEUES_MAX, reason });
    expect(await store.peekCertified(SENDER, 10)).toEqual([]);
  });

  describe.each([...FINAL_STATES, "FINALIZED_FOREIGN"] as const)("items of a %s nonce", (state) => {
    test.each([
      ["finalized", null, "FINALIZED", 0],
      ["finalized", 0, "FINALIZED", 0],
      ["quarantine", null, "QUARANTINED", 0],
      ["quarantine", 0, "QUARANTINED", 0],
      ["again", null, "CERTIFIED", 0],
      ["again", 1, "CERTIFIED", 1],
      ["again", 0, "QUARANTINED", 0],
    ] as const)("with outcome %s and limit %s are %s", async (outcome, requeuesMax, to, tries) => {
      await assigned(A);
      const items = [{ txId: A, outcome, txHash: outcome === "finalized" ? hashAt(0n) : null }];
      expect(await finalize({ state, blockNumber: 5n, items, requeuesMax })).toBe("done");
      await expectState(A, to, { tries });
      expect(await liveSlots()).toEqual([]);
    });
  });

  test("items of one nonce each go by their own number of tries", async () => {
    const { items } = await assigned(A);
    await finalize({ ...again(A), requeuesMax: 1 });
    // Signed anew together with another.
    await store.uncertify(lease, certifiedBatch(items).id);
    await assigned(A, B);
    await finalize({ ...again(A, B), requeuesMax: 1 }, 1n);
    await expectState(A, "QUARANTINED", { tries: 1 });
    await expectState(B, "CERTIFIED", { tries: 1 });
  });
}
