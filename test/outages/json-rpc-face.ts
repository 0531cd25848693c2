import { recorderAbi } from "@quorate/chain-evm";
import {
  assert,
  type EvmAddress,
  parseEpoch,
  parseEvmAddress,
  parseSignature,
  parseValue,
  recordKeyOf,
  type TxId,
  unwrap,
} from "@quorate/core";
import type { BlockRef, ChainReceipt, Clock, Delivery, Hex, RecordEvent } from "@quorate/ports";
import { MemoryChain, type MemoryTransaction, type TestCluster } from "@quorate/testkit";
import {
  bytesToHex,
  decodeFunctionData,
  encodeAbiParameters,
  encodeEventTopics,
  encodeFunctionResult,
  keccak256,
  numberToHex,
  parseTransaction,
  recoverTransactionAddress,
  type TransactionSerializedEIP1559,
} from "viem";

/** How methods fail: the endpoint says no, its gateway does, or nobody answers. */
export type Failure = "refused" | "HTTP 503" | "silence";

export interface Failing {
  readonly methods: readonly string[];
  readonly how: Failure;
}

type Answer = (params: readonly unknown[]) => unknown;

const NO_CHARTER: Hex = `0x${"0".repeat(64)}`;

const quantity = (value: bigint | number): Hex => `0x${value.toString(16)}`;

/**
 * A chain in memory behind the JSON-RPC of a real node: the real client encodes, signs and decodes as ever. Each method can be
 * made to fail alone.
 */
export class JsonRpcFace {
  readonly chain: MemoryChain;
  /** Methods that were asked for. */
  readonly asked = new Set<string>();
  /** Those that were asked for while they failed. */
  readonly missed = new Set<string>();
  failing: Failing | null = null;
  readonly #cluster: TestCluster;
  /** What the contract is told are keys; who asks knows the ids. */
  readonly #ids = new Map<Hex, TxId>();
  /** Senders, by the hashes of their transactions: to recover one takes time that the chain does not have. */
  readonly #senders = new Map<Hex, EvmAddress>();

