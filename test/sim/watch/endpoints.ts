// One watch's endpoints of both chains: the provider model, with outages, rate limits and lies.

import type { SeededRandom, SimClock } from "@quorate/testkit";
import {
  inflictFaults,
  Provider,
  type RawLog,
  word,
} from "../../../packages/bridge/src/deposits/testing/entry.ts";
import { ROUTE } from "../../../packages/bridge/src/observer/testing/stage.ts";
import { claimOn } from "../../../packages/bridge/src/observer/testing/watch-stage.ts";
import { type Chains, INVENTED, UNPAID } from "./chains.ts";
import { falsify } from "./falsify.ts";
import {
  type ChainName,
  isWithin,
  type Lie,
  type Outage,
  type Plan,
  type Slowness,
  type WatchPlan,
} from "./plan.ts";
import { BLOCK_GAS, MARKET, PAUSE } from "./pool.ts";

const hex = (figure: bigint | number): string => `0x${figure.toString(16)}`;
const refuse = (words: string): never => {
  throw new Error(words);
};

interface Endpoint {
  readonly chain: ChainName;
  readonly provider: Provider;
  readonly outages: readonly Outage[];
  readonly lie: Lie | null;
  readonly slowness: Slowness | null;
  isThieves: boolean;
  /** The block at which it stands in a stall. */
  stalledAt: number | null;
  /** The second of its last request, and how many it has served in it. */
  rate: { second: number; served: number };
}

export interface Setting {
  readonly plan: Plan;
  readonly chains: Chains;
  readonly clock: SimClock;
  readonly random: SeededRandom;
}

export class Endpoints {
  /** The provider model's faults that were drawn. */
  readonly faults: readonly string[] = [];
  /** The fields that its lie has falsified so far. */
  readonly falsified = new Set<string>();
  /** How many requests the watch has sent. */
  calls = 0;
  readonly #setting: Setting;
  readonly #own: WatchPlan;
  readonly #guardian: { readonly address: string; readonly balance: bigint };
  readonly #byUrl = new Map<string, Endpoint>();
  readonly #startMs: number;

  constructor(setting: Setting, own: WatchPlan, guardian: { address: string; balance: bigint }) {
    const { chains, clock, random } = setting;
    this.#setting = setting;
    this.#own = own;
    this.#guardian = guardian;
    this.#startMs = clock.monotonicMs();
    for (const chain of ["source", "destination"] as const)
      for (let place = 0; place < own.endpoints[chain]; place++) {
        const provider = chain === "source" ? this.#sourceProvider() : this.#guardProvider();
        const outages = own.outages.filter(
          (one) => one.chain === chain && place >= own.endpoints[chain] - one.endpoints,
        );
        const rate = { second: 0, served: 0 };
        const lie = own.lie?.chain === chain && place === 0 ? own.lie : null;
        const isLast = place === own.endpoints[chain] - 1;
        const slowness = own.slowness?.chain === chain && isLast ? own.slowness : null;
        const endpoint = {
          chain,
          provider,
          outages,
          lie,
          slowness,
          rate,
          isThieves: false,
          stalledAt: null,
        };
        // Nothing connects to these: `post` takes each request in the process.
        this.#byUrl.set(`http://127.0.0.1:${1 + this.#byUrl.size}/`, endpoint);
      }
    if (!own.isFaulty) return;
    // Receipts that a quorum forges can't be told from true ones, and the model forges at one endpoint.
    const ofThree = (chain: ChainName, logs: readonly RawLog[]): string[] =>
      own.endpoints[chain] < 3
        ? []
        : inflictFaults(
            random,
            logs,
            this.#of(chain).map(({ provider }) => provider),
          ).map((name) => `${chain}: ${name}`);
    this.faults = [...ofThree("source", chains.deposits), ...ofThree("destination", [])];
  }

