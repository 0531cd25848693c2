import type { ConfirmationOptions } from "./outcomes/confirmations.ts";

/** How a node reads its cluster's chain. */
export interface NodeChainOptions extends ConfirmationOptions {
  /** If true, the contract's new records are read less often while nothing waits for them. */
  readonly slowsWhenIdle?: boolean;
}
