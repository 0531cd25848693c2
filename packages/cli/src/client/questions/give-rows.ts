import { ApiError, type NodeClient, type QuestionView } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import type { Row } from "./rows.ts";

/** How many rows go into one request. */
export const BATCH_ROWS = LIMITS.votesPerFrameMax;

export type RowAnswer = QuestionView | ApiError;

export interface GiveOptions {
  /** Corrects any other value that the node has. */
  readonly replace: boolean;
  readonly dryRun?: boolean;
  readonly signal?: AbortSignal;
}

/** Gives one batch of rows, and returns each one's question or refusal, in order. Idempotent. */
export async function giveRows(
  client: NodeClient,
  rows: readonly Row[],
  { replace, ...options }: GiveOptions,
): Promise<readonly RowAnswer[]> {
  const values = rows.map(({ txId, value }) => ({ name: txId, value: value.toString() }));
  const { results } = await client.giveBatch(values, options);
  // The refusal names the old value, also if the node knows it only from its own vote.
  const olds = results.map((one) => (replace && "error" in one ? one.error.given : undefined));
  const corrections = values.flatMap((one, at) =>
    olds[at] === undefined ? [] : { ...one, replaces: olds[at] },
  );
  if (corrections.length === 0) return results.map(answerOf);
  const corrected = (await client.giveBatch(corrections, options)).results.values();
  return results.map((one, at) => answerOf((olds[at] && corrected.next().value) || one));
}

type BatchResult = Awaited<ReturnType<NodeClient["giveBatch"]>>["results"][number];

export function answerOf(result: BatchResult): RowAnswer {
  if ("error" in result)
    return new ApiError(result.error.code, result.error.message, { httpStatus: result.httpStatus });
  const { httpStatus: _, ...question } = result;
  return question;
}
