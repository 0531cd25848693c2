import type { NodeClient } from "@quorate/api";
import { attemptIdOf, FIRST_ATTEMPT, logKeyOf, type Route } from "@quorate/chain-evm";
import type { Hex } from "@quorate/ports";
import { OBSERVER_LIMITS } from "../limits.ts";
import type { SourceEvent } from "../state.ts";
import { readStanding } from "./standing.ts";

/** An id under an ordinal that its transaction's receipt lacks, or at which that has another log. */
export interface Surplus {
  readonly txId: string;
  /** Otherwise it may still be decided with this trustee's vote, or its abort is not final. */
  readonly isDecided: boolean;
}

/**
 * Release 0.2.0 numbered orphaned copies too, so it may have recorded a log beyond the receipt's last
 * ordinal. Only the cluster remembers that once the state file is lost. Ordinals were opened in
 * order, so the search ends at the first unopened one: normally after one lookup.
 *
 * @throws ApiError
 */
export async function findSurplus(
  { node, route, topic }: { readonly node: NodeClient; readonly route: Route; readonly topic: Hex },
  nodeId: string,
  { transactionHash, logCount }: { readonly transactionHash: Hex; readonly logCount: number },
  signal: AbortSignal,
): Promise<Surplus | null> {
  for (let beyond = 0; beyond < OBSERVER_LIMITS.surplusOrdinalsMax; beyond++) {
    const ordinal = logCount + beyond;
    const key = logKeyOf(route, { transactionHash, ordinal, topics: [topic], data: "0x" });
    for (let attempt = FIRST_ATTEMPT; ; attempt++) {
      const txId = attemptIdOf(key, attempt);
      const standing = await readStanding(node, nodeId, txId, signal);
      if (standing.kind === "aborted" && standing.isFinal) continue;
      if (standing.kind === "unopened" && attempt === FIRST_ATTEMPT) return null;
      if (standing.kind === "unopened") break;
      // Another trustee's lone vote must hold up nothing.
      if (standing.kind === "collecting" && !standing.hasOwnVote) break;
      return { txId, isDecided: "value" in standing };
    }
  }
  return null;
}

/**
 * Release 0.2.0 may also have recorded a log under the ordinal of a sibling that `source.where` leaves
 * out. Such a sibling is on no agenda, so it is looked up here.
 *
 * @throws ApiError
 */
export async function findMisplaced(
  node: NodeClient,
  nodeId: string,
  leftOut: readonly SourceEvent[],
  signal: AbortSignal,
): Promise<Surplus | null> {
  for (const { key, hash } of leftOut)
    for (let attempt = FIRST_ATTEMPT; ; attempt++) {
      const txId = attemptIdOf(key, attempt);
      const standing = await readStanding(node, nodeId, txId, signal);
      if (standing.kind === "aborted" && standing.isFinal) continue;
      if (standing.kind === "unopened") break;
      if (standing.kind === "collecting" && (standing.ownValue ?? BigInt(hash)) === BigInt(hash))
        break;
      if ("value" in standing && standing.value === BigInt(hash)) break;
      return { txId, isDecided: "value" in standing };
    }
  return null;
}
