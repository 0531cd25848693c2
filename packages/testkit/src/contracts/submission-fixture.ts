import {
  type Batch,
  bytesToHex,
  certificateIdOf,
  hash,
  parseBytes32,
  parseEpoch,
  parseSignature,
  type ResultItem,
  type SubmissionState,
  type TxId,
  unwrap,
  utf8,
} from "@quorate/core";
import type {
  Hex,
  NewAttempt,
  NewSubmission,
  Sender,
  SenderLease,
  SenderStore,
  Slot,
  Submission,
  SubmissionStore,
  TakeRefusal,
} from "@quorate/core/ports";
import { afterEach, beforeEach, expect } from "vitest";
import { addressOf, txIdOf, valueOf } from "../builders.ts";
import type { OperatorLogEntry } from "../database/memory-submission-tables.ts";
import { expectLost, fail } from "./laws.ts";

/** One database, empty at first, as one test sees it. */
export interface SenderStoreWorld<Store extends SenderStore = SenderStore> {
  readonly store: Store;
  /** The same database as another process would open it. */
  readonly other: Store;
  /** The same, over a network that can lose a reply. */
  readonly lossy: Store;
  /** The next call of `lossy` that changes something takes effect, and rejects as retryable. */
  loseNextReply(): void;
  close(): Promise<void>;
}

export interface SubmissionStoreWorld extends SenderStoreWorld<SubmissionStore> {
  /** Moves a confirmed submission to the archive, as retention does. */
  archive(txId: TxId): Promise<void>;
  /** What operators did, oldest first. */
  operatorLog(): Promise<readonly OperatorLogEntry[]>;
}

type Request = Parameters<SenderStore["assign"]>[1];
type Final = Parameters<SenderStore["markFinalized"]>[2];

export const SENDER: Sender = { chainId: 31337, address: addressOf("a1") };
export const GAS_LIMIT = 500_000n;
export const REQUEUES_MAX = 3;
export const [A, B, C, D] = [txIdOf("tx-a"), txIdOf("tx-b"), txIdOf("tx-c"), txIdOf("tx-d")];
export const UNKNOWN = txIdOf("tx-unknown");
const FEES = { maxFeePerGasWei: 30_000_000_000n, maxPriorityFeePerGasWei: 1_000_000_000n };
const charter = unwrap(parseBytes32(hexOf("charter")));

function hexOf(...words: readonly string[]): Hex {
  return `0x${bytesToHex(hash(...words.map(utf8)))}`;
}

export const submission = (name: string, value = 7n): NewSubmission => ({
  txId: txIdOf(name),
  key: hexOf("key", name),
  value: valueOf(value),
  epoch: unwrap(parseEpoch(1)),
  decisionRevision: 42n,
});

export const itemOf = ({ txId, value }: NewSubmission): ResultItem => ({ txId, value });
export const itemsOf = (...names: readonly string[]) => names.map((id) => itemOf(submission(id)));

/** What trustees have signed, with its id. The store checks no signature. */
function certified<Signed extends Batch>(batch: Signed) {
  const certificate = { batch, signatures: [unwrap(parseSignature(`0x${"5".repeat(128)}1b`))] };
  return { id: certificateIdOf(certificate), certificate };
}
export const certifiedBatch = (items: readonly ResultItem[]) =>
  certified({ kind: "results", charter, items });
export const certifiedAborts = (...names: readonly string[]) =>
  certified({ kind: "aborts", charter, txIds: names.map(txIdOf) });

/** The hash that `sign` gives a nonce's transaction. */
export const hashAt = (nonce: bigint): Hex => hexOf("signed", `${nonce}`);

/** Deterministic, as a signer is: the same nonce gives the same bytes. */
export const sign: Request["sign"] = async (nonce) => ({
  hash: hashAt(nonce),
  raw: utf8(`signed for ${nonce}`),
  ...FEES,
});

export function attempt(kind: NewAttempt["kind"], name: string = kind): NewAttempt {
  return { hash: hexOf("attempt", name), raw: utf8(name), kind, ...FEES };
}

export function inclusion(mined: Hex, block: bigint, status: "success" | "reverted" = "success") {
  return { hash: mined, blockNumber: block, blockHash: hexOf("block", `${block}`), status };
}

/** Every item of a nonce that ended without recording anything goes again. */
export const again = (...txIds: readonly TxId[]): Final => ({
  state: "FINALIZED_FOREIGN",
  blockNumber: 9n,
  items: txIds.map((txId) => ({ txId, outcome: "again", txHash: null })),
  requeuesMax: REQUEUES_MAX,
});

