// What a node knows when it reviews a question, apart from the question itself.

import type { Charter } from "../charter/charter.ts";
import type { NodeId, Value } from "../ids.ts";
import type { PreVote } from "./pre-vote.ts";

/** One trustee of the current charter. These facts are the same for all questions. */
export interface TrusteeFacts {
  readonly nodeId: NodeId;
  /**
   * Whether this node has all the pre-votes that the trustee has recently announced. A trustee on the
   * old release announces none, and is online while it is connected.
   */
  readonly isOnline: boolean;
  /** Whether it is connected and not online, as just after a start. */
  readonly isCatchingUp: boolean;
  readonly isBanned: boolean;
  /** Whether its ban rests on a proof. */
  readonly isFaulty: boolean;
  /** See `outliers.ts`. */
  readonly isOutlier: boolean;
  /** Whether it was last seen with release 0.7.0. Always false under rules version 3. */
  readonly runsOldRelease: boolean;
}

/** What a node has verified about a question's current attempt. */
export interface AttemptFacts {
  /** The charter under which the attempt is decided. */
  readonly charter: Charter;
  /** Whether the tally has the attempt under another charter, which has ended. */
  readonly isStranded: boolean;
  /** The trustees that its record excludes (rule 7). They are not verified, so only show them. */
  readonly excluded: readonly NodeId[];
  /** Whether the tally has aborted the attempt. Only `isAbortFinal` rules out a result. */
  readonly isAborted: boolean;
  readonly isAbortFinal: boolean;
  /** When the attempt times out, or its abort can become final. Null if no such time is known. */
  readonly endsAtMs: number | null;
  /** The value that the tally has claimed for delivery, or null. */
  readonly claim: Value | null;
  /** The votes whose signatures verify, without those of proven double voters. */
  readonly votes: ReadonlyMap<NodeId, Value>;
  /** This trustee's binding vote, also if it was cast as a plain vote. Null if there is none. */
  readonly ownVote: { readonly value: Value; readonly isInTally: boolean } | null;
}

export interface QuestionFacts {
  /** In ms since the Unix epoch. */
  readonly nowMs: number;
  readonly self: NodeId;
  /** The current charter. */
  readonly charter: Charter;
  /** Its trustees, in its order. */
  readonly trustees: readonly TrusteeFacts[];
  /** Whether a new vote of this trustee can be signed and would count. */
  readonly canSign: boolean;
  /** How long a question stays open, in ms. */
  readonly expireAfterMs: number;
  /** The other trustees' newest pre-votes on the question. */
  readonly preVotes: ReadonlyMap<NodeId, PreVote>;
  readonly attempt: AttemptFacts;
}
