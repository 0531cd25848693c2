/** The trustees' log as one node sees it, for its metrics, page and `status`. */
export interface LogStatus {
  /** Of the last block that this node has executed. */
  readonly height: number;
  /** Of the next block. It rises with each leader that fails. */
  readonly round: number;
  /** The name of the trustee that proposes in this round. */
  readonly leader: string;
  /** Trustees that this node is connected to, itself included. */
  readonly connected: number;
  /** Trustees that must sign each block. */
  readonly needed: number;
  /** Blocks that f + 1 peers have and this node lacks. */
  readonly behind: number;
  /** How long work has waited for the next block; 0 while the log is idle. */
  readonly waitMs: number;
  /** Of this node's newest snapshot; 0 without one. */
  readonly snapshotHeight: number;
  /** Its state differs from that of a quorum, so it signs nothing. */
  readonly hasDiverged: boolean;
}
