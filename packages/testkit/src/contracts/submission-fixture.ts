import {
  type Bytes32,
  bytesToHex,
  type Certificate,
  certificateIdOf,
  type EvmAddress,
  hash,
  parseBytes32,
  parseEpoch,
  parseEvmAddress,
  parseSignature,
  parseTxId,
  parseValue,
  type ResultCertificate,
  type ResultItem,
  type TxId,
  unwrap,
  utf8,
} from "@quorate/core";
import {
  type Hex,
  type NewAttempt,
  type NewSubmission,
  type Sender,
  type SenderLease,
  type Slot,
  StoreError,
  type SubmissionStore,
  type TakeRefusal,
} from "@quorate/ports";
import { afterEach, beforeEach, expect } from "vitest";

import type { OperatorLogEntry } from "../database/memory-submission-store-tables.ts";

/** One database, empty at first, as one test sees it. */
export interface SubmissionStoreWorld {
  readonly store: SubmissionStore;
  /** The same database as another process would open it. */
  readonly other: SubmissionStore;
  /** The same, over a network that can lose a reply. */
  readonly lossy: SubmissionStore;
  /** The next call of `lossy` that changes something takes effect, and rejects as retryable. */
  loseNextReply(): void;
  /** Moves a confirmed submission to the archive, as retention does. */
  archive(txId: TxId): Promise<void>;
  /** What operators did, oldest first. */
  operatorLog(): Promise<readonly OperatorLogEntry[]>;
  close(): Promise<void>;
}

export type Sign = Parameters<SubmissionStore["assign"]>[1]["sign"];
export type Final = Parameters<SubmissionStore["markFinalized"]>[2];

const ADDRESS: EvmAddress = unwrap(parseEvmAddress(`0x${"a1".repeat(20)}`));
export const SENDER: Sender = { chainId: 31337, address: ADDRESS };
export const FEES = { maxFeePerGasWei: 30_000_000_000n, maxPriorityFeePerGasWei: 1_000_000_000n };
export const GAS_LIMIT = 500_000n;
export const WINDOW_MAX = 8;
export const REQUEUES_MAX = 3;

export function hexOf(...words: readonly string[]): Hex {
  return `0x${bytesToHex(hash(...words.map(utf8)))}`;
}

export function txIdOf(name: string): TxId {
  return unwrap(parseTxId(name));
}

export function submission(name: string, value: bigint = 7n): NewSubmission {
  return {
    txId: txIdOf(name),
    key: hexOf("key", name),
    value: unwrap(parseValue(value)),
    epoch: unwrap(parseEpoch(1)),
    decisionRevision: 42n,
  };
}

export function itemOf({ txId, value }: NewSubmission): ResultItem {
  return { txId, value };
}

/** What trustees have signed of these results, with its id. The store checks no signature. */
export function certifiedBatch(items: readonly ResultItem[]): {
  readonly id: Bytes32;
  readonly certificate: ResultCertificate;
} {
  const certificate = { batch: { kind: "results", charter: CHARTER, items }, signatures } as const;
  return { id: certificateIdOf(certificate), certificate };
}

export function certifiedAborts(...names: readonly string[]): {
  readonly id: Bytes32;
  readonly certificate: Certificate;
} {
  const batch = { kind: "aborts", charter: CHARTER, txIds: names.map(txIdOf) } as const;
  const certificate = { batch, signatures };
  return { id: certificateIdOf(certificate), certificate };
}

const CHARTER = unwrap(parseBytes32(hexOf("charter")));
const signatures = [unwrap(parseSignature(`0x${"5".repeat(128)}1b`))];

/** Deterministic, as a signer is: the same nonce gives the same bytes. */
export const sign: Sign = async (nonce) => ({
  hash: hexOf("signed", `${nonce}`),
  raw: utf8(`signed for ${nonce}`),
  ...FEES,
});

export function attempt(kind: NewAttempt["kind"], name: string): NewAttempt {
  return { hash: hexOf("attempt", name), raw: utf8(name), kind, ...FEES };
}

export function inclusion(
  mined: Hex,
  block: bigint,
  status: "success" | "reverted" = "success",
): Parameters<SubmissionStore["markIncluded"]>[2] {
  return { hash: mined, blockNumber: block, blockHash: hexOf("block", `${block}`), status };
}

