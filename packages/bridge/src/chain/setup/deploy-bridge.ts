import { assert } from "@quorate/core";
import {
  BaseError,
  ContractFunctionRevertedError,
  encodeDeployData,
  encodeFunctionData,
  type Hex,
} from "viem";
import { getBalance, getContractEvents, simulateContract } from "viem/actions";
import { checkedHex, numberLogs, type ObservedLog, type Route } from "../consumer/ids.ts";
import { recordedAttemptOf } from "../consumer/recorded-attempt.ts";
import { payoutAbi, payoutBytecode, vaultAbi, vaultBytecode } from "./bridge.generated.ts";
import { type Call, openWallet, type Wallet, type WalletOptions } from "./wallet.ts";

/** The vault's event, as an observer's configuration names it. */
export const DEPOSIT_EVENT = "Deposit(address indexed to, uint256 amount)";

export interface BridgeOptions {
  readonly source: WalletOptions;
  readonly destination: WalletOptions;
  /** The address of a 256-bit recorder on the destination chain. */
  readonly recorder: string;
  readonly clusterId: string;
  /** The payout contract's initial balance. */
  readonly fundsWei: bigint;
}

export type PayOutcome =
  | { readonly kind: "paid"; readonly hash: Hex }
  /** `error` is the name of the contract's error, such as AlreadySpent. Nothing was sent. */
  | { readonly kind: "refused"; readonly error: string };

export interface Payment {
  readonly key: Hex;
  /** In lower case. */
  readonly to: string;
  readonly amountWei: bigint;
}

/** The contracts of contracts/examples, deployed on two local chains. */
export interface Bridge {
  /** The route from the vault (its source) to the payout contract (its consumer). */
  readonly route: Route;
  /** Resolves once the deposit is in a block. */
  deposit(to: string, amountWei: bigint): Promise<ObservedLog>;
  /** Resolves to the transaction's hash, without waiting for a block. */
  sendDeposit(to: string, amountWei: bigint): Promise<Hex>;
  /** All deposits up to the source's latest block. */
  deposits(): Promise<ObservedLog[]>;
  recordedAttempt(
    log: ObservedLog,
    options?: { readonly attemptsMax?: number },
  ): Promise<number | null>;
  /**
   * Submits a deposit to the payout contract, and waits until it is mined. Calls for different
   * deposits may overlap.
   */
  pay(log: ObservedLog, attempt: number): Promise<PayOutcome>;
  payments(): Promise<Payment[]>;
  /** An account's balance on the destination chain. */
  balanceWei(address: string): Promise<bigint>;
}

export async function deployBridge(options: BridgeOptions): Promise<Bridge> {
  const { clusterId } = options;
  const recorder = checkedHex("recorder", options.recorder, 20);
  const { bridge, destination, payout } = await deployBothSides(options, (sourceChainId, vault) => {
    const args = [recorder, clusterId, BigInt(sourceChainId), vault] as const;
    return encodeDeployData({ abi: payoutAbi, bytecode: payoutBytecode, args });
  });
  const cluster = { rpc: destination.client, recorder, clusterId };
  return {
    ...bridge,
    recordedAttempt: (log, bounds) => recordedAttemptOf(cluster, bridge.route, log, bounds),
    pay: (log, attempt) => pay(destination, payout, log, attempt),
    payments: async () => {
      const filter = { address: payout, abi: payoutAbi, fromBlock: 0n, strict: true } as const;
      const events = await getContractEvents(destination.client, filter);
      return events.map(({ args: { key, to, amount } }) => ({
        key,
        to: to.toLowerCase(),
        amountWei: amount,
      }));
    },
  };
}

/** The part of `Bridge` that does not depend on the kind of payout contract. */
export type BridgeBase = Omit<Bridge, "recordedAttempt" | "pay" | "payments">;

/** Deploys the vault, and then the payout contract whose creation code `payoutOf` returns. */
export async function deployBothSides(
  options: BridgeOptions,
  payoutOf: (sourceChainId: number, vault: Hex) => Hex,
): Promise<{ bridge: BridgeBase; destination: Wallet; payout: Hex }> {
  const source = await openWallet(options.source);
  const destination = await openWallet(options.destination);
  const vault = await deploy(source, {
    data: encodeDeployData({ abi: vaultAbi, bytecode: vaultBytecode, args: [source.address] }),
  });
  const payout = await deploy(destination, {
    data: payoutOf(source.chainId, vault),
    value: options.fundsWei,
  });
  const route = {
    sourceChainId: source.chainId,
    source: vault,
    destinationChainId: destination.chainId,
    consumer: payout,
  };
  const depositCall = (to: string, value: bigint): Call => ({
    to: vault,
    data: encodeFunctionData({
      abi: vaultAbi,
      functionName: "deposit",
      args: [checkedHex("to", to, 20)],
    }),
    value,
  });

  const bridge: BridgeBase = {
    route,
    deposit: async (to, amountWei) => {
      const [log] = numberLogs((await source.transact(depositCall(to, amountWei))).logs);
      assert(log !== undefined, "a deposit emits a log");
      return log;
    },
    sendDeposit: (to, amountWei) => source.send(depositCall(to, amountWei)),
    deposits: async () =>
      numberLogs(
        await getContractEvents(source.client, {
          address: vault,
          abi: vaultAbi,
          eventName: "Deposit",
          fromBlock: 0n,
        }),
      ),
    balanceWei: (address) =>
      getBalance(destination.client, { address: checkedHex("address", address, 20) }),
  };
  return { bridge, destination, payout };
}

export async function deploy(wallet: Wallet, call: Call): Promise<Hex> {
  const { contractAddress } = await wallet.transact(call);
  assert(typeof contractAddress === "string", "a deployment makes a contract");
  return contractAddress;
}

async function pay(
  wallet: Wallet,
  payout: Hex,
  log: ObservedLog,
  attempt: number,
): Promise<PayOutcome> {
  const call = { abi: payoutAbi, functionName: "pay", args: [log, BigInt(attempt)] } as const;
  try {
    await simulateContract(wallet.client, { ...call, address: payout });
  } catch (error) {
    return refusalOf(error);
  }
  const receipt = await wallet.transact({ to: payout, data: encodeFunctionData(call) });
  return { kind: "paid", hash: receipt.transactionHash };
}

/** Names the contract's error in a failed simulation. @throws any other error */
export function refusalOf(error: unknown): PayOutcome {
  const cause = error instanceof BaseError ? error.cause : null;
  if (!(cause instanceof ContractFunctionRevertedError) || cause.data === undefined) throw error;
  return { kind: "refused", error: cause.data.errorName };
}
