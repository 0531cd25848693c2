import { dirname, join, resolve } from "node:path";
import {
  deployRecorder,
  loadKeyFile,
  recorderAddressOf,
  WELL_KNOWN_FACTORY,
} from "@quorate/chain-evm";
import { hostOf } from "@quorate/core";
import { initCluster, toolDependencies } from "@quorate/provision";
import { securityOf } from "@quorate/settings";
import { createLogger } from "@quorate/telemetry";
import { argument, command, flag, group, required } from "../shell/command.ts";
import { CliError, usageError } from "../shell/failure.ts";
import { httpUrls, wholeNumber } from "../shell/options.ts";
import { charterSummary } from "../client/render/charter.ts";
import {
  DIRECTORY,
  directoryOf,
  openClusterDirectory,
  updateConfig,
} from "./create/cluster-directory.ts";
import { createCluster } from "./create/create-cluster.ts";
import { secure } from "./create/secure-etcd.ts";
import { upgradeCluster } from "./create/upgrade.ts";

const init = command({
  about: "write a cluster's first charter into etcd; an existing one is never replaced",
  inputs: {
    directory: DIRECTORY,
    hosts: flag(
      "--etcd <urls>",
      "etcd endpoints, separated by commas (default: the submitter's)",
      httpUrls,
    ),
  },
  examples: ["quorate cluster init my-cluster"],
  run: async ({ directory, hosts }, out) => {
    const { charter, settings } = await openClusterDirectory(directory);
    const etcd = { ...settings.etcd, hosts: hosts ?? settings.etcd.hosts };
    const outcome = await initCluster(charter, etcd.hosts, { security: securityOf(etcd) });
    const { clusterId, fingerprint } = charter;
    if (outcome === "another")
      throw new CliError(
        `etcd at ${etcd.hosts.map(hostOf).join(", ")} holds another cluster ${clusterId}, which did not begin with the charter in ${directory}; it was not changed`,
      );
    out.answer(
      { ...charterSummary(charter), outcome },
      outcome === "created"
        ? `cluster ${clusterId}: first charter ${fingerprint} written to etcd`
        : `cluster ${clusterId}: etcd holds its first charter already`,
    );
  },
});

/**
 * Deploys the recorder, and updates its address in all configurations if that has changed.
 * Idempotent.
 */
const deployContract = command({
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
    const { charter, settings, configs } = await openClusterDirectory(directory, "chain");
    const { chainId, contractAddress, factoryAddress, leastTipGwei } = settings.chain;
    const rpcUrls = rpc ?? settings.chain.rpcUrls;
    if (expectedChain !== undefined && expectedChain !== chainId)
      throw new CliError(
        `the cluster in ${directory} is for chain ${chainId}, not ${expectedChain}`,
      );
    const expected = recorderAddressOf(charter, factoryAddress);
    if (expected !== contractAddress)
      throw new CliError(
        `another version of Quorate created ${directory}: the contract there is ${contractAddress}, and this version would deploy ${expected}, which has none of the earlier results. Go on with that version, or create a new cluster: quorate cluster create`,
      );
    out.note(`deploying to chain ${chainId} and waiting for a block…`);
    // On a chain without the well-known factory, an earlier run of this command deployed its own.
    const ownFactory = factoryAddress === WELL_KNOWN_FACTORY ? undefined : factoryAddress;
    const logger = createLogger({ level: "warn", pretty: false, destination: "stderr" });
    const { address, factory, made } = await deployRecorder(
      { rpcUrls, chainId, privateKey, leastTipGwei },
      { first: charter, factory: ownFactory },
      { ...toolDependencies(), logger },
    );
    // With another factory, the recorder's address differs from the one that `cluster create`
    // wrote.
    if (factory !== WELL_KNOWN_FACTORY)
      for (const file of configs.values())
        await updateConfig(file, "chain", { contractAddress: address, factoryAddress: factory });

    out.note(made === null ? "it was there already" : `in block ${made.blockNumber}`);
    const movedFrom = address === contractAddress ? null : contractAddress;
    if (movedFrom !== null)
      out.warn(
        `the contract's address is ${address}, not the planned ${movedFrom}: the chain lacks the usual CREATE2 factory, so one was deployed at ${factory}. The ${configs.size} configurations in ${directory} were rewritten: hand out these new ones`,
      );
    out.answer({ chainId, address, factory, movedFrom, ...made }, address);
  },
});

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

export const COMMANDS = {
  cluster: group({
    create: createCluster,
    "deploy-contract": deployContract,
    init,
    "secure-etcd": secure,
    upgrade: upgradeCluster,
  }),
};
