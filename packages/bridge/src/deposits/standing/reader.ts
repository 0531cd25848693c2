// Reads the facts from which `rules/stage.ts` decides a deposit's stage.

import type { EvmAddress } from "@quorate/core";
import { type AbortOptions, type BlockRef, ChainError, type Hex } from "@quorate/core/ports";
import { type AgreedChain, readAgreed, simulate } from "@quorate/evm";
import type { Adapter } from "../../chain/adapters/adapter.ts";
import { findAttestation } from "../../chain/adapters/recent-events.ts";
import { firstAttempts } from "../../chain/consumer/attempts.ts";
import { type ConsumerAt, encodePresentation } from "../../chain/consumer/consumer-state.ts";
import type { ObservedLog } from "../../chain/consumer/ids.ts";
import { GuardReader } from "../../chain/guard/guard-reader.ts";
import {
  type ConsumerState,
  type Facts,
  isAfterEnd,
  isExcluded,
  type LazyFacts,
  type Stage,
  stageOf,
} from "../rules/stage.ts";

/** What a caller knows of a deposit. */
export interface KnownDeposit {
  readonly key: Hex;
  readonly logHash: Hex;
  /** Without the event log, a guard's state takes more requests, and an adapter can't be asked. */
  readonly log: ObservedLog | null;
  /** Its block on the source chain. Null if the caller has checked that the route includes it. */
  readonly block: number | null;
  /** The voting attempts under which to look for it in the recorder. */
  readonly attempts: readonly number[];
  /** The attempt under which an earlier read found it in the recorder. */
  readonly recordedAttempt?: number | null;
  /**
   * Whether an earlier read found it displaced. Without a guard, the evidence fades: the recorder
   * may get the deposit's own hash later, and an adapter's event grows too old to find.
   */
  readonly wasDisplaced?: boolean;
}

export interface DepositStanding {
  readonly stage: Stage;
  /** When the delay of the deposit's hold ends. Null without a hold. */
  readonly heldUntilMs: number | null;
  /** The voting attempt under which the recorder has the deposit's hash. It is read only once. */
  readonly findAttempt: () => Promise<number | null>;
}

export interface Approvals {
  readonly required: number;
  readonly approvedBy: readonly Hex[];
}

/** `unknown` means that the endpoints have failed, or that the consumer's function is not known. */
export type SimulatedPayment =
  { readonly kind: "passes" | "unknown" } | { readonly kind: "refused"; readonly reason: string };

export interface ReaderParameters extends AbortOptions {
  /** The consumer's chain, with the caller's quorum. */
  readonly chain: AgreedChain;
  readonly head: BlockRef;
  /** The consumer at `head`. */
  readonly consumer: ConsumerAt;
  readonly adapter: Adapter | null;
  readonly endBlock?: number | undefined;
  /**
   * Whether to search an adapter's events whenever its state no longer shows what it attested. That
   * can take dozens of requests, so by default they are searched only if a forgery is recorded.
   */
  readonly searchesEvents?: boolean;
}

interface StateAndHold {
  readonly state: ConsumerState;
  /** In seconds since the Unix epoch. */
  readonly heldUntil: number | null;
}

/** The minimum number of voting attempts that are searched for a forgery. They fit in one call. */
const DISPLACEMENT_ATTEMPTS = 32;
const attemptsOfForgery = ({ attempts }: KnownDeposit): number[] => [
  ...new Set([...attempts, ...firstAttempts(DISPLACEMENT_ATTEMPTS)]),
];
/** Anyone may submit a deposit for payment, so the simulation needs no real account. */
const SIMULATED_SENDER: Hex = "0x000000000000000000000000000000000000dead";

/**
 * Reads the state of deposits at one block of the consumer's chain. State that all deposits share
 * is read only once. Each method may reject with a ChainError.
 */
export class StandingReader {
  readonly #parameters: ReaderParameters;
  readonly #consumer: ConsumerAt;
  readonly #at: AbortOptions & { readonly block: number };
  #approvalsRequired: Promise<number | null> | undefined;
  #guardians: Promise<readonly Hex[]> | undefined;

  constructor(parameters: ReaderParameters) {
    const { consumer, head, signal } = parameters;
    this.#parameters = parameters;
    this.#consumer = consumer;
    this.#at = { block: Number(head.number), ...(signal && { signal }) };
  }

