import { gather, type LogEndpoint, type SourceLog } from "@quorate/chain-evm/source";
import type { Clock, Hex } from "@quorate/ports";
import { Doubt, messageOf } from "../errors.ts";
import type { Health } from "../health.ts";
import { OBSERVER_LIMITS } from "../limits.ts";
import type { ObserverCounters } from "../metrics.ts";

/** Consecutive final blocks, as enough endpoints report them. */
export interface Range {
  /** Its last block, with that block's hash and time. */
  readonly block: number;
  readonly hash: Hex;
  readonly timeMs: number;
  /** The hash of the block before the range. Null before block 0. */
  readonly parentHash: Hex | null;
  readonly logs: readonly SourceLog[];
}

interface Answer<T> {
  readonly endpoint: LogEndpoint;
  readonly value: T;
}

export interface AgreedSourceDependencies {
  readonly clock: Clock;
  readonly health: Health;
  readonly counters: ObserverCounters;
}

/** The source chain as a quorum of its endpoints reports it. Each read rejects with Doubt without one. */
export class AgreedSource {
  readonly #endpoints: readonly LogEndpoint[];
  readonly #quorum: number;
  readonly #deps: AgreedSourceDependencies;
  /** Each endpoint's own final block. It is not asked about later blocks. */
  #finals: readonly Answer<number>[] = [];
  /** For each endpoint that is behind: the final block that it has yet to reach, and since when. */
  readonly #behind = new Map<LogEndpoint, { readonly block: number; readonly sinceMs: number }>();
  #previousFinal = -1;
  /** The last range, if it did not pass: too few endpoints served it, or they disputed it. */
  #failed: { readonly from: number; readonly to: number; isDisputed: boolean } | null = null;

  /** @param quorum more than half of the endpoints */
  constructor(
    endpoints: readonly LogEndpoint[],
    quorum: number,
    dependencies: AgreedSourceDependencies,
  ) {
    this.#endpoints = endpoints;
    this.#quorum = quorum;
    this.#deps = dependencies;
  }

