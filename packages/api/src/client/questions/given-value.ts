import { votedValue } from "../../fields.ts";
import { type QuestionView, questionName } from "../../questions/question.ts";
import type { QUESTION_ROUTES } from "../../questions/question-routes.ts";
import type { Answer } from "../../route.ts";
import { ApiError } from "../request.ts";

/** This trustee's value for a question. */
export interface GivenValue {
  readonly name: string;
  readonly value: string;
  /** Only in a correction: the value that this trustee has given before. */
  readonly replaces?: string | undefined;
}

export type GivenBatch = Answer<typeof QUESTION_ROUTES.askBatch>;

/** A client's `giveBatch`. */
export type GiveBatch = (values: readonly GivenValue[], signal: AbortSignal) => Promise<GivenBatch>;

/**
 * Refuses a malformed name before it is sent, because it could change a request's path.
 * @throws ApiError NAME_INVALID
 */
export function checkName(name: string): void {
  const [issue] = questionName.safeParse(name).error?.issues ?? [];
  if (issue === undefined) return;
  const why = typeof name === "string" ? issue.message : "must be a string";
  throw new ApiError("NAME_INVALID", `a question's name ${why}`, { retryable: false });
}

/**
 * Refuses a malformed name or value before it is sent, because a long one would fail the other
 * questions of its batch. The node checks whether the value fits the cluster.
 * @throws ApiError NAME_INVALID or VALUE_INVALID
 */
export function checkGiven({ name, value, replaces = value }: GivenValue): void {
  checkName(name);
  if ([value, replaces].every((one) => votedValue.safeParse(one).success)) return;
  const message = `a value of ${name} must be a string with a whole number of at most 256 bits, such as "7" or "0xff"`;
  throw new ApiError("VALUE_INVALID", message, { retryable: false });
}

/**
 * Refuses the option `attempt` of release 0.7.0. Ignoring it would leave a dispute open unnoticed.
 * @throws ApiError ATTEMPT_INVALID
 */
export function refuseAttempt(name: string, options: object): void {
  if (!("attempt" in options) || options.attempt === undefined) return;
  const message = `a value no longer names an attempt, so nothing was sent for ${name}. To correct a value, pass the old one as the option "replaces". To keep it against a dissenter, call confirm(name)`;
  throw new ApiError("ATTEMPT_INVALID", message, { retryable: false });
}

/**
 * Checks that an answer belongs to this batch. A proxy that caches POST requests repeats another
 * batch's answer, and these values would be lost unnoticed.
 * @throws ApiError NOT_A_NODE, which is retryable
 */
export function checkBatchAnswered(
  names: readonly string[],
  { results }: GivenBatch,
  url: string,
): void {
  const isAnswered = (name: string, at: number): boolean =>
    results[at]?.name === name || results[at]?.name === null;
  if (results.length === names.length && names.every(isAnswered)) return;
  throw new ApiError(
    "NOT_A_NODE",
    `the answer from ${url} is about other questions than were sent. A proxy in front of the node must not cache answers`,
    { httpStatus: 200, retryable: true },
  );
}

/** Gives the calls' values in one request, and pairs each call with its question or its refusal. */
export async function giveOnce<Call extends { readonly given: GivenValue }>(
  calls: readonly Call[],
  giveBatch: GiveBatch,
  signal: AbortSignal,
): Promise<[Call, QuestionView | ApiError][]> {
  const values = calls.map(({ given }) => given);
  const { results } = await giveBatch(values, signal);
  // `giveBatch` has checked that each value has a result.
  return results.map((result, at) => [calls[at] as Call, questionOrRefusal(result)]);
}

function questionOrRefusal(result: GivenBatch["results"][number]): QuestionView | ApiError {
  if ("error" in result)
    return new ApiError(result.error.code, result.error.message, { httpStatus: result.httpStatus });
  const { httpStatus: _, ...question } = result;
  return question;
}
