import { attemptIdOf, logHashOf, logKeyOf, type ObservedLog } from "@quorate/chain-evm";
import { type AgreedChain, RpcFailure, simulate } from "@quorate/chain-evm/internal";
import {
  type Adapter,
  type ArgumentFilter,
  type AssetUnit,
  ConsumerAt,
  ConsumerHistory,
  type Delivery,
  encodePresentation,
  findAttestation,
  firstAttempts,
  type Inclusion,
  isKept,
  type LoggedTransfer,
  openAdapter,
  type PaymentEvent,
  readConsumerFacts,
  readPaidToken,
} from "@quorate/chain-evm/internal/bridge";
import {
  explainNonDeposit,
  filterOf,
  findTransaction,
  type FoundTransaction,
  hasTokenAmount,
  isAfterEnd,
  type LogStage,
  readStage,
  routeOf,
  type SourceConnection,
  withWholeAmounts,
} from "@quorate/deposits/internal";
import { ChainError, type Hex } from "@quorate/ports";
import { CliError } from "../../shell/failure.ts";
import {
  type ApprovalRule,
  type HoldApprovals,
  holdApprovalsOf,
  readApprovalRule,
} from "./approvals.ts";
import {
  openChain,
  openSource,
  openSourceChain,
  type RoutePlace,
  transferIn,
} from "./route-access.ts";
import { depositedUnitOf, Units } from "./units.ts";
import { timeOf } from "./words.ts";

export type Stage = "not final" | "unrecorded" | "recorded" | Exclude<LogStage["kind"], "open">;

export interface LogStanding {
  readonly ordinal: number;
  readonly stage: Stage;
  readonly key: Hex;
  readonly logHash: Hex;
  /**
   * The number of the voting attempt whose recorded result is this event log's hash, or null if
   * none is.
   */
  readonly attempt: number | null;
  /** The id of `attempt`, or else of the first attempt. */
  readonly id: string;
  /**
   * When the hold's delay ends. Also null while the guard is paused, because resuming restarts the
   * delay.
   */
  readonly heldUntil: string | null;
  /**
   * Why submitting this event log to the consumer for payment would fail now, although it is
   * recorded or its delay has ended. Null if no failure is known.
   */
  readonly refusal: string | null;
  /**
   * The transaction in which the consumer marked this deposit's key as paid. In the stage
   * `displaced`, it paid a different log. Null if there is none, if `settlement` is set, or if the
   * endpoints can't find it.
   */
  readonly payment: (Inclusion & { readonly final: boolean }) | null;
  /**
   * The payment that the guard has made or holds for the event log, in the asset's smallest unit.
   * Null unless the stage is `paid`, `held` or `matured`, and the guard's event is found.
   */
  readonly payout: Payout | null;
  /**
   * The event log's own recipient and amount, if its event has such arguments, with the deposited
   * asset's unit.
   */
  readonly logged: Logged | null;
  /** The guardians' approvals of the held payment. Null unless an approval guard holds it. */
  readonly approvals: HoldApprovals | null;
  /**
   * The owner's declaration that a deposit with this key is paid outside the guard, or null. With a
   * settlement the stage is `paid`, or `displaced` if the settlement was for a different log.
   */
  readonly settlement: Settlement | null;
  /**
   * Whether the third-party bridge has delivered the message. Null unless the consumer is an
   * adapter without a guard. For an adapter, the stage `paid` only means attested.
   */
  readonly delivery: Delivery | null;
}

/**
 * Marks an event log as paid outside the bridge. The guard pays nothing, and the owner pays by hand
 * once the settlement is final.
 */
export interface Settlement {
  readonly final: boolean;
  /** The transaction and its block are null if the endpoints do not find the event. */
  readonly transactionHash: Hex | null;
  readonly block: number | null;
}

export interface Logged extends LoggedTransfer, Partial<AssetUnit> {}

export interface Payout extends AssetUnit {
  readonly asset: Hex;
  readonly to: Hex;
  readonly amount: bigint;
}

export interface Deposit {
  readonly transactionHash: Hex;
  readonly sourceChainId: number;
  readonly block: number;
  readonly final: boolean;
  readonly destinationChainId: number;
  readonly consumer: string;
  readonly isGuard: boolean;
  /**
   * Until the transaction is final, these logs come from a single endpoint, unconfirmed by a
   * quorum.
   */
  readonly logs: readonly LogStanding[];
}

/** The sender in simulations: an account without code or privileges, like a relay's. */
const ANYONE: Hex = `0x${"a1".repeat(20)}`;

