import type { PreVote, QuestionName } from "@quorate/core";
import { type Body, bodyOf, isSameBody, toPreVote } from "./body.ts";
import { PAGE_BYTES, sizeOf } from "./messages.ts";

/** How long a pre-vote is offered after its question has ended, in ms. */
const ENDED_MS = 86_400_000;
/** For `ms`, `factor` times the usual number are offered, so that the peers can fetch a large batch. */
const GRACE = { ms: 60_000, factor: 5 };

/**
 * Why a pre-vote is offered: its question is `open`, has `stopped` without a result, or has a result
 * that has `agreed` with the value or `overruled` it. The last three each have their own bound, so that
 * many equal late values do not push out a differing one.
 */
export type Reason = "open" | "stopped" | "agreed" | "overruled";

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
    stopped: new Map(),
    agreed: new Map(),
    overruled: new Map(),
  };

  constructor(endedMax: number) {
    this.#endedMax = endedMax;
  }

  /** How many of the offered pre-votes are on open questions. */
  get openCount(): number {
    const { stopped, agreed, overruled } = this.#publishedAtMs;
    return this.#byName.size - stopped.size - agreed.size - overruled.size;
  }

  get(name: QuestionName): PreVote | null {
    const body = this.#byName.get(name)?.body ?? null;
    return body === null ? null : toPreVote(name, body);
  }

  /** A pre-vote that is offered already keeps its number. */
  add(preVote: PreVote, reason: Reason, nowMs: number): void {
    const { name } = preVote;
    const body = bodyOf(preVote);
    const earlier = this.#byName.get(name);
    this.#unlist(name);
    if (reason !== "open") this.#publishedAtMs[reason].set(name, nowMs);
    if (earlier?.body && isSameBody(earlier.body, body)) return;
    if (earlier !== undefined) earlier.body = null;
    const isReplacement = earlier !== undefined || reason === "stopped" || preVote.correctedOn > 0;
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

  /** Stops offering the pre-votes of ended questions that are too old or too many. */
  forgetEnded(nowMs: number): void {
    for (const times of Object.values(this.#publishedAtMs))
      for (const [name, atMs] of times) {
        const ageMs = nowMs - atMs;
        const countMax = this.#endedMax * (ageMs < GRACE.ms ? GRACE.factor : 1);
        if (ageMs < ENDED_MS && times.size <= countMax) break;
        const change = this.#byName.get(name);
        if (change?.isReplacement) this.forgotten = Math.max(this.forgotten, change.number);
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
      if (preVotes.length === countMax || bytes >= PAGE_BYTES)
        return { through: change.number - 1, preVotes };
      const preVote = toPreVote(change.name, change.body);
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
    this.#publishedAtMs.stopped.delete(name);
    this.#publishedAtMs.agreed.delete(name);
    this.#publishedAtMs.overruled.delete(name);
  }

  #compact(): void {
    if (this.#changes.length > 2 * this.#byName.size)
      this.#changes = this.#changes.filter(({ body }) => body !== null);
  }
}
