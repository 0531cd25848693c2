import type { EvmAddress } from "@quorate/core";
import { ChainError } from "@quorate/core/ports";
import { createEvmChain, createLocalSigner, isDeployed, quoteRecorder } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterDirectory } from "../create/cluster-directory.ts";
import { deployContractOf } from "../create/deploy-contract.ts";
import { amountOf } from "./paying-account.ts";
import { outcomesOf, type Step } from "./step.ts";

const { done, waiting } = outcomesOf("contract");

/** How long to wait for the payer's pending transactions: five of Ethereum's blocks. */
const PENDING_WAIT_MS = 60_000;
const POLL_MS = 1_000;

/**
 * Deploys the contract, unless the chain has it.
 * @param privateKey pays for gas. It is needed only while the contract is missing
 */
export async function ensureContract(
  cluster: ClusterDirectory,
  privateKey: string | null,
  out: Output,
): Promise<Step> {
  try {
    return await deployIfMissing(cluster, privateKey, out);
  } catch (error) {
    if (!(error instanceof ChainError && error.retryable)) throw error;
    return waiting(error.message, "Check that the chain's endpoints in chain.rpcUrls answer.");
  }
}

async function deployIfMissing(
  cluster: ClusterDirectory,
  privateKey: string | null,
  out: Output,
): Promise<Step> {
  const { rpcUrls, chainId, contractAddress, leastTipGwei } = cluster.settings.chain;
  const tools = toolDependencies();
  const exists = () => isDeployed({ rpcUrls, chainId }, contractAddress, tools);
  const found = done(`${contractAddress} on chain ${chainId}`);
  if (await exists()) return found;
  if (privateKey === null)
    return waiting(
      "it is not deployed",
      `Add --pay-with FILE, with the private key of an account that has funds on chain ${chainId}. That key gets no rights.`,
    );
  const { address: payer } = createLocalSigner({ privateKey });
  if (!(await awaitPending(cluster, payer, out)))
    return waiting(
      `${payer} has a pending transaction, which may be the deployment`,
      `Wait until the pending transactions of ${payer} are mined.`,
    );
  if (await exists()) return found;
  const account = { rpcUrls, chainId, leastTipGwei, privateKey };
  const { balanceWei, costWei } = await quoteRecorder(account, cluster.charter, tools);
  if (balanceWei < costWei)
    return waiting(
      `${payer} has ${amountOf(balanceWei)}, and the deployment may cost ${amountOf(costWei)}`,
      // Twice the cost allows for fees that rise meanwhile.
      `Send ${amountOf(2n * costWei)} to ${payer} on chain ${chainId}, or give --pay-with another key.`,
    );
  out.note(`deploying the contract to chain ${chainId} and waiting for a block…`);
  const { address } = await deployContractOf(cluster, privateKey, rpcUrls);
  if (address !== contractAddress)
    out.note(
      `the contract's address is not the planned ${contractAddress}, because the chain lacks the usual CREATE2 factory`,
    );
  return done(`${address} on chain ${chainId}`);
}

/**
 * Waits until the payer has no pending transaction. A killed run may have left the deployment in
 * the mempool, and a second one would fail and use up all its gas.
 * @returns false after a timeout
 */
async function awaitPending(
  { settings: { clusterId, chain: place } }: ClusterDirectory,
  payer: EvmAddress,
  out: Output,
): Promise<boolean> {
  const tools = toolDependencies();
  const { rpcUrls, chainId, contractAddress, finality, timeoutMs } = place;
  const chain = createEvmChain({ rpcUrls, chainId, contractAddress, clusterId, timeoutMs }, tools);
  const hasPending = async (): Promise<boolean> =>
    (await chain.endpointReports(payer, finality)).some(
      ({ countLatest, countPending }) => countLatest !== null && (countPending ?? 0n) > countLatest,
    );
  try {
    if (!(await hasPending())) return true;
    out.note(`waiting for a pending transaction of ${payer}…`);
    const endMs = tools.clock.monotonicMs() + PENDING_WAIT_MS;
    while (tools.clock.monotonicMs() < endMs) {
      await tools.clock.sleep(POLL_MS);
      if (!(await hasPending())) return true;
    }
    return false;
  } finally {
    await chain.stop();
  }
}
