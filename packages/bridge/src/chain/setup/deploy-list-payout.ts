import { encodeDeployData, encodeFunctionData, type Hex, zeroAddress } from "viem";
import { getBalance, readContract, simulateContract } from "viem/actions";
import { checkedHex } from "../consumer/ids.ts";
import { deploy, type PayOutcome, refusalOf } from "./deploy-bridge.ts";
import { listPayoutAbi as abi, listPayoutBytecode } from "./list-payout.generated.ts";
import { openWallet, type WalletOptions } from "./wallet.ts";

export interface ListPayoutOptions {
  /** It also sends the calls that anyone may make. */
  readonly owner: WalletOptions;
  readonly guardian: string;
  /** The address of a 256-bit recorder. */
  readonly recorder: string;
  readonly clusterId: string;
  readonly delaySeconds: number;
  readonly lifetimeSeconds: number;
}

/** contracts/examples/ListPayout.sol on a local chain, paying ether. */
export interface ListPayout {
  readonly address: Hex;
  nameOf(period: bigint): Promise<string>;
  fund(period: bigint, amountWei: bigint): Promise<void>;
  open(period: bigint): Promise<void>;
  claim(
    period: bigint,
    proven: { readonly row: readonly string[]; readonly proof: readonly string[] },
  ): Promise<PayOutcome>;
  balanceWei(address: string): Promise<bigint>;
}

export async function deployListPayout(options: ListPayoutOptions): Promise<ListPayout> {
  const wallet = await openWallet(options.owner);
  const { client } = wallet;
  const settings = [
    checkedHex("recorder", options.recorder, 20),
    options.clusterId,
    zeroAddress,
    wallet.address,
    checkedHex("guardian", options.guardian, 20),
    options.delaySeconds,
    options.lifetimeSeconds,
  ] as const;
  const creation = encodeDeployData({ abi, bytecode: listPayoutBytecode, args: settings });
  const address = await deploy(wallet, { data: creation });
  return {
    address,
    nameOf: (period) =>
      readContract(client, { abi, address, functionName: "nameOf", args: [period] }),
    fund: async (period, value) => {
      const data = encodeFunctionData({ abi, functionName: "fund", args: [period, value] });
      await wallet.transact({ to: address, data, value });
    },
    open: async (period) => {
      const data = encodeFunctionData({ abi, functionName: "open", args: [period] });
      await wallet.transact({ to: address, data });
    },
    claim: async (period, { row: [to = "", amount = ""], proof }) => {
      const hashes = proof.map((hash) => checkedHex("proof", hash, 32));
      const args = [period, checkedHex("to", to, 20), BigInt(amount), hashes] as const;
      const call = { abi, functionName: "claim", args } as const;
      try {
        await simulateContract(client, { ...call, address });
      } catch (error) {
        return refusalOf(error);
      }
      const receipt = await wallet.transact({ to: address, data: encodeFunctionData(call) });
      return { kind: "paid", hash: receipt.transactionHash };
    },
    balanceWei: (account) => getBalance(client, { address: checkedHex("address", account, 20) }),
  };
}
