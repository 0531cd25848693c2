import type { Charter } from "../charter/charter.ts";
import type { EvidenceGrade, ViolationType } from "../evidence/violation.ts";
import type { NodeId, PeerId, TxId } from "../ids.ts";
import type { VerifiedVote, Verify } from "../vote/verify.ts";
import type { SignedVote } from "../vote/vote.ts";
import type { TxSnapshot, Violation } from "./tally.ts";

/** One decision in the making: what it is decided on, and what is put together for the commit. */
export interface Draft {
  readonly txId: TxId;
  readonly snapshot: TxSnapshot;
  readonly set: Charter;
  readonly bans: ReadonlyMap<PeerId, EvidenceGrade>;
  readonly verify: Verify;
  readonly nowMs: number;
  readonly deadlinePassed: boolean;
  /** The tally could not be written for a while: votes may be late through no fault of theirs. */
  readonly storeTrouble: boolean;
  /** Recorded and new, by node. */
  readonly votes: Map<NodeId, SignedVote>;
  readonly guilty: Map<NodeId, Set<ViolationType>>;
  readonly newVotes: VerifiedVote[];
  readonly violations: Violation[];
}
