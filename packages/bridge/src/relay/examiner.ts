import { assert } from "@quorate/core";
import {
  type AbortOptions,
  type BlockRef,
  ChainError,
  type Clock,
  type Hex,
} from "@quorate/core/ports";
import type { AgreedChain, Call, CallSender, Ending, ReadContract } from "@quorate/evm";
import type { RelaySettings } from "@quorate/platform/settings";
import type { Adapter } from "../chain/adapters/adapter.ts";
import {
  ConsumerAt,
  type ConsumerFacts,
  encodePresentation,
} from "../chain/consumer/consumer-state.ts";
import { logHashOf } from "../chain/consumer/ids.ts";
import { isExcluded } from "../deposits/rules/stage.ts";
import { type DepositStanding, StandingReader } from "../deposits/standing/reader.ts";
import type { Entry, Finding, Payment } from "./entry.ts";
import { RELAY_LIMITS } from "./limits.ts";
import { parkMsAfter } from "./schedule.ts";

export interface ExaminerDependencies {
  readonly chain: AgreedChain;
  readonly sender: CallSender;
  readonly clock: Clock;
  /** The voting attempts under which to look for a deposit in the recorder during this check. */
  readonly attemptsOf: (entry: Entry) => readonly number[];
  /**
   * Whether to submit a deposit again although the consumer has already processed it. Only a
   * repeatable LayerZero verifier (DVN) adapter accepts that.
   */
  readonly repeats?: boolean | undefined;
}

/** This relay's own transaction for a deposit, once a block has used its nonce. */
export interface Outcome {
  readonly payment: Payment;
  readonly ending: Ending;
}

/** A deposit, its state on the chain, and how this relay's last transaction for it ended. */
interface Look {
  readonly entry: Entry;
  readonly standing: DepositStanding;
  readonly outcome: Outcome | null;
}

/**
 * Decides what the relay does with each deposit, from its state at one block of the destination
 * chain. It sends and stores nothing.
 */
export class Examiner {
  readonly consumer: ConsumerAt;
  readonly #settings: RelaySettings;
  readonly #deps: ExaminerDependencies;
  readonly #reader: StandingReader;
  readonly #head: BlockRef;
  readonly #options: AbortOptions;
  readonly #hashes = new Map<bigint, Promise<Hex | null>>();
  #final: Promise<BlockRef | null> | undefined;

  constructor(
    settings: RelaySettings,
    at: {
      readonly facts: ConsumerFacts;
      readonly adapter: Adapter | null;
      readonly head: BlockRef;
    },
    dependencies: ExaminerDependencies,
    options: AbortOptions,
  ) {
    const { chain } = dependencies;
    const read = insistingOnAnswers(chain.contractReader(options));
    this.consumer = new ConsumerAt(read, at.facts, at.head.number);
    this.#settings = settings;
    this.#deps = dependencies;
    this.#reader = new StandingReader({ ...options, ...at, chain, consumer: this.consumer });
    this.#head = at.head;
    this.#options = options;
    this.#hashes.set(at.head.number, Promise.resolve(at.head.hash));
  }

  /**
   * @param outcome how this relay's transaction for the deposit ended, in this block or an earlier
   * one
   * @throws ChainError
   */
  async examine(entry: Entry, outcome: Outcome | null): Promise<Finding> {
    const { firstSourceBlock } = this.consumer.facts;
    if (isExcluded(entry.block, firstSourceBlock))
      return {
        stage: "excluded",
        detail: `the guard pays from source block ${firstSourceBlock} on`,
      };
    const paidAt = await this.#paidAt(entry);
    if (paidAt !== null && !(await this.#isFinal(paidAt))) return { stage: "paid" };
    const standing = await this.#reader.standingOf({
      ...entry,
      logHash: this.#logHashOf(entry),
      attempts: this.#deps.attemptsOf(entry),
      recordedAttempt: entry.attempt,
      wasDisplaced: entry.stage === "displaced",
    });
    const look = { entry, standing, outcome };
    const { stage } = standing;
    if (stage === "paid") return await this.#spent(look, paidAt);
    if (stage === "recorded") return await this.#unspent(look, false);
    if (stage === "held") return await this.#held(look);
    if (stage === "matured") return await this.#matured(look);
    assert(stage !== "untracked", "an empty answer of the consumer is an error");
    return { stage };
  }