/** The source chain does not have the transaction, but may still mine it. */
export class UnknownTransaction extends CliError {}

/** The source chain has the transaction, but it is not a deposit of this route. */
export class OtherRoute extends CliError {}

/** The transaction involves this route's source contract, but made no deposit. */
export class FailedDeposit extends OtherRoute {}

/** Follows a source transaction's logs to the consumer. */
export class DepositLookUp {
  readonly #place: RoutePlace;
  readonly #attempts: readonly number[];
  readonly #source: SourceConnection;
  readonly #filter: ArgumentFilter | undefined;
  readonly #chain: AgreedChain;
  readonly #sourceChain: AgreedChain;
  #depositedUnit: Promise<AssetUnit> | undefined;

  constructor(place: RoutePlace, attemptsMax: number) {
    this.#place = place;
    this.#attempts = firstAttempts(attemptsMax);
    this.#source = openSource(place);
    this.#filter = filterOf(place.source);
    this.#chain = openChain(place.destination);
    this.#sourceChain = openSourceChain(place);
  }

  /** @throws CliError, ConsumerError, and ChainError or Doubt in an outage */
  async find(transactionHash: Hex, signal: AbortSignal): Promise<Deposit> {
    const { source, destination } = this.#place;
    const found = await findTransaction(this.#source.source, transactionHash, signal);
    const { number } = await this.#chain.highestHead({ signal });
    const history = new ConsumerHistory(this.#chain, destination.consumer, Number(number), {
      signal,
    });
    if (found.kind === "unknown" || found.logs.length === 0)
      throw await this.#whyNoDeposit(transactionHash, found, history, signal);
    const kept = found.logs.filter((log) => isKept(log, this.#filter));
    if (kept.length === 0)
      throw new OtherRoute(
        `the transaction is not a deposit: source.where keeps only logs with ${this.#filter?.text}`,
      );
    const read = this.#chain.contractReader({ signal });
    const facts = await readConsumerFacts(read, routeOf(this.#place), this.#source.topic, number);
    const consumer = new ConsumerAt(read, facts, number);
    const logs: LogStanding[] = [];
    const head = Number(number);
    const rule = facts.isGuard ? await readApprovalRule(history.guard, head) : null;
    const at = { block: head, signal };
    const adapter = await openAdapter(this.#chain, facts.route, this.#source.topic, at);
    const reads = { consumer, adapter, history, head, rule, signal };
    for (const log of kept) {
      const standing =
        found.kind === "final"
          ? await this.#standingOf(log, found.block, reads)
          : await this.#earlyStandingOf(log, found.block, reads);
      const refusal = await this.#refusalOf(log, standing, reads);
      const approvals = await approvalsOf(standing, reads);
      const payout = await payoutOf(standing, reads);
      const delivery = (await adapter?.deliveryOf(log, at)) ?? null;
      // Skip this for an adapter: Hyperlane's sender and domain would be mistaken for a recipient
      // and an amount.
      const logged = adapter === null ? await this.#withUnit(standing.logged) : null;
      logs.push({ ...standing, refusal, approvals, payout, logged, delivery });
    }
    return {
      transactionHash,
      sourceChainId: source.chainId,
      block: found.block,
      final: found.kind === "final",
      destinationChainId: destination.chainId,
      consumer: destination.consumer,
      isGuard: facts.isGuard,
      logs,
    };
  }

  async #withUnit(logged: LoggedTransfer | null): Promise<LogStanding["logged"]> {
    if (logged === null) return null;
    this.#depositedUnit ??= depositedUnitOf(this.#sourceChain, this.#place.source.address);
    return { ...logged, ...(await this.#depositedUnit) };
  }

  #unseen(log: ObservedLog, stage: Stage): LogStanding {
    const route = routeOf(this.#place);
    const key = logKeyOf(route, log);
    const names = { key, logHash: logHashOf(route, log), id: attemptIdOf(key, 1) };
    return {
      ordinal: log.ordinal,
      stage,
      ...names,
      attempt: null,
      heldUntil: null,
      refusal: null,
      payment: null,
      payout: null,
      logged: transferIn(this.#place, log),
      approvals: null,
      settlement: null,
      delivery: null,
    };
  }

  async #standingOf(log: ObservedLog, block: number, reads: Reads): Promise<LogStanding> {
    const { consumer } = reads;
    const stage = await readStage(consumer, log, block);
    const attempt = await consumer.findAttempt(log, this.#attempts);
    const unseen = this.#unseen(log, "unrecorded");
    const known = { ...unseen, attempt, id: attemptIdOf(unseen.key, attempt ?? 1) };
    if (stage.kind === "paid" && !consumer.facts.isGuard)
      return await this.#spentStandingOf(log, known, reads);
    if (stage.kind === "paid" || stage.kind === "displaced") {
      const settlement = await this.#settlementOf(known, reads);
      // If the owner has settled this deposit, any payment under its key was for a forged log, and
      // must not be shown as this event log's payment.
      const paid = settlement === null ? await reads.history.paymentOf(known.key) : null;
      const payment = await this.#withFinality(paid, reads);
      return { ...known, stage: stage.kind, payment, settlement };
    }
    if (isAfterEnd(block, this.#place.source.endBlock)) return { ...known, stage: "excluded" };
    if (stage.kind === "held" || stage.kind === "matured")
      return { ...known, stage: stage.kind, heldUntil: timeOf(stage.untilMs / 1_000) };
    if (stage.kind !== "open") return { ...known, stage: stage.kind };
    return attempt === null ? known : { ...known, stage: "recorded" };
  }

  /**
   * The consumer has marked this deposit's key as paid. Works out whether it paid this deposit or a
   * forged one, since a consumer without a guard does not store which content it paid.
   */
  async #spentStandingOf(log: ObservedLog, known: LogStanding, reads: Reads): Promise<LogStanding> {
    const { consumer, adapter, history, head, signal } = reads;
    const { key, attempt } = known;
    let isOwn: boolean | null = null;
    let spending: Inclusion | null = null;
    if (adapter !== null) {
      const at = { block: head, signal };
      isOwn = await adapter.hasAttested(log, at);
      const isPresentable = adapter.isRepeatable && attempt !== null;
      if (isOwn === false && isPresentable) return { ...known, stage: "recorded" };
      const messageId = adapter.messageIdOf(log);
      const wanted = {
        address: consumer.facts.route.consumer,
        key,
        messageId: isOwn ? messageId : null,
      };
      const attestation = await findAttestation(this.#chain, wanted, at);
      isOwn ??= attestation && attestation.messageId === messageId;
      spending = attestation?.at ?? null;
    }
    isOwn ??= attempt !== null || !(await consumer.hasOnlyOtherRecords(log, this.#attempts));
    // A repeatable LayerZero verifier accepts the same key more than once, so the first transaction
    // with this key may have carried another log.
    if (adapter?.isRepeatable !== true) spending ??= await history.spendingOf(key, log);
    const payment = await this.#withFinality(spending, reads);
    return { ...known, stage: isOwn ? "paid" : "displaced", payment };
  }

  /**
   * The stage of an event log that does not look final yet. Without a configuration the route's
   * finality is only assumed, so the trustees may already have recorded the log.
   */
  async #earlyStandingOf(log: ObservedLog, block: number, reads: Reads): Promise<LogStanding> {
    const isAssumed = this.#place.topic !== undefined;
    const standing = isAssumed ? await this.#standingOf(log, block, reads) : null;
    const isKnown = standing !== null && (standing.attempt !== null || standing.stage === "paid");
    return isKnown ? standing : this.#unseen(log, "not final");
  }

  async #refusalOf(
    log: ObservedLog,
    { stage, attempt }: LogStanding,
    { consumer, signal }: Reads,
  ): Promise<string | null> {
    const { destination } = this.#place;
    const name = destination.function ?? (consumer.facts.isGuard ? "present" : null);
    if (name === null || attempt === null || (stage !== "recorded" && stage !== "matured"))
      return null;
    const call = { to: destination.consumer, data: encodePresentation(name, log, attempt) };
    try {
      const simulation = await simulate(
        this.#chain.pool,
        call,
        { ...destination, from: ANYONE },
        { signal },
      );
      if (simulation.kind !== "refused") return null;
      // The simulation runs at a newer block than the one that the stage was read from, so a relay
      // may have submitted the event log in between.
      const isOvertaken = /\b(StillHeld|AlreadySpent)\(/.test(simulation.reason);
      if (isOvertaken) return null;
      const token = hasTokenAmount(simulation.reason)
        ? await readPaidToken(this.#chain, destination.consumer, { signal })
        : null;
      return withWholeAmounts(simulation.reason, token);
    } catch (error) {
      if (error instanceof ChainError) return null;
      throw error;
    }
  }

  async #withFinality(
    payment: Inclusion | null,
    { signal }: Reads,
  ): Promise<LogStanding["payment"]> {
    if (payment === null) return null;
    const final = await this.#chain.finalBlock(this.#place.destination.finality, { signal });
    return { ...payment, final: final !== null && payment.block <= final.number };
  }

  async #settlementOf(
    { key, logHash }: LogStanding,
    { history, head, rule, signal }: Reads,
  ): Promise<Settlement | null> {
    const { guard } = history;
    if (rule === null || (await guard.settledHashOf(key, head)) === null) return null;
    // If this event log itself was paid, the owner's settlement must be for another log with the
    // same key.
    if ((await guard.paidHashOf(key, head)) === logHash) return null;
    // Finality is read first, so that no reorg can remove the event between the two reads.
    const final = await this.#chain.finalBlock(this.#place.destination.finality, { signal });
    const event = await history.settlementOf(key);
    const place = event ?? { transactionHash: null, block: null };
    if (final === null) return { ...place, final: false };
    if (event !== null) return { ...event, final: event.block <= final.number };
    try {
      return { ...place, final: (await guard.settledHashOf(key, Number(final.number))) !== null };
    } catch (error) {
      // The endpoints have pruned that block's state, or the guard is newer than that block.
      if (error instanceof ChainError || error instanceof RpcFailure)
        return { ...place, final: false };
      throw error;
    }
  }

  async #whyNoDeposit(
    hash: Hex,
    found: FoundTransaction,
    history: ConsumerHistory,
    signal: AbortSignal,
  ): Promise<CliError> {
    const { source, destination } = this.#place;
    const events = await history.eventsIn(hash);
    const deposits = (events ?? []).flatMap((event) =>
      event.kind === "paid" || event.kind === "held" ? [event.transactionHash] : [],
    );
    if (deposits.length > 0)
      return new CliError(
        `that transaction is not a deposit: it presented a deposit for payment on chain ${destination.chainId}. Look up ${[...new Set(deposits)].join(" or ")}`,
      );
    if (found.kind !== "unknown") {
      const { message, concernsSource } = await explainNonDeposit(
        this.#sourceChain,
        { ...source, topic: this.#source.topic },
        { transactionHash: hash, block: found.block },
        signal,
      );
      return concernsSource ? new FailedDeposit(message) : new OtherRoute(message);
    }
    if (events !== null && destination.chainId !== source.chainId)
      return new CliError(
        `that transaction is on chain ${destination.chainId}, the destination. Give the deposit's transaction on chain ${source.chainId}`,
      );
    return new UnknownTransaction(
      `the source chain ${source.chainId} has no such transaction. It is on another chain, or not mined yet, or the endpoints have pruned it. If the guard has paid or holds it, see \`quorate guard check\``,
    );
  }
}

/**
 * Reads a hold's approvals. This includes the stage `paused`, which does not say whether the event
 * log is held, because guardians also approve during a pause.
 */
async function approvalsOf(
  { stage, logHash }: LogStanding,
  { history: { guard }, head, rule }: Reads,
): Promise<HoldApprovals | null> {
  const mayBeHeld = stage === "held" || stage === "matured" || stage === "paused";
  if (rule === null || !mayBeHeld || (await guard.holdOf(logHash, head)) === null) return null;
  return holdApprovalsOf(rule, await guard.approversOf(logHash, head));
}

/**
 * Reads the asset, recipient and amount from the payment's or hold's event, because the guard has
 * no view function for them.
 */
async function payoutOf(
  { stage, key, logHash, payment }: LogStanding,
  { consumer, history }: Reads,
): Promise<Payout | null> {
  if (!consumer.facts.isGuard) return null;
  let claim: PaymentEvent | null = null;
  if (stage === "paid" && payment !== null)
    claim = await history.claimOf({ kind: "paid", key, logHash }, payment.block);
  if (stage === "held" || stage === "matured")
    claim = await history.claimOf({ kind: "held", key, logHash });
  if (claim === null) return null;
  const { asset, to, amount } = claim;
  return { asset, to, amount, ...(await new Units(history).of(asset)) };
}

/** Readers of the destination chain, all at the block `head`. */
interface Reads {
  readonly consumer: ConsumerAt;
  readonly adapter: Adapter | null;
  readonly history: ConsumerHistory;
  readonly head: number;
  /**
   * The guard's guardians, and how many must approve. Null unless the consumer is an approval
   * guard.
   */
  readonly rule: ApprovalRule | null;
  readonly signal: AbortSignal;
}
