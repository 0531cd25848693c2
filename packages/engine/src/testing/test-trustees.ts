import {
  type Batch,
  type Bytes32,
  type EvmAddress,
  signingDigest,
  type TxId,
  txIdsOf,
} from "@quorate/core";
import type { Chain } from "@quorate/ports";
import type { MemoryTallyStore, TestCluster } from "@quorate/testkit";

export interface TestTrusteesDependencies {
  readonly cluster: TestCluster;
  readonly store: MemoryTallyStore;
  readonly chain: Pick<Chain, "domain">;
  readonly signal: AbortSignal;
}

/** Trustees that sign whatever they are asked for, but for what they refuse, and only while they run. */
export class TestTrustees {
  /** Every batch that they were asked for, oldest first. */
  readonly asked: Batch[] = [];
  /** They sign no batch with one of these in it. */
  readonly refused: Set<TxId> = new Set();
  /** Those of them who sign nothing. */
  readonly away: Set<EvmAddress> = new Set();
  isRunning = true;
  readonly #deps: TestTrusteesDependencies;

  constructor(dependencies: TestTrusteesDependencies) {
    this.#deps = dependencies;
    const { store, signal } = dependencies;
    const onChange = async (id: Bytes32, batch: Batch): Promise<void> => {
      this.asked.push(batch);
      if (this.isRunning) await this.#sign(id, batch);
    };
    void store.watch(
      0n,
      async ({ changes }) => {
        for (const change of changes)
          if (change.kind === "batch" && change.batch !== null)
            await onChange(change.id, change.batch);
      },
      { signal },
    );
  }

  /** They come back, and sign what waits. */
  async start(): Promise<void> {
    this.isRunning = true;
    for (const { id, batch } of await this.#deps.store.asked()) await this.#sign(id, batch);
  }

  async #sign(id: Bytes32, batch: Batch): Promise<void> {
    const { cluster, store, chain } = this.#deps;
    if (txIdsOf(batch).some((txId) => this.refused.has(txId))) return;
    const digest = signingDigest(id, chain.domain);
    for (const { certifier } of cluster.nodes.filter(
      (one) => !this.away.has(one.certifier.address),
    ))
      await store.answer(id, certifier.address, certifier.sign(digest));
  }
}
