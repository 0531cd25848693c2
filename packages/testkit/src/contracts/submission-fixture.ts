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
  type NewSubmission,
  type Sender,
  type SenderLease,
  type Slot,
  StoreError,
  type Submission,
  type SubmissionStore,
} from "@quorate/ports";
import { expect } from "vitest";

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
export type NewAttempt = Parameters<SubmissionStore["addAttempt"]>[2];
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

export interface SubmissionSteps {
  lead(floor: bigint): Promise<SenderLease>;
  enqueue(...names: readonly string[]): Promise<readonly ResultItem[]>;
  /** The same, signed by trustees in one batch. */
  certify(lease: SenderLease, ...names: readonly string[]): Promise<readonly ResultItem[]>;
  /** Takes a nonce for the batch of exactly these items. */
  assign(
    lease: SenderLease,
    items: readonly ResultItem[],
    overrides?: { readonly windowMax?: number; readonly sign?: Sign },
  ): ReturnType<SubmissionStore["assign"]>;
  reserve(
    lease: SenderLease,
    items: readonly ResultItem[],
    overrides?: { readonly windowMax?: number },
  ): ReturnType<SubmissionStore["reserve"]>;
  /** Takes the named ids from new to ASSIGNED under one nonce, signed. */
  assigned(lease: SenderLease, ...names: readonly string[]): Promise<Slot>;
  /** The same without a signature. */
  reserved(lease: SenderLease, ...names: readonly string[]): Promise<Slot>;
  get(name: string): Promise<Submission | null>;
  stateOf(name: string): Promise<string | undefined>;
}

/** Steps on one store that many laws begin with. */
export function submissionSteps(store: SubmissionStore): SubmissionSteps {
  const request = { windowMax: WINDOW_MAX, gasLimit: GAS_LIMIT };
  const steps: SubmissionSteps = {
    lead: (floor) => store.becomeLeader(SENDER, floor),
    enqueue: async (...names) => {
      const submissions = names.map((each) => submission(each));
      await store.enqueue(submissions, SENDER);
      return submissions.map(itemOf);
    },
    certify: async (lease, ...names) => {
      const items = await steps.enqueue(...names);
      const { certificate } = certifiedBatch(items);
      expect(await store.certify(lease, certificate)).toBe("done");
      return items;
    },
    assign: (lease, items, overrides = {}) =>
      store.assign(lease, { batch: certifiedBatch(items).id, ...request, sign, ...overrides }),
    reserve: (lease, items, overrides = {}) =>
      store.reserve(lease, { batch: certifiedBatch(items).id, ...request, ...overrides }),
    assigned: async (lease, ...names) => {
      const outcome = await steps.assign(lease, await steps.certify(lease, ...names));
      if (outcome.kind !== "assigned") throw new Error(`assign said ${outcome.kind}`);
      return outcome.slot;
    },
    reserved: async (lease, ...names) => {
      const outcome = await steps.reserve(lease, await steps.certify(lease, ...names));
      if (outcome.kind !== "reserved") throw new Error(`reserve said ${outcome.kind}`);
      return outcome.slot;
    },
    get: (name) => store.get(txIdOf(name)),
    stateOf: async (name) => (await store.get(txIdOf(name)))?.state,
  };
  return steps;
}
