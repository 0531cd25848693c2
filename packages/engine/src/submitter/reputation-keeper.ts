import { SPOTLESS, scoreAt, type Trustee } from "@quorate/core";
import type { AbortOptions, AuditLog, ClusterConfig, TallyFeed } from "@quorate/ports";
import type { SubmitterUses } from "../delivery/uses.ts";

export interface ReputationKeeperDependencies
  extends SubmitterUses<"clock" | "metrics" | "problems"> {
  readonly store: Pick<TallyFeed, "readConfig">;
  readonly audit: Pick<AuditLog, "reputations">;
}

/** Scores move over days, or with transactions that have just been decided; a gauge is scraped about as often. */
const INTERVAL_MS = 5_000;

/** Shows every trustee's score. A score informs people, and bans nobody. */
export class ReputationKeeper {
  readonly #deps: ReputationKeeperDependencies;

  constructor(dependencies: ReputationKeeperDependencies) {
    this.#deps = dependencies;
  }

  /** Resolves when aborted. A server that is away is waited for. */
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

  /** Looks at every score once. */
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

/** Every trustee of the epochs that are kept, under the key that its name has in the newest: a closed set of labels. */
function newestOfEach(config: ClusterConfig): readonly Trustee[] {
  const sets = [...config.sets.values()].sort((a, b) => a.epoch - b.epoch);
  return [...new Map([...sets, config.set].flatMap(({ byNodeId }) => [...byNodeId])).values()];
}
