import { z } from "zod";
import { EVIDENCE_FILTERS, evidencePage, storedViolation, violationId } from "./evidence.ts";
import { API_LIMITS, cursor, type Json, limit, listOf, submissionState, txId } from "./fields.ts";
import { POSTGRES_REFUSALS } from "./refusals.ts";
import { type Api, OPERATIONS_ROUTES } from "./route.ts";
import { problemList } from "./problems.ts";
import * as answers from "./submitter-answers.ts";

function line(charsMax: number) {
  const error = `must be one line of 1 to ${charsMax} characters`;
  return z
    .string({ error })
    .max(charsMax, error)
    .regex(/^(?=.*\S)\P{Cc}+$/u, error)
    .trim();
}

const order = z
  .object(
    { reason: line(API_LIMITS.reasonCharsMax), operator: line(API_LIMITS.operatorCharsMax) },
    { error: "must have a reason and an operator" },
  )
  .describe("Who requests the action, and why. Both are kept for ever.");
export type OperatorRequest = Json<typeof order>;

const UNKNOWN = ["SENDER_UNKNOWN", ...POSTGRES_REFUSALS] as const;
const READ = { method: "GET", access: "read", refusals: POSTGRES_REFUSALS } as const;
const ORDER = { method: "POST", access: "operate", costly: true, body: order } as const;
const SENDER_ORDER = { ...ORDER, answer: answers.sender, refusals: UNKNOWN } as const;
const params = z.object({ txId });

/** The submitter's HTTP API. */
export const SUBMITTER_API = {
  title: "Quorate submitter",
  description: "What is decided, on its way to the chain. A standby answers as the leader does.",
  routes: {
    ...OPERATIONS_ROUTES,
    status: {
      ...READ,
      path: "/v1/status",
      summary: "This submitter",
      answer: answers.submitterStatus,
      refusals: [],
    },
    problems: {
      ...READ,
      path: "/v1/problems",
      summary: "What does not work, and what to do",
      answer: problemList,
      refusals: [],
    },
    reputations: {
      ...READ,
      path: "/v1/reputations",
      summary: "What history makes of each peer, the worst first",
      costly: true,
      answer: z.object({ reputations: z.array(answers.reputation) }),
    },
    evidence: {
      ...READ,
      path: "/v1/evidence",
      summary: "Every verified violation in history, oldest first",
      description: "A page may be short or even empty: only `next: null` is the end.",
      costly: true,
      query: z.object({ after: cursor(/^[0-9]{1,18}$/), ...EVIDENCE_FILTERS }),
      answer: evidencePage,
    },
    evidenceOf: {
      ...READ,
      path: "/v1/evidence/:tx/:peer/:type",
      summary: "One verified violation in history, with its evidence",
      params: violationId,
      answer: storedViolation,
      refusals: ["EVIDENCE_UNKNOWN", ...POSTGRES_REFUSALS],
    },
    submissions: {
      ...READ,
      path: "/v1/submissions",
      summary: "Submissions, a page at a time",
      query: z.object({
        state: listOf(submissionState).optional(),
        after: cursor(/^[0-9]{1,18}$/),
        order: z.enum(["oldest", "newest"]).optional().describe("The oldest first by default."),
        // The page size. Each submission takes about 500 bytes.
        limit: limit(100, 500),
      }),
      answer: answers.submissionPage,
    },
    submission: {
      ...READ,
      path: "/v1/submissions/:txId",
      summary: "One submission, with every nonce and every signed transaction it had",
      params,
      answer: answers.submissionDetail,
      refusals: ["NEVER_QUEUED", ...POSTGRES_REFUSALS],
    },
    certificate: {
      ...READ,
      path: "/v1/submissions/:txId/certificate",
      summary: "What trustees have signed about it: any account may bring a result to the contract",
      params,
      answer: answers.certificate,
      refusals: ["NOT_CERTIFIED", ...POSTGRES_REFUSALS],
    },
    retry: {
      ...ORDER,
      path: "/v1/submissions/:txId/retry",
      summary: "Queue a quarantined submission again",
      params,
      answer: answers.released,
      refusals: ["NEVER_QUEUED", "NOT_QUARANTINED", ...POSTGRES_REFUSALS],
    },
    sender: {
      ...READ,
      path: "/v1/sender",
      summary: "The account that writes to the chain",
      answer: answers.sender,
    },
    freeze: {
      ...SENDER_ORDER,
      path: "/v1/sender/freeze",
      summary: "Sign nothing new with the account until it is unfrozen",
    },
    unfreeze: {
      ...SENDER_ORDER,
      path: "/v1/sender/unfreeze",
      summary: "Let the account sign again",
    },
    lowerNonce: {
      ...SENDER_ORDER,
      path: "/v1/sender/lower-nonce",
      summary:
        "Take the next nonce back to what endpoints agree on, after one has put it out of reach",
      refusals: ["NOT_FROZEN", "NONCE_USED", "CHAIN_UNSURE", ...UNKNOWN],
    },
  },
} as const satisfies Api;
