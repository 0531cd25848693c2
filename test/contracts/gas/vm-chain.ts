// A chain on EthereumJS's VM, which knows forks that Anvil does not. It mines each transaction at once.

import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { memoryLogger, realClock } from "@quorate/testkit";
import { bytesToHex, type Hex, keccak256, numberToHex as quantity, toHex, zeroAddress } from "viem";
import type { HttpPost } from "../../../packages/evm/src/rpc/http-post.ts";
import { installLocked } from "../../kit/foreign.ts";
import { readTransaction } from "../../e2e/matrix/chain/transaction.ts";

export const FORKS = ["Osaka", "Amsterdam"] as const;
export type Fork = (typeof FORKS)[number];
export const CHAIN_ID = 1;
/** Ethereum's block gas limit, and what geth lets a simulation use. */
const BLOCK_GAS = 60_000_000n;
const SIMULATION_GAS: Record<Fork, bigint> = { Osaka: 2n ** 24n, Amsterdam: 50_000_000n };
const BASE_FEE_WEI = 7n;

export interface Call {
  readonly from?: string;
  readonly to?: string | null;
  readonly data?: Hex;
  readonly value?: bigint | Hex;
  readonly gas?: bigint | Hex;
}

const project = await installLocked(join(import.meta.dirname, "ethereumjs-vm"));
const load = (name: string) =>
  import(pathToFileURL(join(project, "node_modules/@ethereumjs", name, "dist/esm/index.js")).href);
const [{ createVM, runTx }, { Common, Mainnet }, { createBlock }, { createFeeMarket1559Tx }, util] =
  await Promise.all(["vm", "common", "block", "tx", "util"].map(load));

class Refusal extends Error {
  data: Hex | undefined;
}

export class VmChain {
  /** The gas limit and the gas used of each transaction that has come over JSON-RPC. */
  readonly sent: { readonly gasLimit: bigint; readonly gasUsed: bigint }[] = [];
  timeSeconds = 1_800_000_000n;
  readonly #fork: Fork;
  readonly #vm;
  readonly #receipts = new Map<Hex, object>();
  #height = 1n;
  #lastRequest: Promise<unknown> = Promise.resolve();

  private constructor(fork: Fork, vm) {
    this.#fork = fork;
    this.#vm = vm;
  }

  static async open(fork: Fork, funded: readonly string[]): Promise<VmChain> {
    const vm = await createVM({
      common: new Common({ chain: Mainnet, hardfork: fork.toLowerCase() }),
    });
    for (const address of funded) {
      const account = util.createAccount({ balance: 10n ** 30n });
      await vm.stateManager.putAccount(util.createAddressFromString(address), account);
    }
    return new VmChain(fork, vm);
  }

  /** The settings and dependencies with which Quorate's code reaches this chain. It opens no socket. */
  get access() {
    const post: HttpPost = async (_url, { body }) => {
      const { id, method, params } = JSON.parse(body);
      // The VM has one state, so requests take turns.
      const answer = this.#lastRequest.then(() => this.#answer(method, params));
      this.#lastRequest = answer.catch(() => {});
      const said = await answer.then(
        (result) => ({ result }),
        (error) => {
          if (!(error instanceof Refusal)) throw error;
          return { error: { code: -32_000, message: error.message, data: error.data } };
        },
      );
      const text = JSON.stringify({ jsonrpc: "2.0", id, ...said });
      return { status: 200, location: null, body: ReadableStream.from([Buffer.from(text)]) };
    };
    return {
      settings: { rpcUrls: ["http://127.0.0.1:1"], chainId: CHAIN_ID, timeoutMs: 120_000 },
      dependencies: { clock: realClock, logger: memoryLogger(), post },
    };
  }

