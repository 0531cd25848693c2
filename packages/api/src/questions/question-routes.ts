import { z } from "zod";
import {
  API_LIMITS,
  cursor,
  flag,
  limit,
  listOf,
  text,
  votedValue,
  waitMs,
  whole,
} from "../fields.ts";
import { errorBody } from "../refusals.ts";
import type { Api } from "../route.ts";
import { pendingPage, question, questionName, questionPage, questionState } from "./question.ts";

const given = {
  value: votedValue,
  replaces: votedValue
    .optional()
    .describe("Only in a correction: the value that this trustee has given before."),
};

/**
 * Only documents a body. The node validates it, so that a bad question gets the same error alone
 * and in a batch, and does not fail the rest of its batch.
 */
function documented(shape: z.ZodRawShape) {
  const { $schema: _dialect, ...schema } = z.toJSONSchema(z.strictObject(shape));
  return z.unknown().meta(schema);
}

/** A full batch is signed as one frame. */
const BATCH_MAX = API_LIMITS.votesPerFrameMax;
const BATCH_SIZE = `must be a list of 1 to ${BATCH_MAX}`;
const batch = z.strictObject(
  {
    questions: z
      .array(documented({ name: questionName, ...given }), BATCH_SIZE)
      .min(1, BATCH_SIZE)
      .max(BATCH_MAX, BATCH_SIZE),
    dryRun: flag
      .optional()
      .describe("Stores and sends nothing, and answers as the request would be answered."),
  },
  { error: "must have questions, and no other field than dryRun" },
);

/** The node checks a name, so that a bad one gets the same error alone and in a batch. */
const uncheckedName = text.meta({ pattern: z.toJSONSchema(questionName).pattern });

const nameBatch = z.strictObject(
  { names: z.array(uncheckedName, BATCH_SIZE).min(1, BATCH_SIZE).max(BATCH_MAX, BATCH_SIZE) },
  { error: "must have names, and no other field" },
);

const nameList = text
  .transform((list) => list.split(","))
  .refine(
    (names) =>
      names.length <= BATCH_MAX && names.every((one) => questionName.safeParse(one).success),
    `must be 1 to ${BATCH_MAX} names of questions, separated by commas`,
  );

const batchResults = z.object({
  results: z.array(
    z.union([
      question.extend({ httpStatus: whole }),
      errorBody.extend({
        name: text.nullable().describe("Null if the request has no valid name here."),
        httpStatus: whole,
      }),
    ]),
  ),
});

const ONE = {
  path: "/v1/questions/:name",
  params: z.object({ name: uncheckedName }),
  answer: question,
} as const;
const LOOK_UP_REFUSALS = ["NAME_INVALID", "QUESTION_UNKNOWN", "QUESTIONS_UNAVAILABLE"] as const;
const MANY = {
  method: "POST",
  access: "vote",
  description: "Each name has its own result, in order, as if it had come alone.",
  body: nameBatch,
  // A full batch of the longest names takes 33 kB without spaces.
  bodyBytesMax: 65_536,
  answer: batchResults,
  refusals: ["QUESTIONS_UNAVAILABLE"],
} as const;

/** The routes of a node for questions, and for the ids that await its vote. */
export const QUESTION_ROUTES = {
  ask: {
    ...ONE,
    method: "PUT",
    access: "vote",
    summary: "Give or correct this trustee's value for a question",
    description:
      "Idempotent. The value is on disk before the answer. The node compares it with the other trustees' values, and votes once enough agree. The same value resumes a question that was withdrawn or has expired. Another value must name the old one in `replaces`.",
    body: documented(given),
    refusals: [
      "NAME_INVALID",
      "VALUE_INVALID",
      "NAME_USED",
      "VALUE_GIVEN",
      "ATTEMPT_INVALID",
      "NAME_UNCHECKED",
      "QUESTIONS_FULL",
      "QUESTIONS_UNAVAILABLE",
    ],
  },
  askBatch: {
    method: "POST",
    access: "vote",
    path: "/v1/questions",
    summary: "Give or correct the values of many questions",
    description:
      "Each question has its own result, in order, as if it had come alone. After a 503 for the whole batch, send all of it again.",
    body: batch,
    // A full batch with the longest names and values takes 61 kB without spaces, and 82 kB if it
    // corrects them.
    bodyBytesMax: 98_304,
    answer: batchResults,
    refusals: ["QUESTIONS_UNAVAILABLE"],
  },
  question: {
    ...ONE,
    method: "GET",
    access: "read",
    summary: "One question",
    query: z.object({
      waitMs: waitMs.describe("How long to wait, if the question's state is one of `while`."),
      while: listOf(questionState).optional().describe("By default, waiting."),
    }),
    refusals: LOOK_UP_REFUSALS,
  },
  questions: {
    method: "GET",
    access: "read",
    path: "/v1/questions",
    summary: "The questions that this trustee has asked",
    costly: true,
    query: z.object({
      state: listOf(questionState).optional().describe("By default, all."),
      names: nameList
        .optional()
        .describe(
          `Only the questions with these names: at most ${BATCH_MAX}, separated by commas.`,
        ),
      after: cursor(/^[A-Za-z0-9._:-]{1,125}$/),
      limit: limit(100, 1_000),
    }),
    answer: questionPage,
    refusals: ["QUESTIONS_UNAVAILABLE"],
  },
  confirm: {
    ...ONE,
    method: "POST",
    path: "/v1/questions/:name/confirm",
    access: "vote",
    summary: "Confirm this trustee's value against the present dissenters",
    description:
      "Idempotent. The dissenters then no longer keep this node from voting, so t confirmations overrule them. It lapses when the value is corrected, and a new dissenter holds the question again. A question that has a result does not change.",
    refusals: [...LOOK_UP_REFUSALS, "NOT_DISPUTED"],
  },
  confirmBatch: { ...MANY, path: "/v1/confirmations", summary: "Confirm many values" },
  withdraw: {
    ...ONE,
    method: "DELETE",
    access: "vote",
    summary: "Take this trustee's value back, and stop its further votes",
    description:
      "Idempotent. A vote that was cast stays valid, so the question can still get a result. One that has a result does not change.",
    refusals: LOOK_UP_REFUSALS,
  },
  withdrawBatch: { ...MANY, path: "/v1/withdrawals", summary: "Withdraw many questions" },
  pending: {
    method: "GET",
    access: "read",
    path: "/v1/pending",
    summary: "The questions and ids that await this trustee, without the others' values",
    description:
      "A question is listed until this trustee gives a value, or it has a result. It is listed again, with `dissenters`, while a dispute stops it at this node. A decided id is listed until its deadline: without a vote by then, the trustee counts as absent. An attempt that timed out is listed for two days, until this trustee asks its question or the next attempt opens.",
    costly: true,
    query: z.object({ after: cursor(/^[0-9]{16}:.{1,128}$/), limit: limit(100, 1_000) }),
    answer: pendingPage,
    refusals: ["STORE_UNAVAILABLE", "QUESTIONS_UNAVAILABLE"],
  },
} as const satisfies Api["routes"];
