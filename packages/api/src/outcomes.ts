import { z } from "zod";
import {
  decimal,
  flag,
  type Json,
  limit,
  text,
  time,
  txId,
  value,
  waitMs,
  whole,
} from "./fields.ts";
import { attempt, questionName } from "./questions/question.ts";
import type { Route } from "./route.ts";

/** The sizes of a page. An entry takes up to 600 bytes, so a slow reader holds at most 600 kB. */
export const OUTCOME_PAGE = { usual: 100, max: 1_000 } as const;

const outcomeQuery = z.object({
  // The node checks the cursor's form, so that a malformed one gets its own error code.
  after: text
    .optional()
    .describe(
      "The `cursor` of the last entry that you have stored. Omit it to read from the start.",
    ),
  limit: limit(OUTCOME_PAGE.usual, OUTCOME_PAGE.max).describe("The maximum number of entries."),
  waitMs: waitMs.describe("How long to wait for an entry, if none follows `after` yet."),
});

export const outcomeEntry = z.object({
  cursor: text.describe(
    "Pass it as `after` to read the entries that follow. It is valid only at this node.",
  ),
  kind: z.enum(["result", "abort"]),
  key: text
    .regex(/^0x[0-9a-f]{64}$/)
    .describe(
      "The id's key in the contract, the same at all nodes. Store outcomes by key and kind.",
    ),
  txId: txId.nullable().describe("Null for a result whose id this node could not find."),
  question: questionName
    .nullish()
    .describe(
      "The question of which the id is an attempt. Null unless this node had been asked it when you read the entry. Nodes before 0.7.0 omit it.",
    ),
  attempt: attempt.nullish().describe("The attempt's number. Null if `question` is."),
  value: value.nullable().describe("The recorded value. Null for an abort."),
  chain: z
    .object({ txHash: text.nullable(), blockNumber: decimal })
    .nullable()
    .describe(
      "Where the result was recorded. Null for an abort, and if the endpoints omitted the event.",
    ),
  reason: text
    .nullable()
    .describe("Why the id was aborted. Null for a result, and if the tally no longer says."),
  singleEndpoint: flag.describe(
    "The node trusted one provider, because it is on loopback or `chain.quorum` is 1. Otherwise two providers agreed.",
  ),
  forged: flag.describe(
    "The id has both a record and a final abort, which proves that trustees' keys were misused. The later of its two entries has this flag. Do not act on that entry.",
  ),
});
/** A final result or a final abort, as a node's outcome feed lists it. */
export type OutcomeEntry = Json<typeof outcomeEntry>;

export const outcomePage = z.object({
  outcomes: z.array(outcomeEntry).describe("Oldest first."),
  next: text.describe("The `after` of the next request. An empty page has one too."),
  caughtUp: flag.describe(
    "No entry follows this page, and the node has listed every final outcome that it knows of, through a recent final block.",
  ),
  waiting: text
    .nullish()
    .describe(
      "What the node must finish before it has caught up. Null if more entries can be read, or if it has caught up. Nodes before 0.7.0 omit it.",
    ),
  problem: text
    .nullable()
    .describe(
      "Why the node can't advance the feed, or which results the chain has lost. A page ends before a lost result until that is on the chain again.",
    ),
  lacking: text
    .nullable()
    .describe(
      "Which earlier outcomes the feed may lack, although it lists new ones. The node keeps trying to get them.",
    ),
  pendingAborts: z
    .object({
      count: whole,
      finalAfter: time.describe("The earliest time at which one of them can be final."),
    })
    .optional()
    .describe(
      "The aborts that wait for their deadline, or for the previous charter to expire. The feed lists them afterwards. Omitted if there are none.",
    ),
});
/** One answer of `GET /v1/outcomes`. */
export type OutcomePage = Json<typeof outcomePage>;

export const OUTCOMES_ROUTE = {
  method: "GET",
  access: "read",
  path: "/v1/outcomes",
  summary: "Every final result and final abort, each once",
  description:
    "The order never changes at this node, and survives its restarts. Store each entry together with its cursor, and pass the last stored cursor as `after`.",
  costly: true,
  query: outcomeQuery,
  answer: outcomePage,
  refusals: ["CURSOR_INVALID", "CURSOR_FOREIGN", "CURSOR_OUTDATED", "FEED_UNAVAILABLE"],
} as const satisfies Route;

export const RECORD_KEY_ROUTE = {
  method: "GET",
  access: "read",
  path: "/v1/transactions/:txId/key",
  summary: "An id's key in the contract",
  description:
    "It is computed from the id and the cluster's name, so the node need not know the id. Use it to recognize an outcome whose `txId` is null.",
  params: z.object({ txId }),
  answer: z.object({ key: outcomeEntry.shape.key }),
  refusals: [],
} as const satisfies Route;
