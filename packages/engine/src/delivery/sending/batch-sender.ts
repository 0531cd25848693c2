import {
  type Bytes32,
  capFees,
  certificateIdOf,
  LIMITS,
  ordinaryCap,
  type TxId,
} from "@quorate/core";
import {
  type CertifiedBatch,
  type Chain,
  ChainError,
  type ChainSigner,
  type Delivery,
  type Fees,
  type SenderLease,
  type SenderState,
  type SenderStore,
  type Slot,
  type UnreadableBatch,
} from "@quorate/ports";
import { FencedError, throwIfFenced } from "@quorate/runtime";
import type { SubmitterUses } from "../uses.ts";
import type { Options } from "../../shared/uses.ts";
import type { BatchSize } from "../certifying/batch-size.ts";
import type { Broadcaster } from "./broadcaster.ts";
import { deliveryOf } from "./deliveries.ts";
import { checkFunds, readBalance } from "./funds.ts";
import { ReadAhead } from "./read-ahead.ts";
import type { Finality } from "./finality.ts";
import { newestRecords, recentBlock } from "../../shared/contract/recent-records.ts";
import type { SlotSigning } from "./slot-signing.ts";
import type { StageClock } from "./stage-clock.ts";

export interface BatchSenderOptions {
  /** Unconfirmed nonces at once. */
  readonly windowMax: number;
  /** Most ever offered as max fee, in wei per gas. */
  readonly feeCapWei: bigint;
}

export interface BatchSenderDependencies
  extends SubmitterUses<"clock" | "logger" | "recover" | "metrics" | "charters"> {
  readonly submissions: SenderStore;
  readonly chain: Pick<
    Chain,
    | "domain"
    | "finalizedHead"
    | "transactionCount"
    | "recordsOf"
    | "simulateDelivery"
    | "suggestFees"
    | "balanceWei"
    | "emptyTransferGas"
  >;
  readonly signer: Pick<ChainSigner, "address" | "kind">;
  readonly signing: SlotSigning;
  readonly broadcaster: Broadcaster;
  readonly batchSize: BatchSize;
  readonly stages: StageClock;
  readonly finality: Finality;
  /** The contract holds these already. */
  readonly onRecorded: (txIds: readonly TxId[]) => void;
  /** Results are to be signed anew. */
  readonly onUncertified: () => void;
  /** It has sent a batch, and looks for the next. */
  readonly onSent?: () => void;
  /** It has stopped after one or more batches: none is left, the window is full, or a call has failed. */
  readonly onPaused?: () => void;
}

/** A reorg may take a record back: the contract is asked again after so long, in ms. */
const RECORDED_MS = 60_000;

/** What gas costs, and what the account holds. */
interface Market {
  readonly fees: Fees;
  readonly balanceWei: bigint | null;
}

type Simulation = Awaited<ReturnType<Chain["simulateDelivery"]>>;

/** A batch that can go to the contract now, and the gas for it. */
interface Sendable {
  readonly id: Bytes32;
  readonly delivery: Delivery;
  readonly gasLimit: bigint;
  readonly market: Market;
}

/** Gives certified batches their nonce. The signed bytes are committed together with it, read back, and only then sent. */
export class BatchSender {
  readonly #options: BatchSenderOptions;
  readonly #deps: BatchSenderDependencies;
  readonly #lease: SenderLease;
  /** Batches of which the contract held everything when they were to be sent. */
  #recorded: ReadonlySet<Bytes32> = new Set();
  #recordedUntilMs = 0;
  #hasSent = false;
  /**
   * No batch waits, and no transaction is in flight. Only then does it read ahead: the next batch
   * needs the answers at once, and no transaction of its own can lower the balance meanwhile.
   */
  #isIdle = false;
  readonly #market: ReadAhead<Market>;
  readonly #simulation: ReadAhead<Simulation>;

  constructor(
    lease: SenderLease,
    options: BatchSenderOptions,
    dependencies: BatchSenderDependencies,
  ) {
    this.#lease = lease;
    this.#options = options;
    this.#deps = dependencies;
    this.#market = new ReadAhead(dependencies.clock);
    this.#simulation = new ReadAhead(dependencies.clock);
  }

