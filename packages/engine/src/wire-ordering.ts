import type { ClusterId, NodeId } from "@quorate/core";
import type {
  Lifecycle,
  MetricsFactory,
  NodeFeed,
  NodeTally,
  Ordering,
  SignatureAnswers,
  TallyStore,
} from "@quorate/ports";
import {
  withVerifiedReads,
  withVerifiedViolations,
} from "./shared/evidence/verified-violations.ts";
import type { ConfirmationOptions } from "./trustee/outcomes/confirmations.ts";
import { EtcdOrdering, type EtcdOrderingDependencies } from "./etcd/etcd-ordering.ts";
import { Witness, type WitnessDependencies, type WitnessPorts } from "./etcd/witness.ts";
import { type Order, withReleasedCalls } from "./released-order.ts";
import { RetiredIds, type RetiredIdsDependencies } from "./etcd/retirement/retired-ids.ts";
import type { SpentPorts } from "./etcd/retirement/spent-keys.ts";
import type { NodeMetrics } from "./shared/monitoring/metrics.ts";
import { withLists } from "./shared/tally/with-lists.ts";
import { overriding } from "./shared/util/port-overrides.ts";
import type { PipelineOptions } from "./etcd/pipeline/vote-pipeline-options.ts";

/** etcd, as a node uses it. */
export type NodeStore = TallyStore & SignatureAnswers;

interface EtcdPorts {
  readonly order?: undefined;
  readonly store: NodeStore;
  /** Absent: this trustee takes no part in the submitter's ledger. */
  readonly ledger?: WitnessPorts | undefined;
  /** Absent: no result ever leaves etcd. */
  readonly spent?: SpentPorts | undefined;
}

/** An ordering that computes its tally in this process: the trustees' log. */
interface LogPorts {
  readonly order: Order;
  readonly store: NodeStore | (NodeTally & Partial<Lifecycle>);
}

export type OrderingPorts = EtcdPorts | LogPorts;

export interface OrderingOptions {
  readonly clusterId: ClusterId;
  readonly nodeId: NodeId;
  readonly chain: ConfirmationOptions;
  readonly pipeline: Omit<PipelineOptions, "nodeId">;
}

/** What the node lends to the parts around etcd. */
type Shared = Omit<
  EtcdOrderingDependencies & RetiredIdsDependencies & WitnessDependencies,
  "store" | "metrics" | keyof SpentPorts | keyof WitnessPorts
> & { readonly metrics: MetricsFactory; readonly nodeMetrics: NodeMetrics };

export interface WiredOrdering {
  readonly ordering: Ordering;
  readonly feed: NodeFeed;
  /** The tally, without forged violations. A retired id looks archived in it. */
  readonly store: NodeTally & Partial<Lifecycle>;
  /** No other party can write the tally. */
  readonly isOwnTally: boolean;
  readonly retired?: RetiredIds | undefined;
  readonly witness?: Witness | undefined;
}

/** The only place in the engine that knows which ordering a node has. */
export function wireOrdering(
  options: OrderingOptions,
  ports: OrderingPorts,
  shared: Shared,
): WiredOrdering {
  if (ports.order === undefined) return wireEtcd(options, ports, shared);
  const store = withVerifiedReads(withLists(ports.store), shared.config, shared.verify);
  return { ordering: withReleasedCalls(ports.order, store), feed: store, store, isOwnTally: true };
}

function wireEtcd(options: OrderingOptions, ports: EtcdPorts, shared: Shared): WiredOrdering {
  const { clusterId, nodeId, chain, pipeline } = options;
  const { spent, ledger } = ports;
  const verified = withVerifiedViolations(withLists(ports.store), shared.config, shared.verify);
  const retired =
    spent &&
    new RetiredIds(
      { clusterId, finality: chain.finality },
      { ...shared, ...spent, store: verified },
    );
  const store = retired
    ? overriding(verified, { read: retired.read, commit: retired.commit })
    : verified;
  const witness = ledger && new Witness(nodeId, { ...shared, ...ledger, store: ports.store });
  const ordering = new EtcdOrdering(
    { nodeId, ...pipeline },
    { ...shared, store, metrics: shared.nodeMetrics },
  );
  return { ordering, feed: ordering, store, isOwnTally: false, retired, witness };
}
