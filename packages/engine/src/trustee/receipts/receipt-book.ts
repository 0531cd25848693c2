import {
  isAuthorVerified,
  LIMITS,
  type PeerId,
  REFUSAL_REASONS,
  type Receipt,
  refusedMessageHash,
  signReceipt,
} from "@quorate/core";
import {
  type AbortOptions,
  type Clock,
  type Logger,
  type MetricsFactory,
  oneLabel,
  type TallyRecorder,
  type VoteSigner,
} from "@quorate/ports";
import { LRUCache } from "lru-cache";
import type { Problems } from "@quorate/runtime";
import { TokenBucket } from "../../shared/util/token-bucket.ts";
import type { Refusal, RefusalSink } from "./refusal.ts";

export const RECEIPT_BOUNDS = {
  /** Single receipts for one peer: enough for every honest mistake. A faster flood is counted. */
  ownPerPeer: { burst: 20, perSecond: 1 / 3 },
  /** Peers whose budget is remembered: more than the trustees of all charters that count. */
  peersMax: 1_024,
  /** Aggregated receipts for single peers in a window. Each costs a signature and a row for ever. */
  namedPerWindow: 64,
  /** How long refusals are counted into one aggregated receipt, in ms. */
  windowMs: 10_000,
  /** How often receipts are written, in ms. */
  flushMs: 1_000,
  /** The longest pause between two attempts while the store is away, in ms. */
  retryMsMax: 30_000,
  /** Receipts kept while the store is away, 0.5 MB. Further refusals are counted, never dropped. */
  unwrittenMax: 900,
  /** The newest receipts, for the API. All unwritten ones fit. */
  recentMax: 1_000,
} as const;

/** Attempts to write at `stop`, and their pause in ms: a hiccup passes, and a shutdown goes on. */
const LAST_ROUNDS = 3;
const LAST_PAUSE_MS = 500;

/** The refusing node. `peerId` is that of the signer's key. */
type Refuser = Pick<Receipt, "clusterId" | "nodeId" | "peerId">;

/** What a receipt says of the messages that it stands for. */
type Messages = Omit<Refusal, "bytes"> &
  Pick<Receipt, "count" | "firstAtMs" | "lastAtMs" | "messageHash">;

const TASK = "writing receipts";

interface Dependencies {
  /** Where a failing job is reported, for the check `jobs`. Without it, failures are only logged. */
  readonly problems?: Problems | undefined;
  readonly store: Pick<TallyRecorder, "recordReceipts">;
  readonly signer: VoteSigner;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
}

/**
 * Gives every refused message a signed receipt (I9): its own while the peer's budget lasts, else a
 * share in an aggregated one. The counts of all receipts add up to the number of refused messages.
 */
export class ReceiptBook implements RefusalSink {
  readonly #run: Refuser & Pick<Receipt, "runStartedAtMs">;
  readonly #deps: Dependencies;
  readonly #metrics: ReturnType<typeof receiptMetrics>;
  readonly #running = new AbortController();
  readonly #budgets = new LRUCache<PeerId, TokenBucket>({ max: RECEIPT_BOUNDS.peersMax });
  /** Refusals that wait for their aggregated receipt: by peer and reason, then by reason alone. */
  readonly #counted = new Map<string, Messages>();
  /** Both oldest first. */
  readonly #unwritten: Receipt[] = [];
  readonly #recent: Receipt[] = [];
  /** How many of the unwritten are being written. A write that failed is repeated as it was. */
  #writing = 0;
  #sequence = 0;
  #loop: Promise<void> | null = null;
  #stopped: Promise<void> | null = null;
  #ended = false;

  constructor({ clusterId, nodeId, peerId }: Refuser, dependencies: Dependencies) {
    const runStartedAtMs = Math.floor(dependencies.clock.nowMs());
    this.#run = { clusterId, nodeId, peerId, runStartedAtMs };
    this.#deps = dependencies;
    this.#metrics = receiptMetrics(dependencies.metrics, () => this.#unwritten.length);
  }

  /**
   * Notes a refusal. Synchronous, never throws, and neither hashes nor signs beyond the budget.
   * @returns the signed receipt, or null when the refusal will be part of an aggregated one.
   */
  refuse(refusal: Refusal): Receipt | null {
    const { reason, author, forwarder } = refusal;
    const atMs = Math.floor(this.#deps.clock.nowMs());
    this.#metrics.issued.inc({ reason });
    if (this.#ended) this.#metrics.lost.inc({});
    // Anybody can write another's name, so the forwarder pays for an author that is only claimed.
    const peer = (isAuthorVerified(reason) ? author : (forwarder ?? author)) ?? this.#run.peerId;
    const isSingle = this.#hasRoom() && this.#takeBudget(peer);
    const receipt = isSingle ? this.#trySign(oneMessage(refusal, atMs)) : null;
    if (receipt !== null || this.#ended) return receipt;
    this.#metrics.aggregated.inc({});
    const named = `${peer} ${reason}`;
    const isNamed = this.#counted.has(named) || this.#counted.size < RECEIPT_BOUNDS.namedPerWindow;
    const key = isNamed ? named : reason;
    const before = this.#counted.get(key);
    this.#counted.set(key, before ? oneMore(before, refusal, atMs) : oneMessage(refusal, atMs));
    return null;
  }

  /** This run's newest receipts, newest first. Those that the store lacks are among them. */
  recent(): readonly Receipt[] {
    return this.#recent.toReversed();
  }

  /** Writes until the signal aborts, or until `stop`. */
  run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    this.#loop ??= this.#writeUntil(AbortSignal.any([signal, this.#running.signal]));
    return this.#loop;
  }

  /** Signs and writes the rest. Call it before the store stops. Only the caller gets later receipts. */
  stop(options: AbortOptions = {}): Promise<void> {
    this.#stopped ??= this.#finish(options);
    return this.#stopped;
  }

  #hasRoom(): boolean {
    return this.#unwritten.length < RECEIPT_BOUNDS.unwrittenMax;
  }

  #takeBudget(peer: PeerId): boolean {
    const nowMs = this.#deps.clock.monotonicMs();
    const budget = this.#budgets.get(peer) ?? new TokenBucket(RECEIPT_BOUNDS.ownPerPeer, nowMs);
    this.#budgets.set(peer, budget);
    return budget.take(1, nowMs);
  }

