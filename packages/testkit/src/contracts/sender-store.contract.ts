import type { SubmissionState } from "@quorate/core";
import { beforeEach, describe, expect, test } from "vitest";
import { addressOf } from "../builders.ts";
import { expectRefused, fail, pagesOf, range } from "./laws.ts";
import {
  A,
  add,
  again,
  assign,
  assigned,
  B,
  C,
  certifiedBatch,
  certify,
  D,
  depose,
  enqueue,
  expectState,
  finalize,
  include,
  itemOf,
  itemsOf,
  lead,
  lease,
  liveSlots,
  loseReply,
  quarantine,
  recorded,
  request,
  reserved,
  SENDER,
  type SenderStoreWorld,
  settle,
  slotIn,
  store,
  submission,
  UNKNOWN,
  useWorld,
  world,
} from "./submission-fixture.ts";
import { nonceLaws } from "./submission-nonces.contract.ts";

const NEIGHBOUR = { ...SENDER, address: addressOf("b2") };
const ELSEWHERE = { ...SENDER, chainId: 1 };
const QUEUED = { kind: "queued" };
const exists = (state: SubmissionState) => ({ kind: "exists", state });
const queued = (limit = 10) => store.peekQueued(SENDER, limit);
const nextNonce = async (sender = SENDER) => (await world.other.senderState(sender))?.nextNonce;

/** The contract of SenderStore: to be run on each implementation. */
export function senderStoreContract(
  name: string,
  makeWorld: () => Promise<SenderStoreWorld>,
): void {
  describe(`SenderStore contract: ${name}`, () => {
    useWorld(makeWorld);
    describe("before any leader", leaderlessLaws);
    describe("under a leader", () => {
      beforeEach(async () => void (await lead()));
      describe("leadership and floor", leaderLaws);
      describe("queue", queueLaws);
      describe("a certificate", certificateLaws);
      nonceLaws();
      describe("settling", settlingLaws);
      describe("freeze", operatorLaws);
      describe("what a person sees", viewLaws);
    });
  });
}

function leaderlessLaws(): void {
  test("gaps of a million nonces cost no more than what is asked for", async () => {
    await lead(2n ** 60n);
    expect(await store.gaps(SENDER, 5n, 3)).toEqual([5n, 6n, 7n]);
  });

  test("a decided transaction is queued once, however often it is enqueued", async () => {
    expect(await enqueue(A)).toEqual([QUEUED]);
    expect(await world.other.enqueue([submission(A)], SENDER)).toEqual([exists("QUEUED")]);
    expect(await queued()).toEqual(itemsOf(A));
    const unsent = { certificate: null, nonce: null, txHash: null, blockNumber: null };
    await expectState(A, "QUEUED", { ...submission(A), ...unsent, finalizedAtMs: null });
  });
}

function leaderLaws(): void {
  test("each new leader gets a higher epoch, and only the newest of a chain leads", async () => {
    await store.becomeLeader(ELSEWHERE, 0n);
    expect(await store.isLeader(lease)).toBe(true);
    const first = await depose();
    expect(lease.leaderEpoch).toBeGreaterThan(first.leaderEpoch);
    expect([await store.isLeader(first), await store.isLeader(lease)]).toEqual([false, true]);
  });

  test("a new leader's floor raises the next nonce and never lowers it", async () => {
    const nonces = [];
    for (const floor of [5n, 2n, 9n]) {
      await lead(floor);
      nonces.push((await assigned(`tx-${floor}`)).nonce);
    }
    expect(nonces).toEqual([5n, 6n, 9n]);
  });

  test("a floor is raised under the lease and never lowered, also after a lost reply", async () => {
    await loseReply((lossy) => lossy.raiseFloor(lease, 7n));
    expect(await nextNonce()).toBe(7n);
    for (const floor of [7n, 3n]) expect(await store.raiseFloor(lease, floor)).toBe("done");
    expect(await assigned(A)).toMatchObject({ nonce: 7n });
    expect(await world.lossy.raiseFloor(lease, 7n)).toBe("done");
    expect(await nextNonce()).toBe(8n);
    expect(await store.gaps(SENDER, 5n, 10)).toEqual([5n, 6n]);
  });

  test("a floor is raised while no nonce may be taken, and for its own sender only", async () => {
    for (const sender of [NEIGHBOUR, ELSEWHERE]) await store.becomeLeader(sender, 1n);
    await store.freeze(SENDER, "why");
    expect(await store.raiseFloor(lease, 1_000_000n)).toBe("done");
    const nonces = await Promise.all([SENDER, NEIGHBOUR, ELSEWHERE].map(nextNonce));
    expect(nonces).toEqual([1_000_000n, 1n, 1n]);
  });

  test("a floor that no account could have come to is refused, and changes nothing", async () => {
    await lead(5n);
    const far = 1_000_006n;
    await expectRefused(store.raiseFloor(lease, far));
    await expectRefused(lead(far));
    expect([await store.isLeader(lease), await nextNonce()]).toEqual([true, 5n]);
    await lead(far - 1n);
    expect(await nextNonce()).toBe(far - 1n);
  });

  test("a floor and a nonce at the same time: no nonce below the floor is taken twice", async () => {
    const waiting = request(await certify(A));
    const calls = [store.raiseFloor(lease, 5n), world.other.reserve(lease, waiting)] as const;
    const { nonce } = slotIn((await Promise.all(calls))[1]);
    expect([0n, 5n]).toContain(nonce);
    expect(await nextNonce()).toBe(nonce === 5n ? 6n : 5n);
  });

  test("another account on the chain takes over what is open under the first one's nonces", async () => {
    await assigned(A);
    await reserved(B);
    const { items } = await assigned(C, D);
    await include(5n);
    await quarantine(D);
    const states = () => Promise.all([A, B, C, D].map(async (id) => (await store.get(id))?.state));
    await lead();
    await store.becomeLeader({ ...NEIGHBOUR, chainId: 1 }, 0n);
    expect(await states()).toEqual(["INCLUDED", "ASSIGNED", "ASSIGNED", "QUARANTINED"]);
    const neighbour = await world.other.becomeLeader(NEIGHBOUR, 7n);
    expect(await states()).toEqual(["CERTIFIED", "CERTIFIED", "CERTIFIED", "QUARANTINED"]);
    expect(await store.assign(neighbour, request(items))).toMatchObject({ slot: { nonce: 7n } });
    // The first account's nonce ends, and moves no result that has left it.
    expect(await finalize(again(C, D), 2n)).toBe("done");
    await expectState(C, "ASSIGNED", { nonce: 7n, tries: 0 });
  });
}

