import type { NodeId, TxId } from "../ids.ts";
import type { AbortOptions } from "./lifecycle.ts";

/**
 * Maximum ids in one request. A few are enough, because one certificate covers up to 200 aborts.
 */
export const ABORT_REQUEST_IDS_MAX = 8;

/**
 * Lets a node ask the submitter for the trustees' signatures on aborts that the node has missed.
 * The answer comes through the `SignatureExchange`. A request is an unauthenticated hint, and may
 * be lost.
 */
export interface AbortRequests {
  /** Replaces the node's earlier request. At most `ABORT_REQUEST_IDS_MAX` of the ids are used. */
  requestAborts(nodeId: NodeId, txIds: readonly TxId[], options?: AbortOptions): Promise<void>;
  /** Removes the waiting requests, and returns the ids of each readable one. */
  takeAbortRequests(options?: AbortOptions): Promise<readonly (readonly TxId[])[]>;
}
