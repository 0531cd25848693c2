import {
  type FramePart,
  framePartsOf,
  LIMITS,
  type TxId,
  type Verify,
  votesOfPart,
} from "@quorate/core";
import { WINDOW } from "@quorate/ledger";

/**
 * For how many later votes an id's votes are kept: at most 30 MB, and over two seconds of 50,000
 * votes a second. An id with too few voters for a result is kept only as long as in the ledger's
 * own state, so that a faulty trustee's lone votes take no further memory.
 */
const KEPT_FOR_VOTES = { decidable: 4 * WINDOW, other: WINDOW } as const;
const SWEEP_EVERY_VOTES = WINDOW / 8;

interface Undecided {
  /** The count of all added votes when the id's first one came. */
  readonly since: number;
  readonly parts: FramePart[];
}

/**
 * The ledger's votes on ids that have no decision yet. A large cluster fills the ledger's `WINDOW`
 * in under a second, so the writer must often enter an id's votes again before its decision. Reading
 * them from etcd would cost several times as much as all its other work.
 */
export class UndecidedVotes {
  readonly #verify: Verify;
  readonly #byId = new Map<TxId, Undecided>();
  #added = 0;
  #sweepAt = SWEEP_EVERY_VOTES;

  constructor(verify: Verify) {
    this.#verify = verify;
  }

  /** @param threshold the number of votes that a result needs */
  add(part: FramePart, threshold: number): void {
    for (const { txId } of part.votes) {
      const known = this.#byId.get(txId);
      if (known === undefined) this.#byId.set(txId, { since: this.#added, parts: [part] });
      else known.parts.push(part);
    }
    this.#added += part.votes.length;
    if (this.#added >= this.#sweepAt) this.#sweep(threshold);
  }

  forget(txId: TxId): void {
    this.#byId.delete(txId);
  }

  /**
   * The kept votes on these ids, and on no others. It omits an id with more votes than a charter can
   * have trustees, so that the votes of one entry's decisions fit into the `WINDOW` together.
   */
  partsOn(txIds: readonly TxId[]): FramePart[] {
    const partsOf = (txId: TxId): readonly FramePart[] => this.#byId.get(txId)?.parts ?? [];
    const wanted = new Set(txIds.filter((txId) => partsOf(txId).length <= LIMITS.trusteesMax));
    const parts = new Set([...wanted].flatMap(partsOf));
    return [...parts].flatMap((part) => {
      if (part.votes.every(({ txId }) => wanted.has(txId))) return part;
      const some = votesOfPart(part).filter(({ vote }) => wanted.has(vote.txId));
      return framePartsOf(some, this.#verify);
    });
  }

  #sweep(threshold: number): void {
    this.#sweepAt = this.#added + SWEEP_EVERY_VOTES;
    for (const [txId, { since, parts }] of this.#byId) {
      const age = this.#added - since;
      if (age <= KEPT_FOR_VOTES.other) continue;
      const voters = new Set(parts.map(({ votes }) => votes[0].nodeId));
      if (age > KEPT_FOR_VOTES.decidable || voters.size < threshold) this.forget(txId);
    }
  }
}