  /** The newest block that a quorum calls final. */
  async finalBlock(signal: AbortSignal): Promise<number> {
    this.#finals = await this.#ask(
      this.#endpoints,
      (one, options) => one.finalBlock(options),
      signal,
      (sofar) => this.#canSpareSlowEndpoints(sofar.map(({ value }) => value)),
    );
    const final = this.#reachedByQuorum(this.#finals.map(({ value }) => value));
    this.#previousFinal = final;
    this.#blameStuck(final);
    return final;
  }

  /** Reads from a block on, as far as the providers' limits allow. @param last at most the latest `finalBlock` */
  async read(from: number, last: number, signal: AbortSignal): Promise<Range> {
    const to = this.#endOfRange(from, last);
    this.#failed = { from, to, isDisputed: false };
    const answers = await this.#ask(
      this.#finals.filter(({ value }) => value >= to).map(({ endpoint }) => endpoint),
      (endpoint, options) => readRange(endpoint, from, to, options),
      signal,
      (sofar) => largestGroup(sofar).length >= this.#quorum,
    );
    this.#failed = { from, to, isDisputed: true };
    const agreeing = largestGroup(answers);
    const range = agreeing[0]?.value;
    if (range === undefined || agreeing.length < this.#quorum) {
      const told = answers.map(
        ({ endpoint, value }) => `${this.#nameOf(endpoint)} has ${summaryOf(value)}`,
      );
      throw new Doubt(`the endpoints disagree on blocks ${from} to ${to}: ${told.join("; ")}`);
    }
    const majority = agreeing.map(({ endpoint }) => endpoint);
    for (const { endpoint, value } of answers.filter((answer) => !agreeing.includes(answer))) {
      await this.#ruleOutOmission(from, range, value.logs, majority, signal);
      this.#blame(endpoint, "contradicted", `it contradicts the others on blocks ${from} to ${to}`);
    }
    for (const endpoint of majority) this.#deps.health.report(this.#nameOf(endpoint), null);
    this.#failed = null;
    return range;
  }

  /** An endpoint that has stopped following the chain fails no request, since it is asked for no range. */
  #blameStuck(final: number): void {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const { endpoint, value } of this.#finals) {
      const behind = this.#behind.get(endpoint) ?? { block: final, sinceMs: nowMs };
      if (value >= behind.block) {
        this.#behind.delete(endpoint);
        continue;
      }
      this.#behind.set(endpoint, behind);
      if (nowMs - behind.sinceMs >= OBSERVER_LIMITS.endpointBehindMsMax)
        this.#blame(endpoint, "failed", `its final block is ${value}, and the others' is ${final}`);
    }
  }

  /** False while the quick endpoints make no progress, because one of them may be stuck or wrong. */
  #canSpareSlowEndpoints(finals: readonly number[]): boolean {
    if (finals.length < this.#quorum || this.#failed !== null) return false;
    const final = this.#reachedByQuorum(finals);
    return final > this.#previousFinal || final === Math.max(...finals);
  }

  /**
   * A failed range is halved. After a dispute, the blocks before its cause then pass. After an
   * outage, an endpoint that lags or has a low limit can stand in. Halving stops at what all can
   * serve, since narrower ranges would make a rate limit worse.
   */
  #endOfRange(from: number, last: number): number {
    if (this.#failed?.from === from) {
      const half = Math.floor((from + this.#failed.to) / 2);
      const reaches = this.#finals
        .filter(({ value }) => value >= from)
        .map(({ endpoint, value }) => Math.min(value, from + endpoint.rangeBlocks - 1));
      const servedByAll = Math.min(this.#failed.to, ...reaches);
      return Math.min(last, this.#failed.isDisputed ? half : Math.max(half, servedByAll));
    }
    const blocks = this.#reachedByQuorum(this.#finals.map(({ endpoint }) => endpoint.rangeBlocks));
    return Math.min(last, from + blocks - 1);
  }

  /**
   * A log that only a minority reports is invented, or else omitted by the majority, whose providers
   * may share a client and its bug. The majority's own receipts tell which.
   */
  async #ruleOutOmission(
    from: number,
    range: Range,
    dissent: readonly SourceLog[],
    majority: readonly LogEndpoint[],
    signal: AbortSignal,
  ): Promise<void> {
    const agreed = Map.groupBy(range.logs, (log) => log.transactionHash);
    const countOf = (hash: Hex): number => agreed.get(hash)?.length ?? 0;
    const disputed = [...Map.groupBy(dissent, (log) => log.transactionHash)]
      .filter(([hash, logs]) => logs.length > countOf(hash))
      .slice(0, OBSERVER_LIMITS.receiptsMax);
    for (const [hash] of disputed) {
      const receipts = await this.#ask(
        majority,
        (one, options) => one.logsOfTransaction(hash, options),
        signal,
      );
      for (const { endpoint, value } of receipts) {
        const inRange = value.filter(({ block }) => block >= from && block <= range.block);
        if (inRange.length > countOf(hash))
          throw new Doubt(
            `${this.#nameOf(endpoint)} omits a log that its own receipt of ${hash} has`,
          );
      }
    }
  }

  /** The answers of at least a quorum. Once there are enough, the others get a short grace. */
  async #ask<T>(
    endpoints: readonly LogEndpoint[],
    question: (endpoint: LogEndpoint, options: { readonly signal: AbortSignal }) => Promise<T>,
    signal: AbortSignal,
    isEnough = (answers: readonly Answer<T>[]): boolean => answers.length >= this.#quorum,
  ): Promise<readonly Answer<T>[]> {
    const late = new AbortController();
    const options = { signal: AbortSignal.any([signal, late.signal]) };
    const failures: string[] = [];
    const asked = endpoints.map(async (endpoint): Promise<Answer<T>[]> => {
      try {
        return [{ endpoint, value: await question(endpoint, options) }];
      } catch (error) {
        failures.push(`${this.#nameOf(endpoint)}: ${messageOf(error)}`);
        if (!signal.aborted) this.#blame(endpoint, "failed", messageOf(error));
        return [];
      }
    });
    const rule = {
      enough: (sofar: readonly Answer<T>[][]): boolean => isEnough(sofar.flat()),
      graceMs: OBSERVER_LIMITS.endpointGraceMs,
    };
    const answers = (await gather(asked, rule, this.#deps.clock)).flat();
    late.abort(new Error("it is slower than the others"));
    signal.throwIfAborted();
    if (answers.length >= this.#quorum) return answers;
    throw new Doubt(
      `${answers.length} of the ${this.#quorum} needed endpoints answer: ${failures.join("; ")}`,
    );
  }

  #blame(endpoint: LogEndpoint, kind: "failed" | "contradicted", problem: string): void {
    this.#deps.counters.endpointFaults.inc({ kind });
    this.#deps.health.report(this.#nameOf(endpoint), problem);
  }

  #reachedByQuorum(figures: readonly number[]): number {
    return Math.min(...figures.toSorted((a, b) => b - a).slice(0, this.#quorum));
  }

  #nameOf(endpoint: LogEndpoint): string {
    return `endpoint ${this.#endpoints.indexOf(endpoint) + 1} (${endpoint.label})`;
  }
}

async function readRange(
  endpoint: LogEndpoint,
  from: number,
  to: number,
  options: { readonly signal: AbortSignal },
): Promise<Range> {
  // The last block comes first and the parent last. So a reorg between these requests shows as a
  // changed parent, in this range or in the next.
  const { hash, timestampSeconds } = await endpoint.block(to, options);
  const logs = await endpoint.logs(from, to, options);
  const parentHash = from === 0 ? null : (await endpoint.block(from - 1, options)).hash;
  return { block: to, hash, timeMs: 1_000 * Number(timestampSeconds), parentHash, logs };
}

function largestGroup(answers: readonly Answer<Range>[]): readonly Answer<Range>[] {
  const groups = [...Map.groupBy(answers, ({ value }) => JSON.stringify(value)).values()];
  return groups.toSorted((a, b) => b.length - a.length)[0] ?? [];
}

const summaryOf = ({ logs, hash }: Range): string =>
  `${logs.length} logs up to block hash ${hash.slice(0, 10)}`;
