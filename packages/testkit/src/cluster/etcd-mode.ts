import { type EtcdPorts, wireEtcd } from "@quorate/etcd-mode/ordering";
import { memorySpentIndex } from "../journals/memory-spent-index.ts";
import type { TallyClient } from "../tally/tally-streams.ts";
import type { NodeOrder, SimMode } from "./ordering-mode.ts";

interface SimEtcdPorts {
  /** This node's client of the etcd in memory. */
  readonly store: TallyClient;
  readonly ledger?: EtcdPorts["ledger"];
  /** Default: a new index in memory. */
  readonly spent?: EtcdPorts["spent"] | undefined;
}

/** It reaches no peer, so each node writes its own signatures, as in any cluster below 20 trustees. */
const NO_LINK: EtcdPorts["link"] = { listen() {}, send() {}, isConnected: () => false };

/** etcd orders the votes. The cluster has no submitter unless the test runs one. */
export const etcdMode: SimMode<SimEtcdPorts, NodeOrder> = (_base, ports) => {
  const { store, ledger, spent = { index: memorySpentIndex(), mark: store } } = ports;
  return { mode: wireEtcd({ store, ledger, spent, link: NO_LINK }), store, repairs: store };
};
