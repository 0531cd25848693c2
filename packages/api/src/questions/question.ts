import { z } from "zod";
import { type Json, text, time, txId, txStatus, value, whole } from "../fields.ts";

// They are core's limits. test/repo/architecture/api-words.test.ts checks that they match.
const nameCharsMax = 125;
const attemptsMax = 64;

export const questionName = text
  .regex(
    RegExp(`^[A-Za-z0-9][A-Za-z0-9._:-]{0,${nameCharsMax - 1}}$`),
    `must be 1 to ${nameCharsMax} characters of A-Z a-z 0-9 . _ : - and begin with a letter or digit`,
  )
  .describe("The question's name.");

const ATTEMPT_RANGE = `must be a whole number from 1 to ${attemptsMax}`;
export const attempt = z.int(ATTEMPT_RANGE).min(1, ATTEMPT_RANGE).max(attemptsMax, ATTEMPT_RANGE);

export const questionState = z.enum([
  "waiting",
  "disputed",
  "answered",
  "overruled",
  "withdrawn",
  "expired",
  "exhausted",
]);
export type QuestionState = Json<typeof questionState>;

export const question = z.object({
  name: questionName,
  state: questionState.describe(
    "waiting: the node votes and retries. disputed: an attempt was aborted with another value or unknown votes, so give a value for `nextAttempt`. answered: the result equals this trustee's value. overruled: it differs. withdrawn, expired: the node casts no further vote, but still reports a result. exhausted: every attempt was aborted.",
  ),
  value: value.describe("This trustee's latest value, in decimal."),
  attempt: attempt.describe(
    "The current attempt, whose id is NAME:ATTEMPT. In a dispute it is the aborted one.",
  ),
  nextAttempt: attempt
    .nullable()
    .describe("The `attempt` that a new value must name. Null unless the question is disputed."),
  dispute: z
    .enum(["dissent", "unknown"])
    .optional()
    .describe(
      "Only in a dispute. dissent: a trustee voted for another value. unknown: the node could not verify the aborted attempt's votes.",
    ),
  awaited: z
    .array(text)
    .describe("The trustees without a vote on the current attempt. Empty unless it is waiting."),
  retryAt: time
    .nullable()
    .describe(
      "When the node votes again after a timeout, unless enough trustees do so earlier. Otherwise null.",
    ),
  result: z
    .object({ attempt, value })
    .nullable()
    .describe("The contract's final record. Null until there is one, and while `lost` is set."),
  lost: z
    .enum(["checking", "missing", "dropped"])
    .optional()
    .describe(
      "Only if the chain has or may have gone back after the result was final. checking: the node has yet to see whether the contract still holds it. missing: it must be delivered again. In both cases the state is waiting. dropped: an operator has given it up, and the state is withdrawn for ever.",
    ),
  askedAt: time,
  expiresAt: time
    .nullable()
    .describe("Null unless the question is waiting or disputed, and has had no result."),
});
/** A question at one trustee's node. */
export type QuestionView = Json<typeof question>;

export const questionPage = z.object({
  questions: z.array(question).describe("In the order of their names."),
  next: text.nullable().describe("The `after` of the next page. Null on the last one."),
});
export type QuestionPage = Json<typeof questionPage>;

const some = z.object({ count: whole, names: z.array(questionName).describe("At most five.") });

const aging = some.extend({ oldestMs: whole.describe("The age of the oldest. 0 without one.") });

const dissenter = z.object({
  nodeId: text,
  outlier: z
    .object({ name: questionName, since: time })
    .nullable()
    .describe(
      "Set while its dissent holds no new question, because its value for `name` differed from t equal ones.",
    ),
  results: some.describe("The answered questions of the last day for which it has another value."),
});

/** The part of a node's status that counts its questions. Release 0.7.0 lacks the optional fields. */
export const questionSummary = z.object({
  waiting: whole,
  oldestWaitingMs: whole.describe("How long the oldest of them has waited. 0 without one."),
  overdue: some.describe("Those that have waited longer than questions.overdueAfterMs."),
  disputed: some,
  held: aging
    .optional()
    .describe("The disputed ones on which a dissenter keeps this node from voting."),
  split: aging.optional().describe("The other disputed ones, unless only outliers differ."),
  overruled: some.describe("Those that were overruled in the last day."),
  expired: some.optional().describe("Those that expired in the last day."),
  dissenters: z.array(dissenter).optional().describe("The trustees that disagree with the others."),
  exhausted: some.describe("Those whose last attempt was aborted in the last day."),
  recordedTwice: some.describe("Those with a record on two attempts. Only the first is reported."),
});
export type QuestionSummary = Json<typeof questionSummary>;

export const pendingEntry = z.object({
  txId,
  question: questionName
    .nullable()
    .describe(
      "NAME, if the id has the form NAME:ATTEMPT. A bridge's ids and plain ids may have it too.",
    ),
  attempt: attempt.nullable(),
  status: txStatus.describe(
    "ABORTED_BYZANTINE: this attempt timed out without this trustee, and the others wait for its value. Ask the question.",
  ),
  openedAt: time.nullable(),
  deadlineAt: time.nullable().describe("Null until enough trustees have voted to start it."),
  voters: z.array(text).describe("The trustees that have voted. Their values are left out."),
});
/** An id on which other trustees have voted, and this one has not. */
export type PendingEntry = Json<typeof pendingEntry>;

export const pendingPage = z.object({
  nodeId: text,
  total: whole.describe("How many ids await this trustee, on all pages."),
  pending: z.array(pendingEntry).describe("The earliest deadline first."),
  next: text.nullable().describe("The `after` of the next page. Null on the last one."),
});
export type PendingPage = Json<typeof pendingPage>;
