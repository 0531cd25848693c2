import {
  type ArgumentFilter,
  ENDPOINT_GRACE_MS,
  type SourceHeader,
} from "@quorate/chain-evm/internal";
import type { LogEndpoint, SourceLog } from "@quorate/chain-evm/source";
import type { Clock, Hex } from "@quorate/ports";
import { Doubt } from "../errors.ts";
import { SCAN_LIMITS } from "../limits.ts";
import { FinalitySpread } from "./finality-spread.ts";
import { type Findings, type Lead, leadsOf } from "./lead.ts";
import { type Answer, openPanel, type Panel, type PanelDependencies } from "./panel.ts";
import { logsOf, type Ruling, verifyBlock } from "./receipts.ts";

/** Consecutive final blocks. */
interface Bounds {
  /** The last block, with its hash and time. */
  readonly block: number;
  readonly hash: Hex;
  readonly timeMs: number;
  /** The hash of the block before the first. Null before block 0. */
  readonly parentHash: Hex | null;
}

/** Blocks on which a quorum agrees, with each transaction that any endpoint lists in them. */
export interface Survey extends Bounds {
  readonly leads: readonly Lead[];
}

/** Blocks with their logs, as the receipts of a quorum have them. */
export interface Range extends Bounds {
  readonly logs: readonly SourceLog[];
}

interface Listing extends Findings {
  readonly bounds: Bounds;
}

export type AgreedSourceDependencies = PanelDependencies;

/** Whom a read asks: the endpoints that answered the last poll in time, or also the slow ones. */
export type Audience = "prompt" | "all";

/** The source chain as a quorum of its endpoints reports it. Each read rejects with Doubt without one. */
export class AgreedSource {
  readonly panel: Panel;
  readonly spread: FinalitySpread;
  /** Only a transaction with a log that it keeps is a lead. Its verdict has all logs of the event. */
  readonly filter?: ArgumentFilter | undefined;
  readonly #clock: Clock;
  /** Each endpoint's own final block. It is not asked about later blocks. */
  #finals: readonly Answer<number>[] = [];
  /** For each endpoint that is behind: the final block that it has yet to reach, and since when. */
  readonly #behind = new Map<LogEndpoint, { readonly block: number; readonly sinceMs: number }>();
  /** Those that did not list the last range for which they were asked. */
  readonly #unheard = new Set<LogEndpoint>();
  #previousFinal = -1;
  /** The last range, if it did not pass: too few endpoints served it, or they disputed it. */
  #failed: { readonly from: number; readonly to: number; isDisputed: boolean } | null = null;

  /** @param quorum more than half of the endpoints @param filter the endpoints' */
  constructor(
    endpoints: readonly LogEndpoint[],
    quorum: number,
    dependencies: AgreedSourceDependencies,
    filter?: ArgumentFilter,
  ) {
    this.filter = filter;
    this.panel = openPanel(endpoints, quorum, dependencies);
    this.spread = new FinalitySpread(dependencies.clock);
    this.#clock = dependencies.clock;
  }

  /** The newest block that a quorum calls final. */
  async finalBlock(signal: AbortSignal): Promise<number> {
    this.#finals = await this.panel.ask<number>(
      this.panel.endpoints,
      {
        put: (endpoint, options) => endpoint.finalBlock(options),
        isEnough: (sofar) => this.#canSpareSlowEndpoints(sofar.map(({ value }) => value)),
      },
      signal,
    );
    const final = this.#reachedByQuorum(this.#finals.map(({ value }) => value));
    this.#previousFinal = final;
    this.spread.note(this.#finals);
    this.#blameStuck(final);
    return final;
  }

  /** The endpoints that may be asked about a block: none of them has denied that it is final. */
  endpointsAt(block: number, audience: Audience): readonly LogEndpoint[] {
    return this.panel.endpoints.filter((endpoint) => {
      const final = this.#finals.find((answer) => answer.endpoint === endpoint);
      return final === undefined ? audience === "all" : final.value >= block;
    });
  }

