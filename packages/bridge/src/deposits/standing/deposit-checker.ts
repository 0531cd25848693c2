// Explains to the observer's tracker why a deposit is not paid yet. The result is only displayed:
// no vote, payment or pause depends on it.

import {
  type AbortOptions,
  type BlockRef,
  ChainError,
  type Clock,
  type Hex,
} from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import type { Adapter } from "../../chain/adapters/adapter.ts";
import { openAdapter } from "../../chain/adapters/open-adapter.ts";
import { callView, contractAt } from "../../chain/adapters/views.ts";
import { firstAttempts } from "../../chain/consumer/attempts.ts";
import {
  ConsumerAt,
  ConsumerError,
  type ConsumerFacts,
  readConsumerFacts,
} from "../../chain/consumer/consumer-state.ts";
import type { ObservedLog, Route } from "../../chain/consumer/ids.ts";
import { type AssetUnit, UNKNOWN_UNIT } from "../../chain/guard/assets.ts";
import { ConsumerHistory } from "../../chain/guard/consumer-history.ts";
import { type SimulatedPayment, StandingReader } from "./reader.ts";

export interface DepositToCheck {
  readonly key: Hex;
  readonly logHash: Hex;
  /** The attempt that the trustees last voted on. */
  readonly attempt: number;
  /** The deposit's event log. If null, the payment cannot be simulated. */
  readonly log: ObservedLog | null;
  readonly to: Hex | null;
  /** True if the deposit has been payable for a long time, and a later one was submitted. */
  readonly isOvertaken: boolean;
  /** True if the last check found the deposit displaced. */
  readonly wasDisplaced?: boolean;
}

export interface DepositFinding {
  /**
   * The tracker's names for the stages of `rules/stage.ts`, refined by a simulation.
   * - `voting`: the recorder does not have its hash.
   * - `payable`: it only needs a relay.
   * - `unapproved`: its hold's delay has passed, but it lacks approvals.
   * - `reverts`: the simulation of its payment reverts.
   * - `skipped`: it is payable, a later deposit was submitted first, and its recipient may be a
   *   contract that fails only in a real transaction.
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

/** How many of the first voting attempts are searched, besides the one last voted on. */
const ATTEMPTS = 4;
/** 10^77 is the largest power of ten in 256 bits. */
const DECIMALS_MAX = 77n;
const ASSETS_MAX = 16;
/** An address that turned out not to be a consumer is not read again for this many ms. */
const REFUSAL_KEPT_MS = 600_000;

/** Reads the stages of one route's deposits. */
export class DepositChecker {
  readonly #chain: AgreedChain;
  readonly #route: Route & { readonly topic: Hex };
  readonly #clock: Clock;
  #facts: ConsumerFacts | null = null;
  #adapter: Adapter | null = null;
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
    const route = this.#route;
    const head = await chain.head(options);
    const read = chain.contractReader(options);
    try {
      this.#facts ??= await readConsumerFacts(read, route, route.topic, head.number);
    } catch (error) {
      if (!(error instanceof ConsumerError)) throw error;
      this.#refusedMs = this.#clock.monotonicMs();
      return untracked;
    }
    const consumer = new ConsumerAt(read, this.#facts, head.number);
    if (deposits.length > 0 && !this.#facts.isGuard)
      this.#adapter ??= await openAdapter(chain, route, route.topic, options);
    const reader = new StandingReader({
      ...options,
      chain,
      head,
      consumer,
      adapter: this.#adapter,
    });
    const history = new ConsumerHistory(chain, route.consumer, Number(head.number), options);
    const findings: DepositFinding[] = [];
    // Check one deposit at a time, so that these reads never overload an endpoint that a watch
    // needs.
    for (const deposit of deposits) findings.push(await this.#examine(deposit, reader, history));
    if (assets === undefined || !this.#facts.isGuard) return { findings, assets: [] };
    return { findings, assets: await this.#readAssets(assets, history, head, options) };
  }

  async #examine(
    deposit: DepositToCheck,
    reader: StandingReader,
    history: ConsumerHistory,
  ): Promise<DepositFinding> {
    const { log, logHash, to } = deposit;
    const attempts = [...new Set([deposit.attempt, ...firstAttempts(ATTEMPTS)])];
    const standing = await reader.standingOf({ ...deposit, attempts, block: null });
    const { stage, heldUntilMs } = standing;
    if (stage === "paid" || stage === "displaced" || stage === "untracked") return { stage };
    const attempt = await standing.findAttempt();
    if (attempt === null) return { stage: "voting" };
    if (stage === "paused") return { stage, attempt };
    const hold = heldUntilMs === null ? null : await holdOf(logHash, heldUntilMs, reader);
    const known = { attempt, ...hold };
    // On a chain without empty blocks, the head's time may never reach the end of the delay. So the
    // payment is simulated once the local clock has reached it.
    if (stage === "held" && this.#clock.nowMs() < (heldUntilMs ?? 0)) return { stage, ...known };
    const outcome: SimulatedPayment =
      log === null ? { kind: "unknown" } : await reader.simulatePayment(log, attempt);
    // Missing approvals matter only if the simulation fails, because the guard pays an unapproved
    // hold that fits its rate limit.
    const lacksApprovals = hold?.approvals && hold.approvals.given < hold.approvals.required;
    if (lacksApprovals && outcome.kind !== "passes") return { stage: "unapproved", ...known };
    if (outcome.kind === "refused")
      return outcome.reason.includes("StillHeld(")
        ? { stage: "held", ...known }
        : { stage: "reverts", reason: outcome.reason, ...known };
    if (!deposit.isOvertaken) return { stage: "payable", ...known };
    const mayFailOnChain = outcome.kind === "unknown" || to === null || (await history.hasCode(to));
    return { stage: mayFailOnChain ? "skipped" : "payable", ...known };
  }

  async #readAssets(
    named: readonly Hex[],
    history: ConsumerHistory,
    head: BlockRef,
    options: AbortOptions,
  ): Promise<readonly GuardAsset[]> {
    const block = Number(head.number);
    const allowed = (await history.guard.allowances(block)).map(({ asset }) => asset);
    const guard = contractAt(this.#chain, this.#route.consumer, { ...options, block });
    const [declared = null] = await callView(guard, "sourceDecimals()");
    const sourceDecimals = declared === null || declared > DECIMALS_MAX ? null : Number(declared);
    const assets: GuardAsset[] = [];
    for (const asset of [...new Set([...allowed, ...named])].slice(0, ASSETS_MAX)) {
      const unit = await history.unitOf(asset).catch((error: unknown) => {
        // Tolerate a failure for an asset that the guard has no rate limit for. A depositor may
        // have chosen a contract whose view functions fail.
        if (allowed.includes(asset) || !(error instanceof ChainError)) throw error;
        return UNKNOWN_UNIT;
      });
      assets.push({ asset, ...unit, logDecimals: sourceDecimals ?? unit.decimals });
    }
    return assets;
  }
}

async function holdOf(
  logHash: Hex,
  untilMs: number,
  reader: StandingReader,
): Promise<Pick<DepositFinding, "untilMs" | "approvals">> {
  const approvals = await reader.approvalsOf(logHash);
  if (approvals === null) return { untilMs };
  const { required, approvedBy } = approvals;
  const missing = (await reader.guardians()).filter((guardian) => !approvedBy.includes(guardian));
  return { untilMs, approvals: { given: approvedBy.length, required, missing } };
}
