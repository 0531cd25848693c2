import { toAccount } from "@quorate/evm";
import { type Client, createClient, type Hex, http, type TransactionReceipt } from "viem";
import {
  estimateGas,
  getBalance,
  getChainId,
  sendTransaction,
  waitForTransactionReceipt,
} from "viem/actions";

/** A funded account on a local chain. No other sender may use it meanwhile. */
export interface WalletOptions {
  readonly rpcUrl: string;
  readonly privateKey: string;
}

export interface Call {
  /** Absent for a deployment. */
  readonly to?: Hex;
  readonly data: Hex;
  readonly value?: bigint;
}

/** Sends the example's transactions. It neither reprices them nor follows reorgs. */
export interface Wallet {
  readonly client: Client;
  readonly chainId: number;
  readonly address: Hex;
  balanceWei(): Promise<bigint>;
  /** Resolves to the transaction's hash once the endpoint has it. Calls may overlap. */
  send(call: Call): Promise<Hex>;
  /** Like `send`, but also waits until the transaction is mined, and rejects if it reverted. */
  transact(call: Call): Promise<TransactionReceipt>;
}

const POLL_MS = 100;
const RECEIPT_TIMEOUT_MS = 60_000;

export async function openWallet({ rpcUrl, privateKey }: WalletOptions): Promise<Wallet> {
  const account = toAccount(privateKey);
  const transport = http(rpcUrl, { retryCount: 0 });
  const client = createClient({ transport, pollingInterval: POLL_MS });
  let previous: Promise<unknown> = Promise.resolve();

  // Send one transaction at a time, so that no two get the same nonce.
  const send = (call: Call): Promise<Hex> => {
    const sending = previous.then(async () => {
      const gas = await estimateGas(client, { ...call, account: account.address, prepare: false });
      return await sendTransaction(client, { ...call, gas, account, chain: null });
    });
    previous = sending.catch(() => {});
    return sending;
  };

  const transact = async (call: Call): Promise<TransactionReceipt> => {
    const hash = await send(call);
    const wait = { hash, timeout: RECEIPT_TIMEOUT_MS, checkReplacement: false };
    const receipt = await waitForTransactionReceipt(client, wait);
    if (receipt.status !== "success") throw new Error(`transaction ${hash} reverted`);
    return receipt;
  };

  const { address } = account;
  const balanceWei = (): Promise<bigint> => getBalance(client, { address });
  return { client, chainId: await getChainId(client), address, balanceWei, send, transact };
}
