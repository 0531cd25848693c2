import { z } from "zod";
import { DOCUMENT_ROUTES } from "./documents/document-routes.ts";
import { eventMessage } from "./event-messages.ts";
import { EVIDENCE_FILTERS, evidencePage, violationId } from "./evidence.ts";
import {
  API_LIMITS,
  cursor,
  limit,
  listOf,
  receiptReason,
  text,
  trustee,
  txId,
  txStatus,
  votedValue,
  WAIT_MS_MAX,
} from "./fields.ts";
import { LOST_RESULT_ROUTES } from "./lost/lost-results.ts";
import * as answers from "./node-answers.ts";
import { fundsReport, watchReport } from "./bridge/observed-guards.ts";
import { address, consumerLook, installationLook, routesReport } from "./bridge/observed-routes.ts";
import { OUTCOMES_ROUTE, RECORD_KEY_ROUTE } from "./outcomes.ts";
import { problemList } from "./problems.ts";
import { QUESTION_ROUTES } from "./questions/question-routes.ts";
import { VOTE_REFUSALS } from "./refusals.ts";
import { type Api, EVENT_STREAM, OPERATIONS_ROUTES } from "./route.ts";
import { PROPOSALS_ROUTE } from "./charter/proposals-route.ts";
import { SEARCH_ROUTE } from "./search/search-route.ts";
import { certificate, submissionDetail } from "./submitter-answers.ts";
import * as tracked from "./bridge/tracked-deposits.ts";

/**
 * This schema only documents a vote. The node validates it, so that a malformed vote gets a refusal
 * receipt and does not fail the rest of its batch.
 */
const vote = z.unknown().meta({
  type: "object",
  properties: z.toJSONSchema(z.object({ txId, value: votedValue })).properties,
  required: ["txId", "value"],
  additionalProperties: false,
});

const BATCH_SIZE = `must be a list of 1 to ${API_LIMITS.votesPerFrameMax}`;
const batch = z.strictObject(
  {
    votes: z
      .array(vote, BATCH_SIZE)
      .min(1, BATCH_SIZE)
      .max(API_LIMITS.votesPerFrameMax, BATCH_SIZE),
  },
  { error: "must have votes, and no other field" },
);

const prefer = z.object({
  Prefer: text.meta({
    description:
      "With `respond-async` an overloaded node parks the vote instead of refusing it. A parked vote may be cast after you have given up.",
    examples: ["respond-async"],
  }),
});

const VOTE = { method: "POST", access: "vote" } as const;
const READ = { method: "GET", access: "read" } as const;
const ONE_VIOLATION = {
  ...READ,
  costly: true,
  params: violationId,
  refusals: ["EVIDENCE_UNKNOWN", "STORE_UNAVAILABLE", "SUBMITTER_UNAVAILABLE"],
} as const;

