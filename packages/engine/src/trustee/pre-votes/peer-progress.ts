import type { QuestionName } from "@quorate/core";
import type { Changes, Fetch, LookUp } from "./messages.ts";

/** A peer is offline after this many whole heartbeat intervals without a message. */
const SILENT_BEATS_MAX = 3;
/** A peer is offline once this node has lacked an announced change for this many whole intervals. */
const BEHIND_BEATS_MAX = 1;
/** A request is repeated after this many whole intervals without an answer. */
const UNANSWERED_BEATS_MAX = 2;
/** Minimum intervals between two rescans, each of which reads all that the peer offers. */
const RESCAN_BEATS_MIN = 15;
/** Maximum names that `wantOnce` queues, and that it remembers. Its callers repeat their calls. */
const LOOK_UPS_MAX = 100_000;

/**
 * How far this node has followed one peer's changes, and what it requests next.
 *
 * A peer is *offline* until it has loaded, and this node has all the changes that it has announced.
 * It is then *online*, until it disconnects, falls silent, starts again, or stays ahead of this node.
 * Time is counted in this node's heartbeats, so a stall of this process does not make its peers offline.
 */
export class PeerProgress {
  isOnline = false;
  /** The peer's series, or 0 before its first message. */
  #series = 0;
  #earlierSeries = 0;
  /** This node has received all the peer's offered changes up to this number. */
  #cursor = 0;
  /** The newest change that the peer has announced. */
  #head = 0;
  /** The peer's head when this node began to follow it from 0. */
  #headAtStart = 0;
  /** The oldest announced change that this node lacks, and for how many heartbeats it has. */
  #awaited: { readonly head: number; beats: number } | null = null;
  /** A second pass over the changes up to `end`, for those that the cache had no room for. */
  #rescan: { cursor: number; readonly end: number } | null = null;
  #beatsSinceRescan = Infinity;
  #silentBeats = Infinity;
  /** The one request that is under way. */
  #request: { readonly message: Fetch | LookUp; beats: number } | null = null;
  #lastRequestId = 0;
  readonly #wanted = new Set<QuestionName>();
  readonly #lookedUp = new Set<QuestionName>();

  /** Whether a message has arrived recently, and since the last disconnect. */
  get isHeard(): boolean {
    return this.#silentBeats <= SILENT_BEATS_MAX;
  }

  get isRescanning(): boolean {
    return this.#rescan !== null;
  }

  /**
   * Whether a newer message has overtaken this one. Any other message has only pre-votes that are at
   * least as new as the cached ones, so they may be cached even after a gap.
   */
  isStale({ series, head }: Changes): boolean {
    if (series === this.#series) return head < this.#head;
    return series === this.#earlierSeries && this.isHeard;
  }

  /** Whether the peer's cached pre-votes are void, so that `restart` must come first. */
  mustRestart({ series, forgotten }: Changes): boolean {
    // A replacement that is no longer offered can't be fetched, so the cache may have an outdated
    // pre-vote. That is impossible if it was replaced before this node began.
    return series !== this.#series || forgotten > Math.max(this.#cursor, this.#headAtStart);
  }

  /** Follows the peer from 0. The caller drops its cached pre-votes. */
  restart({ series, head }: Changes): void {
    this.isOnline = false;
    if (series !== this.#series) this.#earlierSeries = this.#series;
    this.#series = series;
    this.#cursor = 0;
    this.#head = head;
    this.#headAtStart = head;
    this.#awaited = null;
    this.#rescan = null;
    this.#request = null;
    this.#lookedUp.clear();
  }

  /** Call with each message that is not stale, once its pre-votes are cached. */
  note({ isLoaded, head, after, through, answers }: Changes): void {
    this.#head = head;
    this.#silentBeats = 0;
    if (after <= this.#cursor) this.#cursor = Math.max(this.#cursor, through);
    if (this.#cursor === head) {
      this.#awaited = null;
      this.isOnline ||= isLoaded;
    } else if (this.#awaited === null || this.#cursor >= this.#awaited.head) {
      this.#awaited = { head, beats: 0 };
    }

    const request = this.#request?.message;
    if (request?.id !== answers) return;
    this.#request = null;
    if (request.kind === "lookUp") this.#noteLookedUp(request.names);
    else if (this.#rescan !== null && after <= this.#rescan.cursor) this.#rescan.cursor = through;
    if (this.#rescan !== null && this.#rescan.cursor >= this.#rescan.end) this.#rescan = null;
  }

  onHeartbeat(): void {
    this.#silentBeats++;
    this.#beatsSinceRescan++;
    const isBehind = this.#awaited !== null && ++this.#awaited.beats > BEHIND_BEATS_MAX;
    if (isBehind || !this.isHeard) this.isOnline = false;
    const isUnanswered = this.#request !== null && ++this.#request.beats > UNANSWERED_BEATS_MAX;
    if (isUnanswered) this.#request = null;
  }

  /** Call when a request may have been lost with its connection. */
  dropRequest(): void {
    this.#request = null;
  }

  onDisconnect(): void {
    this.isOnline = false;
    this.#silentBeats = Infinity;
    this.#request = null;
  }

  /**
   * Fetches the peer's offered changes once more, while it stays online.
   * @returns false if it is too early for that
   */
  startRescan(): boolean {
    const isDue = this.#rescan === null && this.#beatsSinceRescan >= RESCAN_BEATS_MIN;
    if (!isDue || !this.isOnline) return false;
    this.#rescan = { cursor: 0, end: this.#head };
    this.#beatsSinceRescan = 0;
    return true;
  }

  /** Looks an open question up, even if it was before. */
  want(name: QuestionName): void {
    this.#wanted.add(name);
  }

  /** Looks the name up, unless it was since `restart`. */
  wantOnce(name: QuestionName): void {
    if (!this.#lookedUp.has(name) && this.#wanted.size < LOOK_UPS_MAX) this.#wanted.add(name);
  }

  forget(name: QuestionName): void {
    this.#wanted.delete(name);
    this.#lookedUp.delete(name);
  }

  /** The request to send now, if any. */
  takeRequest(namesMax: number): Fetch | LookUp | null {
    if (this.#request !== null || !this.isHeard) return null;
    const message = this.#nextRequest(this.#lastRequestId + 1, namesMax);
    if (message === null) return null;
    this.#lastRequestId = message.id;
    this.#request = { message, beats: 0 };
    return message;
  }

  #nextRequest(id: number, namesMax: number): Fetch | LookUp | null {
    const series = this.#series;
    if (this.#cursor < this.#head) return { kind: "fetch", series, id, after: this.#cursor };
    if (!this.isOnline) return null;
    if (this.#wanted.size > 0)
      return { kind: "lookUp", series, id, names: this.#wanted.values().take(namesMax).toArray() };
    return this.#rescan && { kind: "fetch", series, id, after: this.#rescan.cursor };
  }

  #noteLookedUp(names: readonly QuestionName[]): void {
    if (this.#lookedUp.size >= LOOK_UPS_MAX) this.#lookedUp.clear();
    for (const name of names) if (this.#wanted.delete(name)) this.#lookedUp.add(name);
  }
}
