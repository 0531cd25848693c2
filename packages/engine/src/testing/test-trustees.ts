import { type Batch, type Bytes32, signingDigest, txIdsOf } from "@quorate/core";
import { type MemoryChain, nodeAt } from "@quorate/testkit";
import type { Tally } from "./tally.ts";

/** Trustees that sign whatever they are asked for, but for what they refuse, and only while they run. */
export class TestTrustees {
  /** The ids of every batch that they were asked for, oldest first. */
  readonly asked: (readonly string[])[] = [];
  /** They sign no batch with one of these ids in it. */
  readonly refused = new Set<string>();
  /** Those of them who sign nothing, by index. */
  readonly away = new Set<number>();
  isRunning = true;
  readonly #tally: Tally;
  readonly #chain: MemoryChain;

  constructor(tally: Tally, chain: MemoryChain) {
    this.#tally = tally;
    this.#chain = chain;
    tally.watch(async ({ changes }) => {
      for (const change of changes) {
        if (change.kind !== "batch" || change.batch === null) continue;
        this.asked.push(txIdsOf(change.batch));
        if (this.isRunning) await this.#sign(change.id, change.batch);
      }
    });
  }

  /** They come back, and sign what waits. */
  async start(): Promise<void> {
    this.isRunning = true;
    for (const { id, batch } of await this.#tally.store.asked()) await this.#sign(id, batch);
  }

  /** Answers in one trustee's name, with the key of that one or another. */
  async answer(id: Bytes32, as: number, by = as): Promise<void> {
    const { cluster, store } = this.#tally;
    const signature = nodeAt(cluster, by).certifier.sign(signingDigest(id, this.#chain.domain));
    await store.answer(id, nodeAt(cluster, as).certifier.address, signature);
  }

  async #sign(id: Bytes32, batch: Batch): Promise<void> {
    if (txIdsOf(batch).some((txId) => this.refused.has(txId))) return;
    for (const i of this.#tally.cluster.nodes.keys())
      if (!this.away.has(i)) await this.answer(id, i);
  }
}
