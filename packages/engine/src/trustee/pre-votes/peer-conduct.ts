import type { QuestionName } from "@quorate/core";

/** What a message is estimated to cost, in ms. The link charges its bytes at the same rate. */
const COST_MS = { message: 0.05, item: 0.005, byte: 0.000_1, flip: 1, malformed: 10 };
/**
 * A peer floods if it causes more work than this. The link allows 250 ms a second, so a peer that uses
 * all of it is reported after a minute. 3,000 questions a second with the longest names cost 130.
 */
const FLOOD = { msPerSecond: 200, burstMs: 3_000 };
/** The counts below are per this time, in ms. */
const SPAN_MS = 60_000;
/** No backend corrects one value this often, and no node starts this often. */
const REPEATS_MAX = 20;
/** Maximum names whose changes are counted. */
const NAMES_MAX = 5_000;
/** A peer that answers may need this long to load and be followed, in ms. It takes seconds. */
const CATCH_UP_MS = 120_000;
/** A fault is reported for this long after it was last seen, in ms. */
const REPORTED_MS = 600_000;

/** Finds what no correct node does in one peer's messages. All times are by the monotonic clock. */
export class PeerConduct {
  #fault: { readonly text: string; readonly atMs: number } | null = null;
  #paidAtMs = -Infinity;
  #owedMs = 0;
  #spanStartMs = -Infinity;
  #restarts = 0;
  readonly #valueChanges = new Map<QuestionName, number>();
  #behindSinceMs: number | null = null;

  /** The peer's present fault, as the rest of a sentence that begins with its name. */
  faultAt(nowMs: number): string | null {
    if (this.#fault !== null && nowMs - this.#fault.atMs < REPORTED_MS) return this.#fault.text;
    const isStuck = this.#behindSinceMs !== null && nowMs - this.#behindSinceMs >= CATCH_UP_MS;
    return isStuck ? "answers, but has not sent all its pre-votes for two minutes" : null;
  }

  /** @param isBehind whether the peer is heard, but not online */
  onHeartbeat(isBehind: boolean, nowMs: number): void {
    this.#behindSinceMs = isBehind ? (this.#behindSinceMs ?? nowMs) : null;
    if (nowMs - this.#spanStartMs < SPAN_MS) return;
    this.#spanStartMs = nowMs;
    this.#restarts = 0;
    this.#valueChanges.clear();
  }

  onMalformed(problem: string, nowMs: number): void {
    this.#owedMs += COST_MS.malformed;
    this.#fault = { text: `has sent a malformed message (${problem})`, atMs: nowMs };
  }

  onValueChanged(name: QuestionName, nowMs: number): void {
    const count = (this.#valueChanges.get(name) ?? 0) + 1;
    if (count > 1 || this.#valueChanges.size < NAMES_MAX) this.#valueChanges.set(name, count);
    if (count <= REPEATS_MAX) return;
    this.#owedMs += COST_MS.flip;
    this.#fault = { text: `keeps changing its value for ${name}`, atMs: nowMs };
  }

  /**
   * Call when the peer's pre-votes must be fetched anew, which makes this node review every question.
   * @returns whether to do so. Otherwise the peer stays offline, for up to a minute
   */
  admitRestart(nowMs: number): boolean {
    if (++this.#restarts <= REPEATS_MAX) return true;
    this.#fault = { text: "keeps starting its pre-votes anew", atMs: nowMs };
    return false;
  }

  /**
   * Call last for each message.
   * @param items the pre-votes or names that it had, and that its answer had
   * @returns its estimated cost without its bytes, in ms
   */
  charge(bytes: number, items: number, nowMs: number): number {
    const usualMs = COST_MS.message + items * COST_MS.item;
    const timeFor = (workMs: number): number => (1_000 * workMs) / FLOOD.msPerSecond;
    const limitMs = nowMs + timeFor(FLOOD.burstMs);
    const paidAtMs = Math.max(this.#paidAtMs, nowMs) + timeFor(usualMs + bytes * COST_MS.byte);
    this.#paidAtMs = Math.min(paidAtMs, limitMs);
    if (paidAtMs > limitMs) this.#fault = { text: "floods this node with messages", atMs: nowMs };
    const costMs = usualMs + this.#owedMs;
    this.#owedMs = 0;
    return costMs;
  }
}
