import { randomBytes } from "node:crypto";
import {
  type Bytes32,
  bytesToHex,
  type Charter,
  type ClusterId,
  charterToJson,
  type EvmAddress,
  err,
  makeCharter,
  type NodeId,
  ok,
  parseBytes32,
  parseEpoch,
  parseNodeId,
  type Result,
  type Rules,
  type Trustee,
  thresholdProblems,
  unwrap,
  type ValueBits,
} from "@quorate/core";
import { recorderAddressOf } from "@quorate/evm";
import { createApiToken, TRUSTEE_TOKEN_PREFIX } from "@quorate/platform/http/api-tokens";
import type { AddressPlan, NodeAddresses } from "./addresses.ts";
import { type Member, makeEvmKey, makeMember } from "./member.ts";
import { configFile, jsonFile, type PlannedFile, secretFile, tokenFiles } from "./planned-file.ts";

/** In a cluster's directory in BFT mode: the operator's own settings, which no trustee receives. */
export const OPERATOR_FILE = "operator.json";

/** One party's chain endpoints. Their URLs may hold its API keys. */
export interface Endpoints {
  readonly rpcUrls: readonly string[];
  /** 1 if that party trusts a sole provider. */
  readonly quorum?: 1;
}

/** The chain's settings, as they appear in configuration files. */
export interface ChainPlace extends Endpoints {
  readonly chainId: number;
  /** When a block counts as final: a block tag, or a number of confirmations. */
  readonly finality: "finalized" | "safe" | number;
  readonly pollMs?: number;
  readonly idlePollMs?: number | undefined;
}

/** The parameters of a new cluster. */
export interface ClusterRequest {
  readonly clusterId: ClusterId;
  /**
   * The trustees, taken from their public identity files. For development, pass a count instead,
   * and this machine generates and holds all keys.
   */
  readonly trustees: readonly Trustee[] | number;
  readonly threshold: number;
  readonly rules: Rules;
  /** The width of voted values, in bits. Default 64. */
  readonly valueBits?: ValueBits | undefined;
  readonly precharter?: Charter["precharter"];
  /**
   * The addresses of etcd and PostgreSQL. Null in BFT mode, which uses neither and has no
   * submitter.
   */
  readonly servers: { readonly etcdHosts: readonly string[]; readonly postgresUrl: string } | null;
  /** Its endpoints are the operator's. A node gets them only if this machine holds the node's keys. */
  readonly chain: ChainPlace;
  /** The file with the headers of those endpoints. Each configuration that has them gets a copy. */
  readonly rpcHeaders?: PlannedFile | undefined;
  readonly feeCapGwei?: number | undefined;
  readonly logLevel: "error" | "warn" | "info" | "debug";
}

/** The settings that all processes of a cluster share. */
export interface ClusterPlace {
  readonly clusterId: ClusterId;
  /** Fingerprint of the first charter. */
  readonly charter: Bytes32;
  readonly etcd?: { readonly hosts: readonly string[] };
  readonly order?: "trustees";
  readonly consensus?: { readonly peers: readonly string[] };
  readonly chain: ChainPlace & { readonly contractAddress: EvmAddress };
}

export interface ClusterPlan {
  /** The cluster's first charter. */
  readonly charter: Charter;
  readonly place: ClusterPlace;
  readonly submitterAddress: EvmAddress;
  readonly files: readonly PlannedFile[];
}

/** The ids of a new cluster's nodes. */
export function nodeIdsOf(trustees: number): readonly NodeId[] {
  return Array.from({ length: trustees }, (_, i) => unwrap(parseNodeId(`trustee-${i + 1}`)));
}

/**
 * Generates a new cluster's first charter and all configurations, in memory. Each call gives a
 * different charter, from which the contract's address is derived. If the request is not a valid
 * charter, returns all its problems.
 */
