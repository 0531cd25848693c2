import { SPOTLESS, scoreAt, type Trustee } from "@quorate/core";
import type { AbortOptions, AuditLog, ClusterConfig, TallyFeed } from "@quorate/core/ports";
import type { SubmitterUses } from "@quorate/engine";

export interface ReputationKeeperDependencies
  extends SubmitterUses<"clock" | "metrics" | "problems"> {
  readonly store: Pick<TallyFeed, "readConfig">;
  readonly audit: Pick<AuditLog, "reputations">;
}

/** How often scores are refreshed, in ms: about as often as a gauge is scraped. */
const INTERVAL_MS = 5_000;

/**
 * Exports every trustee's score as a gauge. Scores only inform operators, and never cause a ban.
 */
export class ReputationKeeper {
  readonly #deps: ReputationKeeperDependencies;

  constructor(dependencies: ReputationKeeperDependencies) {
    this.#deps = dependencies;
  }

  /** Resolves when aborted. A failed review is reported and retried. */
  async run(options: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, problems } = this.#deps;
    while (!options.signal.aborted) {
      const failure = await this.review(options).then(
        () => null,
        (error: unknown) => (error instanceof Error ? error : new Error(String(error))),
      );
      if (options.signal.aborted) return;
      problems.noteTask("reviewing reputations", failure);
      await clock.sleep(INTERVAL_MS, options).catch(() => {});
    }
  }

  /** Refreshes every score once. */
  async review(options: AbortOptions = {}): Promise<void> {
    const { store, audit, clock, metrics } = this.#deps;
    const config = await store.readConfig(options);
    const rows = await audit.reputations(options);
    const states = new Map(rows.map(({ peerId, state }) => [peerId, state]));
    const nowMs = clock.nowMs();
    for (const trustee of newestOfEach(config)) {
      const state = states.get(trustee.peerId) ?? SPOTLESS;
      metrics.peerReputation.set({ node: trustee.nodeId }, scoreAt(state, nowMs));
    }
  }
}

/**
 * Every trustee name in the kept epochs, with its newest key. The names form a bounded set of
 * metric labels.
 */
function newestOfEach(config: ClusterConfig): readonly Trustee[] {
  const sets = [...config.sets.values()].sort((a, b) => a.epoch - b.epoch);
  return [...new Map([...sets, config.set].flatMap(({ byNodeId }) => [...byNodeId])).values()];
}
