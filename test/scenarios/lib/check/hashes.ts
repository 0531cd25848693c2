import type { Cluster } from "../cluster/cluster.ts";
import { type Hex, jsonRpc } from "../json-rpc.ts";
import { RECORDED } from "./find.ts";
import { recordKey } from "./judge.ts";
import { certifiedEntries } from "./ledger.ts";

/** Counts a node's ledger entries that rules version 2 adds, and compares each hash with the chain. */
export async function reviewReports({ nodes, places }: Cluster) {
  const counts = { rightHashes: 0, wrongHashes: 0, anchors: 0, receipts: 0 };
  for (const { type, submission, results } of await certifiedEntries(nodes[0])) {
    if (type === "anchor") counts.anchors++;
    if (type === "receipts") counts.receipts++;
    if (type !== "final" || submission === null) continue;
    const receipt = await jsonRpc(places.rpcUrl, "eth_getTransactionReceipt", [submission]);
    const logs: { topics: Hex[] }[] = receipt?.logs ?? [];
    const keys = new Set(logs.flatMap(({ topics }) => (topics[0] === RECORDED ? topics[1] : [])));
    for (const { txId } of results)
      counts[keys.has(recordKey(places.clusterId, txId)) ? "rightHashes" : "wrongHashes"]++;
  }
  return counts;
}
