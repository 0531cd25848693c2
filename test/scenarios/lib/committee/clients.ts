import type { LocalApp } from "@quorate/dev/cluster";
import { chunksOf } from "../cluster/trustees.ts";
import { keepAliveAgent, post, requestTo } from "../load/post.ts";
import type { DilatedCluster } from "./dilated-cluster.ts";

export interface Offered {
  readonly txId: string;
  readonly value: string;
  readonly dueMs: number;
  /** How many nodes have answered that their vote is recorded. */
  recorded: number;
  /** When t of them had. */
  consensusMs: number;
}

/** A client gathers its votes for this long, and sends them together. */
const GATHER_MS = 100;
const BATCH_MAX = 250;
const RETRY_MS = 1_000;

/** One client for each node. All vote alike, on time, however far the cluster is behind. */
export class Clients {
  readonly offered: Offered[] = [];
  /** Votes that had to be sent again. */
  refusals = 0;
  readonly #dilated: DilatedCluster;
  readonly #agent = keepAliveAgent();
  #isStopped = false;

  constructor(dilated: DilatedCluster) {
    this.#dilated = dilated;
  }

  /** Offers `rate` ids a second, until the time is over or `mustEnd`. @returns those ids */
  async offer(
    rate: number,
    seconds: number,
    mustEnd = (): boolean => false,
  ): Promise<readonly Offered[]> {
    const first = this.offered.length;
    const startMs = this.#dilated.nowMs();
    for (let elapsedMs = GATHER_MS; elapsedMs <= 1_000 * seconds; elapsedMs += GATHER_MS) {
      if (mustEnd()) break;
      const dueMs = startMs + elapsedMs;
      await this.#dilated.sleep(dueMs - this.#dilated.nowMs());
      const length = first + Math.floor((rate * elapsedMs) / 1_000) - this.offered.length;
      const due = this.add(length, dueMs);
      for (const batch of chunksOf(due, BATCH_MAX))
        for (const node of this.#dilated.nodes) this.send(node, batch).catch(() => {});
    }
    return this.offered.slice(first);
  }

  /** Sends one request. @returns the outcome of each vote, or none if the request failed */
  async vote(
    node: LocalApp,
    votes: readonly { readonly txId: string; readonly value: string }[],
  ): Promise<readonly string[]> {
    const text = JSON.stringify({ votes: votes.map(({ txId, value }) => ({ txId, value })) });
    const { status, body } = await post(requestTo(node, "/v1/votes/batch", this.#agent), text);
    if (status < 200 || status >= 300) return [];
    return JSON.parse(body).results.map(({ outcome }: { outcome: string }) => outcome);
  }

  stop(): void {
    this.#isStopped = true;
    this.#agent.destroy();
  }

  /** Makes so many new ids. */
  add(length: number, dueMs: number): readonly Offered[] {
    return Array.from({ length }, () => {
      const value = String(this.offered.length + 1);
      const id = { txId: `id-${value}`, value, dueMs, recorded: 0, consensusMs: Infinity };
      this.offered.push(id);
      return id;
    });
  }

  /** Repeats votes until the node has recorded them all. */
  async send(node: LocalApp, batch: readonly Offered[]): Promise<void> {
    for (let open = batch; !this.#isStopped; await this.#dilated.sleep(RETRY_MS)) {
      const outcomes = await this.vote(node, open);
      for (const id of open.filter((_, i) => outcomes[i] === "RECORDED"))
        if (++id.recorded === this.#dilated.cluster.threshold)
          id.consensusMs = this.#dilated.nowMs();
      open = open.filter((_, i) => outcomes[i] !== "RECORDED");
      if (open.length === 0) return;
      this.refusals += open.length;
    }
  }
}
