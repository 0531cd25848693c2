import type { NodeClient } from "@quorate/api";
import type { Hex } from "@quorate/core/ports";
import { attemptIdOf, FIRST_ATTEMPT, logKeyOf, type Route } from "../../chain/consumer/ids.ts";
import { OBSERVER_LIMITS } from "../limits.ts";
import type { SourceEvent } from "../state.ts";
import { readStanding } from "./standing.ts";

/**
 * An id that was voted on for a log position (ordinal) at which the transaction's receipt has no
 * log, or a different log.
 */
export interface Surplus {
  readonly txId: string;
  /** If false, the id may still be decided with this trustee's vote, or its abort is not final. */
  readonly isDecided: boolean;
}

interface Lookup {
  readonly node: NodeClient;
  readonly route: Route;
  readonly topic: Hex;
}

/** A source transaction, and how many logs of the route's event it has. */
interface Receipt {
  readonly transactionHash: Hex;
  readonly logCount: number;
}

/**
 * Searches for an id that was voted on for a log position (ordinal) beyond the receipt's last log.
 * Release 0.2.0 also counted logs from reorged blocks, so it may have recorded such an id. It voted
 * on ordinals in order, so the search ends at the first one without votes, normally after one
 * lookup.
 * @throws ApiError
 */
export async function findSurplus(
  lookup: Lookup,
  nodeId: string,
  { transactionHash, logCount }: Receipt,
  signal: AbortSignal,
): Promise<Surplus | null> {
  for (let beyond = 0; beyond < OBSERVER_LIMITS.surplusOrdinalsMax; beyond++) {
    const key = keyAt(lookup, transactionHash, logCount + beyond);
    for (let attempt = FIRST_ATTEMPT; ; attempt++) {
      const txId = attemptIdOf(key, attempt);
      const standing = await readStanding(lookup.node, nodeId, txId, signal);
      if (standing.kind === "aborted" && standing.isFinal) continue;
      if (standing.kind === "unopened" && attempt === FIRST_ATTEMPT) return null;
      if (standing.kind === "unopened") break;
      // Ignore an id that only other trustees have voted on, so that one trustee can't block the
      // transaction.
      if (standing.kind === "collecting" && !standing.hasOwnVote) break;
      return { txId, isDecided: "value" in standing };
    }
  }
  return null;
}

/**
 * Searches for an event log that release 0.2.0 recorded at the wrong position in its transaction.
 * Only the positions of logs that `source.where` filters out are searched, because the voter checks
 * the others anyway.
 *
 * That release had no filter and voted on positions in order, so the search ends once several in a
 * row have no votes.
 * @throws ApiError
 */
export async function findMisplaced(
  lookup: Lookup,
  nodeId: string,
  { transactionHash, logCount }: Receipt,
  leftOut: readonly SourceEvent[],
  signal: AbortSignal,
): Promise<Surplus | null> {
  const hashes = new Map(leftOut.map(({ key, hash }) => [key, BigInt(hash)]));
  let unopened = 0;
  for (let ordinal = 0; hashes.size > 0 && ordinal < logCount; ordinal++) {
    const key = keyAt(lookup, transactionHash, ordinal);
    const hash = hashes.get(key);
    if (hash === undefined) continue;
    for (let attempt = FIRST_ATTEMPT; ; attempt++) {
      const txId = attemptIdOf(key, attempt);
      const standing = await readStanding(lookup.node, nodeId, txId, signal);
      unopened = standing.kind === "unopened" && attempt === FIRST_ATTEMPT ? unopened + 1 : 0;
      if (unopened === OBSERVER_LIMITS.unopenedLogsMax) return null;
      if (standing.kind === "aborted" && standing.isFinal) continue;
      if (standing.kind === "unopened") break;
      if (standing.kind === "collecting" && (standing.ownValue ?? hash) === hash) break;
      if ("value" in standing && standing.value === hash) break;
      return { txId, isDecided: "value" in standing };
    }
  }
  return null;
}

function keyAt({ route, topic }: Lookup, transactionHash: Hex, ordinal: number): Hex {
  return logKeyOf(route, { transactionHash, ordinal, topics: [topic], data: "0x" });
}
