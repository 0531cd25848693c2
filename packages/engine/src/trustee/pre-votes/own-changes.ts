import type { PreVote, QuestionName } from "@quorate/core";
import { type Body, bodyOf, isSameBody, named } from "./body.ts";
import { PAGE_BYTES, PAGE_MAX, sizeOf } from "./messages.ts";

/** How long a pre-vote is offered after its question has ended, in ms. */
const ENDED_MS = 86_400_000;

/**
 * Why a pre-vote is offered. An `open` question's is offered until it changes or has a record. `overruled`
 * is a value that differs from the result, and `ended` is any other. Each of those two has its own bound,
 * so that many equal late values do not push out a differing one.
 */
export type Reason = "open" | "ended" | "overruled";

interface Change {
  readonly number: number;
  readonly name: QuestionName;
  /** Null once the change is no longer offered. */
  body: Body | null;
  /** Whether a peer may have an earlier pre-vote on the name. */
  readonly isReplacement: boolean;
}

export interface Page {
  readonly through: number;
  readonly preVotes: readonly PreVote[];
}

/** This trustee's offered pre-votes, numbered in the order of their last change. */
export class OwnChanges {
  /** The number of the newest change. */
  head = 0;
  /** See `Changes.forgotten`. */
  forgotten = 0;
  readonly #endedMax: number;
  readonly #byName = new Map<QuestionName, Change>();
  /** In the order of their numbers. At most half of them are no longer offered. */
  #changes: Change[] = [];
  /** When the pre-votes of questions that are not open were published, oldest first. */
  readonly #publishedAtMs: Record<Exclude<Reason, "open">, Map<QuestionName, number>> = {
    ended: new Map(),
    overruled: new Map(),
  };

  constructor(endedMax: number) {
    this.#endedMax = endedMax;
  }

  get size(): number {
    return this.#byName.size;
  }

  get(name: QuestionName): PreVote | null {
    const body = this.#byName.get(name)?.body ?? null;
    return body === null ? null : named(name, body);
  }

  /** A pre-vote that is offered already keeps its number. */
  add(preVote: PreVote, reason: Reason, nowMs: number): void {
    const { name } = preVote;
    const body = bodyOf(preVote);
    const earlier = this.#byName.get(name);
    this.#unlist(name);
    if (reason !== "open") this.#publishedAtMs[reason].set(name, nowMs);
    if (earlier?.body != null && isSameBody(earlier.body, body)) return;
    if (earlier !== undefined) earlier.body = null;
    const isReplacement = earlier !== undefined;
    const change: Change = { number: ++this.head, name, body, isReplacement };
    this.#byName.set(name, change);
    this.#changes.push(change);
    this.#compact();
  }

  /** Stops offering a name that has a record. Each peer drops its copy when it sees the record. */
  delete(name: QuestionName): void {
    const change = this.#byName.get(name);
    if (change === undefined) return;
    change.body = null;
    this.#byName.delete(name);
    this.#unlist(name);
    this.#compact();
  }

  /**
   * Stops offering the pre-votes of ended questions that are too old or too many.
   * @param sent the number up to which changes were pushed. Later ones are kept
   */
  forgetEnded(nowMs: number, sent: number): void {
    for (const times of Object.values(this.#publishedAtMs))
      for (const [name, atMs] of times) {
        const change = this.#byName.get(name);
        const isDue = times.size > this.#endedMax || nowMs - atMs >= ENDED_MS;
        if (!isDue || change === undefined || change.number > sent) break;
        if (change.isReplacement) this.forgotten = Math.max(this.forgotten, change.number);
        this.delete(name);
      }
  }

  /** The first page of the changes with a higher number. */
  pageAfter(after: number, countMax: number): Page {
    const preVotes: PreVote[] = [];
    let bytes = 0;
    for (let index = this.#indexAfter(after); ; index++) {
      const change = this.#changes[index];
      if (change === undefined) return { through: this.head, preVotes };
      if (change.body === null) continue;
      if (preVotes.length === Math.min(countMax, PAGE_MAX) || bytes >= PAGE_BYTES)
        return { through: change.number - 1, preVotes };
      const preVote = named(change.name, change.body);
      preVotes.push(preVote);
      bytes += sizeOf(preVote);
    }
  }

  #indexAfter(number: number): number {
    let low = 0;
    let high = this.#changes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#changes[middle]?.number ?? Infinity) > number) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #unlist(name: QuestionName): void {
    this.#publishedAtMs.ended.delete(name);
    this.#publishedAtMs.overruled.delete(name);
  }

  #compact(): void {
    if (this.#changes.length > 2 * this.#byName.size)
      this.#changes = this.#changes.filter(({ body }) => body !== null);
  }
}
