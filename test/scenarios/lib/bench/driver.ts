import type { RequestOptions } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import type { Ballot } from "../load/open-load.ts";
import { keepAliveAgent, post, requestTo } from "../load/post.ts";

/** Half of what a node allows one token. Further requests wait here, and their latency counts. */
const CONNECTIONS_MAX = 500;
/** After a refusal without `Retry-After`, and after a broken connection. */
const RETRY_MS = 250;
const VALUE = "7";

/** A node's requests. The agent's own queue would still send them after the end of a measurement. */
interface Target {
  readonly name: string;
  readonly options: RequestOptions;
  /** Sent or waiting. */
  open: number;
  readonly waiting: (() => void)[];
}

/** When a transaction's votes were due, and when it was decided, by the monotonic clock. */
interface Timing {
  readonly dueMs: number;
  decidedMs: number | null;
  readonly onDecided: () => void;
}

/** Casts every trustee's vote on transactions, for one measurement. It shares the cores with the nodes, so it does little. */
export class Driver {
  readonly timings = new Map<string, Timing>();
  /** Votes that a node took, and votes that were sent again. */
  readonly votes = { cast: 0, retried: 0 };
  /** The first refusal that no retry would mend. */
  refusal: string | null = null;
  readonly #agent = keepAliveAgent();
  readonly #targets: readonly Target[];
  readonly #prefix: string;
  readonly #abandoned = new Set<string>();
  #stopped = false;

  constructor(nodes: readonly Ballot[], prefix: string) {
    this.#prefix = prefix;
    this.#targets = nodes.map((node) => {
      const options = requestTo(node, "/v1/votes", this.#agent);
      return { name: node.name, options, open: 0, waiting: [] };
    });
  }

  /** Closed loop: each lane offers its next batch when the last is answered and decided. */
  async saturate(seconds: number, batch: number, lanes: number): Promise<void> {
    const endMs = performance.now() + seconds * 1_000;
    const lane = async (): Promise<void> => {
      while (!this.#stopped && performance.now() < endMs)
        await this.#offer(batch, performance.now());
    };
    await Promise.all(Array.from({ length: lanes }, lane));
  }

  /** The same loop, for so many transactions. */
  async fill(count: number, batch: number, lanes: number): Promise<void> {
    const lane = async (): Promise<void> => {
      while (!this.#stopped && this.timings.size < count)
        await this.#offer(Math.min(batch, count - this.timings.size), performance.now());
    };
    await Promise.all(Array.from({ length: lanes }, lane));
  }

  /** Open loop: single transactions at a rate, whatever became of the earlier ones. */
  async pace(seconds: number, perSecond: number): Promise<void> {
    const startedMs = performance.now();
    const offers: Promise<unknown>[] = [];
    for (let i = 0; i < seconds * perSecond && !this.#stopped; i++) {
      const dueMs = startedMs + (i * 1_000) / perSecond;
      if (dueMs > performance.now()) await sleep(Math.ceil(dueMs - performance.now()));
      offers.push(this.#offer(1, dueMs));
    }
    await Promise.all(offers);
  }

  decided(txId: string): void {
    const timing = this.timings.get(txId);
    if (timing === undefined) return;
    timing.decidedMs ??= performance.now();
    timing.onDecided();
  }

  /** Sends no more votes to this node. */
  abandon(name: string): void {
    this.#abandoned.add(name);
  }

  /** Gives up what is open. A loop that waits for a decision then never resolves. */
  stop(): void {
    this.#stopped = true;
    for (const { waiting } of this.#targets) waiting.length = 0;
    this.#agent.destroy();
  }

  #offer(count: number, dueMs: number): Promise<unknown> {
    const txIds = Array.from(
      { length: count },
      (_, i) => `${this.#prefix}-${this.timings.size + i}`,
    );
    const decisions = txIds.map(
      (txId) =>
        new Promise<void>((onDecided) => {
          this.timings.set(txId, { dueMs, decidedMs: null, onDecided });
        }),
    );
    const votes = txIds.map((txId) => `{"txId":"${txId}","value":"${VALUE}"}`);
    return Promise.all([...decisions, ...this.#targets.map((node) => this.#cast(node, votes))]);
  }

  /** Hands votes to a node until it has taken or refused each. The same vote twice counts once. */
  async #cast(node: Target, votes: readonly string[]): Promise<void> {
    for (let open = votes; !this.#stopped && !this.#abandoned.has(node.name);) {
      if (node.open++ >= CONNECTIONS_MAX) await new Promise<void>((go) => node.waiting.push(go));
      if (this.#stopped) return;
      const answer = await (open.length === 1
        ? post(node.options, open.join())
        : post({ ...node.options, path: "/v1/votes/batch" }, `{"votes":[${open.join()}]}`));
      node.open--;
      node.waiting.shift()?.();
      if (this.#stopped) return;
      // A batch has a status for each vote, and is parsed only when one of them is a refusal.
      const isMixed = answer.status === 200 && answer.body.includes('"error"');
      const results: readonly { httpStatus: number; error?: { code: string } }[] = isMixed
        ? JSON.parse(answer.body).results
        : [];
      open = open.filter((_, i) => {
        const status = results[i]?.httpStatus ?? answer.status;
        if (status === 0 || status === 429 || status === 503) return true;
        // A vote on an aborted transaction is recorded too.
        const said = results[i]?.error?.code ?? answer.body;
        if (status < 300 || said.includes("TX_ABORTED")) this.votes.cast++;
        else this.refusal ??= `a node refused a vote: ${status} ${answer.body.slice(0, 300)}`;
        return false;
      });
      if (open.length === 0) return;
      this.votes.retried += open.length;
      await sleep(answer.retryAfterSeconds * 1_000 || RETRY_MS);
    }
  }
}