  urlsOf(chain: ChainName): string[] {
    return [...this.#byUrl].filter(([, one]) => one.chain === chain).map(([url]) => url);
  }

  /** What keeps a quorum of this chain's endpoints from telling the truth at present. Null if nothing does. */
  lossOfQuorum(chain: ChainName): "down" | "stalled" | "lies" | null {
    const all = this.#of(chain);
    const lacksQuorum = (isOut: (endpoint: Endpoint) => boolean): boolean =>
      2 * all.filter((one) => !isOut(one)).length <= all.length;
    const kinds = (endpoint: Endpoint) => this.#outagesOf(endpoint).map(({ kind }) => kind);
    if (lacksQuorum((one) => kinds(one).some((kind) => kind !== "stall"))) return "down";
    if (lacksQuorum((one) => kinds(one).length > 0)) return "stalled";
    return lacksQuorum((one) => kinds(one).length > 0 || this.#isLying(one)) ? "lies" : null;
  }

  /** Whether a sound endpoint of the guard's chain has a block that the stalled ones lack. */
  showsStall(): boolean {
    const { final } = this.#setting.chains.guard.chain;
    const all = this.#of("destination");
    const isSound = (one: Endpoint): boolean =>
      !this.#isLying(one) && this.#outagesOf(one).length === 0;
    const lacksNewest = (one: Endpoint): boolean => (one.stalledAt ?? final) < final;
    return all.some(isSound) && 2 * all.filter(lacksNewest).length >= all.length;
  }

  /** Each lies as it suits the theft, but only where two honest endpoints are configured beside it. */
  handToThieves(): void {
    const { guard } = this.#setting.chains;
    for (const chain of ["source", "destination"] as const) {
      const [endpoint, , third] = this.#of(chain);
      if (endpoint === undefined || third === undefined) continue;
      endpoint.isThieves = true;
      const { provider } = endpoint;
      provider.finalAhead = 1_000 * this.#setting.random.below(2);
      if (chain === "source") {
        invent(provider, INVENTED);
        continue;
      }
      provider.serve = () => [];
      // Among other things it says that the guard is paused.
      provider.serveCall = () => word(1);
      // A hold that never was must not cause a pause, nor delay one.
      if (this.#own.isFaulty) invent(provider, guard.eventOf("held", claimOn(INVENTED, 99), 2));
    }
  }

  readonly post = async (url: string, request: { body: string; signal: AbortSignal }) => {
    const { clock } = this.#setting;
    const endpoint = this.#byUrl.get(new URL(url).href) as Endpoint;
    const { provider, slowness, lie } = endpoint;
    this.calls++;
    const { id, method } = JSON.parse(request.body);
    const kinds = this.#outagesOf(endpoint).map(({ kind }) => kind);
    const slowMs = slowness !== null && (slowness.method ?? method) === method ? slowness.ms : 0;
    const delayMs = kinds.includes("silence") ? 60_000 : Math.max(slowMs, provider.delayMs(method));
    if (delayMs > 0) await clock.sleep(delayMs, request);
    const answer = (status: number, text: string) => ({
      status,
      location: null,
      body: [Buffer.from(text)],
    });
    if (kinds.includes("errors")) return answer(503, "service unavailable");
    if (kinds.includes("429") || this.#exceedsRate(endpoint))
      return answer(429, "too many requests");
    const text = this.#reply(endpoint, request.body, kinds.includes("stall"));
    if (lie === null || lie.method !== method || !isWithin(lie, this.#elapsedMs()))
      return answer(200, text);
    const truth = JSON.parse(text).result;
    if (truth === undefined) return answer(200, text);
    const { field, result } = falsify(truth, lie.choice, lie.distortion);
    this.falsified.add(field);
    return answer(200, JSON.stringify({ id, result }));
  };

  #reply(endpoint: Endpoint, body: string, isStalled: boolean): string {
    const { chains } = this.#setting;
    const { provider } = endpoint;
    const { id, method, params } = JSON.parse(body);
    const chain = endpoint.chain === "source" ? chains.source : chains.guard.chain;
    endpoint.stalledAt = isStalled ? (endpoint.stalledAt ?? chain.final) : null;
    try {
      const result = this.#answerItself(endpoint, method, params);
      if (result !== undefined) return JSON.stringify({ id, result });
    } catch (error) {
      const { message } = error as Error;
      return JSON.stringify({ id, error: { code: -32_000, message } });
    }
    const { finalAhead } = provider;
    if (endpoint.stalledAt !== null) provider.finalAhead = endpoint.stalledAt - chain.final;
    const text = provider.reply(body);
    provider.finalAhead = finalAhead;
    return text;
  }

  /** What the provider model lacks. Undefined for all other requests. */
  #answerItself(endpoint: Endpoint, method: string, params: readonly never[]): unknown {
    const { chains, plan } = this.#setting;
    const { address, balance } = this.#guardian;
    const [first, second] = params as readonly unknown[];
    if (endpoint.chain === "source") return undefined;
    const mayPause = (): boolean => !chains.guard.isPaused && chains.guard.isArmed(address);
    switch (method) {
      case "eth_syncing":
        return false;
      case "eth_gasPrice":
        return hex(MARKET.baseFee + MARKET.tip);
      case "eth_maxPriorityFeePerGas":
        return hex(MARKET.tip);
      case "eth_getBalance":
        return hex(endpoint.isThieves ? 0 : balance);
      case "eth_getTransactionCount":
        return hex(chains.pool.countOf(address, String(second)));
      case "eth_feeHistory":
        return {
          baseFeePerGas: [hex(MARKET.baseFee)],
          gasUsedRatio: [1],
          reward: [[hex(MARKET.tip)]],
        };
      case "eth_estimateGas": {
        const isPreempted = plan.pool === "a pause that is never mined";
        const passes =
          Object(first).data === PAUSE
            ? mayPause() && !isPreempted
            : !chains.guard.strangers.has(address);
        return passes && !endpoint.isThieves ? hex(50_000) : refuse("execution reverted");
      }
      case "eth_sendRawTransaction":
        if (endpoint.isThieves || endpoint.stalledAt !== null) return refuse("already known");
        return chains.pool.take(first as `0x${string}`, address, balance);
      case "eth_call":
        if (Object(first).data === PAUSE) return mayPause() ? "0x" : refuse("execution reverted");
        return Object(first).to === ROUTE.consumer ? undefined : "0x";
      default:
        return undefined;
    }
  }

  #sourceProvider(): Provider {
    const { plan, chains } = this.#setting;
    const provider = new Provider(chains.source);
    const failures = new Map<string, string>();
    if (plan.forgery === "a pruned transaction")
      failures.set(INVENTED.transactionHash, "old data not available due to pruning");
    if (plan.forgery === "an unreadable receipt")
      failures.set(INVENTED.transactionHash, "internal error");
    if (plan.forgery === "a receipt that is too large")
      failures.set(UNPAID.transactionHash, "response is too big");
    // A stranger's transaction in block 2, as the provider model numbers it.
    if (plan.source === "one unreadable old receipt")
      failures.set(word(1e12 + 2_000), "request timed out");
    provider.serveReceipt = (own, hash) =>
      failures.has(hash) ? refuse(failures.get(hash) ?? "") : own;
    if (plan.source === "one block that can't be listed")
      provider.serve = (logs) =>
        logs.some(({ blockNumber }) => blockNumber === 3)
          ? refuse("query returned more than 10000 results")
          : logs;
    return provider;
  }

  #guardProvider(): Provider {
    const { chains } = this.#setting;
    const { guard } = chains;
    const provider = new Provider(guard.chain);
    provider.serve = (logs) => logs.filter((log) => log.blockNumber <= chains.lastIndexedBlock);
    provider.chainId = ROUTE.destinationChainId;
    provider.serveCall = (data, block) => guard.view(data, Number.isNaN(block) ? Infinity : block);
    provider.serveBlock = (block) => ({
      ...block,
      baseFeePerGas: hex(MARKET.baseFee),
      gasLimit: hex(BLOCK_GAS),
    });
    provider.serveReceipt = (own, hash) => {
      if (own === null || own.blockNumber > guard.chain.final) return null;
      const hasReverted = guard.actions.some((one) => one.kind === "reverted" && one.sent === hash);
      return { ...own, gasUsed: 50_000, status: Number(!hasReverted) };
    };
    return provider;
  }

  #of(chain: ChainName): Endpoint[] {
    return [...this.#byUrl.values()].filter((one) => one.chain === chain);
  }

  #outagesOf({ outages }: Endpoint): readonly Outage[] {
    return outages.filter((outage) => isWithin(outage, this.#elapsedMs()));
  }

  #isLying({ isThieves, lie }: Endpoint): boolean {
    return isThieves || (lie !== null && isWithin(lie, this.#elapsedMs()));
  }

  #elapsedMs(): number {
    return this.#setting.clock.monotonicMs() - this.#startMs;
  }

  #exceedsRate(endpoint: Endpoint): boolean {
    const second = Math.floor(this.#setting.clock.monotonicMs() / 1_000);
    if (endpoint.rate.second !== second) endpoint.rate = { second, served: 0 };
    return ++endpoint.rate.served > (this.#own.rateMax ?? Infinity);
  }
}

/** It lists a log that its chain lacks, and has a receipt of it. */
function invent(provider: Provider, log: RawLog): void {
  const { serve, serveReceipt } = provider;
  const { transactionHash, blockNumber } = log;
  provider.serve = (logs, blocks) => [...(serve(logs, blocks) ?? []), log];
  provider.serveReceipt = (receipt, hash) =>
    hash === transactionHash
      ? { transactionHash, blockNumber, blockHash: word(blockNumber), logs: [log] }
      : serveReceipt(receipt, hash);
}
