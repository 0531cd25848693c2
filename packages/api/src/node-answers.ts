import { z } from "zod";
import { type evidencePage, evidenceSummary } from "./evidence.ts";
import {
  check,
  decimal,
  flag,
  grade,
  type Json,
  text,
  time,
  txId,
  txStatus,
  value,
  violationType,
  whole,
} from "./fields.ts";
import { observedGuard } from "./bridge/observed-guards.ts";
import { observedRoute } from "./bridge/observed-routes.ts";
import { questionSummary } from "./questions/question.ts";
import { errorBody, verifiedReceipt } from "./refusals.ts";
import { reputation, sender, submission, submitterStatus } from "./submitter-answers.ts";
import { trackedBridge } from "./bridge/tracked-deposits.ts";

const cast = z.object({
  txId,
  value,
  outcome: z
    .enum(["RECORDED", "PENDING"])
    .describe(
      "PENDING: parked, or published and not recorded within ten seconds. Send the vote again.",
    ),
  status: txStatus.nullable(),
  parked: flag
    .optional()
    .describe(
      "The vote is queued unsigned, because the node is overloaded. Send it again after Retry-After, or it expires.",
    ),
});
export type CastVote = Json<typeof cast>;

export const voteTaken = cast.extend({ nodeId: text });

export const batchResults = z.object({
  nodeId: text,
  results: z.array(
    z.union([cast.extend({ httpStatus: whole }), errorBody.extend({ httpStatus: whole })]),
  ),
});

const pendingAbort = z
  .object({
    signed: flag.describe("This node has seen enough trustees' signatures on the abort."),
    waitsFor: z
      .enum(["deadline", "charter", "signatures", "contract"])
      .optional()
      .describe(
        "The id's deadline, the expiry of the previous charter, the trustees' signatures, or this node's read of the contract. Nodes before 0.7.0 omit it.",
      ),
    finalAfter: time
      .nullable()
      .describe(
        "The time of that deadline or expiry. The abort is final seconds after a deadline, and after an expiry once a later block is final. Null if it waits for neither, which usually takes seconds.",
      ),
  })
  .optional()
  .describe("What an abort waits for, while it is not final.");

export const transaction = z.object({
  txId,
  status: txStatus,
  settled: flag,
  final: flag.describe(
    "The outcome can't change any more: two providers, or a trusted sole one, show this node the value in the contract at a final block, or enough trustees have signed the abort.",
  ),
  pendingAbort,
  lost: z
    .enum(["checking", "missing", "dropped"])
    .optional()
    .describe(
      "Only if the chain has or may have gone back after the result was final. The status is then SUBMITTED. checking: the node has yet to see whether the contract still holds it. missing: it must be delivered again. dropped: an operator has given it up for ever.",
    ),
  archived: flag.describe("Its votes are in history only."),
  value: value.nullable(),
  reason: text.nullable().describe("Why it was aborted."),
  epoch: whole.nullable(),
  openedAt: time.nullable(),
  deadlineAt: time
    .nullable()
    .describe("Null while it waits for the votes that start its deadline."),
  unanimous: flag,
  offenders: z.array(text),
  absent: z.array(text).nullable(),
  awaited: z
    .array(text)
    .optional()
    .describe(
      "The unbanned trustees that have not voted. Only while it is COLLECTING, and not in events.",
    ),
  votes: z.array(z.object({ nodeId: text, value, issuedAt: time })),
  violations: z.array(z.object({ nodeId: text, type: violationType, grade })),
  chain: z
    .object({ txHash: text, blockNumber: decimal })
    .nullable()
    .describe(
      "A confirmed result's delivery. Null if it is unknown, as it may be after a rollback of the chain.",
    ),
});
export type TransactionView = Json<typeof transaction>;

const trustee = z.object({
  nodeId: text,
  peerId: text,
  online: flag,
  banned: flag,
  banReason: text.nullable(),
  version: text.nullable(),
  apiUrl: text.nullable(),
  absence: z
    .object({ since: time, missed: text.optional().describe("An id that the trustee has missed.") })
    .nullable()
    .describe("The trustee missed a deadline and has not voted since."),
  upSince: time.nullable(),
  participation: z.object({
    votes: whole.describe(
      "How many of the newest decided transactions since this node's start the trustee voted on.",
    ),
    transactions: whole.describe("The number of those newest decided transactions, at most 100."),
  }),
  clockOffsetMs: z
    .number()
    .nullable()
    .describe(
      "This node's clock minus the trustee's, measured by a round trip. Null while it is not known.",
    ),
  lastVoteAt: time.nullable(),
});
export type TrusteeView = Json<typeof trustee>;

const logStatus = z.object({
  height: whole.describe("The height of the last block that this node has executed."),
  round: whole.describe("The round of the next block. It rises with each leader that fails."),
  leader: text,
  connected: whole.describe("Connected trustees, this one included."),
  signing: whole.describe("Connected trustees that have their journal and are not halted."),
  undelivered: whole.describe("Claimed results that this node has yet to see confirmed."),
  needed: whole.describe("Trustees that must sign each block."),
  behind: whole.describe("Blocks that this node lacks."),
  waitMs: whole.describe("How long work has waited for the next block."),
  snapshotHeight: whole.describe("The height of this node's newest snapshot; 0 without one."),
  hasDiverged: flag.describe(
    "This node's state differs from that of a quorum, so it signs nothing.",
  ),
});

const recentAborts = z.object({
  count: whole.describe("Ids that were aborted in the last two days, at most 1,000."),
  notFinal: whole.describe("How many of those aborts are not final yet."),
  complete: flag.describe(
    "False if there are more than `count`, or while the node still reads the ids from before its start.",
  ),
  newest: z
    .array(z.object({ txId, reason: text.nullable(), openedAt: time, final: flag, pendingAbort }))
    .describe("At most 20, newest first."),
});

