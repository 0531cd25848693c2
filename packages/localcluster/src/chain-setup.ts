import { deployRecorder } from "@quorate/chain-evm";
import type { Charter, EvmAddress } from "@quorate/core";
import { type AnvilServer, askRpc } from "@quorate/devkit";
import type { AbortOptions } from "@quorate/ports";
import { toolDependencies } from "./cluster-store.ts";
import { LocalClusterError } from "./errors.ts";

/** Where a cluster's contract is, and since when. */
export interface Deployment {
  readonly address: EvmAddress;
  readonly blockNumber: bigint;
}

/** 1,000 ether: more than any test spends. */
const FUNDS_WEI = 10n ** 21n;

/**
 * Puts a cluster's contract on a local chain, and gives money to its submitter, and to its trustees, who pay for their own
 * changes. One deployment a chain at a time: two at once would take the same nonce.
 */
export async function deployOnAnvil(
  anvil: AnvilServer,
  first: Charter,
  submitter: EvmAddress,
  options: AbortOptions = {},
): Promise<Deployment> {
  for (const address of [submitter, ...first.signers]) {
    const funds = [address, `0x${FUNDS_WEI.toString(16)}`];
    const answer = await askRpc(anvil.rpcUrl, "anvil_setBalance", funds, options.signal);
    if (answer === null || "error" in answer)
      throw new LocalClusterError(
        `${anvil.rpcUrl} did not fund ${address}: ${JSON.stringify(answer)}`,
      );
  }
  const before = Promise.allSettled([deployments.get(anvil) ?? Promise.resolve()]);
  const deployment = before.then(() => deploy(anvil, first, options));
  deployments.set(anvil, deployment);
  return await deployment;
}

const deployments = new WeakMap<AnvilServer, Promise<Deployment>>();

async function deploy(
  { accounts, rpcUrl, chainId }: AnvilServer,
  first: Charter,
  options: AbortOptions,
): Promise<Deployment> {
  const [payer] = accounts;
  if (payer === undefined) throw new LocalClusterError("Anvil has no account to deploy with");
  const { address, made } = await deployRecorder(
    { rpcUrls: [rpcUrl], chainId, privateKey: payer.privateKey },
    { first },
    toolDependencies(),
    options,
  );
  if (made === null) throw new LocalClusterError(`${address} was deployed before`);
  return { address, blockNumber: made.blockNumber };
}