  async #spent(look: Look, finalPaidAt: bigint | null): Promise<Finding> {
    const ending = look.outcome?.ending;
    const isMined = ending?.kind === "mined" && ending.receipt.status === "success";
    const isRepeatDue = this.#deps.repeats === true && !isMined && look.entry.stage !== "paid";
    return await (isRepeatDue ? this.#unspent(look, false) : this.#paid(finalPaidAt));
  }

  async #held(look: Look): Promise<Finding> {
    const untilMs = look.standing.heldUntilMs ?? 0;
    const held: Finding = { stage: "held", untilMs, detail: `until ${timeOf(untilMs)}` };
    // On a chain without empty blocks, the head's timestamp may never reach the end of the guard's
    // delay. So simulate the payment once the local clock has reached it.
    if (look.outcome !== null || this.#deps.clock.nowMs() < untilMs) return held;
    const finding = await this.#matured(look);
    return finding.stage === "refused" ? held : finding;
  }

  /**
   * Examines a held payment whose delay has passed. If it lacks approvals, an approval guard pays
   * it only within its rate limit (allowance), and the simulation shows whether it fits.
   */
  async #matured(look: Look): Promise<Finding> {
    const finding = await this.#unspent(look, true);
    const approvals = await this.#reader.approvalsOf(this.#logHashOf(look.entry));
    const missing = approvals === null ? 0 : approvals.required - approvals.approvedBy.length;
    if (missing <= 0) return finding;
    if (finding.payment !== undefined)
      return { ...finding, payment: { ...finding.payment, needsAllowance: true } };
    if (finding.stage !== "refused") return finding;
    const detail = `its delay has passed, and it needs the approval of ${missing} more of the guardians`;
    return { ...finding, stage: "held", awaitsApprovals: true, detail };
  }

  #logHashOf({ log }: Entry): Hex {
    return logHashOf(this.consumer.facts.route, log);
  }

  /**
   * Treats a payment as final once the block at which it was first seen is final. This avoids
   * reading an old block's state, which many endpoints have pruned.
   */
  async #paid(finalPaidAt: bigint | null): Promise<Finding> {
    const { number, hash } = this.#head;
    if (finalPaidAt !== null || (await this.#isFinal(number))) return { stage: "closed" };
    return { stage: "paid", changes: { paidAtBlock: Number(number), paidAtHash: hash } };
  }

  async #unspent({ entry, standing, outcome }: Look, isRelease: boolean): Promise<Finding> {
    const { sender, clock } = this.#deps;
    const { destination } = this.#settings;
    const { log, parkedUntilMs } = entry;
    const attempt = await standing.findAttempt();
    if (attempt === null) return { stage: "unrecorded" };
    // Treat our transaction as having had no effect only if the deposit's state is as it was when
    // we sent it. Another relay, a pause or a move would have changed that state.
    const fruitless = outcome?.payment.isRelease === isRelease ? outcome.ending : null;
    const failure = fruitless === null ? null : await this.#failureOf(fruitless, entry);
    const data = encodePresentation(destination.function ?? "present", log, attempt);
    const call = { to: destination.consumer, data };
    if (failure !== null) return await this.#failed(entry, call, failure, outcome);
    const changes = { attempt, losses: entry.losses + (fruitless?.kind === "lost" ? 1 : 0) };
    if (clock.nowMs() < parkedUntilMs) return { stage: "parked", changes, untilMs: parkedUntilMs };
    const simulation = await sender.simulate(call, this.#options);
    if (simulation.kind === "refused")
      return { stage: "refused", changes, detail: simulation.reason };
    if (simulation.kind === "preempted") return { stage: "recorded", changes };
    const { gasNeeded, gasLimit } = simulation;
    const payment = { data, gasNeeded, gasLimit, isRelease };
    return { stage: "recorded", changes, payment };
  }

  /**
   * Why our transaction left the deposit unpaid. Null if a reorg or an earlier relay process may be
   * the cause, which is not counted as a failure.
   */
  async #failureOf({ kind, receipt }: Ending, { losses }: Entry): Promise<string | null> {
    if (kind === "lost")
      return losses < RELAY_LIMITS.lossesMax
        ? null
        : "its transactions have paid nothing, and the endpoints have no receipt of them";
    if (!(await this.#isCanonical(receipt))) return null;
    if (kind === "cancelled")
      return `its transaction was not mined, and ${receipt.hash} cancelled it`;
    return `transaction ${receipt.hash} has ${receipt.status === "reverted" ? "reverted" : "paid nothing"}`;
  }

  /**
   * Handles a payment that failed on the chain. It is parked (delayed with backoff) if a simulation
   * can't predict the failure. If the simulation now fails too, as when an earlier payment took the
   * funds, the deposit is only marked `refused`, because simulations show for free when to retry.
   */
  async #failed(
    entry: Entry,
    call: Call,
    failure: string,
    outcome: Outcome | null,
  ): Promise<Finding> {
    const failures = entry.failures + 1;
    // A held payment without approvals may fail any number of times, because other payments can use
    // up the guard's rate limit just before it.
    if (
      outcome?.payment.needsAllowance === true ||
      failures <= RELAY_LIMITS.reproducedFailuresMax
    ) {
      const simulation = await this.#deps.sender.simulate(call, this.#options);
      if (simulation.kind === "refused")
        return {
          stage: "refused",
          changes: { failures },
          detail: `${failure}, and now ${simulation.reason}`,
        };
    }
    const parkedUntilMs = this.#deps.clock.nowMs() + parkMsAfter(failures, this.#settings);
    return {
      stage: "parked",
      changes: { failures, parkedUntilMs },
      untilMs: parkedUntilMs,
      detail: `it passed its simulation, but ${failure}`,
    };
  }

  /** The block at which the deposit was seen paid, unless a reorg has removed it. */
  async #paidAt({ stage, paidAtBlock, paidAtHash }: Entry): Promise<bigint | null> {
    if (stage !== "paid" || paidAtBlock === null || paidAtHash === null) return null;
    const block = { blockNumber: BigInt(paidAtBlock), blockHash: paidAtHash };
    return (await this.#isCanonical(block)) ? block.blockNumber : null;
  }

  async #isCanonical(block: {
    readonly blockNumber: bigint;
    readonly blockHash: Hex;
  }): Promise<boolean> {
    const { blockNumber } = block;
    if (blockNumber > this.#head.number) return false;
    const hash =
      this.#hashes.get(blockNumber) ?? this.#deps.chain.hashAt(blockNumber, this.#options);
    this.#hashes.set(blockNumber, hash);
    return (await hash) === block.blockHash;
  }

  async #isFinal(number: bigint): Promise<boolean> {
    this.#final ??= this.#deps.chain.finalBlock(this.#settings.destination.finality, this.#options);
    const final = await this.#final;
    return final !== null && final.number >= number;
  }
}

/**
 * Turns an empty answer into a transient error. The consumer is verified and none of these views
 * reverts, but some clients answer "0x" for a block that they lack.
 */
function insistingOnAnswers(read: ReadContract): ReadContract {
  return async (call, block) => {
    const data = await read(call, block);
    if (data !== "0x") return data;
    const message = `${call.to} returns no data at block ${Number(block)}: an endpoint of the destination is behind`;
    throw new ChainError("NO_CONTRACT", message, { retryable: true });
  };
}

const timeOf = (ms: number): string => new Date(ms).toISOString();
