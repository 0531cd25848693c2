import type { TxId } from "@quorate/core";
import type { SubmissionStore } from "@quorate/core/ports";
import { beforeEach, expect, test } from "vitest";
import { addressOf } from "../builders.ts";
import {
  A,
  add,
  again,
  assigned,
  attemptKinds,
  B,
  C,
  certifiedBatch,
  certify,
  depose,
  enqueue,
  expectState,
  finalize,
  include,
  itemsOf,
  lease,
  liveSlots,
  loseReply,
  recorded,
  reserved,
  SENDER,
  type SubmissionStoreWorld,
  settle,
  UNKNOWN,
} from "./submission-fixture.ts";

const NOTHING = { nonces: 0, results: 0, txIds: [] };
const lossOf = (fromNonce: bigint | null, txIds: readonly TxId[]) => ({
  reason: "a rollback",
  fromNonce,
  txIds,
});

/** What the chain has lost. Each law begins with A and B confirmed, under nonces 0 and 1. */
export function reopeningLaws(world: () => SubmissionStoreWorld): void {
  let store: SubmissionStore;
  const reopen = (fromNonce: bigint | null, ...txIds: readonly TxId[]) =>
    store.reopen(lease, lossOf(fromNonce, txIds));
  const unfreeze = () => store.unfreeze(SENDER, "ada");

  beforeEach(async () => {
    ({ store } = world());
    await assigned(A);
    await add(0n, "BUMP");
    await include(5n);
    await finalize(recorded(5n, A));
    await assigned(B);
    await finalize(recorded(6n, B), 1n);
    await store.markConfirmed([A, B]);
  });

  test("freezes, and holds the lost nonces back until the sender is unfrozen", async () => {
    await assigned(C);
    expect(await reopen(1n, B, UNKNOWN)).toBe("done");
    const state = { nextNonce: 3n, frozen: { reason: "a rollback" } };
    expect(await world().other.senderState(SENDER)).toMatchObject(state);
    expect(await liveSlots()).toMatchObject([{ nonce: 2n }]);
    expect(await store.gaps(SENDER, 0n, 9)).toEqual([]);
    expect(await store.lastFinalNonce(SENDER)).toEqual({ nonce: 0n, blockNumber: 5n });
    expect(await store.reopened(SENDER, 9)).toEqual({ nonces: 1, results: 1, txIds: [B] });
    await unfreeze();
    expect(await liveSlots()).toMatchObject([{ nonce: 1n, state: "SIGNED" }, { nonce: 2n }]);
    await expectState(A, "FINALIZED", { isLost: false });
    const unpaid = { finalizedAtMs: null, confirmedAtMs: null, txHash: null, blockNumber: null };
    await expectState(B, "ASSIGNED", { ...unpaid, nonce: 1n, isLost: true });
  });

  test("a nonce keeps its transactions, and its results become final again", async () => {
    await reopen(0n, A, B);
    expect(await store.reopened(SENDER, 1)).toEqual({ nonces: 2, results: 2, txIds: [A] });
    await unfreeze();
    expect(await attemptKinds()).toEqual(["ORIGINAL", "BUMP"]);
    await include(8n);
    await finalize(recorded(8n, A));
    await finalize(recorded(9n, B), 1n);
    await expectState(A, "FINALIZED", { blockNumber: 8n, isLost: false });
    expect(await store.unconfirmed(9)).toHaveLength(2);
    expect(await store.reopened(SENDER, 9)).toEqual(NOTHING);
  });

  test("a nonce without a transaction is reserved again", async () => {
    await reserved(C);
    await finalize(again(C), 2n);
    await reopen(2n);
    await unfreeze();
    expect(await liveSlots()).toMatchObject([{ nonce: 2n, state: "RESERVED" }]);
    expect(await add(2n, "ORIGINAL")).toBe("done");
  });

  test("a result whose nonce is still used waits for another, with its certificate", async () => {
    await certify(C);
    await settle(C);
    await reopen(null, B, C);
    await expectState(B, "CERTIFIED", { nonce: null, isLost: true });
    const batches = [B, C].map((txId) => certifiedBatch(itemsOf(txId)));
    expect(await store.peekCertified(SENDER, 9)).toEqual(batches);
  });

  test("another account leaves the nonces of its predecessor alone", async () => {
    const next = await store.becomeLeader({ ...SENDER, address: addressOf("b2") }, 0n);
    await store.reopen(next, lossOf(0n, [B]));
    await expectState(B, "CERTIFIED", { nonce: null });
    expect(await store.lastFinalNonce(SENDER)).toMatchObject({ nonce: 1n });
  });

  test("a result without a certificate is queued, and is never aborted", async () => {
    await enqueue(C);
    await settle(C);
    await reopen(null, C);
    expect(await store.abort(lease, [C], "expired")).toEqual({ kind: "done", aborted: [] });
    await expectState(C, "QUEUED", { isLost: true });
    await certify(C);
    await store.uncertify(lease, certifiedBatch(itemsOf(C)).id);
    expect(await store.abort(lease, [C], "expired")).toEqual({ kind: "done", aborted: [] });
  });

  test("an archived result stays as it is", async () => {
    await world().archive(A);
    await reopen(null, A);
    await expectState(A, "FINALIZED");
  });

  test("a repeat after a lost reply changes nothing more", async () => {
    await loseReply(() => world().lossy.reopen(lease, lossOf(1n, [B])));
    const before = await store.detail(B);
    await reopen(1n, B);
    expect(await store.detail(B)).toEqual(before);
    expect(before?.history.at(-1)).toMatchObject({ from: "FINALIZED_OK", to: "SIGNED" });
    expect(await world().operatorLog()).toMatchObject([{ action: "FREEZE" }]);
  });

  test("a deposed leader neither reopens nor freezes", async () => {
    expect(await store.reopen(await depose(), lossOf(0n, [A]))).toBe("fenced");
    expect(await store.reopened(SENDER, 9)).toEqual(NOTHING);
    expect(await store.senderState(SENDER)).toMatchObject({ frozen: null });
  });
}
