import type { NodeId, RefusedByRules, TxId, VerifiedVote } from "@quorate/core";
import type { AccusationJournal, NodeTally, RecorderHooks, VoteRecorder } from "@quorate/ports";
import type { Absences } from "./trustee/byzantine/absences.ts";
import { type AccusationDependencies, Accusations } from "./trustee/byzantine/accusations.ts";
import { Admission, type AdmissionDependencies } from "./trustee/voting/admission.ts";
import { type DeadlineDependencies, DeadlineMonitor } from "./trustee/voting/deadline-monitor.ts";
import { Intake } from "./trustee/voting/intake.ts";
import { LoneTransactions } from "./trustee/voting/lone-transactions.ts";
import { type CastOutcome, refusalByRules } from "./trustee/receipts/refusal.ts";
import {
  type PublisherDependencies,
  type PublisherOptions,
  VotePublisher,
} from "./trustee/voting/vote-publisher.ts";

export interface WiringOptions {
  readonly nodeId: NodeId;
  readonly publisher: Omit<PublisherOptions, "nodeId">;
}

/** What the parts need, without what they give each other. */
type Dependencies = Omit<PublisherDependencies, "record"> &
  Omit<AdmissionDependencies, "offer" | "onOffered" | "lone" | "onBadSignature" | "onRefusedVote"> &
  Omit<DeadlineDependencies, "pipeline"> &
  Pick<AccusationDependencies, "onBan"> & {
    readonly store: NodeTally;
    readonly accusations: AccusationJournal;
    readonly absences: Absences;
    readonly wireRecorder: (hooks: RecorderHooks) => VoteRecorder;
    readonly onOverdue: (txId: TxId, sinceMs: number) => void;
    readonly backlogProblem?: () => string | null;
  };

export type NodeParts = ReturnType<typeof wireNode>;

/**
 * Connects the parts that carry a vote to the ordering. `TrusteeNode` starts them and gives them its changes.
 *
 *     own vote → intake → publisher ─┐
 *                                    ├→ lone → pipeline → tally
 *     gossip   → admission ──────────┘
 *
 * `intake` refuses new ids under overload. `lone` holds the quota of new ids. `pipeline` is the ordering's recorder.
 * `deadlines` reports when time is up. `accusations` keeps evidence on disk until the tally has it.
 */
export function wireNode(options: WiringOptions, deps: Dependencies) {
  const { nodeId } = options;
  const { absences, receipts } = deps;
  const publishing = { nodeId, ...options.publisher };
  const hooks: RecorderHooks = {
    metrics: deps.metrics,
    onConflict: (first, second): void => accusations.conflict(first, second),
    onRefused,
  };
  const pipeline = deps.wireRecorder(hooks);
  const accusations = new Accusations({
    ...deps,
    journal: deps.accusations,
    record: (vote) => pipeline.record(vote),
  });
  const timed = { ...deps, pipeline: { judgeDeadline: deps.onOverdue } };
  const lone = new LoneTransactions({ ...deps, pipeline });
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
