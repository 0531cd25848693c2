// Turns the failures of endpoints into the error codes that the `Chain` port promises.

import { ChainError } from "@quorate/core/ports";
import { RpcFailure } from "../rpc/json-rpc.ts";
import { type Failure, failuresOf, nameOf, type Reply } from "../rpc/replies.ts";

/** An endpoint with one of these errors cannot serve any read. */
export const USELESS: readonly ChainError["code"][] = ["WRONG_CHAIN", "NO_CONTRACT"];

/** Creates a permanent error, which a retry will not fix. */
export const lasting = (code: ChainError["code"], message: string, cause?: unknown): ChainError =>
  new ChainError(code, message, { retryable: false, cause });

/** Creates a transient error, which a retry may fix. */
export const passing = (code: ChainError["code"], message: string, cause?: unknown): ChainError =>
  new ChainError(code, message, { retryable: true, cause });

/** One error for the failures of all endpoints. */
export function summarize(failures: readonly Failure[]): ChainError {
  const first = failures[0]?.error;
  if (failures.length === 1 && first instanceof ChainError) return first;
  const words = failures.map((one) => `${nameOf(one)}: ${one.error.message}`).join("; ");
  // If every endpoint has the wrong chain or no contract, report that configuration error. If one
  // failed for another reason, it may still recover.
  const useless = failures.flatMap(({ error }) =>
    error instanceof ChainError && USELESS.includes(error.code) ? [error] : [],
  );
  const hopeful = useless.find((error) => error.retryable) ?? useless[0];
  if (hopeful !== undefined && useless.length === failures.length)
    return new ChainError(hopeful.code, words, { retryable: hopeful.retryable, cause: hopeful });
  if (failures.some(({ error }) => error instanceof ChainError && error.code === "STATE_PRUNED"))
    return lasting("STATE_PRUNED", words, first);
  const answered = failures.some(
    ({ error }) => error instanceof RpcFailure && error.kind !== "unreachable",
  );
  const code = answered ? "RPC_ERROR" : "RPC_UNREACHABLE";
  return passing(code, `no chain endpoint can be used: ${words}`, first);
}

/** RPC_DISAGREE with the given message, unless the failures have a more specific cause. */
export function noQuorumError(
  message: string,
  replies: readonly Reply<unknown>[],
  quorum: number,
): ChainError {
  const failures = failuresOf(replies);
  if (replies.length === 1 && failures.length === 1) return summarize(failures);
  const errors = failures.map(({ error }) => error).filter((one) => one instanceof ChainError);
  const byCode = Map.groupBy(errors, ({ code }) => code);
  // An error that a quorum reports is the chain's answer, such as a contract that does not exist.
  const shared = byCode.values().find(({ length }) => length >= quorum)?.[quorum - 1];
  if (shared !== undefined) return shared;
  const pruned = byCode.get("STATE_PRUNED")?.[0];
  if (pruned !== undefined && replies.length - failures.length < quorum) return pruned;
  if (failures.length === replies.length) {
    const error = summarize(failures);
    if (error.code === "WRONG_CHAIN") return error;
  }
  return passing("RPC_DISAGREE", message, failures[0]?.error);
}
