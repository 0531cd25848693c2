import type {
  Bytes32,
  NodeId,
  PeerId,
  SignedCharter,
  TxRecord,
  TxSnapshot,
  Value,
} from "@quorate/core";
import type { Anchor, BanEntry, StandaloneViolation } from "@quorate/ports";
import type { Clock, Marks } from "./payload.ts";

// The state that the log replicates. Its field names are stored, so they are format.

export type Violation = StandaloneViolation["violation"];

export const violationIdOf = ({
  txId,
  peerId,
  type,
}: Pick<Violation, "txId" | "peerId" | "type">): string => `${txId}/${peerId}/${type}`;

/** Where a block has a vote: the block, which of its parts, and which of that part's votes. */
export type VotePlace = readonly [height: number, part: number, vote: number];

/** One id. `clocks` has the height at which each of its running clocks began. */
export interface Tx {
  readonly snapshot: TxSnapshot;
  readonly clocks: Readonly<Record<Clock, number | null>>;
  /** Whose quota it counts against, while it is lone. */
  readonly opener: PeerId | null;
  /** The proposers that have seen its value in the contract. */
  readonly seenBy: readonly PeerId[];
  /**
   * Since version 2 of the rules: where its votes came, if that was after its `day` began. The state
   * keeps the parts of those blocks. Any other vote is stored with a proof of its own.
   */
  readonly places?: ReadonlyMap<NodeId, VotePlace> | undefined;
  /** The chain transaction that all of them have named, until the id is confirmed. */
  readonly seenIn?: NonNullable<TxRecord["chain"]> | undefined;
  /** The proposers that have found that its claim can't be paid any more. */
  readonly expiredBy?: readonly PeerId[];
  /** What trustees had voted when it expired as a lone id. */
  readonly expiredVotes?: ReadonlyMap<PeerId, Value>;
}

/** All state that belongs to no single id. */
export interface Head {
  /** Of the last executed block. */
  height: number;
  hash: string;
  /** Since version 2 of the rules: the hash that the next block must name, and the size of all blocks. */
  stateHash?: string;
  logChars?: number;
  readonly charters: SignedCharter[];
  readonly bans: Map<PeerId, BanEntry>;
  readonly lone: Map<PeerId, number>;
  /** What each proposer has attested last, and at which height. */
  readonly said: Map<
    PeerId,
    { height: number; marks: Marks; charter: Bytes32 | null; anchor?: Anchor }
  >;
}