  /** Reads fees and balance while trustees sign. */
  noteAsking(options: Options): void {
    if (this.#isIdle) this.#market.begin(() => this.#readMarket(options));
  }

  /** Estimates a certificate's gas while it is stored. Only the stored one is verified and sent. */
  noteSigned(delivery: Delivery, options: Options): void {
    if (!this.#isIdle) return;
    const id = certificateIdOf(delivery.certificate);
    this.#simulation.begin(() => this.#simulate(delivery, options), id);
  }

  /** Sends batches until none is left or the window is full. */
  async sendCertified(options: Options): Promise<void> {
    try {
      await this.#sendAll(options);
    } finally {
      if (this.#hasSent) this.#deps.onPaused?.();
      this.#hasSent = false;
    }
  }

  async #sendAll(options: Options): Promise<void> {
    const { submissions, broadcaster, stages, metrics } = this.#deps;
    for (;;) {
      const [live, state] = await Promise.all([
        submissions.liveSlots(this.#lease, options),
        // Asked again under the lock.
        submissions.senderState(this.#lease, options),
      ]);
      if (state?.frozen !== null || live.some(isUnmined)) this.#isIdle = false;
      const reserved = live.find((slot) => slot.state === "RESERVED");
      const slot =
        reserved === undefined
          ? await this.#takeNonce(live, state, options)
          : await this.#signReserved(reserved, options);
      if (slot === null) return;
      // A remote signer is asked in the next turn, outside of any transaction.
      if (slot.state === "RESERVED") continue;
      metrics.attempts.inc({ kind: "ORIGINAL" });
      await broadcaster.send(slot, options);
      this.#hasSent = true;
      this.#deps.onSent?.();
      for (const item of slot.items) stages.reached(item.txId, "broadcast");
    }
  }

  /** Null when nothing is to be sent now. */
  async #takeNonce(
    live: readonly Slot[],
    state: SenderState | null,
    options: Options,
  ): Promise<Slot | null> {
    const { submissions, chain, signer, signing } = this.#deps;
    if (state === null || state.frozen !== null) return null;
    const unmined = live.filter(isUnmined);
    const waiting = await this.#withoutMined(unmined, options);
    if (waiting.length >= this.#options.windowMax) return null;
    // The database counts the others too.
    const windowMax = this.#options.windowMax + unmined.length - waiting.length;
    const next = await this.#nextSendable(options);
    this.#isIdle = next === null && unmined.length === 0;
    if (next === null || (await this.#isOutOfReach(state.nextNonce, options))) return null;
    const { id: batch, delivery, gasLimit, market } = next;
    const fees = capFees(market.fees, ordinaryCap(this.#options.feeCapWei));
    const inFlightWei = waiting.reduce(
      (sum, slot) => sum + slot.gasLimit * (slot.attempts.at(-1)?.maxFeePerGasWei ?? 0n),
      0n,
    );
    const newWei = gasLimit * fees.maxFeePerGasWei;
    await checkFunds(chain, signer.address, { newWei, inFlightWei }, options, market.balanceWei);
    // The floor may rise meanwhile: only this nonce is known to be within reach.
    const request = { batch, windowMax, gasLimit, nonce: state.nextNonce };
    const sign = (nonce: bigint) => signing.batch(nonce, delivery, gasLimit, fees);
    const outcome =
      signer.kind === "remote"
        ? await submissions.reserve(this.#lease, request, options)
        : await submissions.assign(this.#lease, { ...request, sign }, options);
    if (outcome.kind === "fenced") throw new FencedError();
    return "slot" in outcome ? outcome.slot : null;
  }

  /**
   * Whether an endpoint has lied, so that more nonces below this one are unused than are ever filled.
   * A slot up there would never be mined, and `lower-nonce` passes no slot. The repricer reports it.
   */
  async #isOutOfReach(nonce: bigint, options: Options): Promise<boolean> {
    const { submissions, chain, signer, finality } = this.#deps;
    const { pooledNoncesMax } = LIMITS;
    if (nonce <= pooledNoncesMax) return false;
    const hasJumped = (await submissions.gaps(this.#lease, nonce - 1n, 1, options)).length > 0;
    if (!hasJumped) return false;
    // Not the newest count: a lie about that one raised the nonce.
    const final = await finality.refresh(options);
    const at = final === null ? "latest" : (await recentBlock(chain, final, options)).number;
    const used = await chain.transactionCount(signer.address, at, { ...options, agreed: true });
    const gaps = await submissions.gaps(this.#lease, used, pooledNoncesMax + 1, options);
    return gaps.length > pooledNoncesMax;
  }

  /** Those that take a place in the endpoints' pools: others may be mined although their receipts can't be read. */
  async #withoutMined(unmined: readonly Slot[], options: Options): Promise<readonly Slot[]> {
    const { chain, signer } = this.#deps;
    const isFull = unmined.length >= this.#options.windowMax;
    if (!isFull || unmined.length >= LIMITS.unreadNoncesMax) return unmined;
    const count = await chain.transactionCount(signer.address, "latest", options).catch(() => 0n);
    return unmined.filter(({ nonce }) => nonce >= count);
  }

  /** The batch that waits longest, of those that the contract takes and does not hold. */
  async #nextSendable(options: Options): Promise<Sendable | null> {
    const { submissions, batchSize, charters, clock } = this.#deps;
    if (clock.monotonicMs() >= this.#recordedUntilMs) {
      this.#recorded = new Set();
      this.#recordedUntilMs = clock.monotonicMs() + RECORDED_MS;
    }
    for (;;) {
      const limit = this.#recorded.size + 1;
      const certified = await submissions.peekCertified(this.#lease, limit, options);
      const ids = new Set(certified.map(({ id }) => id));
      this.#recorded = new Set([...this.#recorded].filter((id) => ids.has(id)));
      const next = certified.find(({ id }) => !this.#recorded.has(id));
      if (next === undefined) return null;
      this.#isIdle = false;
      if (next.certificate === null) {
        await this.#signAnew(next, options);
        continue;
      }
      const { items } = next.certificate.batch;
      const delivery = deliveryOf(next, charters.counting(), this.#deps);
      if (delivery === null || (items.length > batchSize.max && items.length > 1)) {
        await this.#signAnew(next, options);
        continue;
      }
      const simulating = this.#estimate(next.id, delivery, options);
      const prices = Promise.all([simulating, this.#market.take(() => this.#readMarket(options))]);
      // Their failure matters only if the batch is to be sent.
      prices.catch(() => {});
      const isNew = (await simulating.catch(() => null))?.isNew === true;
      if (!isNew && (await this.#isRecorded(next, options))) continue;
      const [simulation, market] = await prices;
      if (simulation !== null)
        return { id: next.id, delivery, gasLimit: simulation.gasLimit, market };
      await this.#signAnew(next, options);
    }
  }

  /** Its results are signed again; all others go on. */
  async #signAnew(stored: CertifiedBatch | UnreadableBatch, options: Options): Promise<void> {
    const { submissions, logger, onUncertified } = this.#deps;
    const { id: batch, certificate } = stored;
    throwIfFenced(await submissions.uncertify(this.#lease, batch, options));
    if (certificate === null)
      logger.error(
        "a certificate in PostgreSQL can't be read: no submitter wrote it; find out who has the password. Its results are signed anew",
        { batch },
      );
    else
      logger.warn(
        "results are to be signed anew: in smaller batches, or under a charter that counts",
        { batch, results: certificate.batch.items.length },
      );
    onUncertified();
  }

  /** Whether the contract holds all of it. One that it holds in part goes as a whole: the rest is recorded. */
  async #isRecorded({ id, certificate }: CertifiedBatch, options: Options): Promise<boolean> {
    const { chain, onRecorded } = this.#deps;
    const txIds = certificate.batch.items.map(({ txId }) => txId);
    const records = await newestRecords(chain, txIds, options);
    const recorded = txIds.filter((_, i) => (records[i] ?? null) !== null);
    if (recorded.length > 0) onRecorded(recorded);
    if (recorded.length < txIds.length) return false;
    this.#recorded = new Set([...this.#recorded, id]);
    return true;
  }

  async #readMarket(options: Options): Promise<Market> {
    const { chain, signer } = this.#deps;
    const [fees, balanceWei] = await Promise.all([
      chain.suggestFees(options),
      readBalance(chain, signer.address, options),
    ]);
    return { fees, balanceWei };
  }

  async #simulate(delivery: Delivery, options: Options): Promise<Simulation> {
    const { chain, signer } = this.#deps;
    return await chain.simulateDelivery(signer.address, delivery, options);
  }

  /** Null when it is too large for a block or for every endpoint. */
  async #estimate(id: Bytes32, delivery: Delivery, options: Options): Promise<Simulation | null> {
    const { batchSize } = this.#deps;
    const { length } = delivery.certificate.batch.items;
    try {
      return await this.#simulation.take(() => this.#simulate(delivery, options), id);
    } catch (error) {
      const isTooLarge = error instanceof ChainError && error.code === "BATCH_TOO_LARGE";
      if (!isTooLarge || length === 1) throw error;
      batchSize.noteRefused(length);
      return null;
    }
  }

  /**
   * To ask again is free: nothing was sent for this nonce yet. It is used up by an empty transfer when the contract would refuse
   * its batch: others wait behind it, and its results go again.
   */
  async #signReserved(slot: Slot, options: Options): Promise<Slot | null> {
    const { submissions, chain, signer, signing, charters } = this.#deps;
    const { nonce, certified, gasLimit } = slot;
    const delivery = certified && deliveryOf(certified, charters.counting(), this.#deps);
    const market = await chain.suggestFees(options);
    const fees = capFees(market, ordinaryCap(this.#options.feeCapWei));
    const signed =
      delivery === null
        ? await signing.empty(
            nonce,
            await chain.emptyTransferGas(signer.address, options),
            fees,
            options,
          )
        : await signing.batch(nonce, delivery, gasLimit, fees, options);
    const attempt = { ...signed, kind: "ORIGINAL" } as const;
    throwIfFenced(await submissions.addAttempt(this.#lease, nonce, attempt, options));
    const live = await submissions.liveSlots(this.#lease, options);
    return live.find((stored) => stored.nonce === nonce && stored.attempts.length > 0) ?? null;
  }
}

const isUnmined = ({ state }: Slot): boolean => state !== "INCLUDED";
