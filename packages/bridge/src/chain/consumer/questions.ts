// Reads a question's result from the recorder. contracts/QuorateQuestions.sol builds the same ids.

import { attemptId, LIMITS, parseQuestionName } from "@quorate/core";
import { firstAttempts } from "./attempts.ts";
import { FIRST_ATTEMPT } from "./ids.ts";
import { type Block, type Cluster, resultsOf } from "./results.ts";

const ATTEMPTS_MAX = LIMITS.questionAttemptsMax;

/** A question's result, and the attempt that recorded it. */
export interface QuestionResult {
  /** From 1 to 64. A consumer contract takes it from its caller. */
  readonly attempt: number;
  readonly value: bigint;
}

/**
 * The id `NAME:ATTEMPT`, under which the recorder stores the result of a question's attempt.
 * @example
 * ```ts
 * import { keyOf, questionIdOf } from "quorate/consumer";
 *
 * const key = keyOf("billing", questionIdOf("invoice-17", 2)); // The key of "invoice-17:2".
 * ```
 */
export function questionIdOf(name: string, attempt: number): string {
  const parsed = parseQuestionName(name);
  if (!parsed.ok) throw new TypeError(parsed.error.message);
  if (!Number.isInteger(attempt) || attempt < FIRST_ATTEMPT || attempt > ATTEMPTS_MAX)
    throw new TypeError(`attempt must be a whole number from ${FIRST_ATTEMPT} to ${ATTEMPTS_MAX}`);
  return attemptId(parsed.value, attempt);
}

/**
 * The result of a question at a block, or null if it has none yet. One call reads all attempts.
 * @throws Error if the endpoint fails, the address holds no recorder, or several attempts have a
 * record. The chain does not show which of those is genuine.
 * @example
 * ```ts
 * import { questionResultOf } from "quorate/consumer";
 *
 * const cluster = { rpc: "https://rpc.example", recorder: "0x…", clusterId: "billing" };
 * const result = await questionResultOf(cluster, "invoice-17", "finalized");
 * if (result !== null) console.log(`${result.value}, on attempt ${result.attempt}`);
 * ```
 */
export async function questionResultOf(
  cluster: Cluster,
  name: string,
  block: Block,
): Promise<QuestionResult | null> {
  const ids = firstAttempts(ATTEMPTS_MAX).map((attempt) => questionIdOf(name, attempt));
  const values = await resultsOf(cluster, ids, block);
  const results = values.flatMap((value, index) =>
    value === null ? [] : { attempt: FIRST_ATTEMPT + index, value },
  );
  if (results.length > 1) {
    const attempts = results.map(({ attempt }) => attempt).join(", ");
    throw new Error(
      `the question ${name} has records on the attempts ${attempts}, but may have only one. Act on none of them, and tell the trustees: their keys may be stolen`,
    );
  }
  return results[0] ?? null;
}
