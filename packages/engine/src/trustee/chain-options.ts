import type { ConfirmationOptions } from "./outcomes/confirmations.ts";

/** How a node reads its cluster's chain. */
export interface NodeChainOptions extends ConfirmationOptions {
  /** If true, an up-to-date index of recorded ids polls the chain less often (etcd mode only). */
  readonly slowsWhenIdle?: boolean;
}
