import type { NODE_API } from "../node-api.ts";
import type { Answer } from "../route.ts";
import { ApiError } from "./request.ts";

export interface Ballot {
  readonly txId: string;
  readonly value: string;
}

export type BatchAnswer = Answer<typeof NODE_API.routes.voteBatch> & {
  /**
   * How long to wait, in ms, before resending votes that an overloaded node has queued or
   * temporarily refused.
   */
  readonly retryAfterMs?: number;
};

/**
 * Refuses a bigint, which JSON can't carry. The node checks everything else.
 * @throws ApiError TX_ID_INVALID or VALUE_INVALID
 */
export function refuseBigints({ txId, value }: Readonly<Record<keyof Ballot, unknown>>): void {
  const refusal = (code: string, name: string): ApiError =>
    new ApiError(code, `${name} must be a string, not a bigint: pass String(${name})`, {
      retryable: false,
    });
  if (typeof txId === "bigint") throw refusal("TX_ID_INVALID", "txId");
  if (typeof value === "bigint") throw refusal("VALUE_INVALID", "value");
}

/**
 * Checks that an answer belongs to this batch. A proxy that caches POST requests repeats another
 * batch's answer, and these votes would be lost unnoticed.
 * @throws ApiError NOT_A_NODE, which is retryable
 */
export function checkAnswered(
  ballots: readonly Ballot[],
  { results }: BatchAnswer,
  url: string,
): void {
  const isAnswered = ({ txId, value }: Ballot, at: number): boolean => {
    const result = results[at];
    if (result === undefined) return false;
    return "error" in result || (result.txId === txId && isSameNumber(result.value, value));
  };
  if (results.length === ballots.length && ballots.every(isAnswered)) return;
  throw new ApiError(
    "NOT_A_NODE",
    `the answer from ${url} is about other votes than were sent. A proxy in front of the node must not cache answers`,
    { httpStatus: 200, retryable: true },
  );
}

/** The node answers in decimal, also to a vote in hexadecimal. */
function isSameNumber(answered: string, sent: string): boolean {
  try {
    return BigInt(answered) === BigInt(sent);
  } catch {
    return false;
  }
}
