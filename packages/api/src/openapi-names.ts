import type { z } from "zod";
import * as events from "./event-messages.ts";
import { NODE_API } from "./node-api.ts";
import { outcomeEntry, outcomePage } from "./outcomes.ts";
import {
  pendingEntry,
  pendingPage,
  question,
  questionPage,
  questionTrustee,
  questionWait,
} from "./questions/question.ts";

const { routes } = NODE_API;

interface SchemaName {
  readonly title: string;
  readonly examples?: readonly unknown[];
}

function named<Schema extends z.ZodType>(
  title: string,
  schema: Schema,
  ...examples: readonly z.input<Schema>[]
): [Schema, SchemaName] {
  return [schema, { title, ...(examples.length > 0 && { examples }) }];
}

const VOTE = { txId: "invoice-17", value: "42" };
const RECORDED = { ...VOTE, outcome: "RECORDED", status: "COLLECTING" } as const;
const CHAIN = { txHash: `0x${"5e".repeat(32)}`, blockNumber: "1204" };
const PLACE = { position: "POSITION-OF-THIS-MESSAGE", revision: "7" };

const RESULT = {
  cursor: "CURSOR-OF-THIS-ENTRY",
  kind: "result",
  key: `0x${"a1".repeat(32)}`,
  txId: "invoice-17:1",
  question: "invoice-17",
  attempt: 1,
  value: "42",
  chain: CHAIN,
  reason: null,
  singleEndpoint: false,
  forged: false,
} as const;

const ABORT = {
  ...RESULT,
  kind: "abort",
  key: `0x${"b2".repeat(32)}`,
  txId: "invoice-18:1",
  question: "invoice-18",
  value: null,
  chain: null,
  reason: "SPLIT_VOTE",
} as const;

const WAITING: z.input<typeof question> = {
  name: "invoice-17",
  nodeId: "ada",
  state: "waiting",
  value: "42",
  waitsFor: { kind: "values", trustees: ["bob", "eve"], until: null },
  trustees: [
    { nodeId: "ada", stance: "equal", value: "42" },
    { nodeId: "bob", stance: "none", value: null },
    { nodeId: "eve", stance: "none", value: null, offline: true },
  ],
  attempt: 1,
  nextAttempt: null,
  awaited: ["bob", "eve"],
  retryAt: null,
  result: null,
  askedAt: "2027-01-04T09:30:00.000Z",
  expiresAt: "2027-02-03T09:30:00.000Z",
};

const [batchQuestion, refusedQuestion] = routes.askBatch.answer.shape.results.element.options;
const [batchVote, batchRefusal] = routes.voteBatch.answer.shape.results.element.options;
const { votes, violations } = routes.transaction.answer.shape;

/**
 * The names and examples of schemas in the OpenAPI documents. A generated client takes its types'
 * names from here, so a released name must stay.
 */
export const SCHEMA_NAMES: ReadonlyMap<unknown, SchemaName> = new Map<unknown, SchemaName>([
  named("QuestionValue", routes.ask.body, { value: "42" }, { value: "43", replaces: "42" }),
  named("Question", question, WAITING, {
    ...WAITING,
    state: "answered",
    waitsFor: null,
    trustees: [{ nodeId: "ada", stance: "equal", value: "42" }],
    awaited: [],
    result: { attempt: 1, value: "42" },
    expiresAt: null,
  }),
  named("QuestionBatch", routes.askBatch.body, {
    questions: [{ name: "invoice-17", value: "42" }],
  }),
  named("QuestionWait", questionWait),
  named("QuestionTrustee", questionTrustee),
  named("QuestionNames", routes.confirmBatch.body, { names: ["invoice-17", "invoice-18"] }),
  named("QuestionBatchAnswer", routes.askBatch.answer),
  named("BatchQuestionTaken", batchQuestion),
  named("BatchQuestionRefused", refusedQuestion),
  named("QuestionPage", questionPage),
  named("PendingEntry", pendingEntry),
  named("PendingPage", pendingPage),
  named("Vote", routes.vote.body, VOTE),
  named("VoteAnswer", routes.vote.answer, { ...RECORDED, nodeId: "ada" }),
  named("VoteBatch", routes.voteBatch.body, { votes: [VOTE, { txId: "invoice-18", value: "7" }] }),
  named("VoteBatchAnswer", routes.voteBatch.answer, {
    nodeId: "ada",
    results: [
      { ...RECORDED, httpStatus: 200 },
      {
        error: { code: "ALREADY_VOTED", message: "this trustee has voted 8 for invoice-18" },
        httpStatus: 409,
      },
    ],
  }),
  named("BatchVoteTaken", batchVote),
  named("BatchVoteRefused", batchRefusal),
  named("Outcome", outcomeEntry, RESULT, ABORT),
  named("OutcomePage", outcomePage, {
    outcomes: [RESULT],
    next: RESULT.cursor,
    caughtUp: true,
    waiting: null,
    problem: null,
    lacking: null,
  }),
  named("Transaction", routes.transaction.answer, {
    ...VOTE,
    status: "CONFIRMED",
    settled: true,
    final: true,
    archived: false,
    reason: null,
    epoch: 1,
    openedAt: "2027-01-04T09:30:00.000Z",
    deadlineAt: "2027-01-04T09:30:30.000Z",
    unanimous: true,
    offenders: [],
    absent: [],
    votes: [
      { nodeId: "ada", value: "42", issuedAt: "2027-01-04T09:30:00.000Z" },
      { nodeId: "bob", value: "42", issuedAt: "2027-01-04T09:30:00.120Z" },
    ],
    violations: [],
    chain: CHAIN,
  }),
  named("TransactionVote", votes.element),
  named("TransactionViolation", violations.element),
  named("TransactionPage", routes.transactions.answer),
  named("EventMessage", events.eventMessage),
  named("HelloMessage", events.helloMessage, { type: "hello", ...PLACE, resumed: false }),
  named("RevisionMessage", events.revisionMessage, {
    type: "revision",
    ...PLACE,
    events: [
      {
        type: "transaction",
        transaction: { ...VOTE, status: "CONFIRMED", final: true },
        newVotes: 0,
      },
    ],
  }),
  named("CommittedEvent", events.committedEvent),
  named("TransactionEvent", events.transactionEvent),
  named("BanEvent", events.banEvent),
  named("UnbanEvent", events.unbanEvent),
  named("ViolationEvent", events.violationEvent),
  named("PresenceEvent", events.presenceEvent),
  named("EpochEvent", events.epochEvent),
  named("NodeStatus", routes.status.answer),
  named("BanList", routes.bans.answer),
  named("ReceiptList", routes.receipts.answer),
]);