/** A node's HTTP API. */
export const NODE_API = {
  title: "Quorate node",
  description: "One trustee's node.",
  routes: {
    ...OPERATIONS_ROUTES,
    ...QUESTION_ROUTES,
    vote: {
      ...VOTE,
      path: "/v1/votes",
      summary: "Cast this trustee's vote",
      description:
        "Idempotent for the same value. A second value is refused, because it would be a double vote. A refusal carries the node's signed receipt. TX_ABORTED has none: that vote is recorded, without effect. Nor has OUTVOTED, if the vote is recorded as dissent. With the header `Prefer: respond-async` an overloaded node parks the vote instead of refusing it.",
      headers: prefer,
      body: vote,
      answer: answers.voteTaken,
      otherAnswers: { 202: answers.voteTaken },
      refusals: VOTE_REFUSALS,
    },
    voteBatch: {
      ...VOTE,
      path: "/v1/votes/batch",
      summary: "Cast many votes",
      description:
        "Each vote has its own result, in order, as if it had come alone. After a 503 for the whole batch, send all of it again. `Prefer: respond-async` applies to all votes. An answer with a parked vote or OVERLOADED anywhere has the header Retry-After.",
      headers: prefer,
      body: batch,
      // Large enough for a full batch: 256 votes with the longest ids take under 50 KiB.
      bodyBytesMax: 65_536,
      answer: answers.batchResults,
      refusals: ["OVERLOADED", "STORE_UNAVAILABLE"],
    },
    transactions: {
      ...READ,
      path: "/v1/transactions",
      summary: "The transactions in this node's memory, the last opened first",
      costly: true,
      // The page size is limited because each transaction takes about 500 bytes, plus 50 bytes per
      // vote.
      query: z.object({
        status: listOf(txStatus).optional().describe("By default, all."),
        after: cursor(/^[0-9]{16}:.{1,128}$/),
        limit: limit(50, 200),
      }),
      answer: z.object({ transactions: z.array(answers.transaction), next: text.nullable() }),
    },
    transaction: {
      ...READ,
      path: "/v1/transactions/:txId",
      summary: "One transaction",
      params: z.object({ txId }),
      query: z.object({
        wait: listOf(txStatus)
          .optional()
          .describe(
            "Statuses to wait for. The wait also ends when none of them can be reached any more.",
          ),
        timeoutMs: limit(5_000, WAIT_MS_MAX).describe("How long to wait."),
      }),
      answer: answers.transaction,
      refusals: ["TX_UNKNOWN", "TX_ARCHIVED", "STORE_UNAVAILABLE", "UNCHECKED"],
    },
    votes: {
      ...READ,
      path: "/v1/transactions/:txId/votes",
      summary: "Its votes in the tally, each with a proof of its own",
      description: "The list is empty for an unknown id, and once retention has removed the votes.",
      costly: true,
      params: z.object({ txId }),
      answer: answers.provenVotes,
      refusals: ["STORE_UNAVAILABLE"],
    },
    certificate: {
      ...READ,
      path: "/v1/transactions/:txId/certificate",
      summary:
        "Ask the trustees to sign its outcome: any account may bring a result to the contract",
      description:
        "Only where the trustees order the votes. Else the submitter has the certificates.",
      costly: true,
      params: z.object({ txId }),
      answer: certificate,
      refusals: ["NOT_CERTIFIED"],
    },
    status: {
      ...READ,
      path: "/v1/status",
      summary: "This node and its cluster",
      answer: answers.nodeStatus,
    },
    problems: {
      ...READ,
      path: "/v1/problems",
      summary: "What does not work, and what to do",
      answer: problemList,
    },
    reportRoutes: {
      ...VOTE,
      path: "/v1/routes",
      summary: "Report this trustee's routes and cursors, as an observer does every 10 s",
      description: "The node tells the other nodes, and each shows them in its status.",
      body: routesReport,
      answer: z.object({}),
    },
    reportWatch: {
      ...VOTE,
      path: "/v1/watches",
      summary: "Report what this trustee's watch sees of a guard, as an observer does every 10 s",
      description: "The node tells the other nodes, and each shows it as this trustee's word.",
      body: watchReport,
      answer: z.object({}),
    },
    reportFunds: {
      ...VOTE,
      path: "/v1/funds",
      summary: "Report a guard's balance, holds and payments, as an observer does every 10 s",
      description: "Only this node shows them.",
      body: fundsReport,
      bodyBytesMax: 65_536,
      answer: z.object({}),
    },
    reportBridge: {
      ...VOTE,
      path: "/v1/bridges",
      summary: "Report a route's unpaid deposits and answer searches, as an observer does",
      description: "The node answers as soon as it has a search, and at the latest after 10 s.",
      body: tracked.bridgeExchange,
      bodyBytesMax: 4_194_304,
      answer: tracked.pendingQueries,
    },
    checkDeposits: {
      ...VOTE,
      path: "/v1/deposits/check",
      summary: "Read whether deposits are paid, for an observer without a watch",
      costly: true,
      body: tracked.depositCheck,
      bodyBytesMax: 524_288,
      answer: tracked.depositFindings,
    },
    deposits: {
      ...READ,
      path: "/v1/deposits",
      summary: "The deposits that this trustee's observers have seen, the newest first",
      description: "The node asks its observers, and waits up to 3 s for them.",
      costly: true,
      query: tracked.depositQuery,
      answer: tracked.depositPage,
    },
    consumer: {
      ...READ,
      path: "/v1/consumers/:address",
      summary: "What a consumer on the cluster's chain was deployed with",
      costly: true,
      params: z.object({ address }),
      answer: consumerLook,
    },
    installation: {
      method: "GET",
      access: "vote",
      path: "/v1/consumers/:address/installation",
      summary:
        "Whether an adapter's application requires it, as an observer asks every ten minutes",
      description: "It takes many chain requests, so an answer may be 90 s old.",
      params: z.object({ address }),
      answer: installationLook,
    },
    submitter: {
      ...READ,
      path: "/v1/submitter",
      summary: "What the configured submitter answers, for the web page",
      answer: answers.submitterOverview,
    },
    submission: {
      ...READ,
      path: "/v1/submitter/submissions/:txId",
      summary: "What the configured submitter answers on one submission",
      params: z.object({ txId }),
      answer: submissionDetail,
      refusals: ["NO_SUBMITTER", "NEVER_QUEUED", "SUBMITTER_UNAVAILABLE"],
    },
    outcomes: OUTCOMES_ROUTE,
    ...LOST_RESULT_ROUTES,
    ...DOCUMENT_ROUTES,
    recordKey: RECORD_KEY_ROUTE,
    search: SEARCH_ROUTE,
    proposals: PROPOSALS_ROUTE,
    events: {
      ...READ,
      path: "/v1/events",
      summary: "What is committed, as server-sent events or over a WebSocket",
      description:
        "First `{type: hello, position, resumed}`, then `{type: revision, position, events}`. When `resumed` is false, nothing is replayed: read the present state.",
      query: z.object({ after: text.optional().describe("The last message's `position`.") }),
      answer: text.meta({
        examples: ['data: {"type":"hello","position":"P","revision":"7","resumed":false}\n\n'],
      }),
      mediaType: EVENT_STREAM,
      message: eventMessage,
      refusals: ["TOO_MANY_LISTENERS"],
    },
    bans: {
      ...READ,
      path: "/v1/bans",
      summary: "Who is banned, and by what evidence",
      answer: answers.banList,
    },
    evidence: {
      ...READ,
      path: "/v1/evidence",
      summary: "Recorded violations",
      description:
        "Those in the tally, and then the silences that have left etcd, from the configured submitter. A page may be short or even empty: only `next: null` is the end.",
      costly: true,
      query: z.object({
        after: cursor(/^.{1,1000}$/),
        ...EVIDENCE_FILTERS,
        source: z
          .enum(["history"], "must be history")
          .optional()
          .describe("Asks only the submitter, and lists in the order of recording."),
      }),
      answer: evidencePage,
      refusals: ["STORE_UNAVAILABLE", "NO_SUBMITTER", "SUBMITTER_UNAVAILABLE"],
    },
    evidenceOf: {
      ...ONE_VIOLATION,
      path: "/v1/evidence/:tx/:peer/:type",
      summary: "One violation, with what its evidence proves",
      answer: answers.evidenceDetail,
    },
    evidenceFile: {
      ...ONE_VIOLATION,
      path: "/v1/evidence/:tx/:peer/:type/file",
      summary: "The signed evidence file, for `quorate evidence verify`",
      answer: z.looseObject({}),
      refusals: [...ONE_VIOLATION.refusals, "EVIDENCE_UNPROVEN"],
    },
    receipts: {
      ...READ,
      path: "/v1/receipts",
      summary: "What all nodes have refused in the last hour",
      costly: true,
      query: z.object({
        // The page size is limited because the node verifies each refusal receipt's signature. 500
        // take about 20 ms.
        limit: limit(100, 500),
        tx: txId.optional(),
        reason: z
          .enum(receiptReason.options, `must be one of ${receiptReason.options.join(", ")}`)
          .optional(),
        node: trustee.optional().describe("The node that refused the messages."),
      }),
      answer: answers.receiptList,
    },
  },
} as const satisfies Api;
