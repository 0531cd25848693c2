import { type AbortOptions, ChainError } from "@quorate/core/ports";
import type { Call, Ending } from "@quorate/evm";
import type { RelaySettings } from "@quorate/platform/settings";
import type { Adapter } from "../chain/adapters/adapter.ts";
import { openAdapter } from "../chain/adapters/open-adapter.ts";
import { attemptsToSearch } from "../chain/consumer/attempts.ts";
import type { ConsumerFacts } from "../chain/consumer/consumer-state.ts";
import type { AssetUnit } from "../chain/guard/assets.ts";
import { readPaidToken } from "../chain/setup/route-assets.ts";
import { hasTokenAmount, withWholeAmounts } from "../deposits/rules/amount.ts";
import { type Connections, verifyConsumer } from "./compose.ts";
import { Delays } from "./delays.ts";
import { type Entry, type Finding, type Payment, STAGES, type Stage } from "./entry.ts";
import { Examiner, type Outcome } from "./examiner.ts";
import { type Charge, GasBudget } from "./gas-budget.ts";
import { RELAY_LIMITS } from "./limits.ts";
import { clampTimes, dueMsOf, longestPauseMs } from "./schedule.ts";
import type { RelayState } from "./state.ts";

export interface PresenterDependencies extends Connections {
  readonly state: RelayState;
  /** Called after a change of a deposit's stage has been stored. */
  readonly onStep: (entry: Entry, finding: Finding) => void;
  /**
   * The voting attempts under which to look for a deposit in the recorder in one check. By default,
   * more are searched the longer the deposit has waited.
   */
  readonly attemptsOf?: (entry: Entry) => readonly number[];
  /** Whether to submit a deposit again although the consumer has already processed it. */
  readonly repeats?: boolean | undefined;
}

interface Sent {
  readonly entry: Entry;
  readonly payment: Payment;
  readonly charge: Charge;
}

interface Look {
  readonly entry: Entry;
  readonly finding: Finding;
  /** Why the destination chain could not be read. The deposit then keeps its previous stage. */
  readonly failure: string | null;
}

/**
 * Stages whose backlog may be permanent, or does not shrink by being checked more often. Each gets
 * only one page per poll.
 */
const UNHURRIED: readonly Stage[] = ["recorded", "refused", "parked", "displaced"];

/**
 * Checks the pending deposits that are due, and submits a deposit to the consumer contract if the
 * consumer would pay it or start its timelock.
 */
export class Presenter {
  readonly delays = new Delays();
  readonly #settings: RelaySettings;
  readonly #deps: PresenterDependencies;
  readonly #budget: GasBudget;
  readonly #sent = new Map<Call, Sent>();
  /**
   * Deposits whose transaction's nonce has been used. They stay in the stage `sent` until they have
   * been examined.
   */
  readonly #ended = new Map<Entry, Outcome>();
  #facts: ConsumerFacts | null = null;
  #adapter: Adapter | null = null;
  #terms = "";
  /**
   * The unit of the token that the consumer pays. It is read when a revert reason first contains an
   * amount.
   */
  #paidToken: AssetUnit | null = null;
  /** The gas limit of a payment that did not fit in the daily gas budget. */
  #withheldGas: bigint | null = null;

  constructor(settings: RelaySettings, dependencies: PresenterDependencies) {
    this.#settings = settings;
    this.#deps = dependencies;
    this.#budget = new GasBudget(settings.sender, dependencies);
    // Retry the payments that were postponed for their gas, because the gas settings may have been
    // raised since the last run.
    dependencies.state.unparkCostly();
  }

  get isIdle(): boolean {
    return this.#deps.state.isEmpty && this.#deps.sender.unmined === 0;
  }

  /**
   * Whether the consumer is a bridge adapter, which attests messages instead of paying deposits.
   * Known after the first round.
   */
  get servesAdapter(): boolean {
    return this.#adapter !== null;
  }

