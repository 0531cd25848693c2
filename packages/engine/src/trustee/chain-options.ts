import type { ConfirmationOptions } from "./outcomes/confirmations.ts";

/** How a node reads its cluster's chain. */
export interface NodeChainOptions extends ConfirmationOptions {
  /**
   * True if the node has one provider, and its operator has not chosen to trust it. The node then
   * votes and delivers, but tells no client an outcome that rests on that provider alone.
   */
  readonly lacksSecondProvider?: boolean;
}
