import type { Hex } from "@quorate/core/ports";
import type { ObservedLog } from "../consumer/ids.ts";
import type { ReadOptions } from "./views.ts";

/**
 * What the bridge itself reports of a message. Hyperlane has only the first three.
 * - `pending`: it waits for the verifiers, or for the bridge's executor.
 * - `delivered`: the bridge has handed it to the application.
 * - `unknown`: the bridge's contract or its events were not found.
 * - `blocked`: an earlier nonce is not verified.
 * - `suspended`: the application's owner has nilified it.
 * - `discarded`: the owner has skipped or burnt it.
 * - `replaced`: the bridge has accepted other content under its nonce.
 */
export type DeliveryState =
  "pending" | "delivered" | "unknown" | "blocked" | "suspended" | "discarded" | "replaced";

export interface Delivery {
  readonly state: DeliveryState;
  /** The nonce of a LayerZero packet. Null for other bridges. */
  readonly nonce: bigint | null;
  /** The first nonce that is not verified, if the state is `blocked`. */
  readonly blockedBy: bigint | null;
}

export interface BlockOptions extends ReadOptions {
  readonly block: bigint | number;
}

/** A consumer that only attests messages, which another bridge delivers. Each read may reject with a ChainError. */
export interface Adapter {
  /**
   * Whether the adapter accepts a recorded event log again, even if it has accepted one with the
   * same key before.
   */
  readonly isRepeatable: boolean;
  /** The hash that identifies an event log's message in the adapter's `Attested` event. */
  messageIdOf(log: ObservedLog): Hex;
  /**
   * Whether the adapter has attested this exact message. Null if the chain's state no longer shows
   * that.
   */
  hasAttested(log: ObservedLog, options: BlockOptions): Promise<boolean | null>;
  deliveryOf(log: ObservedLog, options: BlockOptions): Promise<Delivery>;
}
