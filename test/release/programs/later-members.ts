// A program for 0.2.0 that calls the members which 0.1.0's ports lack. It is compiled, and never run.
import type { createEvmChain } from "@quorate/chain-evm";
import type { Charters, EvmAddress, Trustee } from "@quorate/core";
import { drainTrustee, fillOpenIndex, Retirer, type TrusteeNode } from "@quorate/engine";
import { composeNode, type NodePorts } from "@quorate/node";
import type { Clock, FinalityMode, Logger, NodeTally } from "@quorate/ports";
import type { NodeSettings } from "@quorate/settings";
import type { EtcdTallyStore } from "@quorate/store-etcd";
import type { createAuditLog, createRetentionStore } from "@quorate/store-postgres";
import { type MemoryChain, type MemoryTallyStore, memoryOutcomeJournal } from "@quorate/testkit";

type Retention = ReturnType<typeof createRetentionStore>;
type EvmChain = ReturnType<typeof createEvmChain>;
const PAGE = { after: null, limit: 10 };

export async function readChain(chain: EvmChain | MemoryChain, payer: EvmAddress) {
  const { keys } = await chain.recordedIn(0n, 1n);
  return [keys.map(({ key }) => key), await chain.resultGas(payer)];
}

export async function readTally(store: EtcdTallyStore | MemoryTallyStore, node: TrusteeNode) {
  await store.repairIndex([]);
  return [
    await store.listOpen(PAGE),
    await store.listStored(PAGE),
    await node.store.listOpen(PAGE),
  ];
}

export async function readHistory(retention: Retention, audit: ReturnType<typeof createAuditLog>) {
  const absences: number[] = (await audit.reputations()).map((row) => row.absences);
  return [absences, await retention.purgedResults([]), await retention.newestResultBlock()];
}

export const certified = memoryOutcomeJournal().certifiedAborts();

export async function maintain(
  store: EtcdTallyStore,
  trustee: Trustee,
  sets: Charters,
  clock: Clock,
) {
  const lists: Pick<EtcdTallyStore, "listOpen" | "listStored" | "read"> = store;
  await drainTrustee(trustee, { store: lists, sets, clock });
  await fillOpenIndex({ store, clock });
}

export function retirerOf(
  finality: FinalityMode,
  parts: { store: EtcdTallyStore; retention: Retention; chain: EvmChain; logger: Logger },
) {
  return new Retirer({ finality }, { ...parts, charters: parts.store });
}

export function decorate(settings: NodeSettings) {
  const generic = <Store extends NodeTally>(ports: NodePorts<Store>): NodePorts<Store> => ports;
  composeNode(settings, "0", generic);
  composeNode(settings, "0", (ports) => {
    void ports.store.listOpen(PAGE);
    return ports;
  });
}
