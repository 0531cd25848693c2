import { type EtcdPorts, wireEtcd } from "@quorate/etcd-mode/ordering";
import type { TallyClient } from "../tally/tally-streams.ts";
import type { NodeOrder, OrderingMode } from "./ordering-mode.ts";

interface SimEtcdPorts extends EtcdPorts {
  /** This node's client of the etcd in memory. */
  readonly store: TallyClient;
}

/** etcd orders the votes. The cluster has no submitter unless the test runs one. */
export const etcdMode: OrderingMode<SimEtcdPorts, NodeOrder> = (_base, ports) => {
  const { store } = ports;
  return {
    ports: { wireOrdering: wireEtcd(ports) },
    store,
    repairs: store,
    lists: { listDecided: (page, options) => store.listDecided(page, options) },
  };
};
