import {
  deployRecorder,
  loadKeyFile,
  recorderAddressOf,
  WELL_KNOWN_FACTORY,
} from "@quorate/chain-evm";
import { createLogger, systemClock } from "@quorate/telemetry";
import { CliError, EXIT } from "../../failure.ts";
import { jsonDocument, type Terminal } from "../../terminal.ts";
import { openClusterDirectory, updateConfig } from "./cluster-directory.ts";

export interface DeployOptions {
  readonly payWith: string;
  readonly json?: true;
}

/** Deploys a new cluster's contract and writes where it is into all configurations. May be given again. */
export async function deployContractAction(
  directory: string,
  { payWith, json }: DeployOptions,
  terminal: Terminal,
): Promise<number> {
  const privateKey = await loadKeyFile(payWith);
  const { charter, settings, configs } = await openClusterDirectory(directory);
  const { rpcUrls, chainId, contractAddress, factoryAddress } = settings.chain;
  const expected = recorderAddressOf(charter, factoryAddress);
  if (expected !== contractAddress)
    throw new CliError(
      `another version of Quorate has made ${directory}: the contract there is ${contractAddress}, and this version would deploy ${expected}, which knows no earlier result. Go on with that version, or begin a new cluster: quorate cluster create`,
    );
  terminal.note(`deploying to chain ${chainId} and waiting for a block…`);
  const { address, factory, made } = await deployRecorder(
    { rpcUrls, chainId, privateKey },
    // Made here at an earlier call, where the chain lacks the well-known one.
    { first: charter, factory: factoryAddress === WELL_KNOWN_FACTORY ? undefined : factoryAddress },
    {
      clock: systemClock(),
      logger: createLogger({ level: "warn", pretty: false, destination: "stderr" }),
    },
  );
  // A chain without the well-known factory has the contract elsewhere than `cluster create` could know.
  if (factory !== WELL_KNOWN_FACTORY)
    for (const file of configs.values())
      await updateConfig(file, "chain", { contractAddress: address, factoryAddress: factory });
  terminal.note(made === null ? "it was there already" : `in block ${made.blockNumber}`);
  if (json === true) terminal.data(jsonDocument({ chainId, address, factory, ...made }));
  else terminal.data(address);
  return EXIT.ok;
}