  async #writeUntil(signal: AbortSignal): Promise<void> {
    const { clock, logger, problems } = this.#deps;
    const { flushMs, retryMsMax, windowMs } = RECEIPT_BOUNDS;
    let windowEndsMs = clock.monotonicMs() + windowMs;
    for (let pauseMs: number = flushMs; ; ) {
      try {
        await clock.sleep(pauseMs, { signal });
        if (clock.monotonicMs() >= windowEndsMs && this.#hasRoom()) {
          windowEndsMs = clock.monotonicMs() + windowMs;
          this.#signCounted();
        }
        await this.#writeAll(signal);
        problems?.advise(TASK, null);
        if (pauseMs > flushMs) logger.info("receipts are written again", {});
        pauseMs = flushMs;
      } catch (error) {
        if (signal.aborted) return;
        problems?.advise(TASK, error);
        // Once an outage, not once an attempt.
        if (pauseMs === flushMs)
          logger.warn("receipts can't be written; they are kept here and tried again", { error });
        pauseMs = Math.min(2 * pauseMs, retryMsMax);
      }
    }
  }

  #signCounted(): void {
    for (const [key, messages] of this.#counted) {
      if (this.#trySign(messages) === null) return;
      this.#counted.delete(key);
    }
  }

  /** @returns null when the signer fails: then nothing has happened. */
  #trySign(messages: Messages): Receipt | null {
    const { signer, clock, logger } = this.#deps;
    const place = { sequence: this.#sequence + 1, issuedAtMs: Math.floor(clock.nowMs()) };
    try {
      const receipt = signReceipt({ ...this.#run, ...place, ...messages }, (b) => signer.sign(b));
      this.#sequence++;
      if (this.#recent.push(receipt) > RECEIPT_BOUNDS.recentMax) this.#recent.shift();
      if (!this.#ended) this.#unwritten.push(receipt);
      return receipt;
    } catch (error) {
      logger.error("a receipt was not signed, its messages are counted into another", { error });
      return null;
    }
  }

  async #writeAll(signal: AbortSignal | undefined): Promise<void> {
    while (this.#unwritten.length > 0) {
      this.#writing ||= Math.min(this.#unwritten.length, LIMITS.receiptsPerWriteMax);
      await this.#deps.store.recordReceipts(this.#unwritten.slice(0, this.#writing), { signal });
      this.#unwritten.splice(0, this.#writing);
      this.#writing = 0;
    }
  }

  async #finish({ signal }: AbortOptions): Promise<void> {
    const { clock, logger } = this.#deps;
    this.#running.abort(new Error("the receipt book stops"));
    await this.#loop;
    for (let round = 1; round <= LAST_ROUNDS; round++) {
      // In each round: a message may have been refused during the write before.
      this.#signCounted();
      if (this.#unwritten.length === 0) break;
      try {
        await this.#writeAll(signal);
      } catch (error) {
        logger.warn("the last receipts were not written", { error, round });
        if (signal?.aborted === true || round === LAST_ROUNDS) break;
        await clock.sleep(LAST_PAUSE_MS, { signal }).catch(() => undefined);
      }
    }
    this.#ended = true;
    const left = [...this.#unwritten, ...this.#counted.values()];
    const messages = left.reduce((sum, { count }) => sum + count, 0);
    this.#metrics.lost.inc({}, messages);
    if (messages > 0) logger.error("refused messages have no receipt in the store", { messages });
  }
}

function oneMessage({ reason, bytes, txId, voter, author, forwarder }: Refusal, atMs: number) {
  const messageHash = refusedMessageHash(bytes);
  const times = { firstAtMs: atMs, lastAtMs: atMs };
  return { reason, count: 1, ...times, messageHash, txId, voter, author, forwarder };
}

/** An id stays only while all messages have it in common. */
function oneMore(before: Messages, refusal: Refusal, atMs: number): Messages {
  return {
    ...before,
    count: before.count + 1,
    // The wall clock may jump, either way.
    firstAtMs: Math.min(before.firstAtMs, atMs),
    lastAtMs: Math.max(before.lastAtMs, atMs),
    txId: before.txId === refusal.txId ? before.txId : null,
    voter: before.voter === refusal.voter ? before.voter : null,
    author: before.author === refusal.author ? before.author : null,
    forwarder: before.forwarder === refusal.forwarder ? before.forwarder : null,
  };
}

/** @param unwritten receipts that wait at present */
export function receiptMetrics(factory: MetricsFactory, unwritten: () => number) {
  factory.gauge({
    name: "receipts_unwritten",
    help: "Signed receipts that are not in the store yet.",
    collect: unwritten,
  });
  return {
    issued: factory.counter({
      name: "receipts_total",
      help: "Refused messages, by reason; each is in a receipt.",
      ...oneLabel("reason", REFUSAL_REASONS),
    }),
    aggregated: factory.counter({
      name: "receipts_aggregated_total",
      help: "Refused messages that were counted into a receipt with others.",
    }),
    lost: factory.counter({
      name: "receipts_lost_total",
      help: "Refused messages whose receipt could not be written before this process ended.",
    }),
  };
}