/** The first transaction of nonce 0 has recorded these. */
export const recorded = (blockNumber: bigint, ...txIds: readonly TxId[]): Final => ({
  state: "FINALIZED_OK",
  blockNumber,
  items: txIds.map((txId) => ({ txId, outcome: "finalized", txHash: hashAt(0n) })),
  requeuesMax: REQUEUES_MAX,
});

/** Asks for a nonce for the batch of exactly these items. */
export function request(items: readonly ResultItem[], changes: Partial<Request> = {}): Request {
  return { batch: certifiedBatch(items).id, windowMax: 8, gasLimit: GAS_LIMIT, sign, ...changes };
}

/** Steps on one store that many laws begin with. */
function submissionSteps(on: SenderStore) {
  return {
    /** Queues the ids, and has trustees sign them in one batch. */
    certify: async (under: SenderLease, ...names: readonly string[]) => {
      const submissions = names.map((id) => submission(id));
      const items = submissions.map(itemOf);
      await on.enqueue(submissions, SENDER);
      expect(await on.certify(under, certifiedBatch(items).certificate)).toBe("done");
      return items;
    },
  };
}

/** For other packages, where these names alone would be taken. */
export const submissionRows = {
  attempt,
  certifiedAborts,
  certifiedBatch,
  GAS_LIMIT,
  hexOf,
  inclusion,
  itemOf,
  SENDER,
  sign,
  submission,
  submissionSteps,
};

/** The running test's database, its store, and the lease that `lead` took last. */
export let world: SenderStoreWorld;
export let store: SenderStore;
export let lease: SenderLease;

/** Gives each test of the enclosing suite an empty database. */
export function useWorld(makeWorld: () => Promise<SenderStoreWorld>): void {
  beforeEach(async () => {
    world = await makeWorld();
    store = world.store;
  });
  afterEach(() => world.close());
}

export async function lead(floor = 0n, by = store): Promise<SenderLease> {
  lease = await by.becomeLeader(SENDER, floor);
  return lease;
}

/** Another process becomes the leader. @returns the lease of the deposed one */
export async function depose(): Promise<SenderLease> {
  const old = lease;
  await lead(0n, world.other);
  return old;
}

export function enqueue(...ids: readonly (string | NewSubmission)[]) {
  const submissions = ids.map((id) => (typeof id === "string" ? submission(id) : id));
  return store.enqueue(submissions, SENDER);
}

export const certify = (...ids: readonly string[]) => submissionSteps(store).certify(lease, ...ids);
export const assign = (items: readonly ResultItem[], changes?: Partial<Request>) =>
  store.assign(lease, request(items, changes));
/** Takes the ids from new to ASSIGNED under one nonce, signed. */
export const assigned = async (...ids: readonly string[]) =>
  slotIn(await assign(await certify(...ids)));
/** The same without a signature. */
export const reserved = async (...ids: readonly string[]) =>
  slotIn(await store.reserve(lease, request(await certify(...ids))));
export const slotIn = (taken: { readonly slot: Slot } | TakeRefusal): Slot =>
  "slot" in taken ? taken.slot : expect.fail(`no nonce was taken: ${taken.kind}`);

export const add = (nonce: bigint, kind: NewAttempt["kind"], name?: string) =>
  store.addAttempt(lease, nonce, attempt(kind, name));
/** Nonce 0 is found in a block. */
export const include = (block: bigint, mined = hashAt(0n), status?: "reverted") =>
  store.markIncluded(lease, 0n, inclusion(mined, block, status));
export const finalize = (final: Final, nonce = 0n) => store.markFinalized(lease, nonce, final);
export const quarantine = (txId: TxId) => store.quarantine(lease, txId, "why");
/** The contract holds the id since block 4. */
export const settle = (txId: TxId) => store.markAlreadyRecorded(lease, txId, 4n);

export const liveSlots = () => store.liveSlots(SENDER);
export const attemptKinds = async () =>
  ((await liveSlots())[0] ?? fail()).attempts.map(({ kind }) => kind);

export async function expectState(
  txId: TxId,
  state: SubmissionState,
  fields: Partial<Submission> = {},
): Promise<void> {
  expect(await store.get(txId)).toMatchObject({ state, ...fields });
}

/** The call takes effect, and its caller does not hear of it. */
export function loseReply(call: (lossy: SenderStore) => Promise<unknown>): Promise<void> {
  world.loseNextReply();
  return expectLost(call(world.lossy));
}
