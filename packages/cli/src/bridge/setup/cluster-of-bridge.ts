import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { readWords } from "@quorate/bridge/chain";
import { type Charter, valueBitsOf } from "@quorate/core";
import { clusterFingerprint, loadClusterFile } from "@quorate/platform/files/cluster-file";
import type { Bridge, BridgeProblem } from "@quorate/platform/settings";
import { directoryOf, openClusterDirectory } from "../../cluster/create/cluster-directory.ts";
import { check, type DoctorCheck, notChecked } from "../../doctor/check.ts";
import { flag } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { must, usageError } from "../../shell/failure.ts";
import { type BridgeFile, refusal } from "../bridge-file.ts";
import type { BridgeChains } from "./bridge-chains.ts";
import type { Account } from "./funds.ts";

export const CLUSTER = flag(
  "--cluster <path>",
  "the cluster's public cluster.json, or the directory that `cluster create` made",
);

/** The cluster's identity, which must match the bridge file. */
export interface ClusterFacts {
  readonly clusterId: string;
  readonly chain: { readonly chainId: number; readonly contractAddress: string };
}

export interface BridgeCluster extends ClusterFacts {
  /** The cluster's first charter. */
  readonly charter: Charter;
  /** The accounts in that charter. */
  readonly trustees: readonly Account[];
  /** The trustees' accounts in BFT mode, where trustees pay for deliveries. Empty in etcd mode. */
  readonly payers: readonly Account[];
  /** The fingerprint of `cluster.json`. Null if the operator's directory was read. */
  readonly fileFingerprint: string | null;
}

interface FoundCluster extends ClusterFacts {
  readonly charter: Charter;
  readonly hasSubmitter: boolean;
  readonly fileFingerprint: string | null;
}

/** Reads `--cluster`. Only the operator has the directory, which may hold secrets. */
async function readCluster(path: string): Promise<FoundCluster> {
  const publicFile = findPublicFile(path);
  if (publicFile === null) {
    const { charter, settings, configs } = await openClusterDirectory(directoryOf(path), "chain");
    const { clusterId, chain } = settings;
    return {
      clusterId,
      chain,
      charter,
      hasSubmitter: configs.has("submitter"),
      fileFingerprint: null,
    };
  }
  const file = must(loadClusterFile(publicFile));
  const { charter, chain, servers } = file;
  return {
    clusterId: charter.clusterId,
    chain: { chainId: charter.chainId, contractAddress: chain.contractAddress },
    charter,
    hasSubmitter: servers !== null,
    fileFingerprint: clusterFingerprint(file),
  };
}

/** The `cluster.json` that a path names, under any name. Null for the operator's directory. */
function findPublicFile(path: string): string | null {
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  if (isFile) return path.endsWith("charter.json") ? null : path;
  const inside = join(path, "cluster.json");
  return existsSync(inside) && !existsSync(join(path, "charter.json")) ? inside : null;
}

/** @throws CliError if the cluster can't serve a bridge, or is not the one that the file names */
export async function openCluster(path: string, file: BridgeFile): Promise<BridgeCluster> {
  const { hasSubmitter, ...cluster } = await readCluster(path);
  const { charter } = cluster;
  if (valueBitsOf(charter) !== 256)
    throw usageError(
      `the cluster in ${path} has 64-bit values, which are too small for a hash and can't be widened. Create a new cluster from the same cards: ${COMMAND} cluster create`,
    );
  insistOnCluster(file, cluster, path);
  const trustees = charter.trustees.map(
    ({ nodeId, evmAddress }): Account => ({ role: "trustee", name: nodeId, address: evmAddress }),
  );
  refuseCharterKeys(file, trustees);
  return { ...cluster, trustees, payers: hasSubmitter ? [] : trustees };
}

/**
 * The cluster's current threshold. `--cluster` gives only the first charter, so that charter's
 * threshold is used only while it is still in force at the recorder.
 * @param given the value of `--threshold`
 * @returns null if the threshold is unknown
 * @throws CliError if `--threshold` contradicts the charter in force
 */
export async function presentThreshold(
  chains: BridgeChains,
  cluster: BridgeCluster | null,
  given: number | undefined,
): Promise<number | null> {
  if (cluster === null) return given ?? null;
  const [, inForce] = await readWords(chains.at(cluster.chain.contractAddress), "inForce");
  const { fingerprint, threshold } = cluster.charter;
  if (inForce !== BigInt(fingerprint)) return given ?? null;
  if (given !== undefined && given !== threshold)
    throw usageError(
      `--threshold is ${given}, but the charter in force has ${threshold}: leave out --threshold`,
    );
  return threshold;
}

/**
 * Checks that the bridge file names this cluster.
 * @param origin the file or directory that the cluster's facts came from, for the error
 * @throws CliError
 */
export function insistOnCluster(
  file: BridgeFile,
  { clusterId, chain }: ClusterFacts,
  origin: string,
): void {
  const { destination, cluster } = file.bridge;
  const pairs = [
    ["destination.chainId", destination.chainId, chain.chainId],
    ["cluster.id", cluster?.id, clusterId],
    ["cluster.recorder", cluster?.recorder, chain.contractAddress],
  ] as const;
  const problems = pairs
    .filter(([, written, actual]) => written !== undefined && written !== actual)
    .map(([path, , actual]) => ({ path, message: `is ${actual} in ${origin}` }));
  if (problems.length > 0) throw refusal(file, problems);
}

/**
 * Refuses a guardian that uses a trustee's charter account, because stealing the charter's keys
 * must not yield the guardians' keys too.
 * @throws CliError
 */
export function refuseCharterKeys(file: BridgeFile, trustees: readonly Account[]): void {
  const problems = Object.entries<string>(file.bridge.guard?.guardians ?? {})
    .filter(([, address]) => trustees.some((trustee) => trustee.address === address))
    .map(
      ([name]): BridgeProblem => ({
        path: `guard.guardians.${name}`,
        message: `is a trustee's account in the charter. A guardian needs its own key: ${COMMAND} bridge key`,
      }),
    );
  if (problems.length > 0) throw refusal(file, problems);
}

/**
 * Finds an owner that is a trustee's charter account. That key is on a node, which faces the network,
 * and the owner can take all funds.
 * @param trustees undefined without `--cluster`
 */
export function checkOwnerKey(
  bridge: Bridge,
  trustees: readonly Account[] | undefined,
): readonly DoctorCheck[] {
  if (trustees === undefined && bridge.guard !== undefined)
    return [notChecked("guard.owner", "whether it is a trustee's account. Give --cluster")];
  const trustee = trustees?.find(({ address }) => address === bridge.guard?.owner);
  if (trustee === undefined) return [];
  return [
    check(
      "guard.owner",
      "fail",
      `is the account of the trustee ${trustee.name}, so a thief who takes that one key can take all funds`,
      "name a multisig",
    ),
  ];
}
