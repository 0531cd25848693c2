import { z } from "zod";
import {
  check,
  decimal,
  flag,
  type Json,
  slotState,
  submissionState,
  text,
  time,
  txId,
  value,
  whole,
} from "./fields.ts";

const perState = Object.fromEntries(submissionState.options.map((state) => [state, whole]));
const counts = z.object(perState as Record<Json<typeof submissionState>, typeof whole>);

export const submitterStatus = z.object({
  clusterId: text,
  version: text,
  leading: flag,
  address: text,
  chainId: whole,
  contractAddress: text,
  schema: text,
  counts: counts.nullable().describe("Null while PostgreSQL does not answer."),
  projectorRevision: decimal.nullable(),
  balanceWei: decimal
    .nullable()
    .describe("The account's balance. Null while no endpoint reports it."),
  checks: z.array(check),
});
export type SubmitterStatusView = Json<typeof submitterStatus>;

export const reputation = z.object({
  peerId: text,
  nodeId: text.nullable(),
  score: z.number().min(0).max(1),
  totalVotes: whole,
  violations: whole.describe("Violations whose evidence verifies."),
  absences: whole.optional().describe("Periods of absence. Each lowers the score once."),
  lastSeenAt: time,
});

export const submission = z.object({
  txId,
  key: text.describe("The id's key in the contract."),
  value,
  state: submissionState,
  epoch: whole,
  decisionRevision: decimal,
  nonce: decimal.nullable(),
  txHash: text.nullable(),
  blockNumber: decimal.nullable(),
  tries: whole.describe("How often it was queued again after a transaction that failed."),
  reason: text.nullable().describe("Why it is QUARANTINED or ABORTED."),
  queuedAt: time,
  finalizedAt: time.nullable(),
  confirmedAt: time.nullable(),
  archivedAt: time.nullable(),
});
export type SubmissionView = Json<typeof submission>;

export const submissionPage = z.object({ submissions: z.array(submission), next: text.nullable() });
export type SubmissionPage = Json<typeof submissionPage>;

/** One nonce that was assigned to a submission, with every transaction signed for that nonce. */
const slot = z.object({
  nonce: decimal,
  state: slotState,
  gasLimit: decimal,
  results: whole.describe("Results in its batch."),
  included: z.object({ hash: text, blockNumber: decimal, blockHash: text }).nullable(),
  attempts: z.array(
    z.object({
      hash: text,
      kind: z.enum(["ORIGINAL", "BUMP", "CANCEL", "GAPFILL"]),
      maxFeePerGasWei: decimal,
      maxPriorityFeePerGasWei: decimal,
      createdAt: time,
      sentCount: whole,
    }),
  ),
});
export type SlotView = Json<typeof slot>;

const move = z.object({
  nonce: decimal,
  from: slotState.nullable(),
  to: slotState,
  leaderEpoch: decimal,
  blockNumber: decimal.nullable(),
  reason: text.nullable(),
  at: time,
});

export const submissionDetail = submission.extend({ slots: z.array(slot), history: z.array(move) });
export type SubmissionDetailView = Json<typeof submissionDetail>;

export const certificate = z.object({
  format: text,
  kind: z.enum(["results", "aborts"]),
  charter: text.describe("Fingerprint of the charter whose trustees have signed."),
  items: z.array(z.array(text)).describe("`[id, value]`, or `[id]` in a batch of aborts."),
  signatures: z.array(text),
});

export const released = z.object({ txId, outcome: z.literal("released"), by: text, reason: text });

/** The account that writes to the chain, with its state both in PostgreSQL and on the chain. */
export const sender = z.object({
  chainId: whole,
  address: text,
  contractAddress: text,
  leading: flag.describe("Whether the process that was asked is the leader."),
  known: flag.describe("False when no submitter has ever been the leader with this account."),
  leaderEpoch: decimal.nullable(),
  nextNonce: decimal.nullable(),
  frozen: z.object({ reason: text, since: time }).nullable(),
  liveNonces: z.array(decimal),
  gaps: z.array(decimal),
  finalNonce: decimal
    .nullable()
    .optional()
    .describe("The highest nonce that the database has as final."),
  reopened: z
    .object({
      nonces: whole.describe("The number of nonces that wait to be mined again."),
      results: whole.describe("The number of results that wait to be final again."),
      txIds: z.array(txId).describe("The oldest of those results."),
    })
    .optional()
    .describe("What was final, and was reopened because the chain has lost it."),
  counts,
  chain: z.object({
    latestNonce: decimal.nullable(),
    pendingNonce: decimal.nullable(),
    finalizedBlock: decimal.nullable(),
    problem: text.nullable().describe("Why the chain's part is null."),
  }),
});
export type SenderView = Json<typeof sender>;
