import { hash } from "node:crypto";
import type { LocalApp } from "@quorate/dev/cluster";
import { recordKey } from "../check/judge.ts";
import { chunksOf } from "../cluster/trustees.ts";
import { keepAliveAgent, post, requestTo } from "../load/post.ts";
import { DECIDED } from "../load/surge.ts";
import type { DilatedCluster } from "./dilated-cluster.ts";

export interface Offered {
  /** A question's name, or else the id. */
  readonly name: string;
  /** A question's id is that of its first attempt. */
  readonly txId: string;
  /** The id's key in the contract. */
  readonly key: string;
  /** A hash, in decimal. */
  readonly value: string;
  readonly dueMs: number;
  /** How many nodes have answered that their vote is recorded, or that the question is stored. */
  recorded: number;
  /** When t nodes had recorded their votes, or one node showed the question's decision. */
  consensusMs: number;
}

/** A node's answer to one request. */
interface Taken {
  /** For each value, whether its vote is recorded, or its question is stored. */
  readonly isRecorded: readonly boolean[];
  readonly retryMs: number;
}

/** A client gathers its votes for this long, and sends them together. */
const GATHER_MS = 100;
export const BATCH_MAX = 250;
/** The pause before a repeat if the answer has no Retry-After. */
const RETRY_MS = 1_000;

/** One client for each node. All give the same values, on time, however far the cluster is behind. */
export class Clients {
  readonly offered: Offered[] = [];
  /** Values that had to be sent again. */
  refusals = 0;
  readonly #dilated: DilatedCluster;
  readonly #asks: boolean;
  readonly #agent = keepAliveAgent();
  #isStopped = false;

  /** @param options.questions gives values for questions, in place of plain votes */
  constructor(dilated: DilatedCluster, { questions = false } = {}) {
    this.#dilated = dilated;
    this.#asks = questions;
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
      for (const batch of chunksOf(due, BATCH_MAX)) {
        for (const node of this.#dilated.nodes) this.send(node, batch).catch(() => {});
        if (this.#asks) this.#awaitDecision(batch).catch(() => {});
      }
    }
    return this.offered.slice(first);
  }

  /** Sends one request. */
  async vote(node: LocalApp, ids: readonly Pick<Offered, "txId" | "value">[]): Promise<Taken> {
    const votes = ids.map(({ txId, value }) => ({ txId, value }));
    const { results = [], retryMs } = await this.#request(node, "/v1/votes/batch", { votes });
    return { isRecorded: results.map(({ outcome }) => outcome === "RECORDED"), retryMs };
  }

  /** Whether the last node calls the id's result final. */
  async isConfirmed({ name }: Offered): Promise<boolean> {
    const node = this.#dilated.nodes.at(-1);
    if (this.#asks)
      return (await this.#request(node, `/v1/questions/${name}`)).state === "answered";
    return (await this.#request(node, `/v1/transactions/${name}`)).status === "CONFIRMED";
  }

  stop(): void {
    this.#isStopped = true;
    this.#agent.destroy();
  }

  /** Makes so many new ids. */
  add(length: number, dueMs: number): readonly Offered[] {
    return Array.from({ length }, () => {
      const name = `id-${this.offered.length + 1}`;
      const txId = this.#asks ? `${name}:1` : name;
      const key = recordKey(this.#dilated.cluster.clusterId, txId);
      const value = String(BigInt(`0x${hash("sha256", name)}`));
      const id = { name, txId, key, value, dueMs, recorded: 0, consensusMs: Infinity };
      this.offered.push(id);
      return id;
    });
  }

  /** Repeats values after Retry-After, until the node has recorded them all. */
  async send(node: LocalApp, batch: readonly Offered[]): Promise<void> {
    for (let open = batch; !this.#isStopped;) {
      const { isRecorded, retryMs } = await (this.#asks
        ? this.#ask(node, open)
        : this.vote(node, open));
      for (const id of open.filter((_, i) => isRecorded[i]))
        if (++id.recorded === this.#dilated.cluster.threshold && !this.#asks)
          id.consensusMs = this.#dilated.nowMs();
      open = open.filter((_, i) => !isRecorded[i]);
      if (open.length === 0) return;
      this.refusals += open.length;
      await this.#dilated.sleep(retryMs);
    }
  }

  async #ask(node: LocalApp, ids: readonly Offered[]): Promise<Taken> {
    const questions = ids.map(({ name, value }) => ({ name, value }));
    const { results = [], retryMs } = await this.#request(node, "/v1/questions", { questions });
    return { isRecorded: results.map(({ state }) => state !== undefined), retryMs };
  }

  /** A request's last question stands for all of them, because waiting for each would load the node. */
  async #awaitDecision(batch: readonly Offered[]): Promise<void> {
    const path = `/v1/transactions/${batch.at(-1).txId}?wait=${DECIDED.join()}`;
    while (!DECIDED.includes((await this.#request(this.#dilated.nodes.at(-1), path)).status)) {
      if (this.#isStopped) return;
      await this.#dilated.sleep(GATHER_MS);
    }
    for (const id of batch) id.consensusMs = this.#dilated.nowMs();
  }

  /** Posts the body, or reads if there is none. @returns the answer if it is a success, and `retryMs` */
  async #request(node: LocalApp, path: string, sent?: object) {
    const options = { ...requestTo(node, path, this.#agent), method: sent ? "POST" : "GET" };
    const { status, body, retryAfterSeconds } = await post(
      options,
      sent ? JSON.stringify(sent) : "",
    );
    const retryMs = 1_000 * retryAfterSeconds || RETRY_MS;
    return { ...(status >= 200 && status < 300 && JSON.parse(body)), retryMs };
  }
}
