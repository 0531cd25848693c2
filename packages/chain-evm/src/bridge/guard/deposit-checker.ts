// Explains why a deposit is not paid yet. The result is only displayed: no vote, payment or pause
// depends on it.

import type { EvmAddress } from "@quorate/core";
import { type AbortOptions, ChainError, type Clock } from "@quorate/ports";
import { encodeFunctionData, numberToHex, parseAbi } from "viem";
import type { AgreedChain } from "../../calls/agreed-chain.ts";
import { simulate } from "../../calls/simulate.ts";
import { firstAttempts } from "../consumer/attempts.ts";
import {
  ConsumerAt,
  ConsumerError,
  type ConsumerFacts,
  encodePresentation,
  readConsumerFacts,
} from "../consumer/consumer-state.ts";
import { attemptIdOf, type Hex, type ObservedLog, type Route } from "../consumer/ids.ts";
import { resultsOf } from "../consumer/results.ts";
import type { AssetUnit } from "./assets.ts";
import { ConsumerHistory } from "./consumer-history.ts";

export interface DepositToCheck {
  readonly key: Hex;
  readonly logHash: Hex;
  /** The attempt that the trustees last voted on. */
  readonly attempt: number;
  /** The deposit's event log. If null, the payment cannot be simulated. */
  readonly log: ObservedLog | null;
  readonly to: Hex | null;
  /**
   * True if the deposit has been payable for a long time while a later one was submitted, which
   * shows that a relay is running.
   */
  readonly isOvertaken: boolean;
}

export interface DepositFinding {
  /**
   * - `voting`: the recorder does not have its hash.
   * - `payable`: it only needs a relay.
   * - `unapproved`: its hold's delay has passed, but it lacks approvals.
   * - `skipped`: relays pay later deposits, so its recipient probably fails only in a real transaction.
   * - `displaced`: a different deposit was paid or settled under its key.
   * - `untracked`: the consumer does not say what it has paid.
   */
  readonly stage:
    | "voting"
    | "payable"
    | "held"
    | "unapproved"
    | "paused"
    | "reverts"
    | "skipped"
    | "displaced"
    | "paid"
    | "untracked";
  /** The voting attempt under which the recorder has the deposit's hash. */
  readonly attempt?: number;
  /** When the deposit's hold ends. */
  readonly untilMs?: number;
  readonly reason?: string;
  readonly approvals?: {
    readonly given: number;
    readonly required: number;
    readonly missing: readonly Hex[];
  };
}

export interface DepositCheck {
  readonly deposits: readonly DepositToCheck[];
  /**
   * If given, the result for a guard includes the units of its assets with an allowance and of
   * these assets, up to `ASSETS_MAX` in total.
   */
  readonly assets?: readonly Hex[] | undefined;
}

interface GuardAsset extends AssetUnit {
  readonly asset: Hex;
  /**
   * The decimals of an amount in a source event. They differ from the asset's decimals if the guard
   * converts amounts.
   */
  readonly logDecimals: number | null;
}

export interface CheckedDeposits {
  /** One for each deposit, in order. */
  readonly findings: readonly DepositFinding[];
  readonly assets: readonly GuardAsset[];
}

const VIEWS = parseAbi([
  "function isSpent(bytes32 key) view returns (bool)",
  "function sourceDecimals() view returns (uint8)",
]);
/** 10^77 is the largest power of ten in 256 bits. */
const DECIMALS_MAX = 77n;
/** Anyone may submit a deposit for payment, so the simulation needs no real account. */
const SIMULATED_SENDER = "0x000000000000000000000000000000000000dead";
const ASSETS_MAX = 16;
/** An address that turned out not to be a consumer is not read again for this many ms. */
const REFUSAL_KEPT_MS = 600_000;

/** Reads the stages of one route's deposits. */
export class DepositChecker {
  readonly #chain: AgreedChain;
  readonly #route: Route & { readonly topic: Hex };
  readonly #clock: Clock;
  #facts: ConsumerFacts | null = null;
  #refusedMs = Number.NEGATIVE_INFINITY;

