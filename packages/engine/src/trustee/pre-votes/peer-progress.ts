import type { QuestionName } from "@quorate/core";
import type { Changes, Fetch, LookUp } from "./messages.ts";

/** A peer is offline after this many heartbeat intervals without a message. */
const SILENT_BEATS_MAX = 3;
/** A peer is offline once this node has lacked an announced change for this many whole intervals. */
const BEHIND_BEATS_MAX = 1;
/** A request is repeated after this many whole intervals without an answer. */
const UNANSWERED_BEATS_MAX = 1;
/** Maximum names in a look-up. Their pre-votes fit in one message, also with 99 dissenters each. */
export const LOOK_UP_MAX = 100;
/** Maximum names that are remembered as looked up. Forgetting them only repeats some look-ups. */
const LOOKED_UP_MAX = 200_000;

/**
 * How far this node has followed one peer's changes, and what it requests next.
 *
 * A peer is *offline* until this node has all the changes of a message that says the peer has loaded.
 * It is then *online*, until it disconnects, falls silent, starts again, or stays ahead of this node.
 * Time is counted in this node's heartbeats, so a stall of this process does not make its peers offline.
 */
export class PeerProgress {
  isOnline = false;
  /** The peer's series, or 0 before its first message. */
  #series = 0;
  /** This node has all the peer's offered changes up to this number. */
  #cursor = 0;
  /** The newest change that the peer has announced. */
  #head = 0;
  /** The peer's head when this node began to follow it from 0. */
  #headAtStart = 0;
  /** The oldest announced change that this node lacks, and for how many heartbeats it has. */
  #awaited: { readonly head: number; beats: number } | null = null;
  #silentBeats = Infinity;
  #request: { readonly message: Fetch | LookUp; beats: number } | null = null;
  #lastRequestId = 0;
  readonly #wanted = new Set<QuestionName>();
  readonly #lookedUp = new Set<QuestionName>();

  /** Whether a message has arrived recently, and since the last disconnect. */
  get isHeard(): boolean {
    return this.#silentBeats <= SILENT_BEATS_MAX;
  }

  /** Whether the cached pre-votes of the peer are void, so that `restart` must come first. */
  mustRestart({ series, forgotten }: Changes): boolean {
    // A replacement that is no longer offered can't be fetched, so the cache may have an outdated
    // pre-vote. That is impossible if it was replaced before this node began.
    return series !== this.#series || forgotten > Math.max(this.#cursor, this.#headAtStart);
  }

  /** Follows the peer from 0. The caller drops its cached pre-votes. */
  restart({ series, head }: Changes): void {
    this.isOnline = false;
    this.#series = series;
    this.#cursor = 0;
    this.#head = head;
    this.#headAtStart = head;
    this.#awaited = null;
    this.#request = null;
    this.#lookedUp.clear();
  }

  /** Whether the message leaves no gap, and is not older than one before it. */
  fits({ head, after, through }: Changes): boolean {
    return head >= this.#head && after <= this.#cursor && this.#cursor <= through;
  }

  /** Call with each message, after its pre-votes were cached if it fits. */
  note(changes: Changes): void {
    const request = this.#request?.message;
    const isAnswer = request?.id === changes.answers;
    if (this.fits(changes)) {
      this.#cursor = changes.through;
      if (isAnswer && request.kind === "lookUp") this.#noteLookedUp(request.names);
    }
    if (isAnswer) this.#request = null;
    if (changes.head < this.#head) return;
    this.#head = changes.head;
    this.#silentBeats = 0;
    if (this.#cursor === this.#head) {
      this.#awaited = null;
      this.isOnline = changes.isLoaded;
    } else if (this.#awaited === null || this.#cursor >= this.#awaited.head)
      this.#awaited = { head: this.#head, beats: 0 };
  }

  onHeartbeat(): void {
    this.#silentBeats++;
    const isBehind = this.#awaited !== null && this.#awaited.beats++ >= BEHIND_BEATS_MAX;
    if (isBehind || !this.isHeard) this.isOnline = false;
    if (this.#request !== null && this.#request.beats++ >= UNANSWERED_BEATS_MAX)
      this.#request = null;
  }

  onDisconnect(): void {
    this.isOnline = false;
    this.#silentBeats = Infinity;
    this.#request = null;
  }

  /** Looks the name up, even if it was before. */
  want(name: QuestionName): void {
    this.#wanted.add(name);
  }

  /** Looks the name up, unless it was since `restart`. */
  wantOnce(name: QuestionName): void {
    if (!this.#lookedUp.has(name)) this.#wanted.add(name);
  }

  forget(name: QuestionName): void {
    this.#wanted.delete(name);
    this.#lookedUp.delete(name);
  }

  /** The request to send now, if any. Only one is under way at a time. */
  takeRequest(): Fetch | LookUp | null {
    if (this.#request !== null || !this.isHeard) return null;
    const isBehind = this.#cursor < this.#head;
    if (!isBehind && (!this.isOnline || this.#wanted.size === 0)) return null;
    const request = { series: this.#series, id: ++this.#lastRequestId };
    const message: Fetch | LookUp = isBehind
      ? { ...request, kind: "fetch", after: this.#cursor }
      : { ...request, kind: "lookUp", names: this.#wanted.values().take(LOOK_UP_MAX).toArray() };
    this.#request = { message, beats: 0 };
    return message;
  }

  #noteLookedUp(names: readonly QuestionName[]): void {
    if (this.#lookedUp.size >= LOOKED_UP_MAX) this.#lookedUp.clear();
    for (const name of names) if (this.#wanted.delete(name)) this.#lookedUp.add(name);
  }
}
