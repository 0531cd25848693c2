import type { Courier, LogPorts, OrderedTally } from "@quorate/core/ports";
import type { CourierPorts } from "./delivery/node-courier.ts";
import { withVerifiedReads } from "./shared/evidence/verified-violations.ts";
import type {
  OrderingDependencies,
  OrderingOptions,
  WiredOrdering,
  WireOrdering,
} from "./trustee/ordering-mode.ts";

/**
 * What BFT mode needs: the trustees' consensus log, and the courier that delivers results to the
 * chain.
 */
export interface OwnLogPorts {
  readonly log: LogPorts;
  readonly store: OrderedTally;
  readonly createCourier: (ports: CourierPorts) => Courier;
}

/** What etcd mode needs: its parts use the node's own, so the node calls this to make them. */
export interface OrderingPorts {
  readonly wireOrdering: WireOrdering;
}

export interface NodeOrdering extends WiredOrdering {
  /**
   * What this node needs to send results to the chain itself. Absent if another component sends
   * them, such as the submitter.
   */
  readonly delivery?: OwnLogPorts;
}

/** Adapts each ordering mode to the interface that `wireNode` uses. */
export function wireOrdering(
  options: OrderingOptions,
  ports: OrderingPorts | OwnLogPorts,
  node: OrderingDependencies,
): NodeOrdering {
  if ("wireOrdering" in ports) return ports.wireOrdering(options, node);
  const { ordering, inbox } = ports.log;
  const store = withVerifiedReads(ports.store, node.config, node.verify);
  const ownTally = { connection: null, repairs: null, isOwnTally: true };
  return { ordering, feed: store, store, inbox, delivery: ports, ...ownTally };
}
