import {
  ApiError,
  type NodeClient,
  type NodeStatus,
  parseArchivedOutcome,
  type TransactionView,
} from "@quorate/api";
import { ObserverError } from "../errors.ts";

/** The status of one attempt's id in the cluster. */
export type IdStanding =
  | { readonly kind: "unopened" }
  | {
      readonly kind: "collecting";
      readonly hasOwnVote: boolean;
      /** The values of all votes. `ownValue` is that of this trustee's vote. */
      readonly values: readonly bigint[];
      readonly ownValue: bigint | null;
    }
  | {
      /**
       * A threshold of trustees agrees on the value. `confirmed`: the contract also has the value
       * at a final block.
       */
      readonly kind: "decided" | "confirmed";
      readonly value: bigint | null;
      /**
       * True if this trustee should still vote, because it would otherwise be recorded as absent.
       */
      readonly awaitsOwnVote: boolean;
    }
  | { readonly kind: "aborted"; readonly isFinal: boolean; readonly hasOwnVote: boolean };

/**
 * Reads the node's status.
 * @throws ObserverError if the cluster's values are too narrow for a hash
 */
export async function readStatus(node: NodeClient, signal: AbortSignal): Promise<NodeStatus> {
  const status = await node.status({ signal });
  if (status.valueBits === 256) return status;
  throw new ObserverError(
    `cluster ${status.clusterId} has 64-bit values, and an event's hash needs 256. Create a cluster with --value-bits 256`,
  );
}

export async function readStanding(
  node: NodeClient,
  nodeId: string,
  txId: string,
  signal: AbortSignal,
): Promise<IdStanding> {
  try {
    const view = await node.transaction(txId, { signal });
    return view === null ? { kind: "unopened" } : standingOf(view, nodeId);
  } catch (error) {
    if (error instanceof ApiError && error.code === "TX_ARCHIVED")
      return archivedStanding(error.message);
    throw error;
  }
}

function standingOf(view: TransactionView, nodeId: string): IdStanding {
  const own = view.votes.find((vote) => vote.nodeId === nodeId);
  const hasOwnVote = own !== undefined;
  if (view.status === "COLLECTING") {
    const values = view.votes.map(({ value }) => BigInt(value));
    return { kind: "collecting", hasOwnVote, values, ownValue: own ? BigInt(own.value) : null };
  }
  if (view.status === "ABORTED_BYZANTINE")
    return { kind: "aborted", isFinal: view.final, hasOwnVote };
  return {
    // CONFIRMED is enough, since the node has then read the contract itself. A node with one chain
    // endpoint never sets `final`.
    kind: view.status === "CONFIRMED" ? "confirmed" : "decided",
    value: view.value === null ? null : BigInt(view.value),
    awaitsOwnVote: !hasOwnVote && !view.archived && view.absent === null,
  };
}

/**
 * The status of an id that the node has archived.
 *
 * An archived abort is treated as final, because a trustee that joined later can't get its
 * certificate. If etcd reported the abort falsely, the event is recorded again under a second
 * attempt, but the consumer still pays it only once.
 */
function archivedStanding(message: string): IdStanding {
  const outcome = parseArchivedOutcome(message);
  if (outcome?.kind === "RECORDED")
    return { kind: "confirmed", value: outcome.value, awaitsOwnVote: false };
  if (outcome?.kind === "ABORT") return { kind: "aborted", isFinal: true, hasOwnVote: false };
  return { kind: "decided", value: null, awaitsOwnVote: false };
}