  /** Finds the leads from a block on, as far as the providers' limits allow. @param last at most the latest `finalBlock` */
  async survey(
    { from, last }: { readonly from: number; readonly last: number },
    audience: Audience,
    signal: AbortSignal,
  ): Promise<Survey> {
    const { panel } = this;
    const to = this.#endOfRange(from, last);
    const mayBePruned = this.#previousFinal - from >= SCAN_LIMITS.unprunedBlocks;
    const asked = this.endpointsAt(to, audience);
    const agreeingOf = (answers: readonly Answer<Listing>[]): readonly Answer<Listing>[] =>
      panel.agreeing(answers, ({ bounds }) => bounds);
    // The slowest endpoint may be the only one with a log. One that keeps missing its turn must not
    // delay each range, and is heard in the second reading.
    const isPatient = audience === "all" || !asked.some((one) => this.#unheard.has(one));
    this.#failed = { from, to, isDisputed: false };
    const answers = await panel.ask<Listing>(
      asked,
      {
        put: (endpoint, options) => list(endpoint, { from, to, mayBePruned }, options),
        isEnough: (sofar) => agreeingOf(sofar).length > 0,
        graceMs: isPatient ? SCAN_LIMITS.listingGraceMs : ENDPOINT_GRACE_MS,
      },
      signal,
    );
    for (const endpoint of asked) this.#unheard.add(endpoint);
    for (const { endpoint } of answers) this.#unheard.delete(endpoint);
    this.#failed = { from, to, isDisputed: true };
    const agreeing = agreeingOf(answers);
    const bounds = agreeing[0]?.value.bounds;
    if (bounds === undefined) {
      const told = answers.map(
        ({ endpoint, value }) => `${panel.nameOf(endpoint)} has ${summaryOf(value.bounds)}`,
      );
      throw new Doubt(`the endpoints disagree on blocks ${from} to ${to}: ${told.join("; ")}`);
    }
    for (const answer of answers) {
      const problem = `it contradicts the others on blocks ${from} to ${to}`;
      if (agreeing.includes(answer)) panel.clear(answer.endpoint);
      else panel.blame(answer.endpoint, "contradicted", problem);
    }
    this.#failed = null;
    const listed = answers.map(({ endpoint, value }) => [panel.nameOf(endpoint), value] as const);
    return { ...bounds, leads: leadsOf(new Map(listed)) };
  }

  /** Reads the receipts of leads in final blocks, all at once. Doubt is a verdict here, and no error. */
  async verify(
    leads: readonly Lead[],
    audience: Audience,
    signal: AbortSignal,
  ): Promise<readonly Ruling[]> {
    const blocks = Array.from(
      Map.groupBy(leads, ({ block }) => block),
      ([block, own]) =>
        verifyBlock(
          this.panel,
          this.endpointsAt(block, audience),
          { block, leads: own, filter: this.filter },
          signal,
        ),
    );
    return (await Promise.all(blocks)).flat();
  }

  /**
   * Surveys and verifies a range, for a reader that stores nothing. One transaction in doubt fails it.
   * @param last at most the latest `finalBlock`
   */
  async read(from: number, last: number, signal: AbortSignal): Promise<Range> {
    const { leads, ...bounds } = await this.survey({ from, last }, "prompt", signal);
    const found = new Map<Hex, readonly SourceLog[]>();
    for (let at = 0; at < leads.length; at += SCAN_LIMITS.leadsAtOnce) {
      const page = leads
        .slice(at, at + SCAN_LIMITS.leadsAtOnce)
        .filter(({ transactionHash }) => !found.has(transactionHash));
      let rulings = await this.verify(page, "prompt", signal);
      const open = rulings.filter(({ verdict }) => verdict.kind === "doubt");
      const again = await this.verify(
        open.map(({ lead }) => lead),
        "all",
        signal,
      );
      rulings = [...rulings.filter((ruling) => !open.includes(ruling)), ...again];
      for (const { lead, verdict } of rulings) {
        if (verdict.kind === "doubt") throw new Doubt(describeDoubt(lead, verdict.problem));
        if (verdict.kind === "included") found.set(lead.transactionHash, logsOf(verdict));
      }
    }
    return { ...bounds, logs: [...found.values()].flat().sort((a, b) => a.block - b.block) };
  }

  /** An endpoint that has stopped following the chain fails no request, since it is asked for no range. */
  #blameStuck(final: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const { endpoint, value } of this.#finals) {
      const behind = this.#behind.get(endpoint) ?? { block: final, sinceMs: nowMs };
      if (value >= behind.block) {
        this.#behind.delete(endpoint);
        continue;
      }
      this.#behind.set(endpoint, behind);
      const problem = `its final block is ${value}, and the others' is ${final}`;
      if (nowMs - behind.sinceMs >= SCAN_LIMITS.endpointBehindMsMax)
        this.panel.blame(endpoint, "failed", problem);
    }
  }

  /** False while the quick endpoints make no progress, because one of them may be stuck or wrong. */
  #canSpareSlowEndpoints(finals: readonly number[]): boolean {
    if (finals.length < this.panel.quorum || this.#failed !== null) return false;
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

  #reachedByQuorum(figures: readonly number[]): number {
    return Math.min(...figures.toSorted((a, b) => b - a).slice(0, this.panel.quorum));
  }
}

export const describeDoubt = ({ transactionHash, block }: Lead, problem: string): string =>
  `no quorum has the same receipt of ${transactionHash} in block ${block}: ${problem}`;

async function list(
  endpoint: LogEndpoint,
  range: { readonly from: number; readonly to: number; readonly mayBePruned: boolean },
  options: { readonly signal: AbortSignal },
): Promise<Listing> {
  // The last block comes first and the parent last. So a reorg between these requests shows as a
  // changed parent, in this range or in the next.
  const { from, to } = range;
  const last = await endpoint.header(to, options);
  // As leads, the transactions of a block that can't be listed are read one by one, and hold up no other.
  const unlisted = new Map<number, readonly Hex[]>();
  const onUnlisted = unlisted.set.bind(unlisted);
  const logs = await endpoint.logs(from, to, { ...options, keepsUnreadable: true, onUnlisted });
  const parent = from === 0 ? null : await endpoint.header(from - 1, options);
  if (range.mayBePruned)
    await requireReceipts(endpoint, parent?.transactions?.length ? parent : last, options);
  const { hash, timeMs } = last;
  return { bounds: { block: to, hash, timeMs, parentHash: parent?.hash ?? null }, logs, unlisted };
}

/** Some clients list no logs for pruned blocks, without an error. They prune the oldest blocks first. */
async function requireReceipts(
  endpoint: LogEndpoint,
  { block, transactions }: SourceHeader,
  options: { readonly signal: AbortSignal },
): Promise<void> {
  const first = transactions?.[0];
  if (first === undefined) return;
  if ((await endpoint.receipt(first, options).catch(() => null)) !== null) return;
  if ((await endpoint.blockReceipts(block, options)).length > 0) return;
  options.signal.throwIfAborted();
  throw new Error(
    `it serves no receipts of block ${block}, so it may have pruned the logs too. Use an endpoint that keeps them from source.startBlock on`,
  );
}

const summaryOf = ({ hash, parentHash }: Bounds): string =>
  `block hashes ${parentHash?.slice(0, 10) ?? "none"} to ${hash.slice(0, 10)}`;
