import { setTimeout as sleep } from "node:timers/promises";
import type { Ballot } from "./open-load.ts";
import { keepAliveAgent, post, requestTo } from "./post.ts";

export const SURGE_VALUE = "7";
export const BATCH = 250;
/** The statuses of an id that has its t votes. */
export const DECIDED = ["THRESHOLD_REACHED", "SUBMITTED", "CONFIRMED"];
/** Batches under way that keep a cluster busy. */
const CLOSED_LOOP_BATCHES = 4;
/** A steady client sends what it has gathered this often. */
const PACE_MS = 100;
const POLL_MS = 50;
/** Under `press`, the source holds back while this many ids lack an answer. */
const UNANSWERED_MAX = 6_000;
const REQUEST_TIMEOUT_MS = 60_000;

interface Result {
  readonly outcome?: "RECORDED" | "PENDING";
  readonly parked?: boolean;
  /** A question's state. */
  readonly state?: string;
  readonly error?: { readonly code: string };
}

/**
 * More transactions than a cluster carries, in batches. Each trustee's client obeys Retry-After.
 * A transaction that every node has refused is withdrawn: else the load would never end.
 */
export class Surge {
  /** Transactions on which some node has taken a vote. */
  readonly taken = new Set<string>();
  /** By `txId/nodeId`, the value that its node called RECORDED. */
  readonly accepted = new Map<string, string>();
  /** Errors that an overloaded node must not give, and requests that failed. */
  readonly faults = new Set<string>();
  /** Answers of PENDING: a vote was taken, and not recorded within ten seconds. It is repeated. */
  pending = 0;
  /** By transaction, `performance.now()` when it was due. A question's is its first attempt. */
  readonly dueMs = new Map<string, number>();
  offered = 0;
  /** Votes or questions in all requests to all nodes, including repeats. */
  sent = 0;
  #hasEnded = false;
  readonly #parks: boolean;
  readonly #asks: boolean;
  readonly #awaitsDecisions: boolean;
  readonly #prefix: string;
  readonly #ballots: readonly Ballot[];
  readonly #signal: AbortSignal;
  readonly #agent = keepAliveAgent();
  readonly #batches: Promise<unknown>[] = [];

  /**
   * @param options.parks asks for parking. A parked vote counts as taken
   * @param options.asks sends questions in place of votes. A stored one counts as accepted
   * @param options.awaitsDecisions a batch of questions ends only when every node shows its decision
   */
  constructor(
    ballots: readonly Ballot[],
    signal: AbortSignal,
    { parks = false, asks = false, awaitsDecisions = false, prefix = "surge" } = {},
  ) {
    this.#parks = parks;
    this.#asks = asks;
    this.#awaitsDecisions = asks && awaitsDecisions;
    this.#prefix = prefix;
    this.#ballots = ballots;
    this.#signal = signal;
  }

