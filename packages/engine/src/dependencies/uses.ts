import type { Charters, ClusterId, Recover, Verify } from "@quorate/core";
import type {
  AuditLog,
  Chain,
  ChainSigner,
  Clock,
  ClusterConfig,
  Gossip,
  Logger,
  SenderLease,
  SubmissionStore,
  TallyStore,
  VoteSigner,
} from "@quorate/ports";
import type { Problems } from "@quorate/runtime";
import type { TrustedCharters } from "../contract/trusted-charters.ts";
import type { TallyView } from "../tally/tally-view.ts";
import type { NodeMetrics, SubmitterMetrics } from "../telemetry/metrics.ts";
import type { SubmissionSpans } from "../telemetry/submission-spans.ts";
import type { VoteSpans } from "../telemetry/vote-spans.ts";

/**
 * What the parts of both processes are given. Each part names what it uses, and declares for itself
 * a port of which it may call only some methods.
 */
interface Common {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly verify: Verify;
  readonly recover: Recover;
  readonly config: () => ClusterConfig;
  readonly view: TallyView;
  readonly store: TallyStore;
  readonly chain: Chain;
}

interface OfNode extends Common {
  readonly metrics: NodeMetrics;
  readonly signer: VoteSigner;
  readonly gossip: Gossip;
  readonly sets: () => Charters;
  readonly spans?: VoteSpans | undefined;
}

interface OfSubmitter extends Common {
  readonly metrics: SubmitterMetrics;
  readonly problems: Problems;
  readonly clusterId: ClusterId;
  readonly signer: ChainSigner;
  readonly submissions: SubmissionStore;
  readonly lease: SenderLease;
  readonly audit: AuditLog;
  readonly charters: Pick<TrustedCharters, "counting">;
  readonly spans?: SubmissionSpans | undefined;
}

/** The named dependencies, for a part that is not tied to one process. */
export type Uses<Name extends keyof Common> = Pick<Common, Name>;
/** The named dependencies of a trustee's node. */
export type NodeUses<Name extends keyof OfNode> = Pick<OfNode, Name>;
/** The named dependencies of the submitter. */
export type SubmitterUses<Name extends keyof OfSubmitter> = Pick<OfSubmitter, Name>;

export type Options = { readonly signal: AbortSignal };