  async standingOf(deposit: KnownDeposit): Promise<DepositStanding> {
    let attempt: Promise<number | null> | undefined;
    const findAttempt = (): Promise<number | null> => (attempt ??= this.#findAttempt(deposit));
    const read: { [Name in keyof LazyFacts]: () => Promise<LazyFacts[Name]> } = {
      isPaused: async () => (await this.#consumer.terms()).isPaused,
      isRecorded: async () => (await findAttempt()) !== null,
      isAttested: () => this.#isAttested(deposit),
      hasOnlyOtherRecords: async () => {
        if (deposit.wasDisplaced) return await this.#hasOtherRecord(deposit);
        if ((deposit.recordedAttempt ?? (await findAttempt())) !== null) return false;
        return await this.#consumer.hasOnlyOtherRecords(deposit, attemptsOfForgery(deposit));
      },
    };
    const { state, heldUntil } = await this.#readState(deposit);
    const isRepeatable = this.#parameters.adapter?.isRepeatable ?? false;
    let facts: Facts = { state, isExcluded: this.#isExcluded(deposit), isRepeatable };
    let stage = stageOf(facts);
    while (typeof stage !== "string") {
      facts = { ...facts, [stage.needs]: await read[stage.needs]() };
      stage = stageOf(facts);
    }
    return { stage, heldUntilMs: heldUntil === null ? null : 1_000 * heldUntil, findAttempt };
  }

  /** How many guardians must approve a hold. Null unless the consumer is an approval guard. */
  async approvalsRequired(): Promise<number | null> {
    if (!this.#consumer.facts.isGuard) return null;
    this.#approvalsRequired ??= this.#readGuard((guard, block) => guard.approvalsRequired(block));
    return await this.#approvalsRequired;
  }

  /** The approvals of a held deposit. Null unless the consumer is an approval guard. */
  async approvalsOf(logHash: Hex): Promise<Approvals | null> {
    const required = await this.approvalsRequired();
    if (required === null) return null;
    const approvedBy = await this.#readGuard((guard, block) => guard.approversOf(logHash, block));
    return { required, approvedBy };
  }

  /** The hash of the deposit that the guard's owner has settled under a key, or null. */
  async settledHashOf(key: Hex): Promise<Hex | null> {
    if ((await this.approvalsRequired()) === null) return null;
    return await this.#readGuard((guard, block) => guard.settledHashOf(key, block));
  }

  guardians(): Promise<readonly Hex[]> {
    this.#guardians ??= this.#readGuard((guard, block) => guard.guardianAddresses(block));
    return this.#guardians;
  }

  /**
   * Simulates a deposit's payment on the newest block, for display. A chain error gives `unknown`,
   * so that a hostile recipient can't fail the reads of other deposits.
   * @param call `function` defaults to a guard's. Other consumers' function names are not known
   */
  async simulatePayment(
    log: ObservedLog,
    attempt: number,
    call: { readonly function?: string | undefined; readonly gasMax?: bigint | undefined } = {},
  ): Promise<SimulatedPayment> {
    const { isGuard, route } = this.#consumer.facts;
    const name = call.function ?? (isGuard ? "present" : null);
    if (name === null) return { kind: "unknown" };
    try {
      const simulation = await simulate(
        this.#parameters.chain.pool,
        { to: route.consumer as EvmAddress, data: encodePresentation(name, log, attempt) },
        { from: SIMULATED_SENDER, gasMax: call.gasMax },
        this.#at,
      );
      return simulation.kind === "refused" ? simulation : { kind: "passes" };
    } catch (error) {
      if (error instanceof ChainError) return { kind: "unknown" };
      throw error;
    }
  }

  #isExcluded({ block }: KnownDeposit): boolean {
    if (block === null) return false;
    const { firstSourceBlock } = this.#consumer.facts;
    return isExcluded(block, firstSourceBlock) || isAfterEnd(block, this.#parameters.endBlock);
  }

  async #readState(deposit: KnownDeposit): Promise<StateAndHold> {
    const consumer = this.#consumer;
    if (!consumer.facts.isGuard) {
      const isSpent = await consumer.isSpent(deposit.key);
      if (isSpent === null) return { state: "silent", heldUntil: null };
      return { state: isSpent ? "spent" : "open", heldUntil: null };
    }
    const { log } = deposit;
    const state = await (log === null
      ? this.#guardStateByIds(deposit)
      : consumer.guardStateOf(log));
    if (state !== null) return state;
    const message = "the guard does not answer: an endpoint may be behind";
    throw new ChainError("NO_CONTRACT", message, { retryable: true });
  }

  /** Gives the result of the guard's `stateOf`, which takes the whole event log, from other views. */
  async #guardStateByIds({ key, logHash }: KnownDeposit): Promise<StateAndHold | null> {
    const isSpent = await this.#consumer.isSpent(key);
    if (isSpent === null) return null;
    if (isSpent) {
      const isPaid =
        (await this.#readGuard((guard, block) => guard.paidHashOf(key, block))) === logHash ||
        (await this.settledHashOf(key)) === logHash;
      return { state: isPaid ? "paid" : "displaced", heldUntil: null };
    }
    const hold = await this.#readGuard((guard, block) => guard.holdOf(logHash, block));
    if (hold === null) return { state: "open", heldUntil: null };
    const isMatured = this.#parameters.head.timestampSeconds >= hold.until;
    return { state: isMatured ? "matured" : "held", heldUntil: hold.until };
  }

  async #findAttempt(deposit: KnownDeposit): Promise<number | null> {
    const { recordedAttempt = null, attempts } = deposit;
    const consumer = this.#consumer;
    const confirmed =
      recordedAttempt === null ? null : await consumer.findAttempt(deposit, [recordedAttempt]);
    return confirmed ?? (await consumer.findAttempt(deposit, attempts));
  }

  #hasOtherRecord(deposit: KnownDeposit): Promise<boolean> {
    return this.#consumer.hasOtherRecord(deposit, attemptsOfForgery(deposit));
  }

  async #isAttested(deposit: KnownDeposit): Promise<boolean | null> {
    const { key, log, wasDisplaced = false } = deposit;
    const { chain, adapter, searchesEvents = false } = this.#parameters;
    if (adapter === null || log === null) return null;
    const isAttested = await adapter.hasAttested(log, this.#at);
    if (isAttested !== null || wasDisplaced) return isAttested;
    if (!searchesEvents && !(await this.#hasOtherRecord(deposit))) return null;
    const wanted = { address: this.#consumer.facts.route.consumer, key, messageId: null };
    const attestation = await findAttestation(chain, wanted, this.#at);
    return attestation && attestation.messageId === adapter.messageIdOf(log);
  }

  #readGuard<T>(read: (guard: GuardReader, block: number) => Promise<T>): Promise<T> {
    const { consumer } = this.#consumer.facts.route;
    return readAgreed(
      this.#parameters.chain.pool,
      "guard's state",
      (rpc) => read(new GuardReader(consumer, rpc), this.#at.block),
      this.#at,
    );
  }
}