export const nodeStatus = z.object({
  clusterId: text,
  nodeId: text,
  peerId: text,
  version: text,
  epoch: whole,
  charter: text.describe("Fingerprint of the charter in force."),
  rules: z.object({
    version: whole,
    policy: z.enum(["strict-abort", "quarantine-and-continue"]),
    settleMs: whole,
    deadlineMs: whole,
  }),
  contractAddress: text.describe("The recorder that holds the results."),
  valueBits: z.literal([64, 256]).describe("The width of the cluster's values."),
  order: z.enum(["etcd", "trustees"]).describe("The ordering mode."),
  log: logStatus.nullable().describe("Null in etcd mode."),
  threshold: whole,
  totalNodes: whole,
  faultBounds: z.object({
    specified: whole,
    safety: whole,
    liveness: whole,
    warnings: z.array(text),
  }),
  ready: flag,
  checks: z.array(check),
  trustees: z.array(trustee),
  routes: z.array(observedRoute).describe("What the trustees' observers report."),
  guards: z.array(observedGuard).describe("What the trustees' watches report."),
  bridges: z
    .array(trackedBridge)
    .describe("The deposits of this trustee's own observers, by route."),
  aborts: recentAborts,
  questions: questionSummary
    .nullish()
    .describe("Null while the node can't read its questions. Nodes before 0.7.0 omit it."),
  payer: z
    .object({ address: text, balanceWei: decimal.nullable() })
    .nullable()
    .describe(
      "The account that pays for this node's deliveries. Null in etcd mode, and if the node does not deliver.",
    ),
  openTransactions: whole,
  pendingVotes: whole,
});
export type NodeStatus = Json<typeof nodeStatus>;

/**
 * The submitter's state as a node reports it. Each of `status`, `sender`, `reputations` and
 * `submissions` is null or empty if the submitter did not answer that request.
 */
export const submitterOverview = z.object({
  configured: flag,
  problem: text.nullable().describe("Why `status` is null."),
  explorerUrl: text.nullable(),
  status: submitterStatus.nullable(),
  sender: sender.nullable(),
  reputations: z.array(reputation),
  submissions: z.array(submission),
});
export type SubmitterOverview = Json<typeof submitterOverview>;

const storedVote = z.object({
  value: text,
  timestamp: text,
  signature: text.describe("Ed25519 over the frame's size and Merkle root, in base64."),
  peer_id: text,
  leaf: text.describe("The vote's signed bytes, in base64."),
  index: whole.describe("The vote's position in the frame."),
  size: whole.describe("The number of votes in the frame."),
  path: text.describe("The hashes from the leaf to the root, joined, in base64."),
});

export const provenVotes = z.object({
  votes: z.array(
    z.object({ nodeId: text, vote: storedVote.describe("In the form of an evidence file.") }),
  ),
});

const ban = z.object({
  peerId: text,
  nodeId: text.nullable(),
  reason: violationType.exclude(["SILENT_FAILURE"]),
  grade,
  bannedAt: time,
  evidenceId: text.nullable().describe("Null for a ban that is not based on a single violation."),
});
export type BanView = Json<typeof ban>;

export const banList = z.object({ bans: z.array(ban) });

export type EvidenceSummary = Json<typeof evidenceSummary>;

export type EvidencePage = Json<typeof evidencePage>;

export const evidenceDetail = evidenceSummary.extend({
  finding: text.nullable().describe("What the evidence proves."),
  problem: text.nullable().describe("Why the evidence proves nothing."),
  rule: text.nullable(),
  trusteeSets: z.array(
    z.object({ epoch: whole, threshold: whole, trustees: whole, fingerprint: text }),
  ),
  evidence: z.unknown().describe("The evidence in its stored form."),
});
export type EvidenceDetail = Json<typeof evidenceDetail>;

export const receiptList = z.object({
  receipts: z.array(verifiedReceipt).describe("Newest first."),
  complete: flag.describe(
    "False if there may be more: the search has reached its limit, etcd does not answer, or in BFT mode the node has not seen all receipts of the last hour.",
  ),
});
export type ReceiptList = Json<typeof receiptList>;

/**
 * A transaction in an event. It is partial if the node has only part of the transaction in memory.
 */
export type TransactionUpdate = Pick<TransactionView, "txId" | "status"> & Partial<TransactionView>;

/**
 * A message of the `/v1/events` stream. Pass its `position` to the same node to resume the stream
 * after it.
 */
export type FeedMessage = { readonly position: string; readonly revision: string } & (
  | { readonly type: "hello"; readonly resumed: boolean }
  | { readonly type: "revision"; readonly events: readonly CommittedEvent[] }
);

/** One change in a "revision" message of `/v1/events`. */
export type CommittedEvent =
  | {
      readonly type: "transaction";
      /**
       * The changed transaction. Its status is null if the node no longer has one, for example
       * after a purge.
       */
      readonly transaction: TransactionUpdate | { txId: string; status: null; final: boolean };
      /** How many votes on the transaction this revision recorded. */
      readonly newVotes: number;
    }
  | ({ readonly type: "ban" } & Omit<BanView, "evidenceId">)
  | { readonly type: "unban"; readonly peerId: string }
  | ({ readonly type: "violation"; readonly violation: EvidenceSummary["type"] } & Omit<
      EvidenceSummary,
      "id" | "type"
    >)
  | { readonly type: "presence"; readonly peerId: string; readonly online: boolean }
  | ({ readonly type: "epoch" } & Pick<NodeStatus, "epoch" | "threshold" | "totalNodes">);
