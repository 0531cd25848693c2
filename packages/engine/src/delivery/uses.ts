import type { ClusterId } from "@quorate/core";
import type { AuditLog, ChainSigner, SenderLease, SubmissionStore } from "@quorate/core/ports";
import type { TrustedCharters } from "../shared/contract/trusted-charters.ts";
import type { SubmitterMetrics } from "../shared/monitoring/metrics.ts";
import type { Common } from "../shared/uses.ts";
import type { SubmissionSpans } from "./submission-spans.ts";

interface OfSubmitter extends Common {
  readonly metrics: SubmitterMetrics;
  readonly clusterId: ClusterId;
  readonly signer: ChainSigner;
  readonly submissions: SubmissionStore;
  readonly lease: SenderLease;
  readonly audit: AuditLog;
  readonly charters: Pick<TrustedCharters, "counting">;
  readonly spans?: SubmissionSpans | undefined;
}

/**
 * Selects dependencies by name, from those available in the submitter and in a node that delivers
 * results.
 */
export type SubmitterUses<Name extends keyof OfSubmitter> = Pick<OfSubmitter, Name>;
