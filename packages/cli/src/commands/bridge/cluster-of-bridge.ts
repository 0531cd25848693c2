import { readWords } from "@quorate/chain-evm/internal";
import { type Charter, valueBitsOf } from "@quorate/core";
import type { BridgeProblem } from "@quorate/settings/internal";
import { flag } from "../../command.ts";
import { COMMAND } from "../../command-name.ts";
import { usageError } from "../../failure.ts";
import { directoryOf, openClusterDirectory } from "../cluster/cluster-directory.ts";
import type { BridgeChains } from "./bridge-chains.ts";
import { type BridgeFile, refusal } from "./bridge-file.ts";
import type { Account } from "./funds.ts";

export const CLUSTER = flag(
  "--cluster <dir>",
  "the directory that `cluster create` made",
  directoryOf,
);

/** What a bridge must know of its cluster. */
export interface ClusterFacts {
  readonly clusterId: string;
  readonly chain: { readonly chainId: number; readonly contractAddress: string };
}

export interface BridgeCluster extends ClusterFacts {
  /** The first one. */
  readonly charter: Charter;
  /** The trustees' accounts, where they pay for deliveries. */
  readonly payers: readonly Account[];
}

/** @throws CliError if the cluster is unfit for a bridge, or not the file's */
export async function openCluster(directory: string, file: BridgeFile): Promise<BridgeCluster> {
  const { charter, settings, configs } = await openClusterDirectory(directory, "chain");
  if (valueBitsOf(charter) !== 256)
    throw usageError(
      `the cluster in ${directory} has 64-bit values, which hold no hash and can't be widened. Make a new one from the same cards: ${COMMAND} cluster create --value-bits 256`,
    );
  insistOnCluster(file, settings, directory);
  const trustees = charter.trustees.map(
    ({ nodeId, evmAddress }): Account => ({ role: "trustee", name: nodeId, address: evmAddress }),
  );
  refuseCharterKeys(file, trustees);
  const { clusterId, chain } = settings;
  return { clusterId, chain, charter, payers: configs.has("submitter") ? [] : trustees };
}

/**
 * A cluster's directory has only the first charter, so its threshold is used only while the recorder
 * has that charter in force.
 * @param given the value of `--threshold`
 * @returns null if the threshold is unknown
 * @throws CliError if the two disagree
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

/** @param origin names where the facts are from. @throws CliError */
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

/** A thief of the charter's keys must not hold the guardians' too. @throws CliError */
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
