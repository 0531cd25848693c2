// Decides what has become of a final deposit at its consumer. `quorate deposit`, the relay and the
// observer's tracker all get their stages from here, through `standing/reader.ts`.

/**
 * - `unrecorded`: the recorder does not have the deposit's hash.
 * - `recorded`: it can be submitted for payment.
 * - `held`: the guard has timelocked its payment.
 * - `matured`: that timelock has ended, and submitting it again pays it.
 * - `paused`: the guard is paused. That includes holds, because resuming restarts their delay.
 * - `paid`: it is paid, attested, or settled by the guard's owner.
 * - `displaced`: a different deposit with the same key was paid or settled.
 * - `excluded`: this consumer never pays it.
 * - `untracked`: the consumer does not say which keys it has spent.
 */
export type Stage =
  | "unrecorded"
  | "recorded"
  | "held"
  | "matured"
  | "paused"
  | "paid"
  | "displaced"
  | "excluded"
  | "untracked";

/**
 * The consumer's own answer about a deposit. Only a guard stores which deposit it paid. Any other
 * consumer says that the key is `spent`, or is `silent` if it lacks that view function.
 */
export type ConsumerState = "open" | "held" | "matured" | "paid" | "displaced" | "spent" | "silent";

/** The facts that cost further requests, and are read only if `stageOf` asks for them. */
export interface LazyFacts {
  readonly isPaused: boolean;
  readonly isRecorded: boolean;
  /** Whether an adapter has attested this exact message. Null if no adapter can tell. */
  readonly isAttested: boolean | null;
  /**
   * Whether the recorder has other hashes under the deposit's key, but not the deposit's own. It is
   * also true if the deposit's own hash came after an earlier read had found the key spent.
   */
  readonly hasOnlyOtherRecords: boolean;
}

export interface Facts extends Partial<LazyFacts> {
  readonly state: ConsumerState;
  /** Whether the deposit's block is outside the source blocks that this consumer serves. */
  readonly isExcluded: boolean;
  /** Whether the consumer accepts a deposit although its key is spent. */
  readonly isRepeatable: boolean;
}

export interface MissingFact {
  readonly needs: keyof LazyFacts;
}

/** A deposit's stage, or else the next fact that the stage depends on. */
export function stageOf(facts: Facts): Stage | MissingFact {
  const { state, isPaused, isRecorded } = facts;
  if (state === "paid" || state === "displaced") return state;
  if (state === "spent") return stageOfSpentKey(facts);
  if (facts.isExcluded) return "excluded";
  if (state === "silent") return "untracked";
  if (isPaused === undefined) return { needs: "isPaused" };
  if (isPaused) return "paused";
  if (state !== "open") return state;
  if (isRecorded === undefined) return { needs: "isRecorded" };
  return isRecorded ? "recorded" : "unrecorded";
}

/**
 * Decides whether a consumer without a guard spent the key on this deposit or on a forged one. If
 * the recorder has both, and no adapter can tell them apart, the deposit counts as paid.
 */
function stageOfSpentKey(facts: Facts): Stage | MissingFact {
  const { isAttested, isRecorded, hasOnlyOtherRecords } = facts;
  if (isAttested === undefined) return { needs: "isAttested" };
  if (isAttested === null) {
    if (hasOnlyOtherRecords === undefined) return { needs: "hasOnlyOtherRecords" };
    return hasOnlyOtherRecords ? "displaced" : "paid";
  }
  if (isAttested) return "paid";
  if (!facts.isRepeatable) return "displaced";
  if (isRecorded === undefined) return { needs: "isRecorded" };
  return isRecorded ? "recorded" : "displaced";
}

/**
 * Whether a source event predates the guard's first source block. The previous consumer may have
 * paid such an event, and the guard can't check an event's block itself.
 */
export const isExcluded = (block: number, firstSourceBlock: number): boolean =>
  block < firstSourceBlock;

/** Whether a source event is after `source.endBlock`, where the route's successor may pay it. */
export const isAfterEnd = (block: number, endBlock: number | undefined): boolean =>
  endBlock !== undefined && block > endBlock;
