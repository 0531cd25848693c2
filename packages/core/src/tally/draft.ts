import type { Charter } from "../charter/charter.ts";
import type { EvidenceGrade, ViolationType } from "../evidence/violation.ts";
import type { NodeId, PeerId, TxId } from "../ids.ts";
import type { VerifiedVote, Verify } from "../vote/verify.ts";
import type { Tally } from "./compact-tally.ts";
import type { TxSnapshot, Violation } from "./tally.ts";

/** The working state of one `decide` call: its inputs, and the writes collected so far. */
export interface Draft {
  readonly txId: TxId;
  readonly snapshot: TxSnapshot;
  readonly set: Charter;
  readonly bans: ReadonlyMap<PeerId, EvidenceGrade>;
  readonly verify: Verify;
  readonly nowMs: number;
  readonly deadlinePassed: boolean;
  /**
   * True if the tally was unwritable for a while, so votes may be late through no fault of their
   * trustees.
   */
  readonly storeTrouble: boolean;
  /** The trustees whose votes do not count on this id (rule 7). */
  readonly excluded: readonly NodeId[];
  /** The stored and the new votes, by node id. */
  votes: Tally;
  readonly guilty: Map<NodeId, Set<ViolationType>>;
  readonly newVotes: VerifiedVote[];
  readonly violations: Violation[];
}