  /** Why recorded deposits can't be sent now, or null if they can. */
  get problem(): string | null {
    if (!this.#isOutOfGas()) return this.#deps.sender.problem;
    return `the last day's payments have used up sender.dailyGasMax, ${this.#settings.sender.dailyGasMax} gas: wait, or raise it`;
  }

  /**
   * @returns whether more deposits are due
   * @throws ChainError and SignerError in an outage; ConsumerError and RelayError for wrong settings
   */
  async round(options: AbortOptions): Promise<boolean> {
    const { chain, sender, state, clock } = this.#deps;
    this.#followClock();
    this.#facts ??= await verifyConsumer(this.#settings, this.#deps, options);
    this.#adapter ??= await openAdapter(chain, this.#deps.route, this.#deps.topic, options);
    await sender.tend((ending) => this.#noteEnding(ending), options);
    const head = await chain.head(options);
    const { attemptsOf = (entry) => attemptsToSearch(clock.nowMs() - entry.seenMs, entry.looks) } =
      this.#deps;
    const at = { facts: this.#facts, adapter: this.#adapter, head };
    const examiner = new Examiner(this.#settings, at, { ...this.#deps, attemptsOf }, options);
    const terms = JSON.stringify(await examiner.consumer.terms());
    // A pause, a resumption or a move to another recorder affects every deposit, so recheck them
    // all.
    if (terms !== this.#terms) state.makeAllDue();
    this.#terms = terms;

    const ended = [...this.#ended].flatMap(([entry, { ending }]) =>
      (ending.receipt?.blockNumber ?? 0n) <= head.number ? [entry] : [],
    );
    const pages = this.#duePages();
    const due = new Map([...pages.flat(), ...ended].map((entry) => [entry.key, entry]));
    const looks = await Promise.all(
      due.values().map((entry) => this.#look(entry, examiner, options)),
    );
    const payments: [Entry, Payment][] = [];
    for (const { entry, finding, failure } of looks) {
      if (failure !== null && this.#ended.has(entry)) continue;
      if (failure === null) this.delays.record(entry, finding);
      const stored = this.#store(entry, finding);
      if (stored !== null && finding.payment !== undefined)
        payments.push([stored, finding.payment]);
    }
    // Send the releases of held payments first. A release can revert if another payment uses up the
    // guard's rate limit before it, whereas a new payment is then merely held.
    payments.sort(([, a], [, b]) => Number(b.isRelease) - Number(a.isRelease));
    for (const [entry, payment] of payments) await this.#present(entry, payment, options);
    const failure = looks.find((look) => look.failure !== null)?.failure ?? null;
    this.#deps.problems.set("logs", failure);
    const hasBacklog = pages.some((page) => {
      const last = page[RELAY_LIMITS.pageEntriesMax - 1];
      return last !== undefined && !UNHURRIED.includes(last.stage);
    });
    return hasBacklog && failure === null;
  }

  /**
   * Handles a backward jump of the clock: deposits that were scheduled while it was ahead become
   * due, and `#store` then corrects their times.
   */
  #followClock(): void {
    const nowMs = this.#budget.followClock();
    for (const stage of STAGES)
      this.#deps.state.makeDueIfAfter(stage, nowMs + longestPauseMs(stage, this.#settings));
  }

  async #look(entry: Entry, examiner: Examiner, options: AbortOptions): Promise<Look> {
    const outcome = this.#ended.get(entry) ?? null;
    try {
      const finding = await this.#withAmounts(await examiner.examine(entry, outcome), options);
      const ending = outcome?.ending;
      const isPresented = ending?.kind === "mined" && ending.receipt.status === "success";
      const own = isPresented ? { presentedIn: ending.receipt.hash } : {};
      return { entry, finding: { ...finding, ...own }, failure: null };
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      // The error may affect only this deposit. Reschedule it, so that it does not block the others
      // in its stage.
      return { entry, finding: { stage: entry.stage }, failure: error.message };
    }
  }

  async #withAmounts(finding: Finding, options: AbortOptions): Promise<Finding> {
    const { detail } = finding;
    if (detail === undefined) return finding;
    if (hasTokenAmount(detail))
      this.#paidToken ??= await readPaidToken(this.#deps.chain, this.#deps.route.consumer, options);
    return { ...finding, detail: withWholeAmounts(detail, this.#paidToken) };
  }

  /**
   * The deposits to check in this round, one page per stage. Recorded deposits come first, because
   * they have been waiting for room in the sender's window.
   */
  #duePages(): readonly (readonly Entry[])[] {
    const { state, clock } = this.#deps;
    const { pageEntriesMax, blockedLookMs } = RELAY_LIMITS;
    const nowMs = clock.nowMs();
    const room = this.#room();
    const recorded =
      room > 0
        ? state.due("recorded", nowMs, room)
        : state.due("recorded", nowMs - blockedLookMs, pageEntriesMax);
    const others = STAGES.filter((stage) => stage !== "recorded" && stage !== "sent");
    const pages = others.map((stage) => state.due(stage, nowMs, pageEntriesMax));
    // Also take the newest deposits. After the state file is lost, all old deposits are `new`
    // again, and must not delay today's.
    return [recorded, ...pages, state.newest(nowMs, pageEntriesMax)];
  }

  #room(): number {
    const { sender } = this.#deps;
    if (sender.isWaitingForStranger || this.#isOutOfGas()) return 0;
    return this.#settings.sender.windowMax - sender.unmined;
  }

  #isOutOfGas(): boolean {
    return this.#withheldGas !== null && !this.#budget.hasRoomFor(this.#withheldGas);
  }

  /**
   * Stores the result of checking a deposit, and schedules its next check.
   * @returns the updated entry, or null if it was removed
   */
  #store(entry: Entry, finding: Finding): Entry | null {
    const { state, clock, onStep } = this.#deps;
    const { stage } = finding;
    this.#ended.delete(entry);
    if (stage === "closed" || stage === "excluded") {
      state.remove(entry.key);
      onStep(entry, finding);
      return null;
    }
    const nowMs = clock.nowMs();
    const changed = clampTimes({ ...entry, ...finding.changes }, nowMs, this.#settings);
    const stageSinceMs = stage === entry.stage ? changed.stageSinceMs : nowMs;
    const { unapprovedHolds } = this.delays;
    const dueMs = dueMsOf(finding, { nowMs, stageSinceMs, unapprovedHolds }, this.#settings);
    const next = { ...changed, stage, stageSinceMs, dueMs, looks: entry.looks + 1 };
    state.update(next);
    if (stage !== entry.stage) onStep(next, finding);
    return next;
  }

  /**
   * Sends a payment if `sender.standbyMs` has passed, and both the sender's window and the daily
   * gas budget have room.
   */
  async #present(entry: Entry, payment: Payment, options: AbortOptions): Promise<void> {
    const { sender, clock } = this.#deps;
    const nowMs = clock.nowMs();
    if (entry.dueMs > nowMs || this.#room() <= 0) return;
    if (payment.needsAllowance === true && this.#isAllowanceContested(entry)) return;
    const slotSurcharge = await sender.readSlotSurcharge(options);
    const grant = this.#budget.grant(payment, { isRetry: entry.failures > 0, slotSurcharge });
    if (grant.kind === "deferred") {
      const parkedUntilMs = nowMs + this.#settings.sender.parkMs;
      const finding: Finding = {
        stage: "parked",
        changes: { parkedUntilMs },
        untilMs: parkedUntilMs,
        detail: grant.why,
        costlyGas: grant.costlyGas,
      };
      this.delays.record(entry, finding);
      this.#store(entry, finding);
      return;
    }
    this.#withheldGas = grant.kind === "exhausted" ? grant.gasLimit : null;
    if (grant.kind === "exhausted") return;
    const call = { to: this.#settings.destination.consumer, data: payment.data };
    try {
      await sender.send(call, grant.gasLimit, options);
    } catch (error) {
      if (options.signal?.aborted !== true) this.#budget.settle(grant, 0n);
      throw error;
    }
    const sent = this.#store(entry, { stage: "sent" });
    if (sent !== null) this.#sent.set(call, { entry: sent, payment, charge: grant });
  }

  /**
   * Whether a held payment without approvals must wait for payments in flight. Several such
   * payments may each fit the guard's rate limit, but not together, so they are sent one at a time.
   * One that has failed before waits for all other payments too.
   */
  #isAllowanceContested({ failures }: Entry): boolean {
    const underWay = [...this.#sent.values(), ...this.#ended.values()];
    return underWay.some(({ payment }) => failures > 0 || payment.needsAllowance === true);
  }

  #noteEnding(ending: Ending): void {
    const { kind, call, receipt } = ending;
    const { counters, logger } = this.#deps;
    const sent = this.#sent.get(call);
    if (sent === undefined) return;
    const { entry, payment, charge } = sent;
    this.#sent.delete(call);
    this.#ended.set(entry, { payment, ending });
    if (receipt !== null) this.#budget.settle(charge, receipt.gasUsed);
    const outcome = kind === "mined" ? receipt.status : kind;
    counters.transactions.inc({ outcome });
    const fields = { logKey: entry.key, hash: receipt?.hash, outcome };
    // A successful transaction may have paid the deposit, started its timelock, or done neither.
    // The deposit's next check shows the result.
    if (outcome === "success") logger.debug("a payment transaction was mined", fields);
    else logger.info("a payment transaction has failed or was replaced", fields);
  }
}