  constructor(cluster: TestCluster, { clock }: { readonly clock: Clock }) {
    this.#cluster = cluster;
    this.chain = new MemoryChain({ cluster, decode: (raw) => this.#decode(raw) }, { clock });
  }

  /** A result that may be recorded. */
  announce(txId: TxId): void {
    this.#ids.set(recordKeyOf(this.#cluster.set.clusterId, txId), txId);
  }

  /** Stands for the global `fetch`. */
  readonly fetch = async (_url: unknown, init?: RequestInit): Promise<Response> => {
    assert(typeof init?.body === "string", "a request has a body");
    const request: { id: number; method: string; params: readonly unknown[] } = JSON.parse(
      init.body,
    );
    const { id, method, params } = request;
    this.asked.add(method);
    const reply = (body: object, status = 200): Response =>
      new Response(JSON.stringify({ jsonrpc: "2.0", id, ...body }), { status });
    if (this.failing?.methods.includes(method) === true) {
      this.missed.add(method);
      if (this.failing.how === "silence") return await never(init.signal);
      if (this.failing.how === "HTTP 503") return new Response("", { status: 503 });
      return reply({ error: { code: -32_603, message: "internal error" } });
    }
    const answer = this.#answers[method];
    if (answer === undefined)
      return reply({ error: { code: -32_601, message: `the method ${method} does not exist` } });
    return reply({ result: await answer(params) });
  };

  readonly #answers: Readonly<Record<string, Answer>> = {
    eth_chainId: () => quantity(this.chain.chainId),
    eth_getBlockByNumber: async ([tag]) => {
      if (tag === "latest") return this.#blockJson(this.chain.tip);
      const block =
        tag === "finalized" || tag === "safe"
          ? await this.chain.finalizedHead({ kind: tag })
          : await this.chain.blockAt(BigInt(String(tag)));
      return block === null ? null : this.#blockJson(block);
    },
    eth_getBalance: async ([account]) => quantity(await this.chain.balanceWei(addressOf(account))),
    eth_getTransactionCount: async ([account, at]) =>
      quantity(
        await this.chain.transactionCount(
          addressOf(account),
          at === "latest" || at === "pending" ? at : BigInt(String(at)),
        ),
      ),
    eth_getCode: () => "0x60",
    eth_feeHistory: () => ({
      oldestBlock: "0x0",
      baseFeePerGas: [quantity(this.chain.tip.baseFeePerGasWei)],
      gasUsedRatio: [],
      reward: [],
    }),
    eth_maxPriorityFeePerGas: () => quantity(this.chain.terms.marketTipWei),
    eth_gasPrice: () => quantity(this.chain.tip.baseFeePerGasWei + this.chain.terms.marketTipWei),
    eth_estimateGas: async ([call]) => {
      const data = fieldOf(call, "data");
      const from = addressOf(fieldOf(call, "from"));
      if (data === undefined) return quantity(await this.chain.emptyTransferGas(from));
      return quantity((await this.chain.simulateDelivery(from, this.#deliveryIn(data))).gasLimit);
    },
    eth_call: ([call, at]) => this.#view(fieldOf(call, "data"), String(at)),
    eth_sendRawTransaction: async ([raw]) => {
      const bytes = hexOf(raw);
      const from = await recoverTransactionAddress({
        serializedTransaction: bytes as TransactionSerializedEIP1559,
      });
      this.#senders.set(keccak256(bytes), addressOf(from));
      await this.chain.send(Buffer.from(bytes.slice(2), "hex"));
      return keccak256(bytes);
    },
    eth_getTransactionReceipt: async ([hash]) => {
      const receipt = await this.chain.receipt(hexOf(hash));
      return receipt === null ? null : this.#receiptJson(receipt);
    },
  };

  #decode(raw: Uint8Array): MemoryTransaction {
    const bytes = bytesToHex(raw) as TransactionSerializedEIP1559;
    const hash = keccak256(bytes);
    const { to, data, nonce = 0, gas = 0n, value = 0n, ...fees } = parseTransaction(bytes);
    const from = this.#senders.get(hash);
    assert(from !== undefined, "the sender was recovered before");
    return {
      hash,
      from,
      nonce: BigInt(nonce),
      gasLimit: gas,
      valueWei: value,
      fees: {
        maxFeePerGasWei: fees.maxFeePerGas ?? 0n,
        maxPriorityFeePerGasWei: fees.maxPriorityFeePerGas ?? 0n,
      },
      call:
        addressOf(to) === this.chain.contractAddress
          ? { kind: "record", ...this.#deliveryIn(data) }
          : null,
    };
  }

  #deliveryIn(data: unknown): Delivery {
    const { functionName, args } = decodeFunctionData({ abi: recorderAbi, data: hexOf(data) });
    assert(functionName === "record", "nobody but the submitter calls the contract");
    const [{ document }, keys, values, signatures] = args;
    const charter = this.#cluster.set;
    assert(document === charter.document, "the first charter stays in force");
    const items = keys.map((key, i) => ({
      txId: this.#idOf(key),
      value: unwrap(parseValue(values[i])),
    }));
    return {
      charter,
      certificate: {
        batch: { kind: "results", charter: charter.fingerprint, items },
        signatures: signatures.map(({ r, s, v }) =>
          unwrap(parseSignature(`${r}${s.slice(2)}${numberToHex(v).slice(2)}`)),
        ),
      },
    };
  }

  #idOf(key: Hex): TxId {
    const txId = this.#ids.get(key);
    assert(txId !== undefined, "only announced results are recorded");
    return txId;
  }

  async #view(data: unknown, at: string): Promise<Hex> {
    const { functionName, args } = decodeFunctionData({ abi: recorderAbi, data: hexOf(data) });
    const abi = recorderAbi;
    const block = at === "latest" ? at : BigInt(at);
    if (functionName === "inForce") {
      const charter = await this.chain.charterInForce(block);
      assert(charter !== null, "the contract is there from the first block on");
      const { epoch, fingerprint, sinceSeconds } = charter;
      const result = [BigInt(epoch), fingerprint, BigInt(sinceSeconds)] as const;
      return encodeFunctionResult({ abi, functionName, result });
    }
    if (functionName === "charterAt") {
      const fingerprint = await this.chain.charterAt(unwrap(parseEpoch(Number(args[0]))), block);
      return encodeFunctionResult({ abi, functionName, result: fingerprint ?? NO_CHARTER });
    }
    assert(functionName === "recordsOf", "records are read in batches");
    const [keys] = args;
    const records = await this.chain.recordsOf(
      keys.map((key) => this.#idOf(key)),
      block,
    );
    const result = records.map((record) => ({
      set: record !== null,
      value: record?.value ?? 0n,
      blockNumber: record?.blockNumber ?? 0n,
    }));
    return encodeFunctionResult({ abi, functionName, result });
  }

  #blockJson({ number, hash, timestampSeconds, baseFeePerGasWei }: BlockRef): object {
    return {
      number: quantity(number),
      hash,
      timestamp: quantity(timestampSeconds),
      baseFeePerGas: quantity(baseFeePerGasWei),
      gasLimit: quantity(this.chain.terms.blockGasLimit),
    };
  }

  #receiptJson({ hash, status, blockNumber, blockHash, gasUsed, events }: ChainReceipt): object {
    return {
      transactionHash: hash,
      status: status === "success" ? "0x1" : "0x0",
      blockNumber: quantity(blockNumber),
      blockHash,
      gasUsed: quantity(gasUsed),
      logs: events.map((event, logIndex) =>
        this.#logJson(event, { blockNumber, txHash: hash, logIndex }),
      ),
    };
  }

  #logJson(
    event: RecordEvent,
    place: { readonly blockNumber: bigint; readonly txHash: Hex; readonly logIndex: number },
  ): object {
    const recorded = event.kind === "recorded";
    const eventName = recorded ? "Recorded" : "Duplicate";
    const values = recorded
      ? [event.value]
      : [event.value, event.same ? event.value : event.value + 1n];
    return {
      address: this.chain.contractAddress,
      topics: encodeEventTopics({ abi: recorderAbi, eventName, args: { key: event.key } }),
      data: encodeAbiParameters(
        values.map(() => ({ type: "uint64" })),
        values,
      ),
      blockNumber: quantity(place.blockNumber),
      transactionHash: place.txHash,
      logIndex: quantity(place.logIndex),
    };
  }
}

function never(signal: AbortSignal | null | undefined): Promise<never> {
  return new Promise((_, reject) => {
    signal?.addEventListener("abort", () => reject(signal.reason), { once: true });
  });
}

function addressOf(value: unknown): EvmAddress {
  return unwrap(parseEvmAddress(String(value).toLowerCase()));
}

function hexOf(value: unknown): Hex {
  const text = String(value);
  assert(text.startsWith("0x"), "bytes are hexadecimal");
  return `0x${text.slice(2)}`;
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}