  /** A closed loop: the next batch follows when one is answered. @param mustWait holds it back */
  async saturate(ms: number, mustWait = () => false): Promise<void> {
    const untilMs = performance.now() + ms;
    const worker = async (): Promise<void> => {
      while (performance.now() < untilMs) await (mustWait() ? sleep(POLL_MS) : this.#offer(true));
    };
    await Promise.all(Array.from({ length: CLOSED_LOOP_BATCHES }, worker));
  }

  /** An open loop. Resolves with the last offer; `answered` waits for the rest. */
  async flood(perSecond: number, ms: number): Promise<void> {
    const startedMs = performance.now();
    for (let dueMs = 0; dueMs < ms; dueMs += (1_000 * BATCH) / perSecond) {
      const leftMs = startedMs + dueMs - performance.now();
      if (leftMs > 0) await sleep(leftMs, undefined, { signal: this.#signal });
      this.#batches.push(this.#offer(false));
    }
    this.#hasEnded = true;
  }

  /** An open loop at a rate that the cluster should carry. Nothing is withdrawn. */
  async pace(perSecond: number, ms: number, isSwamped: () => boolean): Promise<void> {
    const startedMs = performance.now();
    const before = this.offered;
    for (let dueMs = PACE_MS; dueMs <= ms; dueMs += PACE_MS) {
      if (isSwamped())
        throw new Error(
          `the cluster does not keep up with ${perSecond} ids a second, and was given up after ${Math.round(dueMs / 1_000)} s: choose a lower --rate`,
        );
      const leftMs = startedMs + dueMs - performance.now();
      if (leftMs > 0) await sleep(leftMs, undefined, { signal: this.#signal });
      const due = Math.floor((perSecond * dueMs) / 1_000) - (this.offered - before);
      if (due > 0) this.#batches.push(this.#offer(true, Math.min(due, BATCH), startedMs + dueMs));
    }
    await this.answered();
  }

  /**
   * An open loop at any rate. Nothing is withdrawn.
   * @param options.batch the size of a request
   * @param options.mustWait holds it back
   */
  async press(perSecond: number, ms: number, { batch = 10, mustWait = () => false } = {}) {
    const startedMs = performance.now();
    let unanswered = 0;
    for (let dueMs = 0; dueMs < ms; dueMs += (1_000 * batch) / perSecond) {
      const leftMs = startedMs + dueMs - performance.now();
      if (leftMs > 0) await sleep(leftMs, undefined, { signal: this.#signal });
      if (unanswered >= UNANSWERED_MAX || mustWait()) continue;
      unanswered += batch;
      const offer = this.#offer(true, batch, startedMs + dueMs);
      this.#batches.push(offer.then(() => (unanswered -= batch)));
    }
    await this.answered();
  }

  async answered(): Promise<void> {
    await Promise.all(this.#batches);
  }

  /** @param insists whether nothing is withdrawn */
  async #offer(insists: boolean, size = BATCH, dueMs = performance.now()): Promise<void> {
    const live = new Set(Array.from({ length: size }, () => `${this.#prefix}-${this.offered++}`));
    for (const txId of live) this.dueMs.set(this.#asks ? `${txId}:1` : txId, dueMs);
    let asking = 0;
    const unheard = new Set(this.#ballots);
    const client = async (ballot: Ballot): Promise<void> => {
      for (let left = [...live]; left.length > 0 && !this.#signal.aborted;) {
        asking++;
        const { again, pauseMs } = await this.#ask(ballot, left);
        unheard.delete(ballot);
        if (--asking === 0 && !insists)
          for (const txId of live) if (!this.taken.has(txId)) live.delete(txId);
        if (again.length > 0) await sleep(pauseMs);
        // No retry may open an id that all have refused, or any after the end. The other answers tell which ones are open.
        const isOver = () => this.#hasEnded || (unheard.size === 0 && !insists);
        const isUnsure = () => asking > 0 && again.some((txId) => !this.taken.has(txId));
        while (isOver() && isUnsure()) await sleep(POLL_MS);
        left = again.filter((txId) => live.has(txId));
      }
      if (this.#awaitsDecisions) await this.#untilDecided(ballot, `${[...live].at(-1)}:1`);
    };
    await Promise.all(this.#ballots.map(client));
  }

  /** A batch's last question stands for all of them, because waiting for each would load the node. */
  async #untilDecided(ballot: Ballot, txId: string): Promise<void> {
    const path = `/v1/transactions/${txId}?wait=${DECIDED.join()}`;
    const options = { ...requestTo(ballot, path, this.#agent), method: "GET" };
    while (!this.#signal.aborted) {
      const { status, body } = await post(options, "");
      if (status === 200 && DECIDED.includes(JSON.parse(body).status)) return;
      await sleep(PACE_MS);
    }
  }

  async #ask(ballot: Ballot, txIds: readonly string[]) {
    const { name } = ballot;
    this.sent += txIds.length;
    try {
      const options = {
        ...requestTo(ballot, this.#asks ? "/v1/questions" : "/v1/votes/batch", this.#agent),
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      };
      if (this.#parks) Object.assign(options.headers!, { prefer: "respond-async" });
      const sent = this.#asks
        ? { questions: txIds.map((name) => ({ name, value: SURGE_VALUE })) }
        : { votes: txIds.map((txId) => ({ txId, value: SURGE_VALUE })) };
      const answer = await post(options, JSON.stringify(sent));
      if (answer.status === 0) throw new Error(answer.body);
      const body = JSON.parse(answer.body) as Result & { readonly results?: readonly Result[] };
      const pauseMs = 1_000 * (answer.retryAfterSeconds || 0);
      const again = txIds.filter((txId, i) => {
        const { outcome: told, parked, state, error } = body.results?.[i] ?? body;
        // A vote on an aborted transaction is recorded too.
        const outcome = error?.code === "TX_ABORTED" || state !== undefined ? "RECORDED" : told;
        if (error?.code !== "OVERLOADED") this.taken.add(txId);
        else if (pauseMs === 0) throw new Error("OVERLOADED has no Retry-After");
        if (outcome === "RECORDED") this.accepted.set(`${txId}/${name}`, SURGE_VALUE);
        else if (outcome === "PENDING") this.pending += parked ? 0 : 1;
        else if (error?.code !== "OVERLOADED")
          this.faults.add(`${name} answered ${outcome ?? error?.code}`);
        return outcome !== "RECORDED";
      });
      return { again, pauseMs: Math.max(pauseMs, 1_000) };
    } catch (error) {
      this.faults.add(`a request to ${name} failed: ${String(error)}`);
      for (const txId of txIds) this.taken.add(txId);
      return { again: txIds, pauseMs: 1_000 };
    }
  }
}
