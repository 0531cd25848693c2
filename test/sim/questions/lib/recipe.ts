import { attemptId, type QuestionName, recordKeyOf, type TxId } from "@quorate/core";
import type { FeedPlace } from "@quorate/core/ports";
import type { TrusteeNode } from "@quorate/engine";
import type { Seat } from "./seat.ts";

const ATTEMPTS = 3;
/** The outcomes of a vote on which the recipe repeats it. The API answers them with 202 or 503. */
const TRANSIENT = new Set(["OVERLOADED", "QUOTA", "REJOINING", "STOPPED", "WRONG_EPOCH"]);

/**
 * The client recipe of 0.6.0, which uses plain votes. It votes on `NAME:1`, and on the next attempt
 * once the outcome feed lists the abort, whatever the reason. Its jobs are the backend's values.
 */
export class Recipe {
  #attemptsMax = ATTEMPTS;
  readonly #seat: Seat;
  /** Each is the kind of an outcome, and its key. */
  readonly #outcomes = new Set<string>();
  readonly #answered = new Set<TxId>();
  #cursor: FeedPlace | null = null;

  constructor(seat: Seat) {
    this.#seat = seat;
  }

  /** The operator raises the limit of attempts, and has refused and lost votes cast again. */
  resume(): void {
    this.#attemptsMax += ATTEMPTS;
    this.#answered.clear();
  }

  step(node: TrusteeNode): void {
    this.#readFeed(node);
    for (const [name, value] of this.#seat.backend.given) {
      const txId = this.#dueId(node, name);
      if (txId === null || this.#answered.has(txId)) continue;
      node.cast(txId, value).then(
        ({ kind }) => TRANSIENT.has(kind) || this.#answered.add(txId),
        // The store is unavailable. The next step repeats the vote.
        () => {},
      );
    }
  }

  #readFeed(node: TrusteeNode): void {
    const page = node.outcomeFeed!.read(this.#cursor, 1_000);
    if (page.kind !== "page") return;
    for (const { kind, key } of page.entries) this.#outcomes.add(`${kind} ${key}`);
    this.#cursor = page.next;
  }

  /** Null if the job has its result, or has used all its attempts. */
  #dueId({ set }: TrusteeNode, name: QuestionName): TxId | null {
    for (let attempt = 1; attempt <= this.#attemptsMax; attempt++) {
      const txId = attemptId(name, attempt);
      const key = recordKeyOf(set.clusterId, txId);
      if (this.#outcomes.has(`result ${key}`)) return null;
      if (!this.#outcomes.has(`abort ${key}`)) return txId;
    }
    return null;
  }
}
