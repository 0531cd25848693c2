import type { Charter, EvmAddress } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { deployRecorder } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { AnvilServer } from "../servers/anvil/start-anvil.ts";
import { askRpc } from "../servers/server.ts";
import { LocalClusterError } from "./errors.ts";

/** The address of a cluster's contract, and the block of its deployment. */
export interface Deployment {
  readonly address: EvmAddress;
  readonly blockNumber: bigint;
}

/** The balance given to each funded account: 1,000 ether, which is more than any test spends. */
const FUNDS_WEI = `0x${(10n ** 21n).toString(16)}`;
const deployments = new WeakMap<AnvilServer, Promise<unknown>>();

/**
 * Deploys a cluster's contract on Anvil. Also funds the payers' accounts, and those of the
 * trustees, who pay for their own changes. Deployments to one chain are serialized, because
 * concurrent ones would use the same nonce.
 */
export async function deployOnAnvil(
  anvil: AnvilServer,
  first: Charter,
  payers: readonly EvmAddress[],
  options: AbortOptions = {},
): Promise<Deployment> {
  const { accounts, rpcUrl, chainId } = anvil;
  const [payer] = accounts;
  if (payer === undefined) throw new LocalClusterError("Anvil has no account to deploy with");
  for (const address of [...payers, ...first.signers]) {
    const answer = await askRpc(rpcUrl, "anvil_setBalance", [address, FUNDS_WEI], options.signal);
    if (answer === null || "error" in answer)
      throw new LocalClusterError(`${rpcUrl} did not fund ${address}: ${JSON.stringify(answer)}`);
  }
  const chain = { rpcUrls: [rpcUrl], chainId, privateKey: payer.privateKey };
  const deploy = () => deployRecorder(chain, { first }, toolDependencies(), options);
  const deploying = (deployments.get(anvil) ?? Promise.resolve()).then(deploy, deploy);
  deployments.set(anvil, deploying);
  const { address, made } = await deploying;
  if (made === null) throw new LocalClusterError(`the contract at ${address} was deployed before`);
  return { address, blockNumber: made.blockNumber };
}
