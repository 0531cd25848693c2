import type { NodeId, RefusedByRules, VerifiedVote } from "@quorate/core";
import type { AccusationJournal, ClusterConfig, TallyStore } from "@quorate/ports";
import type { Absences } from "./byzantine/absences.ts";
import { type AccusationDependencies, Accusations } from "./byzantine/accusations.ts";
import { Admission, type AdmissionDependencies } from "./voting/admission.ts";
import { type DeadlineDependencies, DeadlineMonitor } from "./voting/deadline-monitor.ts";
import { Intake } from "./voting/intake.ts";
import { LoneTransactions } from "./voting/lone-transactions.ts";
import { type CastOutcome, refusalByRules } from "./receipts/refusal.ts";
import type { Recorder, RecorderHooks } from "./voting/recorder.ts";
import { VotePipeline } from "./voting/vote-pipeline.ts";
import type { PipelineOptions } from "./voting/vote-pipeline-options.ts";
import {
  type PublisherDependencies,
  type PublisherOptions,
  VotePublisher,
} from "./voting/vote-publisher.ts";

export interface WiringOptions {
  readonly nodeId: NodeId;
  readonly pipeline: Omit<PipelineOptions, "nodeId">;
  readonly publisher: Omit<PublisherOptions, "nodeId">;
}

/** What the parts need, without what they give each other. */
type Dependencies = Omit<PublisherDependencies, "record"> &
  Omit<AdmissionDependencies, "offer" | "onOffered" | "lone" | "onBadSignature" | "onRefusedVote"> &
  Omit<DeadlineDependencies, "pipeline"> &
  Pick<AccusationDependencies, "onBan"> & {
    readonly store: TallyStore;
    readonly accusations: AccusationJournal;
    readonly absences: Absences;
    /** Takes the place of the pipeline into etcd. */
    readonly recorder?: ((hooks: RecorderHooks) => Recorder) | undefined;
  };

export type NodeParts = ReturnType<typeof wireNode>;

/**
 * Connects the parts that carry a vote to etcd. `TrusteeNode` starts them and gives them etcd's changes.
 *
 *     own vote → intake → publisher ─┐
 *                                    ├→ lone → pipeline → etcd
 *     gossip   → admission ──────────┘
 *
 * `intake` refuses new ids under overload. `lone` holds the quota of new ids. `pipeline` decides and commits.
 * `deadlines` makes it decide when time is up. `accusations` keeps evidence on disk until etcd has it.
 */
export function wireNode(config: ClusterConfig, options: WiringOptions, deps: Dependencies) {
  const { nodeId } = options;
  const { absences, receipts } = deps;
  const publishing = { nodeId, ...options.publisher };
  const recording = { nodeId, ...options.pipeline };
  const hooks: RecorderHooks = {
    metrics: deps.metrics,
    onConflict: (first, second): void => accusations.conflict(first, second),
    onRefused,
  };
  const frameIntervalMs = (): number => publisher.intervalMs;
  const pipeline: Recorder =
    deps.recorder?.(hooks) ??
    new VotePipeline(config, recording, { ...deps, ...hooks, frameIntervalMs });
  const accusations = new Accusations({
    ...deps,
    journal: deps.accusations,
    record: (vote) => pipeline.record(vote),
  });
  const timed = { ...deps, pipeline };
  const lone = new LoneTransactions(timed);
  const deadlines = new DeadlineMonitor({ nodeId, staggerMs: 250, intervalMs: 200 }, timed);
  const publisher = new VotePublisher(publishing, { ...deps, record: onOwnVote });
  const intake = new Intake(nodeId, { ...deps, lone, publisher });
  const admission = new Admission({
    ...deps,
    lone,
    offer: onPeerVote,
    onOffered: (nodeId) => absences.noteVote(nodeId),
    onBadSignature: (entry) => accusations.badSignature(entry),
    onRefusedVote: (vote) => accusations.refused(vote),
  });
  return { intake, publisher, admission, lone, pipeline, deadlines, accusations };

  function onOwnVote(vote: VerifiedVote): Promise<CastOutcome> {
    if (!lone.take(vote)) return Promise.resolve({ kind: "QUOTA" });
    return pipeline.record(vote);
  }

  function onPeerVote(vote: VerifiedVote): boolean {
    accusations.taken(vote);
    return lone.offer(vote);
  }

  function onRefused(vote: VerifiedVote, code: RefusedByRules): void {
    receipts.refuse(refusalByRules(vote, code));
    if (code !== "EQUIVOCATION") accusations.refused(vote);
  }
}
