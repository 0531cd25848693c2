import type { OldCluster } from "./old-cluster.ts";

/**
 * A feature that a drill carries through the upgrade.
 * The call has the old release use it, before the backup is made.
 */
export type Addition = (drill: OldCluster) => Promise<AdditionSteps>;

export interface AdditionSteps {
  /** Under load, while the first two nodes run today's release and the other two the old one. */
  readonly whileMixed: () => Promise<void>;
  /** Under load, when all nodes and submitters run today's release. */
  readonly afterUpgrade?: () => Promise<void>;
  readonly afterRestore?: () => Promise<void>;
}
