import type { ClusterId, NodeId } from "@quorate/core";
import type {
  Courier,
  Lifecycle,
  MetricsFactory,
  NodeFeed,
  Ordering,
  SignatureAnswers,
  TallyRepairs,
  TallyStore,
} from "@quorate/ports";
import type { LogPorts, OrderedTally } from "@quorate/ports/internal";
import type { CourierPorts } from "./delivery/node-courier.ts";
import {
  withVerifiedReads,
  withVerifiedViolations,
} from "./shared/evidence/verified-violations.ts";
import type { NodeChainOptions } from "./trustee/chain-options.ts";
import { EtcdOrdering, type EtcdOrderingDependencies } from "./etcd/etcd-ordering.ts";
import { RollbackDetector } from "./etcd/rollback-detector.ts";
import { Witness, type WitnessDependencies, type WitnessPorts } from "./etcd/witness.ts";
import { RetiredIds, type RetiredIdsDependencies } from "./etcd/retirement/retired-ids.ts";
import type { SpentPorts } from "./etcd/retirement/spent-keys.ts";
import type { NodeMetrics } from "./shared/monitoring/metrics.ts";
import { overriding } from "./shared/util/port-overrides.ts";
import type { PipelineOptions } from "./etcd/pipeline/vote-pipeline-options.ts";

/** etcd, as a node uses it. */
export type NodeStore = TallyStore &
  SignatureAnswers & {
    /** Lists the running submitters, leading or standing by. */
    readSubmitters?(): Promise<readonly unknown[]>;
  };

interface EtcdPorts {
  readonly store: NodeStore;
  /** If omitted, this trustee does not cosign the submitter's ledger. */
  readonly ledger?: WitnessPorts | undefined;
  /** Omit only if no result is ever removed from etcd. */
  readonly spent?: SpentPorts | undefined;
}

/**
 * What BFT mode needs: the trustees' consensus log, and the courier that delivers results to the
 * chain.
 */
export interface OwnLogPorts {
  readonly log: LogPorts;
  readonly store: OrderedTally;
  readonly createCourier: (ports: CourierPorts) => Courier;
}

export type OrderingPorts = EtcdPorts;

export interface OrderingOptions {
  readonly clusterId: ClusterId;
  readonly nodeId: NodeId;
  readonly chain: NodeChainOptions;
  readonly pipeline: Omit<PipelineOptions, "nodeId">;
}

/** What the node provides to the parts that etcd mode adds. */
type Shared = Omit<
  EtcdOrderingDependencies & RetiredIdsDependencies & WitnessDependencies,
  "store" | "metrics" | keyof SpentPorts | keyof WitnessPorts
> & {
  readonly metrics: MetricsFactory;
  readonly nodeMetrics: NodeMetrics;
  readonly onRollback: () => void;
};

export interface WiredOrdering {
  readonly ordering: Ordering;
  readonly feed: NodeFeed;
  /**
   * The tally store, wrapped so that it hides forged violations and shows ids that were removed
   * from etcd as archived.
   */
  readonly store: OrderedTally & Partial<Lifecycle>;
  readonly inbox: SignatureAnswers;
  /** Null if only this node can write the tally. */
  readonly repairs: TallyRepairs | null;
  /**
   * What this node needs to send results to the chain itself. Absent if another component sends
   * them, such as the submitter.
   */
  readonly delivery?: OwnLogPorts;
  /** True if only this node can write the tally. */
  readonly isOwnTally: boolean;
  /** Absent where the ordering can't tell, or needs no submitter. */
  readonly hasSubmitter?: (() => Promise<boolean>) | undefined;
  readonly retired?: RetiredIds | undefined;
  readonly witness?: Witness | undefined;
  readonly rollbacks?: RollbackDetector | undefined;
}

/** Adapts each ordering mode to the interface that `wireNode` uses. */
export function wireOrdering(
  options: OrderingOptions,
  ports: OrderingPorts | OwnLogPorts,
  shared: Shared,
): WiredOrdering {
  return "createCourier" in ports ? wireLog(ports, shared) : wireEtcd(options, ports, shared);
}

function wireLog(ports: OwnLogPorts, { config, verify }: Shared): WiredOrdering {
  const { ordering, inbox } = ports.log;
  const store = withVerifiedReads(ports.store, config, verify);
  return { ordering, feed: store, store, inbox, repairs: null, delivery: ports, isOwnTally: true };
}

function wireEtcd(options: OrderingOptions, ports: EtcdPorts, shared: Shared): WiredOrdering {
  const { clusterId, nodeId, chain, pipeline } = options;
  const { spent, ledger } = ports;
  const verified = withVerifiedViolations(ports.store, shared.config, shared.verify);
  const retired =
    spent && new RetiredIds({ ...chain, clusterId }, { ...shared, ...spent, store: verified });
  const store = retired
    ? overriding(verified, { read: retired.read, commit: retired.commit })
    : verified;
  const witness = ledger && new Witness(nodeId, { ...shared, ...ledger, store: ports.store });
  const hasSubmitter = async (): Promise<boolean> =>
    (await ports.store.readSubmitters?.())?.length !== 0;
  const rollbacks =
    spent && new RollbackDetector({ ...shared, ...spent, store: ports.store, hasSubmitter });
  const ordering = new EtcdOrdering(
    { nodeId, ...pipeline },
    { ...shared, store, metrics: shared.nodeMetrics },
  );
  const parts = { hasSubmitter, retired, witness, rollbacks };
  return {
    ordering,
    feed: ordering,
    store,
    inbox: store,
    repairs: store,
    isOwnTally: false,
    ...parts,
  };
}
