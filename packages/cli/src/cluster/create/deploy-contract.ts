import { dirname, join, resolve } from "node:path";
import type { EvmAddress } from "@quorate/core";
import { deployRecorder, loadKeyFile, recorderAddressOf, WELL_KNOWN_FACTORY } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { createLogger } from "@quorate/platform/telemetry";
import { argument, command, flag, required } from "../../shell/command.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { httpUrls, wholeNumber } from "../../shell/options.ts";
import {
  type ClusterDirectory,
  directoryOf,
  openClusterDirectory,
  updateConfig,
} from "./cluster-directory.ts";

export const deployContract = command({
  about: "deploy the cluster's contract, at the address derived from the first charter",
  inputs: {
    named: argument<string | undefined>(
      "[dir]",
      "the directory that `cluster create` made",
      directoryOf,
    ),
    payWith: required(
      "--pay-with <file>",
      "file with the private key that pays for gas; it gets no rights",
    ),
    rpc: flag(
      "--rpc <urls>",
      "EVM endpoints, separated by commas (default: the configured ones)",
      httpUrls,
    ),
    expectedChain: flag(
      "--chain-id <number>",
      "fail unless the cluster is for this chain",
      wholeNumber(1, 2 ** 48),
    ),
    update: flag(
      "--update <file>",
      "the cluster's submitter/submitter.json, in place of its directory",
    ),
  },
  examples: ["quorate cluster deploy-contract my-cluster --pay-with funded.key"],
  run: async ({ named, payWith, rpc, expectedChain, update }, out) => {
    const directory = directoryToDeploy(named, update);
    const privateKey = await loadKeyFile(payWith);
    const cluster = await openClusterDirectory(directory, "chain");
    const { chainId, contractAddress, rpcUrls } = cluster.settings.chain;
    if (expectedChain !== undefined && expectedChain !== chainId)
      throw new CliError(
        `the cluster in ${directory} is for chain ${chainId}, not ${expectedChain}`,
      );
    refuseOtherContract(directory, cluster);
    out.note(`deploying to chain ${chainId} and waiting for a block…`);
    const { address, factory, made } = await deployContractOf(cluster, privateKey, rpc ?? rpcUrls);
    out.note(made === null ? "it was there already" : `in block ${made.blockNumber}`);
    const movedFrom = address === contractAddress ? null : contractAddress;
    if (movedFrom !== null)
      out.warn(
        `the contract's address is ${address}, not the planned ${movedFrom}: the chain lacks the usual CREATE2 factory, so one was deployed at ${factory}. The ${cluster.configs.size} configurations in ${directory} were rewritten`,
      );
    out.answer({ chainId, address, factory, movedFrom, ...made }, address);
  },
});

/** @throws CliError if this release would deploy another contract than the configurations name */
export function refuseOtherContract(directory: string, { charter, settings }: ClusterDirectory) {
  const { contractAddress, factoryAddress } = settings.chain;
  const expected = recorderAddressOf(charter, factoryAddress);
  if (expected !== contractAddress)
    throw new CliError(
      `another version of Quorate created ${directory}: the contract there is ${contractAddress}, and this version would deploy ${expected}, which has none of the earlier results. Go on with that version, or create a new cluster: quorate cluster create`,
    );
}

/**
 * Deploys the recorder. Idempotent. On a chain without the well-known factory it deploys one, which
 * changes the recorder's address. The configurations get that address before the recorder is sent,
 * so that a run which is killed never leads to a second recorder.
 */
export async function deployContractOf(
  cluster: ClusterDirectory,
  privateKey: string,
  rpcUrls: readonly string[],
): ReturnType<typeof deployRecorder> {
  const { chainId, factoryAddress, leastTipGwei } = cluster.settings.chain;
  const ownFactory = factoryAddress === WELL_KNOWN_FACTORY ? undefined : factoryAddress;
  const keepFactory = (factory: EvmAddress) => nameFactory(cluster, factory);
  // An earlier run may have ended between two configurations.
  await keepFactory(factoryAddress);
  const logger = createLogger({ level: "warn", pretty: false, destination: "stderr" });
  return await deployRecorder(
    { rpcUrls, chainId, privateKey, leastTipGwei },
    { first: cluster.charter, factory: ownFactory, keepFactory },
    { ...toolDependencies(), logger },
  );
}

async function nameFactory({ charter, configs }: ClusterDirectory, factoryAddress: EvmAddress) {
  if (factoryAddress === WELL_KNOWN_FACTORY) return;
  const contractAddress = recorderAddressOf(charter, factoryAddress);
  for (const file of configs.values())
    await updateConfig(file, "chain", { contractAddress, factoryAddress });
}

function directoryToDeploy(named: string | undefined, update: string | undefined): string {
  const directory = named ?? (update && join(dirname(update), ".."));
  if (!directory)
    throw usageError(
      "give the cluster's directory: the contract is deployed for its first charter",
    );
  if (update !== undefined && resolve(update) !== resolve(directory, "submitter", "submitter.json"))
    throw usageError(
      "--update must be the file submitter/submitter.json of the cluster's directory",
    );
  return directory;
}
