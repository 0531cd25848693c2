import type { Ban, NodeId, RefusedByRules, SignedVote, VerifiedVote } from "@quorate/core";
import type { TallyStore } from "@quorate/core/ports";
import type { CharterForDependencies, Muted, NodeUses, TallyView } from "@quorate/engine";

export interface PipelineOptions {
  readonly nodeId: NodeId;
  /**
   * Minimum time that an id's primary writer waits for more votes to put in the same commit, in ms.
   * The wait grows with the current commit latency, and ends as soon as all votes have arrived.
   */
  readonly windowMs: number;
  /**
   * Minimum delay, in ms, between the write attempts of an id's successive writers. It gives the
   * first writer's commit time to appear in etcd's watch. The delay grows when other nodes are
   * slow, or every node would write every vote.
   */
  readonly staggerMs: number;
  /** Maximum ids in one commit call. */
  readonly batchMax: number;
  /** Maximum concurrent commit calls. */
  readonly batchesInFlightMax: number;
}

export interface PipelineDependencies
  extends CharterForDependencies,
    NodeUses<"clock" | "logger" | "metrics" | "spans"> {
  readonly store: TallyStore;
  readonly view: TallyView;
  readonly muted?: Muted | undefined;
  /**
   * The current interval between a node's vote messages (frames), in ms. Under load an id's primary
   * writer waits for every trustee's next frame before it commits.
   */
  readonly frameIntervalMs?: () => number;
  /** Called for each ban right after the commit that holds it. */
  readonly onBan: (ban: Ban, committedAtMs: number) => void;
  /**
   * Called, before any commit, for a vote that conflicts with another known vote of its trustee.
   */
  readonly onConflict: (first: SignedVote, second: VerifiedVote) => void;
  /** Called for a vote that the rules refuse. */
  readonly onRefused: (vote: VerifiedVote, code: RefusedByRules) => void;
}
