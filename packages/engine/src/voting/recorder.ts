import type { PipelineDependencies } from "./vote-pipeline-options.ts";
import type { VotePipeline } from "./vote-pipeline.ts";

type Always =
  | "record"
  | "offer"
  | "isPending"
  | "onView"
  | "drain"
  | "stop"
  | "pendingVotes"
  | "failingSinceMs";
/** The trustees' log has its own charters and clocks. */
type WithEtcd = "setConfig" | "judgeDeadline" | "expected";

/** Brings verified votes into the order: `VotePipeline` into etcd, or a mempool into the trustees' log. */
export type Recorder = Pick<VotePipeline, Always> & Partial<Pick<VotePipeline, WithEtcd>>;

export type RecorderHooks = Pick<PipelineDependencies, "onConflict" | "onRefused" | "metrics">;
