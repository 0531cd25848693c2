import { ChainError, type FinalityMode, type Hex } from "@quorate/core/ports";
import { type AgreedChain, RpcFailure } from "@quorate/evm";
import type { ObserverSettings } from "@quorate/platform/settings";
import type { Adapter } from "../../chain/adapters/adapter.ts";
import { openAdapter } from "../../chain/adapters/open-adapter.ts";
import { findAttestation } from "../../chain/adapters/recent-events.ts";
import { firstAttempts } from "../../chain/consumer/attempts.ts";
import { ConsumerAt, readConsumerFacts } from "../../chain/consumer/consumer-state.ts";
import { attemptIdOf, logHashOf, logKeyOf, type ObservedLog } from "../../chain/consumer/ids.ts";
import type { AssetUnit } from "../../chain/guard/assets.ts";
import { ConsumerHistory, type Inclusion } from "../../chain/guard/consumer-history.ts";
import type { PaymentEvent } from "../../chain/guard/guard-events.ts";
import { readPaidToken } from "../../chain/setup/route-assets.ts";
import { type ArgumentFilter, isKept } from "../../chain/source/argument-filter.ts";
import type { LoggedTransfer } from "../../chain/source/logged-transfer.ts";
import { hasTokenAmount, withWholeAmounts } from "../rules/amount.ts";
import { type HoldApprovals, holdApprovalsOf } from "../rules/approvals.ts";
import { routeOf } from "../rules/route.ts";
import { filterOf, type SourceConnection } from "../source/compose-source.ts";
import { type FoundTransaction, findTransaction } from "../source/find-transaction.ts";
import { explainNonDeposit } from "./explain-non-deposit.ts";
import type { FoundDeposit, LogStanding, NoDeposit, Payout, Settlement } from "./found-deposit.ts";
import { StandingReader } from "./reader.ts";
import { depositedUnitOf, Units } from "./units.ts";

export interface LookUpSettings {
  readonly source: ObserverSettings["source"];
  readonly destination: ObserverSettings["destination"] & {
    readonly finality: FinalityMode;
    /** The consumer's function that pays an event log, and its gas limit, if they are known. */
    readonly function?: string | undefined;
    readonly gasMax?: bigint;
  };
  /** True if the route was read from the guard, so that `source.finality` is only a default. */
  readonly isFinalityAssumed: boolean;
  /** How many voting attempts of each event log are searched in the recorder. */
  readonly attemptsMax: number;
}

export interface LookUpDependencies {
  readonly source: SourceConnection;
  readonly sourceChain: AgreedChain;
  /** The consumer's chain. */
  readonly chain: AgreedChain;
  /** Decodes an event log's recipient and amount. */
  readonly transferIn: (log: ObservedLog) => LoggedTransfer | null;
}

/** Readers of the destination chain, all at the block `head`. */
interface Reads {
  readonly reader: StandingReader;
  readonly isGuard: boolean;
  readonly adapter: Adapter | null;
  readonly history: ConsumerHistory;
  readonly head: number;
  readonly signal: AbortSignal;
}

/**
 * Follows a source transaction's logs to the consumer, for `quorate deposit`. To each log's stage it
 * adds the details that a person needs, such as the transaction that paid it.
 */
export class DepositLookUp {
  readonly #settings: LookUpSettings;
  readonly #deps: LookUpDependencies;
  readonly #filter: ArgumentFilter | undefined;
  #depositedUnit: Promise<AssetUnit> | undefined;

  constructor(settings: LookUpSettings, dependencies: LookUpDependencies) {
    this.#settings = settings;
    this.#deps = dependencies;
    this.#filter = filterOf(settings.source);
  }

