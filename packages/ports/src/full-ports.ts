import type { AuditLog, ReputationRow } from "./audit-log.ts";
import type { Chain } from "./chain.ts";
import type { OutcomeJournal } from "./journals/outcome-journal.ts";
import type { AbortOptions } from "./lifecycle.ts";
import type { RetentionStore } from "./retention.ts";

// New members of a released interface are optional, so that third-party implementations keep
// compiling. These types require some of those members, which Quorate's own adapters implement.

type With<Port, Member extends keyof Port> = Port & Required<Pick<Port, Member>>;

export type FullChain = With<Chain, "recordedIn" | "resultGas">;
export type FullOutcomeJournal = With<OutcomeJournal, "certifiedAborts">;
export type FullRetentionStore = With<RetentionStore, "purgedResults" | "newestResultBlock">;

export interface FullReputationRow extends ReputationRow {
  readonly absences: number;
}

export interface FullAuditLog extends With<AuditLog, "continuity" | "newestIds"> {
  reputations(options?: AbortOptions): Promise<readonly FullReputationRow[]>;
}