  constructor(chain: AgreedChain, route: Route & { readonly topic: Hex }, clock: Clock) {
    this.#chain = chain;
    this.#route = route;
    this.#clock = clock;
  }

  /** @throws Error if the endpoints fail */
  async check({ deposits, assets }: DepositCheck, options: AbortOptions): Promise<CheckedDeposits> {
    const untracked = {
      findings: deposits.map(() => ({ stage: "untracked" }) as const),
      assets: [],
    };
    if (this.#clock.monotonicMs() - this.#refusedMs < REFUSAL_KEPT_MS) return untracked;
    const chain = this.#chain;
    const { number } = await chain.head(options);
    try {
      const read = chain.contractReader(options);
      this.#facts ??= await readConsumerFacts(read, this.#route, this.#route.topic, number);
    } catch (error) {
      if (!(error instanceof ConsumerError)) throw error;
      this.#refusedMs = this.#clock.monotonicMs();
      return untracked;
    }
    const snapshot = new Snapshot(chain, this.#facts, number, this.#clock.nowMs(), options);
    const findings: DepositFinding[] = [];
    // Check one deposit at a time, so that these reads never overload an endpoint that a watch
    // needs.
    for (const deposit of deposits) findings.push(await snapshot.examine(deposit));
    return { findings, assets: assets === undefined ? [] : await snapshot.readAssets(assets) };
  }
}

/** A consumer at one block. State that all deposits share is read only once. */
class Snapshot {
  readonly #chain: AgreedChain;
  readonly #consumer: ConsumerAt;
  readonly #history: ConsumerHistory;
  readonly #block: number;
  readonly #nowMs: number;
  readonly #options: AbortOptions;
  #required: Promise<number | null> | undefined;
  #guardians: Promise<Hex[]> | undefined;

  constructor(
    chain: AgreedChain,
    facts: ConsumerFacts,
    block: bigint,
    nowMs: number,
    options: AbortOptions,
  ) {
    this.#chain = chain;
    this.#consumer = new ConsumerAt(chain.contractReader(options), facts, block);
    this.#block = Number(block);
    this.#history = new ConsumerHistory(chain, facts.route.consumer, this.#block, options);
    this.#nowMs = nowMs;
    this.#options = options;
  }

  async examine(deposit: DepositToCheck): Promise<DepositFinding> {
    const spent = await this.#readSpending(deposit);
    if (spent !== null) return { stage: spent };
    const attempt = await this.#findAttempt(deposit);
    if (attempt === undefined) return { stage: "voting" };
    const hold = await this.#readHold(deposit);
    const known = { attempt, ...hold };
    if ((await this.#consumer.terms()).isPaused) return { stage: "paused", attempt };
    if (hold !== null && this.#nowMs < hold.untilMs) return { stage: "held", ...known };
    const outcome = await this.#simulate(deposit, attempt);
    // Missing approvals matter only if the simulation fails, because the guard pays an unapproved
    // hold that fits its rate limit.
    const lacksApprovals = hold?.approvals && hold.approvals.given < hold.approvals.required;
    if (lacksApprovals && outcome !== "passes") return { stage: "unapproved", ...known };
    if (typeof outcome === "string") {
      const isSkipped = deposit.isOvertaken && (await this.#mayFailOnChain(deposit, outcome));
      return { stage: isSkipped ? "skipped" : "payable", ...known };
    }
    // The hold's delay may have ended by the local clock, but not yet by the chain's.
    if (outcome.reason.includes("StillHeld(")) return { stage: "held", ...known };
    return { stage: "reverts", reason: outcome.reason, ...known };
  }

  async readAssets(named: readonly Hex[]): Promise<CheckedDeposits["assets"]> {
    if (!this.#consumer.facts.isGuard) return [];
    const allowed = (await this.#history.guard.allowances(this.#block)).map(({ asset }) => asset);
    const declared = await this.#readWord(
      encodeFunctionData({ abi: VIEWS, functionName: "sourceDecimals" }),
    );
    const sourceDecimals = declared === null || declared > DECIMALS_MAX ? null : Number(declared);
    const assets: GuardAsset[] = [];
    for (const asset of [...new Set([...allowed, ...named])].slice(0, ASSETS_MAX)) {
      const unit = await this.#history.unitOf(asset).catch((error: unknown) => {
        // Tolerate a failure for an asset that the guard has no rate limit for. A depositor may
        // have chosen a contract whose view functions fail.
        if (allowed.includes(asset) || !(error instanceof ChainError)) throw error;
        return { decimals: null, symbol: null };
      });
      assets.push({ asset, ...unit, logDecimals: sourceDecimals ?? unit.decimals });
    }
    return assets;
  }

  async #readSpending({
    key,
    logHash,
  }: DepositToCheck): Promise<"paid" | "displaced" | "untracked" | null> {
    const { guard } = this.#history;
    const data = encodeFunctionData({ abi: VIEWS, functionName: "isSpent", args: [key] });
    const answer = await this.#readWord(data);
    const { isGuard } = this.#consumer.facts;
    if (answer === null && !isGuard) return "untracked";
    if (answer === null) throw new Error("the guard does not answer: an endpoint may be behind");
    if (answer === 0n) return null;
    if (!isGuard) return "paid";
    const spentOn =
      (await guard.paidHashOf(key, this.#block)) ?? (await guard.settledHashOf(key, this.#block));
    return spentOn === logHash ? "paid" : "displaced";
  }

  /** Null if the consumer lacks the view function. */
  async #readWord(data: Hex): Promise<bigint | null> {
    const read = this.#chain.contractReader(this.#options);
    const answer = await read({ to: this.#history.guard.address, data }, numberToHex(this.#block));
    return answer === "0x" ? null : BigInt(answer);
  }

  async #findAttempt({ key, logHash, attempt }: DepositToCheck): Promise<number | undefined> {
    const read = this.#chain.contractReader(this.#options);
    const rpc = { request: ({ params }: { params: Parameters<typeof read> }) => read(...params) };
    const attempts = [...new Set([attempt, ...firstAttempts(4)])];
    const ids = attempts.map((one) => attemptIdOf(key, one));
    const cluster = { ...(await this.#consumer.terms()), rpc };
    const results = await resultsOf(cluster, ids, BigInt(this.#block));
    return attempts[results.indexOf(BigInt(logHash))];
  }

  async #readHold({
    logHash,
  }: DepositToCheck): Promise<(Pick<DepositFinding, "approvals"> & { untilMs: number }) | null> {
    const { guard } = this.#history;
    const hold = this.#consumer.facts.isGuard ? await guard.holdOf(logHash, this.#block) : null;
    if (hold === null) return null;
    const untilMs = 1_000 * hold.until;
    this.#required ??= guard.approvalsRequired(this.#block);
    const required = await this.#required;
    if (required === null) return { untilMs };
    this.#guardians ??= guard.guardianAddresses(this.#block);
    const guardians = await this.#guardians;
    const approvers = await guard.approversOf(logHash, this.#block);
    const missing = guardians.filter((guardian) => !approvers.includes(guardian));
    return { untilMs, approvals: { given: approvers.length, required, missing } };
  }

  /**
   * Simulates the payment. That works only for a guard, because other consumers' function names are
   * unknown. A chain error gives `unknown`, so that a hostile recipient can't stop the other
   * checks.
   */
  async #simulate(
    { log }: DepositToCheck,
    attempt: number,
  ): Promise<"passes" | "unknown" | { readonly reason: string }> {
    const { isGuard, route } = this.#consumer.facts;
    if (log === null || !isGuard) return "unknown";
    const to = route.consumer as EvmAddress;
    const call = { to, data: encodePresentation("present", log, attempt) };
    try {
      const result = await simulate(
        this.#chain.pool,
        call,
        { from: SIMULATED_SENDER },
        this.#options,
      );
      return result.kind === "refused" ? result : "passes";
    } catch (error) {
      if (error instanceof ChainError) return "unknown";
      throw error;
    }
  }

  /**
   * Whether the real payment might revert. After a successful simulation, that is assumed only if
   * the recipient is a contract or is unknown.
   */
  async #mayFailOnChain({ to }: DepositToCheck, simulation: string): Promise<boolean> {
    return simulation !== "passes" || to === null || (await this.#history.hasCode(to));
  }
}