  /** @throws ConsumerError, and ChainError or Doubt in an outage */
  async find(transactionHash: Hex, signal: AbortSignal): Promise<FoundDeposit | NoDeposit> {
    const { source, destination } = this.#settings;
    const { chain } = this.#deps;
    const { topic } = this.#deps.source;
    const found = await findTransaction(this.#deps.source.source, transactionHash, signal);
    const head = await chain.highestHead({ signal });
    const at = { block: Number(head.number), signal };
    const history = new ConsumerHistory(chain, destination.consumer, at.block, { signal });
    if (found.kind === "unknown" || found.logs.length === 0)
      return await this.#whyNoDeposit(transactionHash, found, history, signal);
    const kept = found.logs.filter((log) => isKept(log, this.#filter));
    if (kept.length === 0)
      return {
        reason: "other route",
        message: `the transaction is not a deposit: source.where keeps only logs with ${this.#filter?.text}`,
      };
    const read = chain.contractReader({ signal });
    const facts = await readConsumerFacts(read, routeOf(this.#settings), topic, head.number);
    const { isGuard } = facts;
    const adapter = await openAdapter(chain, facts.route, topic, at);
    const reader = new StandingReader({
      chain,
      head,
      consumer: new ConsumerAt(read, facts, head.number),
      adapter,
      endBlock: source.endBlock,
      searchesEvents: true,
      signal,
    });
    const reads = { reader, isGuard, adapter, history, head: at.block, signal };
    const logs: LogStanding[] = [];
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
      const logged = adapter === null ? await this.#loggedIn(log) : null;
      logs.push({ ...standing, refusal, approvals, payout, logged, delivery });
    }
    return {
      transactionHash,
      sourceChainId: source.chainId,
      block: found.block,
      final: found.kind === "final",
      destinationChainId: destination.chainId,
      consumer: destination.consumer,
      isGuard,
      logs,
    };
  }

  async #loggedIn(log: ObservedLog): Promise<LogStanding["logged"]> {
    const transfer = this.#deps.transferIn(log);
    if (transfer === null) return null;
    this.#depositedUnit ??= depositedUnitOf(this.#deps.sourceChain, this.#settings.source.address);
    return { ...transfer, ...(await this.#depositedUnit) };
  }

  /** An event log before anything is read about it. */
  #unread(log: ObservedLog): LogStanding {
    const route = routeOf(this.#settings);
    const key = logKeyOf(route, log);
    return {
      ordinal: log.ordinal,
      stage: "not final",
      key,
      logHash: logHashOf(route, log),
      id: attemptIdOf(key, 1),
      attempt: null,
      heldUntil: null,
      refusal: null,
      payment: null,
      payout: null,
      logged: null,
      approvals: null,
      settlement: null,
      delivery: null,
    };
  }

  async #standingOf(log: ObservedLog, block: number, reads: Reads): Promise<LogStanding> {
    const unread = this.#unread(log);
    const { key, logHash } = unread;
    const attempts = firstAttempts(this.#settings.attemptsMax);
    const standing = await reads.reader.standingOf({ key, logHash, log, block, attempts });
    const { stage, heldUntilMs } = standing;
    const attempt = await standing.findAttempt();
    const id = attemptIdOf(key, attempt ?? 1);
    if (stage === "untracked")
      return { ...unread, attempt, id, stage: attempt === null ? "unrecorded" : "recorded" };
    const known = { ...unread, attempt, id, stage };
    if (stage === "paid" || stage === "displaced") {
      const settlement = await this.#settlementOf(known, reads);
      // If the owner has settled this deposit, any payment under its key was for a forged log, and
      // must not be shown as this event log's payment.
      const payment = settlement === null ? await this.#findPayment(log, known, reads) : null;
      return { ...known, payment: await this.#withFinality(payment, reads), settlement };
    }
    if (heldUntilMs === null || (stage !== "held" && stage !== "matured")) return known;
    return { ...known, heldUntil: new Date(heldUntilMs).toISOString().replace(".000", "") };
  }

  /**
   * The stage of an event log that does not look final yet. If the route's finality is only
   * assumed, the trustees may already have recorded the log.
   */
  async #earlyStandingOf(log: ObservedLog, block: number, reads: Reads): Promise<LogStanding> {
    const { isFinalityAssumed } = this.#settings;
    const standing = isFinalityAssumed ? await this.#standingOf(log, block, reads) : null;
    const isKnown = standing !== null && (standing.attempt !== null || standing.stage === "paid");
    return isKnown ? standing : this.#unread(log);
  }

  /** The transaction that spent the deposit's key. Null if the endpoints can't find it. */
  async #findPayment(
    log: ObservedLog,
    { stage, key }: LogStanding,
    { isGuard, adapter, history, head, signal }: Reads,
  ): Promise<Inclusion | null> {
    if (isGuard) return await history.paymentOf(key);
    if (adapter === null) return await history.spendingOf(key, log);
    const messageId = stage === "paid" ? adapter.messageIdOf(log) : null;
    const wanted = { address: this.#settings.destination.consumer, key, messageId };
    const attestation = await findAttestation(this.#deps.chain, wanted, { block: head, signal });
    if (attestation !== null) return attestation.at;
    // A repeatable LayerZero verifier accepts the same key more than once, so the first transaction
    // with this key may have carried another log.
    return adapter.isRepeatable ? null : await history.spendingOf(key, log);
  }

  async #refusalOf(
    log: ObservedLog,
    { stage, attempt }: LogStanding,
    { reader, signal }: Reads,
  ): Promise<string | null> {
    if (attempt === null || (stage !== "recorded" && stage !== "matured")) return null;
    const { destination } = this.#settings;
    const simulation = await reader.simulatePayment(log, attempt, destination);
    if (simulation.kind !== "refused") return null;
    // The simulation runs at a newer block than the one that the stage was read from, so a relay
    // may have submitted the event log in between.
    if (/\b(StillHeld|AlreadySpent)\(/.test(simulation.reason)) return null;
    if (!hasTokenAmount(simulation.reason)) return withWholeAmounts(simulation.reason, null);
    const token = await readPaidToken(this.#deps.chain, destination.consumer, { signal }).catch(
      (error: unknown) => (error instanceof ChainError ? null : Promise.reject(error)),
    );
    return withWholeAmounts(simulation.reason, token);
  }

  async #withFinality(
    payment: Inclusion | null,
    { signal }: Reads,
  ): Promise<LogStanding["payment"]> {
    if (payment === null) return null;
    const final = await this.#deps.chain.finalBlock(this.#settings.destination.finality, {
      signal,
    });
    return { ...payment, final: final !== null && payment.block <= final.number };
  }

  async #settlementOf(
    { key, logHash }: LogStanding,
    { reader, history, head, signal }: Reads,
  ): Promise<Settlement | null> {
    const { guard } = history;
    if ((await reader.settledHashOf(key)) === null) return null;
    // If this event log itself was paid, the owner's settlement must be for another log with the
    // same key.
    if ((await guard.paidHashOf(key, head)) === logHash) return null;
    // Finality is read first, so that no reorg can remove the event between the two reads.
    const final = await this.#deps.chain.finalBlock(this.#settings.destination.finality, {
      signal,
    });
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
  ): Promise<NoDeposit> {
    const { source, destination } = this.#settings;
    const events = await history.eventsIn(hash);
    const deposits = (events ?? []).flatMap((event) =>
      event.kind === "paid" || event.kind === "held" ? [event.transactionHash] : [],
    );
    if (deposits.length > 0)
      return {
        reason: "destination",
        message: `that transaction is not a deposit: it presented a deposit for payment on chain ${destination.chainId}. Look up ${[...new Set(deposits)].join(" or ")}`,
      };
    if (found.kind !== "unknown") {
      const { message, concernsSource } = await explainNonDeposit(
        this.#deps.sourceChain,
        { ...source, topic: this.#deps.source.topic },
        { transactionHash: hash, block: found.block },
        signal,
      );
      return { reason: concernsSource ? "failed" : "other route", message };
    }
    if (events !== null && destination.chainId !== source.chainId)
      return {
        reason: "destination",
        message: `that transaction is on chain ${destination.chainId}, the destination. Give the deposit's transaction on chain ${source.chainId}`,
      };
    return {
      reason: "unknown",
      message: `the source chain ${source.chainId} has no such transaction. It is on another chain, or not mined yet, or the endpoints have pruned it. If the guard has paid or holds it, see \`quorate guard check\``,
    };
  }
}

/**
 * Reads a hold's approvals. This includes the stage `paused`, which does not say whether the event
 * log is held, because guardians also approve during a pause.
 */
async function approvalsOf(
  { stage, logHash }: LogStanding,
  { reader, history, head }: Reads,
): Promise<HoldApprovals | null> {
  const mayBeHeld = stage === "held" || stage === "matured" || stage === "paused";
  const approvals = mayBeHeld ? await reader.approvalsOf(logHash) : null;
  if (approvals === null || (await history.guard.holdOf(logHash, head)) === null) return null;
  const rule = { required: approvals.required, guardians: await reader.guardians() };
  return holdApprovalsOf(rule, approvals.approvedBy);
}

/**
 * Reads the asset, recipient and amount from the payment's or hold's event, because the guard has
 * no view function for them.
 */
async function payoutOf(
  { stage, key, logHash, payment }: LogStanding,
  { isGuard, history }: Reads,
): Promise<Payout | null> {
  if (!isGuard) return null;
  let claim: PaymentEvent | null = null;
  if (stage === "paid" && payment !== null)
    claim = await history.claimOf({ kind: "paid", key, logHash }, payment.block);
  if (stage === "held" || stage === "matured")
    claim = await history.claimOf({ kind: "held", key, logHash });
  if (claim === null) return null;
  const { asset, to, amount } = claim;
  return { asset, to, amount, ...(await new Units(history).of(asset)) };
}
