import { z } from "zod";
import { API_LIMITS, type Json, limit, submissionState, text, txId } from "./fields.ts";
import { POSTGRES_REFUSALS } from "./refusals.ts";
import { type Api, OPERATIONS_ROUTES } from "./route.ts";
import { problemList } from "./problems.ts";
import * as answers from "./submitter-answers.ts";

function line(charsMax: number) {
  const error = `must be one line of 1 to ${charsMax} characters`;
  const isOneLine = (input: string): boolean => !/\p{Cc}/u.test(input);
  return z.string({ error }).trim().min(1, error).max(charsMax, error).refine(isOneLine, error);
}

const order = z
  .object(
    { reason: line(API_LIMITS.reasonCharsMax), operator: line(API_LIMITS.operatorCharsMax) },
    { error: "must have a reason and an operator" },
  )
  .describe("Who orders it, and why. Both are kept for ever.");
export type OperatorRequest = Json<typeof order>;

const STATES = `one or more of ${submissionState.options.join(", ")}`;
const states = text
  .transform((list) => list.split(",").map((word) => word.trim().toUpperCase()))
  .pipe(z.array(z.enum(submissionState.options, { error: `must be ${STATES}` })))
  .describe(`Separated by commas: ${STATES}.`);

const READ = { method: "GET", access: "read", refusals: POSTGRES_REFUSALS } as const;
const ORDER = { method: "POST", access: "operate", costly: true, body: order } as const;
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
      tag: "Operations",
      summary: "This submitter",
      answer: answers.submitterStatus,
      refusals: [],
    },
    problems: {
      ...READ,
      path: "/v1/problems",
      tag: "Operations",
      summary: "What does not work, and what to do",
      answer: problemList,
      refusals: [],
    },
    reputations: {
      ...READ,
      path: "/v1/reputations",
      tag: "Trustees",
      summary: "What history makes of each peer, the worst first",
      costly: true,
      answer: z.object({ reputations: z.array(answers.reputation) }),
    },
    submissions: {
      ...READ,
      path: "/v1/submissions",
      tag: "Submissions",
      summary: "Submissions, a page at a time",
      query: z.object({
        state: states.optional(),
        after: text
          .regex(/^[0-9]{1,18}$/, "must be the next of the page before")
          .optional()
          .describe("The `next` of the page before."),
        // Half a kilobyte each.
        limit: limit(100, 500),
      }),
      answer: answers.submissionPage,
    },
    submission: {
      ...READ,
      path: "/v1/submissions/:txId",
      tag: "Submissions",
      summary: "One submission, with every nonce and every signed transaction it had",
      params,
      answer: answers.submissionDetail,
      refusals: ["TX_ID_INVALID", "NEVER_QUEUED", ...POSTGRES_REFUSALS],
    },
    certificate: {
      ...READ,
      path: "/v1/submissions/:txId/certificate",
      tag: "Submissions",
      summary: "What trustees have signed about it: anybody may bring a result to the contract",
      params,
      answer: answers.certificate,
      refusals: ["TX_ID_INVALID", "NOT_CERTIFIED", ...POSTGRES_REFUSALS],
    },
    retry: {
      ...ORDER,
      path: "/v1/submissions/:txId/retry",
      tag: "Submissions",
      summary: "Queue a quarantined submission again",
      params,
      bodyRefusal: "RETRY_INVALID",
      answer: answers.released,
      refusals: ["TX_ID_INVALID", "NEVER_QUEUED", "NOT_QUARANTINED", ...POSTGRES_REFUSALS],
    },
    sender: {
      ...READ,
      path: "/v1/sender",
      tag: "Sender",
      summary: "The account that writes to the chain",
      answer: answers.sender,
    },
    freeze: {
      ...ORDER,
      path: "/v1/sender/freeze",
      tag: "Sender",
      summary: "Sign nothing new with the account until it is unfrozen",
      bodyRefusal: "FREEZE_INVALID",
      answer: answers.sender,
      refusals: ["SENDER_UNKNOWN", ...POSTGRES_REFUSALS],
    },
    unfreeze: {
      ...ORDER,
      path: "/v1/sender/unfreeze",
      tag: "Sender",
      summary: "Let the account sign again",
      bodyRefusal: "UNFREEZE_INVALID",
      answer: answers.sender,
      refusals: ["SENDER_UNKNOWN", ...POSTGRES_REFUSALS],
    },
    lowerNonce: {
      ...ORDER,
      path: "/v1/sender/lower-nonce",
      tag: "Sender",
      summary:
        "Take the next nonce back to what endpoints agree on, after one has put it out of reach",
      bodyRefusal: "LOWER_INVALID",
      answer: answers.sender,
      refusals: [
        "SENDER_UNKNOWN",
        "NOT_FROZEN",
        "NONCE_USED",
        "CHAIN_UNSURE",
        ...POSTGRES_REFUSALS,
      ],
    },
  },
} as const satisfies Api;
