import { carriesBatch } from "@quorate/core";
import { REACTIONS } from "@quorate/core/internal";
import type {
  Attempt,
  Chain,
  Hex,
  SenderLease,
  SendOutcome,
  Slot,
  SenderStore,
} from "@quorate/ports";
import { FencedError } from "@quorate/runtime";
import type { SubmitterUses } from "../uses.ts";
import type { Options } from "../../shared/uses.ts";
import type { BatchSize } from "../certifying/batch-size.ts";

export interface BroadcasterDependencies
  extends SubmitterUses<"clock" | "logger" | "metrics" | "problems" | "spans"> {
  readonly chain: Pick<Chain, "send">;
  readonly submissions: Pick<SenderStore, "isLeader" | "liveSlots" | "noteSent">;
  readonly batchSize: BatchSize;
}

/** What has a used nonce is sent so much less often: only a reorg would make use of it, and there may be many. */
const USED_PAUSES = 4;

/** What came of sending a nonce's transactions, as this process saw it. */
export interface Sending {
  /** When the first was sent, and the last. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** The newest attempt, and what was answered to it; null until an endpoint answers. */
  readonly hash: Hex;
  readonly outcome: SendOutcome | null;
  /** Since when endpoints may have the newest attempt, and any; null while none has. */
  readonly newestThereMs: number | null;
  readonly thereMs: number | null;
}

/**
 * The only place that sends. It takes slots as the store read them back, so what goes out was committed before; sending
 * the same bytes again is harmless, whoever does it.
 */
export class Broadcaster {
  readonly #lease: SenderLease;
  readonly #resendMs: number;
  readonly #deps: BroadcasterDependencies;
  readonly #sendings = new Map<bigint, Sending>();

  constructor(
    lease: SenderLease,
    options: { readonly resendMs: number },
    dependencies: BroadcasterDependencies,
  ) {
    this.#lease = lease;
    this.#resendMs = options.resendMs;
    this.#deps = dependencies;
  }

  /** Null for a nonce that this process has not sent yet. */
  sendingOf(nonce: bigint): Sending | null {
    return this.#sendings.get(nonce) ?? null;
  }

  /** Its time begins anew, and it is sent at the next `resend`. */
  forget(nonce: bigint): void {
    this.#sendings.delete(nonce);
  }

  /** Sends again what waits for its block and was not sent for `resendMs`. Asks the chain nothing. */
  async resend(options: Options): Promise<void> {
    const { submissions, clock, problems } = this.#deps;
    const slots = await submissions.liveSlots(this.#lease, options);
    const waiting = slots.filter(({ state }) => state === "SIGNED");
    const nonces = new Set(waiting.map(({ nonce }) => nonce));
    for (const nonce of this.#sendings.keys()) if (!nonces.has(nonce)) this.#sendings.delete(nonce);
    let refusal: string | null = null;
    // In the order of nonces: some endpoints refuse one that is ahead of its turn.
    for (const slot of waiting) {
      const { nonce } = slot;
      const last = this.sendingOf(nonce);
      const isUsed = last?.outcome?.kind === "nonce-too-low";
      const pauseMs = isUsed ? USED_PAUSES * this.#resendMs : this.#resendMs;
      if (last === null || clock.monotonicMs() - last.lastMs >= pauseMs)
        await this.send(slot, options);
      const { outcome = null } = this.sendingOf(nonce) ?? {};
      if (outcome !== null && REACTIONS[outcome.kind] !== "wait")
        refusal ??= `no endpoint takes the transaction of nonce ${nonce}: ${outcome.detail} (${outcome.kind})`;
    }
    problems.set("refused", refusal);
  }

  /**
   * Sends a slot's newest attempt. Where that is an empty transfer that is not taken, the batch that it was to replace is
   * offered too: whichever is mined frees the nonce.
   */
  async send(slot: Slot, options: Options): Promise<void> {
    const { batchSize } = this.#deps;
    const newest = slot.attempts.at(-1);
    if (newest === undefined) return;
    const { nonce, items } = slot;
    // Noted before it is sent: another job may come by.
    this.#note(nonce, newest.hash, null);
    let outcome = await this.#sendAttempt(slot, newest, options);
    const batch = slot.attempts.findLast(({ kind }) => carriesBatch(kind));
    if (REACTIONS[outcome.kind] !== "wait" && batch !== undefined && batch !== newest) {
      const second = await this.#sendAttempt(slot, batch, options);
      if (REACTIONS[second.kind] === "wait") outcome = second;
    }
    this.#note(nonce, newest.hash, outcome);
    if (newest !== batch) return;
    if (REACTIONS[outcome.kind] === "less-gas") batchSize.noteRefused(items.length);
    if (outcome.kind === "accepted") batchSize.noteTaken(items.length);
  }

  #note(nonce: bigint, hash: Hex, outcome: SendOutcome | null): void {
    const lastMs = this.#deps.clock.monotonicMs();
    const before = this.#sendings.get(nonce);
    const same = before?.hash === hash ? before : undefined;
    const isThere = outcome !== null && REACTIONS[outcome.kind] !== "nothing";
    const nowThereMs = isThere ? lastMs : null;
    this.#sendings.set(nonce, {
      firstMs: before?.firstMs ?? lastMs,
      lastMs,
      hash,
      outcome: outcome ?? same?.outcome ?? null,
      newestThereMs: same?.newestThereMs ?? nowThereMs,
      thereMs: before?.thereMs ?? nowThereMs,
    });
  }

  /** The leader epoch is asked first, so that a deposed leader stops wasting sends. */
  async #sendAttempt(slot: Slot, attempt: Attempt, options: Options): Promise<SendOutcome> {
    const { chain, submissions, metrics, logger, spans } = this.#deps;
    if (!(await submissions.isLeader(this.#lease, options))) throw new FencedError();
    const startMs = spans?.now() ?? 0;
    const outcome = await chain.send(attempt.raw, options);
    spans?.submitted(slot, attempt, startMs, outcome.kind);
    metrics.sends.inc({ outcome: outcome.kind });
    logger.info("chain transaction sent", {
      nonce: slot.nonce.toString(),
      hash: attempt.hash,
      kind: attempt.kind,
      items: slot.items.length,
      outcome: outcome.kind,
      detail: outcome.detail,
    });
    await submissions.noteSent(attempt.hash, outcome.kind, options);
    return outcome;
  }
}
