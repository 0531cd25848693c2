// Health checks. `@quorate/api` is installed without core, so the alerts and remedies that a check
// may name are repeated here. Their texts are in `packages/api/src/remedies.ts`.

export const CHECK_ALERTS = [
  "CertificateExpiring",
  "ChainEndpointDown",
  "DiskNearlyFull",
  "EtcdClusterUnhealthy",
  "FinalityLost",
  "JournalStale",
  "LedgerDegraded",
  "NetworkPartitionSuspected",
  "NodeOverloaded",
  "OutcomeFeedStalled",
  "OutcomeForged",
  "PostgreSQLDown",
  "PreVotesFaulty",
  "ProcessUnhealthy",
  "QuorumLost",
  "RecordsUnjudged",
  "SubmissionsStuck",
  "SubmitterLowBalance",
  "TokenFileUnusable",
  "TrusteeBanned",
  "UnexplainedRecord",
] as const;

export const CHECK_REMEDIES = [
  "delivery-fails",
  "job-fails",
  "log-stalled",
  "second-process",
  "sending-fails",
  "signer-fails",
  "trustee-unfunded",
] as const;

/** What a check's failure means to an operator. It is declared beside the code that checks. */
export interface CheckKind {
  /** The check's key in `/ready`, in metrics, and in the problem that it causes. */
  readonly name: string;
  /** The server that is checked, unless it is this process. No trustee may have this name. */
  readonly subject?: string;
  readonly alert: (typeof CHECK_ALERTS)[number];
  /** The remedy for a failure without a diagnosis. The default is the alert's remedy. */
  readonly remedyCode?: (typeof CHECK_REMEDIES)[number];
  /** If true, the process stays ready when this check fails, and the problem is a warning. */
  readonly advisory?: boolean;
  /** If true, the problem is critical even though the check is advisory. */
  readonly critical?: boolean;
}

/** The result of one health check. */
export interface Check extends CheckKind {
  readonly ok: boolean;
  /** Words for an operator. */
  readonly detail: string;
  /** A code for the failure's cause, if it is known. It selects the remedy. */
  readonly diagnosis?: string | undefined;
}
