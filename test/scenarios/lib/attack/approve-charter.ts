import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { LogFiles } from "@quorate/bft-mode/ordering";
import { type Charter, orderSignatures, signingDigest } from "@quorate/core";
import type { CharterProposals } from "@quorate/core/ports";
import type { LocalCluster } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { createCertificateSigner, createEvmChain, loadKeyFile, sendCall } from "@quorate/evm";
import { toolDependencies, withClusterStore } from "@quorate/founding";
import { epochIn } from "../check/log-files.ts";

/** Signs the second charter with the keys of all trustees, brings it to the contract, and waits until every running node has it. */
export async function approveCharter(cluster: LocalCluster, charter: Charter): Promise<void> {
  const { clusterId, place, directory, nodes, set } = cluster;
  const { chain } = place;
  const evm = createEvmChain({ ...chain, clusterId, timeoutMs: 10_000 }, toolDependencies());
  const digest = signingDigest(charter.fingerprint, evm.domain);
  const keyFiles = set.trustees.map(({ nodeId }) => join(directory, nodeId, "evm.key"));
  const keys = await Promise.all(keyFiles.map((file) => loadKeyFile(file)));
  const signers = keys.map((privateKey) => createCertificateSigner({ privateKey }));
  const signatures = new Map(signers.map((signer) => [signer.address, signer.sign(digest)]));
  const propose = async (store: CharterProposals): Promise<void> => {
    await store.propose(charter);
    for (const signed of signatures) await store.approve(charter.fingerprint, ...signed);
  };
  if (place.etcd) await withClusterStore({ clusterId, etcdHosts: place.etcd.hosts }, propose);
  else {
    const log = new LogFiles(join(directory, nodes.find(({ running }) => running)!.name, "blocks"));
    await propose(log).finally(() => log.close());
  }
  const data = evm.encodeAdvance(set, { charter, signatures: orderSignatures(signatures) });
  const payer = { ...chain, privateKey: keys[0]! };
  await sendCall(payer, { to: chain.contractAddress, data }, toolDependencies());
  // The nodes look at the contract every 5 s while something is proposed.
  for (const node of nodes.filter(({ running }) => running)) {
    // The trustees' log adopts it some blocks after the nodes, and opens ids under the old one until then.
    const isInLog = () =>
      !!place.etcd || epochIn(join(directory, node.name, "blocks")) >= charter.epoch;
    const hasIt = async () =>
      (await createNodeClient(node).status()).epoch >= charter.epoch && isInLog();
    await waitUntil(hasIt, { timeoutMs: 60_000, what: `${node.name} to adopt the charter` });
  }
}
