import type { OrderingHost } from "@quorate/core/ports";
import type { Deliverer } from "../delivery/deliverer.ts";
import type { Exchange } from "../delivery/exchange.ts";
import type { Handover } from "../handover/handover.ts";
import type { StrandedClaims } from "../handover/stranded-claims.ts";
import type { ClockPoll } from "../mempool/clock-poll.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { ReportExchange } from "../mempool/report-exchange.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { StateNotes } from "../peers/state-notes.ts";
import type { LogLedger } from "../reports/log-ledger.ts";
import type { Reporter } from "../reports/reporter.ts";
import type { OwnSnapshots } from "../snapshots/own-snapshots.ts";
import type { SnapshotSync } from "../snapshots/snapshot-sync.ts";
import type { BlockPace } from "./block-pace.ts";
import type { Divergence } from "./divergence.ts";
import type { Driver } from "./driver.ts";
import type { VoteGate } from "./vote-gate.ts";

/** The components that are loaded from storage at start-up. */
export interface LoadedParts {
  readonly ledger: LogLedger;
  readonly gate: VoteGate;
  readonly own: OwnSnapshots;
  readonly driver: Driver;
}

/** All components of a log that is loaded and wired to its node. */
export interface LogParts extends LoadedParts {
  readonly store: LocalLog;
  readonly network: PeerNetwork;
  readonly stateNotes: StateNotes;
  readonly divergence: Divergence;
  readonly exchange: Exchange;
  readonly deliverer: Deliverer;
  readonly node: OrderingHost;
  readonly mempool: Mempool;
  readonly poll: ClockPoll;
  readonly reportExchange: ReportExchange;
  readonly pace: BlockPace;
  readonly reporter: Reporter;
  readonly snapshots: SnapshotSync;
  readonly handover: Handover;
  readonly stranded: StrandedClaims;
}
