import { openWallet } from "@quorate/bridge/chain";
import { type EvmAddress, hostOf, type ValueBits } from "@quorate/core";
import type { StartClusterParameters } from "@quorate/dev/cluster";
import { DevNode, deployRecorder, loadKeyFile } from "@quorate/evm";
import { makeEvmKey, toolDependencies } from "@quorate/founding";
import { chooseChain, forDevelopment } from "../../cluster/create/chain-choice.ts";
import { type Finality } from "../../shell/chains.ts";
import { CliError, messageOf, usageError } from "../../shell/failure.ts";
import type { Terminal } from "../../shell/terminal.ts";

// Implements `dev up --rpc`. It signs only with new keys and the key of `--pay-with`, never with a
// development node's well-known keys or unlocked accounts.

/** The flags that select a chain which the user runs or provides. */
interface OwnChainFlags {
  readonly rpc: string;
  readonly finality: Finality | undefined;
  readonly payWith: string | undefined;
}

export type OwnChain = NonNullable<StartClusterParameters["chain"]>;

/** The key that pays for the recorder's deployment, and how the cluster's accounts get ether. */
interface Funding {
  readonly privateKey: string;
  /** @throws CliError if the key can't pay for this many accounts */
  readonly requireBalance?: (accounts: number) => Promise<void>;
  readonly fund: (accounts: readonly EvmAddress[]) => Promise<void>;
}

/**
 * The balance that a development node gives each account: 1,000 ether, as on the Anvil of `dev up`.
 */
const CREATED_WEI = 10n ** 21n;
/**
 * The amount that `--pay-with` sends to each account. It is small, because it is the user's own
 * ether.
 */
export const PAID = { wei: 5n * 10n ** 16n, text: "0.05 ether" };

/**
 * Verifies that a cluster can run on the chain, and chooses its settings. It spends nothing.
 * @throws CliError that says what to do
 */
export async function openOwnChain(
  { rpc, finality, payWith }: OwnChainFlags,
  valueBits: ValueBits,
  terminal: Terminal,
): Promise<OwnChain> {
  const ifSilent = "start your chain first, or leave --rpc out to get an Anvil";
  const asked = { rpc: [rpc], valueBits, ifSilent };
  const node = new DevNode(rpc, toolDependencies());
  // A local fork has a public chain's id, so the id can't identify a development node. The test is
  // whether the node can create ether.
  const createsEther = payWith === undefined;
  const looked = await chooseChain({ ...asked, finality: createsEther ? 0 : finality });
  const { chainId } = looked;
  const funding =
    payWith === undefined
      ? await createdEther(node, `chain ${chainId} at ${hostOf(rpc)}`)
      : await paidEther(rpc, payWith, terminal);
  const { why, feeCapGwei, ...place } = createsEther
    ? await forDevelopment(chainId, [rpc], finality)
    : looked;
  const rpcUrls = [rpc];
  return {
    place: { ...place, rpcUrls },
    feeCapGwei,
    fund: funding.fund,
    deploy: async (first, payers, options) => {
      terminal.note(`chain ${chainId}: finality ${place.finality} (${why.join(", ")})`);
      await funding.requireBalance?.(payers.length + first.signers.length);
      const payer = { rpcUrls, chainId, privateKey: funding.privateKey };
      const deployed = await deployRecorder(payer, { first }, toolDependencies(), options);
      return { ...deployed, blockNumber: deployed.made?.blockNumber ?? 0n };
    },
  };
}

async function createdEther(node: DevNode, chain: string): Promise<Funding> {
  const fund = async (accounts: readonly EvmAddress[]): Promise<void> => {
    for (const account of accounts)
      if (!(await node.setBalance(account, CREATED_WEI)))
        throw usageError(
          `${chain} does not create ether as Hardhat, Ganache and Anvil do, so it may be a real network. Nothing was sent. To pay for the contract and ${PAID.text} an account, add --pay-with FILE. For a permanent cluster, use \`quorate cluster create\``,
        );
  };
  const deployer = makeEvmKey();
  await fund([deployer.address]);
  return { privateKey: deployer.key, fund };
}

async function paidEther(rpcUrl: string, keyFile: string, terminal: Terminal): Promise<Funding> {
  const privateKey = await loadKeyFile(keyFile);
  const needed = (accounts: number): string => `${PAID.text} for each of ${accounts} accounts`;
  const requireBalance = async (accounts: number): Promise<void> => {
    const wallet = await openWallet({ rpcUrl, privateKey });
    if ((await wallet.balanceWei()) <= PAID.wei * BigInt(accounts))
      throw new CliError(
        `the key in ${keyFile} can't pay ${needed(accounts)}, and the contract. Nothing was sent: fund ${wallet.address}, or ask for fewer --trustees`,
      );
  };
  const fund = async (accounts: readonly EvmAddress[]): Promise<void> => {
    const wallet = await openWallet({ rpcUrl, privateKey });
    terminal.note(`sending ${needed(accounts.length)}`);
    for (const to of accounts)
      await wallet
        .transact({ to: `0x${to.slice(2)}`, data: "0x", value: PAID.wei })
        .catch((cause: unknown) => {
          // Keep only the error's first line. The others contain the URL, which may hold an API
          // key.
          const [why] = messageOf(cause).split("\n");
          throw new CliError(`the key in ${keyFile} could not fund ${to}: ${why}`, { cause });
        });
  };
  return { privateKey, requireBalance, fund };
}

/**
 * Checks that the recorder still exists, because a development node loses its chain on restart.
 * @throws CliError if the contract is gone, or the node does not answer
 */
export async function requireContract(rpcUrl: string, address: EvmAddress): Promise<void> {
  const hasCode = await new DevNode(rpcUrl, toolDependencies()).hasCode(address);
  const where = `the cluster's chain at ${hostOf(rpcUrl)}`;
  if (hasCode === null) throw new CliError(`${where} does not answer: start it, and try again`);
  if (!hasCode)
    throw new CliError(
      `${where} no longer has the contract ${address}: it was restarted or reset. Without --keep, dev up --rpc starts a new cluster`,
    );
}
