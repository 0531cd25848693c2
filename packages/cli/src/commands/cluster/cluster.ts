import {
  deployRecorder,
  loadKeyFile,
  recorderAddressOf,
  WELL_KNOWN_FACTORY,
} from "@quorate/chain-evm";
import { hostOf } from "@quorate/core";
import { initCluster } from "@quorate/provision";
import { securityOf } from "@quorate/settings";
import { createLogger, systemClock } from "@quorate/telemetry";
import { command, group, required } from "../../command.ts";
import { CliError } from "../../failure.ts";
import { charterSummary } from "../../render/charter.ts";
import { DIRECTORY, openClusterDirectory, updateConfig } from "./cluster-directory.ts";
import { createCluster } from "./create-cluster.ts";
import { secure } from "./secure-etcd.ts";
import { upgradeCluster } from "./upgrade.ts";

const init = command({
  about: "write a cluster's first charter into etcd; an existing one is never replaced",
  inputs: { directory: DIRECTORY },
  examples: ["quorate cluster init my-cluster"],
  run: async ({ directory }, out) => {
    const { charter, settings } = await openClusterDirectory(directory);
    const { etcd } = settings;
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

/** Also writes where the contract is into all configurations. May be given again. */
const deployContract = command({
  about: "deploy the cluster's contract, at the address derived from the first charter",
  inputs: {
    directory: DIRECTORY,
    payWith: required("--pay-with <file>", "private key that pays; it gets no rights"),
  },
  examples: ["quorate cluster deploy-contract my-cluster --pay-with funded.key"],
  run: async ({ directory, payWith }, out) => {
    const privateKey = await loadKeyFile(payWith);
    const { charter, settings, configs } = await openClusterDirectory(directory, "chain");
    const { rpcUrls, chainId, contractAddress, factoryAddress } = settings.chain;
    const expected = recorderAddressOf(charter, factoryAddress);
    if (expected !== contractAddress)
      throw new CliError(
        `another version of Quorate has made ${directory}: the contract there is ${contractAddress}, and this version would deploy ${expected}, which knows no earlier result. Go on with that version, or begin a new cluster: quorate cluster create`,
      );
    out.note(`deploying to chain ${chainId} and waiting for a block…`);
    // Made here at an earlier call, where the chain lacks the well-known one.
    const ownFactory = factoryAddress === WELL_KNOWN_FACTORY ? undefined : factoryAddress;
    const logger = createLogger({ level: "warn", pretty: false, destination: "stderr" });
    const { address, factory, made } = await deployRecorder(
      { rpcUrls, chainId, privateKey },
      { first: charter, factory: ownFactory },
      { clock: systemClock(), logger },
    );
    // A chain without the well-known factory has the contract elsewhere than `cluster create` could know.
    if (factory !== WELL_KNOWN_FACTORY)
      for (const file of configs.values())
        await updateConfig(file, "chain", { contractAddress: address, factoryAddress: factory });

    out.note(made === null ? "it was there already" : `in block ${made.blockNumber}`);
    out.answer({ chainId, address, factory, ...made }, address);
  },
});

export const COMMANDS = {
  cluster: group({
    create: createCluster,
    "deploy-contract": deployContract,
    init,
    "secure-etcd": secure,
    upgrade: upgradeCluster,
  }),
};
