// A program for 0.2.0 that wraps a client, and puts parts together by their ports. It is compiled, and never run.
import { createNodeClient, type NodeClient } from "@quorate/api";
import { type Order, type OrderedNode, type RecorderHooks, Retirer } from "@quorate/engine";
import type {
  AuditLog,
  RecorderHooks as PortHooks,
  RetentionStore,
  TallyMaintenance,
  TallyRetirement,
  TallyStore,
} from "@quorate/ports";
import type { SubmitterSettings } from "@quorate/settings";
import { composeSubmitter, type SubmitterPorts } from "@quorate/submitter";

export function counting(client: NodeClient, count: () => void): NodeClient {
  const released: Omit<NodeClient, "votes" | "reportRoutes" | "consumer"> = client;
  return {
    ...released,
    vote: (txId, value, options) => client.vote(txId, value, options).finally(count),
  };
}

export const counted = counting(createNodeClient({ url: "", token: "" }), () => {});

export function wire(order: Order, node: OrderedNode, given: PortHooks) {
  const hooks: RecorderHooks = given;
  return [order.wire(node, given), order.wire(node, hooks)];
}

export function retirerOf(
  [options, parts]: ConstructorParameters<typeof Retirer>,
  retention: RetentionStore,
  store: TallyStore & TallyRetirement & TallyMaintenance,
) {
  return new Retirer(options, { ...parts, retention, store });
}

export async function absencesIn(audit: AuditLog): Promise<number> {
  return (await audit.reputations()).reduce((sum, row) => sum + row.absences, 0);
}

export async function decorate(settings: SubmitterSettings) {
  await composeSubmitter(settings, "0", (ports: SubmitterPorts) => ports);
  await composeSubmitter(settings, "0", (ports) => {
    void ports.store.listOpen({ after: null, limit: 1 });
    void ports.store.listStored({ after: null, limit: 1 });
    void ports.chain.recordedIn(0n, 1n);
    return ports;
  });
}
