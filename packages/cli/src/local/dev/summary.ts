import { dirname, join, resolve } from "node:path";
import { hostOf, valueBitsOf } from "@quorate/core";
import type { LocalCluster, LocalServers } from "@quorate/dev/cluster";
import { locateEtcd } from "@quorate/dev/servers";
import { schemaOf } from "@quorate/etcd-mode/postgres-store";
import { COMMAND } from "../../shell/command-name.ts";
import { apiUrlFrom, DEV_DIRECTORY_DEFAULT } from "../../shell/options.ts";
import { shellWord } from "../../shell/shell-word.ts";
import { fields } from "../../shell/table.ts";
import type { Style } from "../../shell/terminal.ts";

/** What `dev up` prints. */
export type DevSummary = Awaited<ReturnType<typeof summaryOf>>;

export async function summaryOf(
  directory: string,
  servers: LocalServers,
  cluster: LocalCluster,
  { isOwnChain, warnings }: { readonly isOwnChain: boolean; readonly warnings: readonly string[] },
) {
  const [submitter] = cluster.submitters;
  const { rpcUrls, chainId, finality } = cluster.place.chain;
  const { etcd, postgres } = servers.order === "etcd" ? servers : {};
  return {
    clusterId: cluster.clusterId,
    directory,
    resumed: false,
    warnings,
    supervisorPid: process.pid,
    threshold: cluster.set.threshold,
    valueBits: valueBitsOf(cluster.set),
    // The page's URL includes a read-only token.
    pageUrl: cluster.nodes[0]?.pageUrl ?? "",
    nodes: cluster.nodes.map(({ nodeId, url, pid, logFile }) => ({ nodeId, url, pid, logFile })),
    submitter: submitter && { url: submitter.url, pid: submitter.pid, logFile: submitter.logFile },
    etcd: etcd && { endpoints: etcd.endpoints, etcdctl: (await locateEtcd()).etcdctl },
    postgres: postgres && {
      url: postgres.url,
      schema: schemaOf(cluster.clusterId),
      psql: postgres.psql,
    },
    chain: {
      rpcUrl: rpcUrls[0] ?? "",
      chainId,
      finality,
      // True if the chain came from `--rpc`. State files of release 0.2.0 lack this field.
      isOwn: isOwnChain,
      contractAddress: cluster.recorder.address,
      submitterAddress: submitter && cluster.submitterAddress,
    },
  };
}

/** The `--dir` flag that a `dev` command needs for this directory. Empty for the default. */
export const dirFlag = (dir: string): string =>
  resolve(dir) === resolve(DEV_DIRECTORY_DEFAULT) ? "" : `--dir ${shellWord(dir)}`;

/**
 * Describes the chain. Of the user's own URL only the host is shown, because the rest may hold a
 * provider's API key.
 */
function chainLine({ isOwn, rpcUrl, chainId, finality }: DevSummary["chain"]): string {
  if (!isOwn) return `${rpcUrl} (chain id ${chainId})`;
  return `yours, at ${hostOf(rpcUrl)} (chain id ${chainId}, finality ${finality})`;
}

/** The text that `dev up` prints: the cluster's addresses, and commands to try. */
export function renderSummary(summary: DevSummary, style: Style): string {
  const { clusterId, nodes, threshold, etcd, postgres, submitter, chain } = summary;
  const search = encodeURIComponent(`-csearch_path=${postgres?.schema}`);
  const victim = postgres ? "postgres" : nodes.at(-1)?.nodeId;
  const home = join(summary.directory, "cluster");
  const { nodeId: first = "", url } = nodes[0] ?? {};
  const dir = dirFlag(dirname(summary.directory));
  // The threshold is omitted for a resumed cluster, because a later charter may have changed it.
  const headline = summary.resumed
    ? `cluster ${clusterId} is resumed, with its ${nodes.length} nodes and its chain`
    : `cluster ${clusterId} is ready: ${nodes.length} trustees, threshold ${threshold}`;
  const lines = [
    style.bold(headline),
    ...summary.warnings.map((warning) => style.bad(warning)),
    "",
    fields([
      ["web page", summary.pageUrl],
      ...nodes.map((node) => [node.nodeId, node.url] as const),
      ...(submitter && etcd && postgres
        ? ([
            ["submitter", submitter.url],
            ["etcd", etcd.endpoints.join(",")],
            ["postgres", postgres.url],
          ] as const)
        : []),
      ["chain", chainLine(chain)],
      ["contract", chain.contractAddress],
      ["values", `${valueBitsOf(summary)} bits`],
      ["files", summary.directory],
    ]),
    "",
    style.bold("Look inside:"),
    `  ${COMMAND} trustee list --config ${shellWord(join(home, first, "node.json"))}`,
    `  ${COMMAND} audit ${url} --charter ${shellWord(join(home, "charter.json"))}`,
    ...(etcd && postgres
      ? [
          `  ETCDCTL_API=3 ${shellWord(etcd.etcdctl ?? "etcdctl")} --endpoints=${etcd.endpoints.join(",")} get --prefix /quorate/${clusterId}/`,
          `  ${shellWord(postgres.psql ?? "psql")} '${postgres.url}?options=${search}' -c 'SELECT * FROM blockchain_submissions'`,
        ]
      : []),
    "",
    style.bold("Try next, with the web page open:"),
    ...(dir === "" ? [] : [`  export QUORATE_CLUSTER_DIR=${shellWord(home)}`]),
    ...(url === apiUrlFrom("node", undefined, process.env) ? [] : [`  export QUORATE_NODE=${url}`]),
    `  ${COMMAND} ask report-1 42 --all`,
    `  ${COMMAND} dev stop ${victim} ${dir}`,
    `  ${COMMAND} status`,
    `  ${COMMAND} dev restart ${victim} ${dir}`,
    `  ${COMMAND} dev down ${dir}`,
  ];
  return lines.map((line) => line.trimEnd()).join("\n");
}
