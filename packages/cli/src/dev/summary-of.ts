import { locateEtcd } from "@quorate/devkit";
import type { LocalCluster, LocalServers } from "@quorate/localcluster";
import { schemaOf } from "@quorate/store-postgres";

/** What `dev up` prints. */
export type DevSummary = Awaited<ReturnType<typeof summaryOf>>;

export async function summaryOf(
  directory: string,
  { etcd, postgres, anvil }: LocalServers,
  cluster: LocalCluster,
) {
  const { etcdctl } = await locateEtcd();
  const { submitter } = cluster;
  return {
    clusterId: cluster.clusterId,
    directory,
    threshold: cluster.set.threshold,
    // With a token that only reads.
    pageUrl: (cluster.nodes[0] ?? submitter).pageUrl,
    nodes: cluster.nodes.map(({ nodeId, url, pid, logFile }) => ({ nodeId, url, pid, logFile })),
    submitter: { url: submitter.url, pid: submitter.pid, logFile: submitter.logFile },
    etcd: { endpoints: etcd.endpoints, etcdctl },
    postgres: { url: postgres.url, schema: schemaOf(cluster.clusterId), psql: postgres.psql },
    chain: {
      rpcUrl: anvil.rpcUrl,
      chainId: anvil.chainId,
      contractAddress: cluster.recorder.address,
      submitterAddress: cluster.submitterAddress,
    },
  };
}
