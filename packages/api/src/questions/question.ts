import { z } from "zod";
import { flag, type Json, text, time, txId, txStatus, value, whole } from "../fields.ts";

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

const SINCE = "Nodes before 0.8.0 omit it.";

export const questionWait = z.object({
  kind: z
    .enum([
      "values",
      "hold",
      "agreement",
      "correction",
      "connection",
      "ban",
      "oldRelease",
      "settling",
      "pause",
      "readiness",
      "ownNode",
      "charter",
      "votes",
      "timeout",
      "abort",
      "chain",
    ])
    .describe(
      "values: more of `trustees` must give a value. hold: `trustees` have another value, so this node does not vote until they correct it or this trustee confirms its own. agreement: no value has enough trustees, and `trustees` have other values. correction: `trustees` agree on another value, and are enough for a result. connection: this node can't reach `trustees`. ban: `trustees` are needed, and banned. oldRelease: `trustees` run 0.7.0, and must give a value for `attempt`. settling: the node waits for any dissent. pause: the next attempt has yet to begin. readiness: `trustees` agree, but are not ready to vote. ownNode: this node can't sign. charter: the attempt was opened under an earlier charter, and is dropped within a day. Until then it takes no vote, or none from `trustees`, which were banned. votes: the votes of `trustees` are due. timeout: `trustees` voted for an earlier value, so the attempt must time out. abort: an abort is not final yet. chain: the result is not final yet.",
    ),
  trustees: z.array(text),
  until: time.nullable().describe("Null if the wait has no known end."),
});
/** What an open question waits for. */
export type QuestionWait = Json<typeof questionWait>;

/** A flag that is left out unless it is true, because a batch has thousands of them. */
const mark = (meaning: string) => flag.optional().describe(`Only if ${meaning}.`);

export const questionTrustee = z.object({
  nodeId: text,
  stance: z
    .enum(["equal", "differs", "withdrawn", "none"])
    .describe("How its value relates to this trustee's. none: no value is known."),
  value: value
    .nullable()
    .describe("Null if it is not known. A dry run shows no other trustee's before the result."),
  vote: value.optional().describe("Only if it has voted on the current attempt."),
  ready: mark("it votes once enough trustees are ready"),
  corrected: mark("it has replaced an earlier value"),
  confirmed: mark("it has confirmed its value against a dissenter"),
  holds: mark("its dissent keeps this node from voting"),
  heldBy: z.array(text).optional().describe("Only if it reports that dissenters hold its node."),
  offline: mark("the question is open, and this node can't reach that trustee's"),
  oldRelease: mark("it runs release 0.7.0, whose values are known only from its votes"),
});
/** Where one trustee stands on a question, as far as this node knows. */
export type QuestionTrustee = Json<typeof questionTrustee>;

export const question = z.object({
  name: questionName,
  nodeId: text.optional().describe(`This trustee. ${SINCE}`),
  state: questionState.describe(
    "waiting: there is no result yet. disputed: there is no result yet, and the known values differ. answered: the result equals this trustee's value. overruled: it differs. withdrawn, expired: the node casts no further vote, but still reports a result. exhausted: every attempt was aborted.",
  ),
  value: value.describe("This trustee's latest value, in decimal."),
  waitsFor: questionWait
    .nullish()
    .describe(`Null unless the question is waiting or disputed, and has had no result. ${SINCE}`),
  trustees: z
    .array(questionTrustee)
    .optional()
    .describe(
      `Every trustee while the question is waiting or disputed. Afterwards this one, and those whose value differs. ${SINCE}`,
    ),
  standingVote: value
    .optional()
    .describe(
      "Only if this trustee has voted on the current attempt, and has since corrected or withdrawn its value. That vote stands, and can still become the result.",
    ),
  attempt: attempt.describe(
    "The result's attempt, or else the current one. Its id is NAME:ATTEMPT.",
  ),
  // The client of 0.7.0 refuses an answer that lacks this field.
  nextAttempt: attempt.nullable().meta({
    deprecated: true,
    description: "Null since 0.8.0, because no value has to name an attempt.",
  }),
  dispute: z
    .enum(["dissent", "unknown"])
    .optional()
    .describe(
      "Only in a dispute. dissent: a trustee has another value. unknown: release 0.7.0 stored the dispute, and the other values are not known yet.",
    ),
  awaited: z
    .array(text)
    .describe("The trustees that the question waits for. `waitsFor` gives the reason."),
  retryAt: time
    .nullable()
    .describe("When the next attempt begins, during the pause after an abort. Otherwise null."),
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
  txId: txId.describe(
    "The id. For a question without any vote, or in a dispute, its first attempt.",
  ),
  isQuestion: mark("a backend has asked `question`, so this is no plain id"),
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
  voters: z
    .array(text)
    .describe("The trustees that have voted or given a value. Their values are left out."),
  dissenters: z
    .array(text)
    .optional()
    .describe(
      "Only if this trustee has given a value, and must correct or confirm it: the trustees whose values differ.",
    ),
});
/** A question or an id that lacks this trustee's value, or its decision in a dispute. */
export type PendingEntry = Json<typeof pendingEntry>;

export const pendingPage = z.object({
  nodeId: text,
  total: whole.describe("How many entries there are, on all pages."),
  complete: flag
    .optional()
    .describe(`False if more may await this trustee than all pages list. ${SINCE}`),
  pending: z.array(pendingEntry).describe("The earliest deadline first, and then by name."),
  next: text.nullable().describe("The `after` of the next page. Null on the last one."),
});
export type PendingPage = Json<typeof pendingPage>;