/** Every item of a nonce that ended without recording anything goes again. */
export function again(...names: readonly string[]): Final {
  return {
    state: "FINALIZED_FOREIGN",
    blockNumber: 9n,
    items: names.map((each) => ({ txId: txIdOf(each), outcome: "again", txHash: null })),
    requeuesMax: REQUEUES_MAX,
  };
}

/** A nonce whose transaction has recorded these. */
export function recorded(txHash: Hex, blockNumber: bigint, ...names: readonly string[]): Final {
  const items = names.map(
    (each) => ({ txId: txIdOf(each), outcome: "finalized", txHash }) as const,
  );
  return { ...again(), state: "FINALIZED_OK", blockNumber, items };
}

export function firstHash(slot: Slot): Hex {
  const [first] = slot.attempts;
  if (first === undefined) throw new Error("a slot has an attempt");
  return first.hash;
}

export async function expectRefused(call: Promise<unknown>): Promise<void> {
  const error: unknown = await call.then(
    () => "resolved",
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(StoreError);
  expect(error).toMatchObject({ code: "REFUSED", retryable: false });
}

/** The reply was lost: the caller can't know, and may call again. */
export async function expectLost(call: Promise<unknown>): Promise<void> {
  await expect(call).rejects.toMatchObject({ name: "StoreError", retryable: true });
}

/** The running test's database, its store, and steps on that. */
export let world: SubmissionStoreWorld;
export let store: SubmissionStore;
export let steps: ReturnType<typeof submissionSteps>;

/** Gives each test of the enclosing suite an empty database. */
export function useWorld(makeWorld: () => Promise<SubmissionStoreWorld>): void {
  beforeEach(async () => {
    world = await makeWorld();
    store = world.store;
    steps = submissionSteps(store);
  });
  afterEach(() => world.close());
}

/** Steps on one store that many laws begin with. */
export function submissionSteps(on: SubmissionStore) {
  const request = (items: readonly ResultItem[]) => ({
    batch: certifiedBatch(items).id,
    windowMax: WINDOW_MAX,
    gasLimit: GAS_LIMIT,
  });
  const own = {
    lead: (floor: bigint) => on.becomeLeader(SENDER, floor),
    enqueue: async (...names: readonly string[]): Promise<readonly ResultItem[]> => {
      const submissions = names.map((each) => submission(each));
      await on.enqueue(submissions, SENDER);
      return submissions.map(itemOf);
    },
    /** The same, signed by trustees in one batch. */
    certify: async (lease: SenderLease, ...names: readonly string[]) => {
      const items = await own.enqueue(...names);
      expect(await on.certify(lease, certifiedBatch(items).certificate)).toBe("done");
      return items;
    },
    /** Takes a nonce for the batch of exactly these items. */
    assign: (
      lease: SenderLease,
      items: readonly ResultItem[],
      overrides: {
        readonly windowMax?: number;
        readonly sign?: Sign;
        readonly nonce?: bigint;
      } = {},
    ) => on.assign(lease, { ...request(items), sign, ...overrides }),
    reserve: (lease: SenderLease, items: readonly ResultItem[], { windowMax = WINDOW_MAX } = {}) =>
      on.reserve(lease, { ...request(items), windowMax }),
    /** Takes the named ids from new to ASSIGNED under one nonce, signed. */
    assigned: async (lease: SenderLease, ...names: readonly string[]): Promise<Slot> =>
      slotIn(await own.assign(lease, await own.certify(lease, ...names))),
    /** The same without a signature. */
    reserved: async (lease: SenderLease, ...names: readonly string[]): Promise<Slot> =>
      slotIn(await own.reserve(lease, await own.certify(lease, ...names))),
    get: (name: string) => on.get(txIdOf(name)),
    stateOf: async (name: string) => (await on.get(txIdOf(name)))?.state,
  };
  return own;
}

function slotIn(outcome: { readonly slot: Slot } | TakeRefusal): Slot {
  if ("slot" in outcome) return outcome.slot;
  throw new Error(`no nonce was taken: ${outcome.kind}`);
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
