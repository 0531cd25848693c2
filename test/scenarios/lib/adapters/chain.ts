import assert from "node:assert/strict";
import { join } from "node:path";
import { type AnvilServer, startAnvil } from "@quorate/dev/servers";
import {
  createWalletClient,
  getContractAddress,
  http,
  type Log,
  publicActions,
  type TransactionReceipt,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { type Hex, jsonRpc, quantity } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";

export interface Account {
  readonly address: Hex;
  readonly privateKey: Hex;
}

export interface Contract {
  readonly address: Hex;
  /** Simulates a call. It rejects with the name of a revert. */
  read(name: string, ...args): Promise<unknown>;
  /** Resolves when the call is mined. It rejects with the name of a revert. */
  write(name: string, ...args): Promise<TransactionReceipt>;
  /** The same contract, called by another account or with coins. */
  with(caller: { readonly account?: Account; readonly value?: bigint }): Contract;
  /** All of its events with this name. */
  events(eventName: string): Promise<Log[]>;
}

export function makeAccount(): Account {
  const privateKey = generatePrivateKey();
  return { privateKey, address: privateKeyToAccount(privateKey).address };
}

/** An Anvil of a scenario's own. It mines for each transaction, until `tick` is called. */
export class Chain {
  readonly anvil: AnvilServer;
  readonly id: number;
  /** It deploys and calls, unless another is named. */
  readonly owner: Account;
  readonly #client;

  constructor(anvil: AnvilServer, owner: Account) {
    this.anvil = anvil;
    this.id = anvil.chainId;
    this.owner = owner;
    const transport = http(anvil.rpcUrl, { timeout: 60_000 });
    this.#client = createWalletClient({ transport, pollingInterval: 200 }).extend(publicActions);
  }

  /** Two chains with one owner. */
  static async startTwo(context: ScenarioContext): Promise<readonly [Chain, Chain]> {
    const owner = makeAccount();
    const start = async (chainId: number): Promise<Chain> => {
      const logFile = join(context.directory, `chain-${chainId}.log`);
      const anvil = await startAnvil({ chainId, logFile, signal: context.signal });
      context.atEnd(() => anvil.stop());
      const chain = new Chain(anvil, owner);
      await chain.fund(owner);
      return chain;
    };
    return [await start(31_338), await start(31_337)];
  }

  /** From now on it makes a block each second. */
  async tick(): Promise<void> {
    await jsonRpc(this.anvil.rpcUrl, "evm_setIntervalMining", [1]);
  }

  async skip(seconds: number): Promise<void> {
    await jsonRpc(this.anvil.rpcUrl, "evm_increaseTime", [seconds]);
    await jsonRpc(this.anvil.rpcUrl, "evm_mine", []);
  }

  async fund(account: Account = makeAccount()): Promise<Account> {
    await jsonRpc(this.anvil.rpcUrl, "anvil_setBalance", [account.address, quantity(10n ** 22n)]);
    return account;
  }

  height(): Promise<bigint> {
    return this.#client.getBlockNumber({ cacheTime: 0 });
  }

  /** Where the owner's next deployment will be. */
  async nextAddress(): Promise<Hex> {
    const { address } = this.owner;
    const nonce = BigInt(await this.#client.getTransactionCount({ address }));
    return getContractAddress({ from: address, nonce });
  }

  /** The gas of the transaction that last emitted this event. */
  async gasOfLast(contract: Contract, eventName: string): Promise<number> {
    const hash = (await contract.events(eventName)).at(-1).transactionHash;
    return Number((await this.#client.getTransactionReceipt({ hash })).gasUsed);
  }

  async deploy({ abi, bytecode }, ...args): Promise<Contract> {
    const account = privateKeyToAccount(this.owner.privateKey);
    const hash = await this.#client.deployContract({ abi, bytecode, args, account, chain: null });
    return this.at(abi, (await this.#mined(hash)).contractAddress);
  }

  at(abi, address: Hex, { account = this.owner, value = 0n } = {}): Contract {
    const signer = privateKeyToAccount(account.privateKey);
    const callOf = (functionName, args) => ({ abi, address, functionName, args, value });
    return {
      address,
      read: async (name, ...args) => {
        const call = { ...callOf(name, args), account: account.address };
        return (await this.#client.simulateContract(call)).result;
      },
      write: async (name, ...args) => {
        const call = { ...callOf(name, args), account: signer, chain: null };
        return await this.#mined(await this.#client.writeContract(call));
      },
      with: (caller) => this.at(abi, address, { account, value, ...caller }),
      events: (eventName) =>
        this.#client.getContractEvents({ abi, address, eventName, fromBlock: 0n }),
    };
  }

  async #mined(hash: Hex): Promise<TransactionReceipt> {
    const receipt = await this.#client.waitForTransactionReceipt({ hash, checkReplacement: false });
    assert.equal(receipt.status, "success", `transaction ${hash} has reverted`);
    return receipt;
  }
}