  /** Mines a call that must succeed. */
  async transact(call: Call): Promise<{ readonly gasUsed: bigint; readonly created: Hex }> {
    const { totalGasSpent, createdAddress } = succeeded(await this.#run(call));
    return { gasUsed: totalGasSpent, created: createdAddress?.toString() };
  }

  async passes(call: Call): Promise<boolean> {
    return (await this.#simulate(call)).execResult.exceptionError === undefined;
  }

  /** The lowest gas limit with which a call passes, within geth's tolerance of 1.5 %. */
  async estimate(call: Call): Promise<bigint> {
    const { totalGasSpent, gasRefund } = succeeded(await this.#simulate(call));
    for (let gas = totalGasSpent + gasRefund; ; gas += gas / 67n)
      if (await this.passes({ ...call, gas })) return gas;
  }

  async #answer(method: string, [first]): Promise<unknown> {
    const state = this.#vm.stateManager;
    switch (method) {
      case "eth_chainId":
        return quantity(CHAIN_ID);
      case "eth_syncing":
        return false;
      case "eth_getBlockByNumber":
        return this.#header(first.startsWith("0x") ? BigInt(first) : this.#height);
      case "eth_feeHistory":
        return { baseFeePerGas: [quantity(BASE_FEE_WEI)], gasUsedRatio: [1], reward: [["0x1"]] };
      case "eth_getBalance":
        return quantity((await this.#account(first))?.balance ?? 0n);
      case "eth_getTransactionCount":
        return quantity((await this.#account(first))?.nonce ?? 0n);
      case "eth_getCode":
        return bytesToHex(await state.getCode(util.createAddressFromString(first)));
      case "eth_call":
        return bytesToHex(succeeded(await this.#simulate(first)).execResult.returnValue);
      case "eth_estimateGas":
        return quantity(await this.estimate(first));
      case "eth_sendRawTransaction":
        return await this.#mine(first);
      case "eth_getTransactionReceipt":
        return this.#receipts.get(first) ?? null;
      default:
        throw new Refusal("method not found");
    }
  }

  #header(number: bigint) {
    return {
      number: quantity(number),
      hash: keccak256(toHex(number, { size: 32 })),
      timestamp: quantity(this.timeSeconds),
      baseFeePerGas: quantity(BASE_FEE_WEI),
      gasLimit: quantity(BLOCK_GAS),
    };
  }

  async #mine(raw: Hex): Promise<Hex> {
    const transaction = readTransaction(raw);
    if (this.#receipts.has(transaction.hash)) throw new Refusal("already known");
    const { totalGasSpent, execResult } = await this.#run(transaction);
    const { number, hash } = this.#header(++this.#height);
    this.sent.push({ gasLimit: transaction.gas, gasUsed: totalGasSpent });
    this.#receipts.set(transaction.hash, {
      transactionHash: transaction.hash,
      status: execResult.exceptionError === undefined ? "0x1" : "0x0",
      blockNumber: number,
      blockHash: hash,
      gasUsed: quantity(totalGasSpent),
      logs: [],
    });
    return transaction.hash;
  }

  #account(address: string) {
    return this.#vm.stateManager.getAccount(util.createAddressFromString(address));
  }

  async #simulate(call: Call) {
    await this.#vm.stateManager.checkpoint();
    return await this.#run(call).finally(() => this.#vm.stateManager.revert());
  }

  async #run({ from = zeroAddress, to, data, value, gas }: Call) {
    const { common } = this.#vm;
    const nonce = (await this.#account(from))?.nonce ?? 0n;
    const gasLimit = gas ?? SIMULATION_GAS[this.#fork];
    const fields = {
      to: to ?? undefined,
      data,
      value,
      nonce,
      gasLimit,
      maxFeePerGas: BASE_FEE_WEI,
    };
    const tx = createFeeMarket1559Tx(fields, { common, freeze: false });
    tx.getSenderAddress = () => util.createAddressFromString(from);
    const header = {
      number: this.#height + 1n,
      timestamp: this.timeSeconds,
      gasLimit: BLOCK_GAS,
      baseFeePerGas: BASE_FEE_WEI,
    };
    const block = createBlock({ header }, { common });
    return await runTx(this.#vm, { tx, block, skipHardForkValidation: true, skipBalance: true });
  }
}

/** @throws Refusal in geth's words if the transaction has failed */
function succeeded(result) {
  const { exceptionError, returnValue } = result.execResult;
  if (exceptionError === undefined) return result;
  const isRevert = exceptionError.error === "revert";
  const refusal = new Refusal(isRevert ? "execution reverted" : exceptionError.error);
  throw Object.assign(refusal, { data: bytesToHex(returnValue) });
}
