import type { Ban, NodeId, RefusedByRules, SignedVote, VerifiedVote } from "@quorate/core";
import type { TallyStore } from "@quorate/ports";
import type { NodeUses } from "../../trustee/uses.ts";
import type { CharterForDependencies } from "../../trustee/voting/charter-for.ts";
import type { Muted } from "../../shared/evidence/muted.ts";
import type { TallyView } from "../../shared/tally/tally-view.ts";

export interface PipelineOptions {
  readonly nodeId: NodeId;
  /**
   * How long at least a transaction's owner waits for more of its votes, in ms: they fold into one
   * commit. It waits as long as a commit takes at present, for no other would be sent sooner; not at all once every vote is there.
   */
  readonly windowMs: number;
  /**
   * How much longer at least each further rank waits for the watch to show the owner's commit, in ms.
   * It grows with what records by others take at present, or a slow cluster would write everything N times.
   */
  readonly staggerMs: number;
  /** Transactions in one commit call. */
  readonly batchMax: number;
  /** Commit calls under way at once. */
  readonly batchesInFlightMax: number;
}

export interface PipelineDependencies
  extends CharterForDependencies,
    NodeUses<"clock" | "logger" | "metrics" | "spans"> {
  readonly store: TallyStore;
  readonly view: TallyView;
  readonly muted?: Muted | undefined;
  /** The present time between two frames. Under load an owner waits for each trustee's next frame. */
  readonly frameIntervalMs?: () => number;
  /** Called for each ban right after the commit that holds it. */
  readonly onBan: (ban: Ban, committedAtMs: number) => void;
  /** Called for a vote whose trustee voted otherwise, as far as is known here; before anything is committed. */
  readonly onConflict: (first: SignedVote, second: VerifiedVote) => void;
  /** Called for a vote that the rules refuse. */
  readonly onRefused: (vote: VerifiedVote, code: RefusedByRules) => void;
}