function queueLaws(): void {
  test("outcomes come one per input, in order, and an id twice in one call is queued once", async () => {
    await enqueue(B);
    expect(await enqueue(C, B, A, A)).toEqual([QUEUED, exists("QUEUED"), QUEUED, exists("QUEUED")]);
    expect(await enqueue()).toEqual([]);
  });

  test("the same id with another value is a conflict and is quarantined, also within one call", async () => {
    const conflict = { kind: "conflict", storedValue: 7n };
    await enqueue(A, B);
    expect(await enqueue(submission(A, 8n), B)).toEqual([conflict, exists("QUEUED")]);
    expect(await enqueue(C, submission(C, 8n))).toEqual([QUEUED, conflict]);
    for (const txId of [A, C]) await expectState(txId, "QUARANTINED", submission(txId));
    expect(await queued()).toEqual(itemsOf(B));
    // The value that was stored first is still known, and still quarantined.
    expect(await enqueue(A)).toEqual([exists("QUARANTINED")]);
  });

  test("values up to 2^256 - 1 are kept exactly", async () => {
    const values = [0n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n, 2n ** 256n - 1n];
    await enqueue(...values.map((value, index) => submission(`tx-${index}`, value)));
    const items = await queued();
    expect(items.map(({ value }) => value)).toEqual(values);
    await store.certify(lease, certifiedBatch(items).certificate);
    await assign(items);
    expect(await liveSlots()).toMatchObject([{ items }]);
  });

  test("the queue is read oldest first, up to the limit, per chain", async () => {
    await enqueue(C, A);
    await enqueue(B);
    await store.enqueue([submission(D)], ELSEWHERE);
    expect([await queued(), await queued(2)]).toEqual([itemsOf(C, A, B), itemsOf(C, A)]);
  });

  test("processes that enqueue the same ids at once queue each exactly once", async () => {
    const forward = range(20).map((index) => submission(`tx-${index}`));
    const calls = [enqueue(...forward), world.other.enqueue(forward.toReversed(), SENDER)];
    const kinds = (await Promise.all(calls)).flat().map(({ kind }) => kind);
    expect(kinds.sort()).toEqual([...Array(20).fill("exists"), ...Array(20).fill("queued")]);
  });

  test("a key that belongs to another id refuses the whole call", async () => {
    await enqueue(A);
    await expectRefused(enqueue(C, { ...submission(B), key: submission(A).key }));
    expect([await store.get(B), await store.get(C)]).toEqual([null, null]);
  });
}

