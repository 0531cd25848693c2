import type { Bytes32, PeerId, SignedCharter, TxRecord, TxSnapshot, Value } from "@quorate/core";
import type { Anchor, BanEntry, StandaloneViolation } from "@quorate/core/ports";
import type { Clock, Marks } from "./clocks.ts";

// The state that the consensus log replicates. Its field names are part of the stored format, so do
// not rename them.

export type Violation = StandaloneViolation["violation"];

export const violationIdOf = ({
  txId,
  peerId,
  type,
}: Pick<Violation, "txId" | "peerId" | "type">): string => `${txId}/${peerId}/${type}`;

/**
 * A vote's position in the consensus log: the block's height, the index of the part in that block,
 * and the index of the vote in that part.
 */
export type VotePlace = readonly [height: number, part: number, vote: number];

/**
 * The replicated state of one id. `clocks` holds the height at which each of its running timers
 * started.
 */
export interface Tx {
  readonly snapshot: TxSnapshot;
  readonly clocks: Readonly<Record<Clock, number | null>>;
  /**
   * The trustee that opened the id. The id counts against its quota until enough trustees vote to
   * start the deadline.
   */
  readonly opener: PeerId | null;
  /**
   * The trustees that have reported the id's value in the contract. From rules version 3 on, they
   * are kept only until the id is confirmed.
   */
  readonly seenBy: readonly PeerId[];
  /**
   * Since rules version 2: the votes as the id's row lists them, if it lists any by its position in
   * the log. It does so for those that arrived since the id's `day` timer started, and the state
   * keeps those blocks' shared proofs. Any other vote is stored with its own proof.
   */
  readonly places?: string | undefined;
  /**
   * The chain transaction that all trustees in `seenBy` have named. It is kept only until the id
   * is confirmed.
   */
  readonly seenIn?: NonNullable<TxRecord["chain"]> | undefined;
  /** The proposers that have reported that the id's decided result can no longer be delivered. */
  readonly expiredBy?: readonly PeerId[];
  /**
   * The values that trustees had voted when the id expired with too few votes to start its
   * deadline.
   */
  readonly expiredVotes?: ReadonlyMap<PeerId, Value>;
}

/** All state that belongs to no single id. */
export interface Head {
  /** The height and hash of the last executed block. */
  height: number;
  hash: string;
  /**
   * Since rules version 2: the state hash that the next block must name. `logChars` is the
   * approximate total size of the blocks.
   */
  stateHash?: string;
  logChars?: number;
  readonly charters: SignedCharter[];
  readonly bans: Map<PeerId, BanEntry>;
  readonly lone: Map<PeerId, number>;
  /** Each trustee's latest reports, and the height of its last block, or 0. */
  readonly said: Map<
    PeerId,
    { height: number; marks: Marks; charter: Bytes32 | null; anchor?: Anchor }
  >;
}
