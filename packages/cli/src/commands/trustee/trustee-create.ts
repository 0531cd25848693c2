import { join } from "node:path";
import { hostOf, type NodeId } from "@quorate/core";
import { type ClusterPlace, makeMember, planJoin, writeCluster } from "@quorate/localcluster";
import { describeProblems, loadSettings, type NodeSettings, nodeSchema } from "@quorate/settings";
import { COMMAND } from "../../command-name.ts";
import { CliError, EXIT, usageError } from "../../failure.ts";
import { jsonDocument, type Terminal } from "../../terminal.ts";
import { CERTIFICATE_FILES, PASSWORD_FILE } from "../cluster/etcd-credentials.ts";

export interface CreateTrusteeOptions {
  readonly out: string;
  readonly address?: string;
  readonly like?: string;
  /** Endpoints of its own, in place of those that `like` names. */
  readonly rpc?: readonly string[];
  readonly apiPort: number;
  readonly json?: true;
}

/** Makes a trustee's keys and card, and its configuration when a cluster is named. Asks nobody: no key leaves the directory. */
export async function createTrusteeAction(
  nodeId: NodeId,
  { out, address, like, rpc, apiPort, json }: CreateTrusteeOptions,
  terminal: Terminal,
): Promise<number> {
  const port = address === undefined ? null : portOf(address);
  if (like !== undefined && (address === undefined || port === null))
    throw usageError("--address is missing: the others could not reach this node");
  if (rpc !== undefined && like === undefined)
    throw usageError("--rpc goes with --like: a new cluster's endpoints are named by its maker");
  const joined = like === undefined ? null : settingsLike(like);
  const { trustee, files } =
    joined === null || address === undefined
      ? makeMember(nodeId, address)
      : planJoin({
          nodeId,
          place: { ...placeOf(joined, rpc), etcd: etcdLike(joined, nodeId) },
          addresses: {
            listen: `/ip4/0.0.0.0/tcp/${port}`,
            reachable: address,
            api: { host: "127.0.0.1", port: apiPort },
          },
        });
  await writeCluster({ files }, out);
  const { peerId, evmAddress } = trustee;
  const card = join(out, "card.json");
  if (json === true)
    terminal.data(
      jsonDocument({ nodeId, peerId, evmAddress, card, files: files.map((file) => file.path) }),
    );
  else terminal.data(`${out}: keys of ${nodeId}\npeer id ${peerId}\nEVM account ${evmAddress}`);
  if (joined !== null && rpc === undefined) {
    const hosts = joined.chain.rpcUrls.map(hostOf).join(", ");
    terminal.note(
      terminal.style.warn(
        `warning: ${like} chooses the endpoints too (${hosts}), and with them the chain that this node sees: name your own with --rpc, or in chain.rpcUrls`,
      ),
    );
  }
  const steps =
    joined === null
      ? [
          `hand ${card} to the one who makes the cluster: ${COMMAND} cluster create CARD… --threshold T --out DIR`,
          `put the files that come back into ${out}, and let them replace none of yours`,
        ]
      : [
          `compare the cluster's charter with another trustee: ${joined.charter}`,
          `compare chain.finality too: ${JSON.stringify(placeOf(joined).chain.finality)}`,
          `hand ${card} to a trustee, who proposes it: ${COMMAND} trustee add card.json`,
          `${COMMAND} node --config ${join(out, "node.json")}`,
        ];
  if (joined?.etcd.userName !== undefined)
    steps.unshift(
      `put your etcd* files into ${out}; etcd's operator makes them: ${COMMAND} cluster secure-etcd DIR --also ${nodeId}`,
    );
  steps.push(`give ${join(out, "vote.token")} only to the program that votes for ${nodeId}`);
  terminal.note(["", "Next:", ...steps.map((step) => `  ${step}`)].join("\n"));
  return EXIT.ok;
}

function portOf(address: string): string {
  if (/^\/\w+\/[0.:]+\//.test(address))
    throw usageError("--address is what the others dial: give this machine's name or IP address");
  const port = /^\/(?:ip4|ip6|dns|dns4|dns6)\/[^/]+\/tcp\/(\d+)$/.exec(address)?.[1];
  if (port !== undefined) return port;
  throw usageError("--address must be like /dns4/node.example/tcp/4001, without a peer id");
}

function settingsLike(file: string): NodeSettings {
  const loaded = loadSettings({ schema: nodeSchema, file, env: {} });
  if (loaded.ok) return loaded.value;
  throw new CliError(`${file} is no node's configuration: ${describeProblems(loaded.error)}`);
}

/** The same kinds of credentials as the other node has, in the files that `secure-etcd` makes. */
function etcdLike({ etcd }: NodeSettings, userName: NodeId): ClusterPlace["etcd"] {
  const { caFile, ...own } = CERTIFICATE_FILES;
  return {
    hosts: etcd.hosts,
    ...(etcd.caFile === undefined ? {} : { caFile }),
    ...(etcd.certFile === undefined ? {} : own),
    ...(etcd.userName === undefined ? {} : { userName, passwordFile: PASSWORD_FILE }),
  };
}

/** What all processes of a cluster are told alike, as it is written in their files. */
function placeOf(
  { clusterId, charter, etcd, chain }: NodeSettings,
  rpcUrls: readonly string[] = chain.rpcUrls,
): ClusterPlace {
  const { finality, timeoutMs: _own, ...place } = chain;
  return {
    clusterId,
    charter,
    etcd: { hosts: etcd.hosts },
    chain: {
      ...place,
      rpcUrls,
      finality: finality.kind === "confirmations" ? finality.blocks : finality.kind,
    },
  };
}