function certificateLaws(): void {
  const { id } = certifiedBatch(itemsOf(B, A));

  test("certifies only what is queued with its value, and is kept all the same", async () => {
    const first = (await assigned(A)).certified ?? fail();
    await enqueue(B, C);
    const named = [...itemsOf(A, B, UNKNOWN), itemOf(submission(C, 8n))];
    const second = certifiedBatch(named);
    await store.certify(lease, second.certificate);
    await expectState(A, "ASSIGNED", { certificate: first.id });
    await expectState(B, "CERTIFIED", { certificate: second.id });
    await expectState(C, "QUEUED");
    // It goes as a whole: the contract takes nothing less.
    expect(await assign(named)).toMatchObject({ slot: { items: named } });
    await expectState(C, "QUEUED");
  });

  test("of results that wait longest goes first", async () => {
    await enqueue(B);
    const [young, old] = [await certify(A), await certify(B)].map(certifiedBatch);
    expect(await store.peekCertified(SENDER, 10)).toEqual([old, young]);
    expect(await store.peekCertified(SENDER, 1)).toEqual([old]);
    expect(await store.peekCertified(ELSEWHERE, 10)).toEqual([]);
  });

  test("that is of no use any more lets its results be signed anew, but for those with a nonce", async () => {
    await certify(B, A);
    await quarantine(B);
    expect(await store.uncertify(lease, id)).toBe("done");
    await expectState(A, "QUEUED", { certificate: null });
    await expectState(B, "QUARANTINED");
    await store.uncertify(lease, certifiedBatch((await assigned(C)).items).id);
    await expectState(C, "ASSIGNED");
  });
}

function settlingLaws(): void {
  test("what the contract already holds is settled without a nonce", async () => {
    await enqueue(A);
    expect(await settle(A)).toBe("done");
    expect(await store.markAlreadyRecorded(lease, A, 5n)).toBe("done");
    await expectState(A, "FINALIZED", { nonce: null, txHash: null, blockNumber: 4n });
    await expectRefused(settle(UNKNOWN));
  });

  test("what somebody else delivered is settled, though its own nonce waits", async () => {
    await assigned(A);
    expect(await settle(A)).toBe("done");
    await expectState(A, "FINALIZED", { nonce: 0n });
    expect(await liveSlots()).toMatchObject([{ nonce: 0n, state: "SIGNED" }]);
    await finalize(recorded(9n, A));
    await expectState(A, "FINALIZED", { blockNumber: 4n, txHash: null });
  });

  test("quarantine is a no-op when repeated, and too late after finality", async () => {
    await enqueue(A, B);
    expect([await quarantine(A), await quarantine(A)]).toEqual(["done", "done"]);
    await expectState(A, "QUARANTINED", { reason: "why" });
    await expectRefused(settle(A));
    await settle(B);
    for (const txId of [B, UNKNOWN]) await expectRefused(quarantine(txId));
  });
}

function operatorLaws(): void {
  test("what had its nonce before a freeze goes on to finality", async () => {
    await assigned(A);
    await reserved(B);
    expect(await store.freeze(SENDER, "why")).toBe(true);
    expect([await add(1n, "ORIGINAL"), await add(0n, "BUMP")]).toEqual(["done", "done"]);
    expect([await include(5n), await finalize(recorded(9n, A))]).toEqual(["done", "done"]);
    await expectState(A, "FINALIZED");
  });
}

function viewLaws(): void {
  const list = (limit: number, states?: readonly SubmissionState[]) =>
    pagesOf((after) => world.other.list({ ...(states && { states }), after, limit }));
  const listed = async (...query: Parameters<typeof list>) =>
    (await list(...query)).map((page) => page.submissions.map(({ txId }) => txId));

  test("pages of submissions, oldest or newest first, each once", async () => {
    expect(await list(5)).toEqual([{ submissions: [], next: null }]);
    await enqueue(C, A, "tx-e", B, D);
    expect(await listed(2)).toEqual([[C, A], ["tx-e", B], [D]]);
    const newest = await pagesOf((after) => store.list({ order: "newest", after, limit: 3 }));
    const ids = newest.map((page) => page.submissions.map(({ txId }) => txId).join());
    expect(ids).toEqual([`${D},${B},tx-e`, `${A},${C}`]);
    // A page that ends where the list does says so.
    expect(await list(5)).toHaveLength(1);
    for (const after of ["x", "", "-1", "1".repeat(19)])
      await expectRefused(store.list({ after, limit: 2 }));
  });

  test("pages of chosen states only", async () => {
    await assigned(A, D);
    await enqueue(B, C);
    await quarantine(B);
    expect(await listed(10, ["QUARANTINED"])).toEqual([[B]]);
    expect(await listed(10, ["QUARANTINED", "ASSIGNED"])).toEqual([[A, D, B]]);
    expect(await listed(10, ["FINALIZED"])).toEqual([[]]);
    const [a, d, c] = await Promise.all([A, D, C].map((txId) => store.get(txId)));
    const pages = await list(2, ["ASSIGNED", "QUEUED"]);
    expect(pages.map(({ submissions }) => submissions)).toEqual([[a, d], [c]]);
  });
}