export function planCluster(
  request: ClusterRequest,
  addresses: (nodeIds: readonly NodeId[]) => AddressPlan,
): Result<ClusterPlan, readonly string[]> {
  const { clusterId, threshold, rules, chain, servers, logLevel } = request;
  const given = request.trustees;
  const problems = typeof given === "number" ? thresholdProblems(given, threshold) : [];
  if (problems.length > 0) return err(problems);
  const members: readonly Member[] =
    typeof given === "number"
      ? nodeIdsOf(given).map((nodeId) => makeMember(nodeId))
      : given.map((trustee) => ({ trustee, files: [] }));
  const trustees = members.map(({ trustee }) => trustee);
  const made = makeCharter({
    clusterId,
    chainId: chain.chainId,
    epoch: unwrap(parseEpoch(1)),
    previous: unwrap(parseBytes32(`0x${bytesToHex(randomBytes(32))}`)),
    threshold,
    trustees,
    rules,
    valueBits: request.valueBits,
    precharter: request.precharter,
    validUntilSeconds: 0,
  });
  if (!made.ok) return made;
  const charter = made.value;
  const plan = addresses(trustees.map(({ nodeId }) => nodeId));
  const peers = trustees.map(({ peerId }, i) => `${plan.nodes[i]?.reachable}/p2p/${peerId}`);
  const place: ClusterPlace = {
    clusterId,
    charter: charter.fingerprint,
    ...(servers
      ? { etcd: { hosts: servers.etcdHosts } }
      : { order: "trustees", consensus: { peers } }),
    chain: { ...chain, contractAddress: recorderAddressOf(charter) },
  };
  const submitter = makeEvmKey();
  const readers = trustees.map(({ nodeId }) => ({
    nodeId,
    ...createApiToken(TRUSTEE_TOKEN_PREFIX + nodeId, "read"),
  }));
  const guests = readers.map(({ entry }) => entry);
  const log = { level: logLevel };
  const feeCap =
    request.feeCapGwei === undefined ? {} : { sender: { feeCapGwei: request.feeCapGwei } };
  const charterFile = jsonFile("charter.json", charterToJson({ charter, signatures: [] }));
  const { rpcHeaders } = request;
  const withEndpoints = (path: string, config: object): readonly PlannedFile[] =>
    rpcHeaders === undefined
      ? [configFile(path, config)]
      : [configFile(path, { ...config, rpcHeadersFile: rpcHeaders.path }), rpcHeaders];
  const ownsNodes = typeof given === "number";
  const nodeFile = (config: object): readonly PlannedFile[] =>
    ownsNodes
      ? withEndpoints("node.json", config)
      : [configFile("node.json", { ...config, ...withoutSecrets(place) })];
  const nodeFiles = members.flatMap(({ trustee: { nodeId }, files }, i) => {
    const own = plan.nodes[i];
    if (own === undefined) throw new Error(`${nodeId} has no address`);
    const config = { ...nodeConfig(nodeId, { place, addresses: own }), log };
    if (servers === null)
      return below(nodeId, [...nodeFile({ ...config, ...feeCap }), charterFile, NEW_LOG, ...files]);
    return below(nodeId, [...nodeFile({ ...config, submitter: submitterOf(plan, own) }), ...files]);
  });
  const submitterFiles = servers && [
    ...below("submitter", [
      ...withEndpoints("submitter.json", {
        ...place,
        postgres: { url: servers.postgresUrl },
        ...feeCap,
        keyFile: "submitter.key",
        api: plan.submitterApi,
        log,
      }),
      secretFile("submitter.key", submitter.key),
    ]),
    ...readers.map(({ nodeId, token }) => secretFile(`${nodeId}/submitter.token`, token)),
    ...below("submitter", tokenFiles("operate", guests)),
  ];
  const { rpcUrls, quorum } = chain;
  const operatorFiles = ownsNodes
    ? []
    : withEndpoints(OPERATOR_FILE, { chain: { rpcUrls, quorum } });
  // In etcd mode the submitter's configuration has the operator's endpoints.
  const files = [charterFile, ...nodeFiles, ...(submitterFiles ?? operatorFiles)];
  return ok({ charter, place, submitterAddress: submitter.address, files });
}

/** The shared settings whose URLs may hold the operator's keys and passwords, without those. */
function withoutSecrets({ chain, etcd }: ClusterPlace): object {
  const { rpcUrls: _urls, quorum: _quorum, ...shared } = chain;
  const hosts = etcd?.hosts.map((host) => new URL(host).origin);
  return { chain: shared, ...(hosts && { etcd: { hosts } }) };
}

/**
 * A marker file that says that this key has signed no consensus block yet. A node with neither this
 * marker nor a journal has lost its disk.
 */
export const NEW_LOG = secretFile(
  "blocks/new",
  "This key has signed no block. Never restore this file.",
);

const below = (folder: string, files: readonly PlannedFile[]) =>
  files.map((file) => ({ ...file, path: `${folder}/${file.path}` }));

/**
 * The settings for a node that joins a running cluster. The node discovers the other trustees
 * itself.
 */
export interface JoinRequest {
  readonly nodeId: NodeId;
  readonly place: ClusterPlace;
  readonly addresses: NodeAddresses;
}

/**
 * Generates new keys, a public identity file (card) and a configuration for a joining node, in
 * memory. The node becomes a trustee only once a charter lists it.
 */
export function planJoin({ nodeId, ...told }: JoinRequest): Member {
  return withConfiguration(makeMember(nodeId, told.addresses.reachable), told);
}

/**
 * Adds the files with which a member joins a running cluster.
 * @param evmSigner the settings of its remote signer, if it has no EVM key file
 */
export function withConfiguration(
  { trustee, files }: Member,
  told: Omit<JoinRequest, "nodeId">,
  evmSigner?: object,
): Member {
  const own = [configFile("node.json", nodeConfig(trustee.nodeId, told, evmSigner)), ...files];
  return { trustee, files: told.place.order ? [...own, NEW_LOG] : own };
}

function nodeConfig(
  nodeId: NodeId,
  { place, addresses }: Omit<JoinRequest, "nodeId">,
  evmSigner?: object,
): object {
  const { listen, reachable, api } = addresses;
  return {
    ...place,
    nodeId,
    keyFile: "node.key",
    ...(evmSigner === undefined ? { evmKeyFile: "evm.key" } : { evmSigner }),
    network: { listen: [listen], ...(reachable === listen ? {} : { announce: [reachable] }) },
    api,
  };
}

/**
 * Only a node on the submitter's machine gets the submitter's URL. On another machine that address
 * would reach a different program.
 */
function submitterOf({ submitterApi: { host, port } }: AddressPlan, node: NodeAddresses): object {
  const isBeside = node.reachable.startsWith(`/ip4/${host}/`);
  return { ...(isBeside ? { url: `http://${host}:${port}` } : {}), tokenFile: "submitter.token" };
}
