import { ApiError, type NodeClient } from "@quorate/api";
import type { Hex } from "@quorate/core/ports";
import { attemptIdOf, FIRST_ATTEMPT } from "../../chain/consumer/ids.ts";
import type { ObserverState, SupersededEvent } from "../state.ts";
import { readStanding } from "./standing.ts";

export interface SupersededVotesDependencies {
  readonly node: NodeClient;
  readonly state: ObserverState;
}

/**
 * Why this trustee must not vote on a transaction that release 0.2.0 misread, or null if it may.
 * The cluster may still hold that release's votes for the wrong hash, or their result. Voting for the
 * correct hash would then get this trustee banned, or pay the deposit twice.
 * @throws ApiError if the node is unreachable
 */
export async function holdBySupersededVotes(
  { node, state }: SupersededVotesDependencies,
  nodeId: string,
  transactionHash: Hex,
  signal: AbortSignal,
): Promise<string | null> {
  for (const event of state.supersededOf(transactionHash)) {
    const hold = await holdBy(event, node, nodeId, signal).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.code === "UNREACHABLE") throw error;
      return error.message;
    });
    if (hold !== null) return hold;
  }
  return null;
}

async function holdBy(
  { key, hash }: SupersededEvent,
  node: NodeClient,
  nodeId: string,
  signal: AbortSignal,
): Promise<string | null> {
  for (let attempt = FIRST_ATTEMPT; ; attempt++) {
    const txId = attemptIdOf(key, attempt);
    const standing = await readStanding(node, nodeId, txId, signal);
    if (standing.kind === "aborted") {
      if (standing.isFinal) continue;
      return `the abort of ${txId} is not final yet`;
    }
    if (standing.kind === "unopened") return null;
    if (standing.kind === "collecting")
      return standing.values.includes(BigInt(hash))
        ? `${txId} has votes for a hash that the receipt lacks`
        : null;
    const isWrong = standing.value === null || standing.value === BigInt(hash);
    return isWrong ? `${txId} is decided with a hash that the receipt lacks` : null;
  }
}
