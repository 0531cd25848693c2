import type { MessagePort } from "node:worker_threads";
import type { TxId } from "@quorate/core";
import type {
  Anchor,
  Chain,
  ChainRecord,
  ClusterConfig,
  FinalityMode,
  LogFields,
  SendAnchor,
} from "@quorate/core/ports";
import type { Need, Options } from "@quorate/core/runtime";
import type { LedgerReader } from "@quorate/ledger/io";
import type { SubmitterSettings } from "@quorate/platform/settings";
import type { HistoryStatus } from "../../submitter/history/history.ts";
import type { PackedChanges } from "../../submitter/history/packed-changes.ts";
import type { MetricsUpdate } from "./shared-metrics.ts";
import type { Thrown } from "./thrown.ts";

/** How often the main thread asks the history thread for a report, in ms. */
export const POLL_MS = 1_000;
/**
 * After how many missed polls a thread counts as stalled, and after how many the other one gives up.
 * Counting polls, not time, keeps a pause of the whole process from looking like a stall.
 */
export const POLLS_MISSED = { stalled: 10, fatal: 120 };

/** What the history thread is started with. */
export interface ThreadSetup {
  readonly port: MessagePort;
  readonly settings: SubmitterSettings;
  readonly candidate: string;
  readonly domain: Chain["domain"];
  /** Null if no ledger is written. */
  readonly ledger: { readonly seed: Uint8Array; readonly canAnchor: boolean } | null;
}

/** A call of `History`, as data. */
export type HistoryEvent =
  | { readonly kind: "config"; readonly config: ClusterConfig }
  | { readonly kind: "changes"; readonly packed: PackedChanges }
  | { readonly kind: "gap"; readonly revision: bigint };

export interface PoolCounts {
  readonly totalCount: number;
  readonly idleCount: number;
  readonly waitingCount: number;
}

export interface ThreadReport {
  readonly status: HistoryStatus;
  readonly isCopying: boolean;
  readonly pool: PoolCounts;
  /** What has changed since the last report. */
  readonly metrics: MetricsUpdate;
}

/** What the main thread asks of the history thread. */
export interface HistoryMethods extends LedgerReader {
  start(at: { readonly revision: bigint; readonly config: ClusterConfig }, o: Options): unknown;
  /** @param batch.bookmark describes the revisions of the main thread's watch, to detect a rollback */
  take(batch: { readonly events: readonly HistoryEvent[]; readonly bookmark: string | null }): void;
  report(none: null): ThreadReport;
  /** Ends history's tasks, and releases its leases. The ledger can still be read. */
  stop(none: null): Promise<void>;
  /** Closes the connections to PostgreSQL. */
  close(none: null): Promise<void>;
}

export interface ChartersRead {
  readonly config: ClusterConfig;
  /** `TrustedCharters.closedAt` for each charter of the configuration. */
  readonly closedAt: ReadonlyMap<number, bigint | null>;
}

export interface LogLine {
  readonly level: "error" | "warn" | "info" | "debug";
  readonly message: string;
  readonly fields: LogFields;
}

/** A task's outcome, for the process's list of problems. */
export interface TaskOutcome {
  readonly task: string;
  /** Null if the task has succeeded. */
  readonly thrown: Thrown | null;
  readonly isAdvisory: boolean;
  readonly need?: Need | null | undefined;
}

type ChainRead<Fields> = Fields & { readonly agreed: boolean };

/**
 * What the history thread asks of the main thread: everything that must exist once in a process.
 * The chain's endpoints share a rate limit, and the trusted charters have one file.
 */
export interface MainMethods {
  log(line: LogLine): void;
  noteTask(outcome: TaskOutcome): void;
  fatal(thrown: Thrown): void;
  charters(read: "readConfig" | "follow", options: Options): Promise<ChartersRead>;
  finalizedHead(
    read: ChainRead<{ readonly mode: FinalityMode }>,
    options: Options,
  ): ReturnType<Chain["finalizedHead"]>;
  blockAt(
    read: ChainRead<{ readonly number: bigint }>,
    options: Options,
  ): ReturnType<Chain["blockAt"]>;
  recordsOf(
    read: ChainRead<{ readonly txIds: readonly TxId[]; readonly at: bigint | "latest" }>,
    options: Options,
  ): Promise<readonly (ChainRecord | null)[]>;
  receipt(
    read: ChainRead<{ readonly hash: Parameters<Chain["receipt"]>[0] }>,
    options: Options,
  ): ReturnType<Chain["receipt"]>;
  anchored(none: null, options: Options): Promise<Anchor>;
  sendAnchor(anchor: Parameters<SendAnchor>[0], options: Options): Promise<bigint>;
}
