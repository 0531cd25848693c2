import {
  assert,
  type EvmAddress,
  parseEpoch,
  parseEvmAddress,
  parseSignature,
  recordKeyOf,
  type TxId,
  unwrap,
} from "@quorate/core";
import type { ChainReceipt, Clock, Delivery, Hex } from "@quorate/core/ports";
import { recorderAbi as abi } from "@quorate/evm";
import { MemoryChain, type MemoryTransaction, type TestCluster, valueOf } from "@quorate/testkit";
import {
  bytesToHex,
  decodeFunctionData,
  encodeAbiParameters,
  encodeEventTopics,
  encodeFunctionResult,
  hexToBytes,
  keccak256,
  parseTransaction,
  numberToHex as quantity,
  recoverTransactionAddress,
  type TransactionSerializedEIP1559,
  zeroHash,
} from "viem";

const addressOf = (text: unknown): EvmAddress => unwrap(parseEvmAddress(text));

/** A chain in memory behind the JSON-RPC of a real node: the real client encodes, signs and decodes as ever. */
export function jsonRpcFace(cluster: TestCluster, clock: Clock, served?: MemoryChain) {
  const chain: MemoryChain = served ?? new MemoryChain({ cluster, decode }, { clock });
  /** What the contract is told are keys; who asks knows the ids. */
  const ids = new Map<Hex, TxId>();
  /** Senders, by the hashes of their transactions: to recover one takes time that the chain does not have. */
  const senders = new Map<Hex, EvmAddress>();

  const answers: Readonly<Record<string, (...params: never[]) => unknown>> = {
    eth_chainId: () => quantity(chain.chainId),
    eth_getBlockByNumber: async (tag: string) => {
      const isFinal = tag === "finalized" || tag === "safe";
      const block = await (tag === "latest"
        ? chain.tip
        : isFinal
          ? chain.finalizedHead({ kind: tag })
          : chain.blockAt(BigInt(tag)));
      if (block === null) return null;
      return {
        number: quantity(block.number),
        hash: block.hash,
        timestamp: quantity(block.timestampSeconds),
        baseFeePerGas: quantity(block.baseFeePerGasWei),
        gasLimit: quantity(chain.terms.blockGasLimit),
      };
    },
    eth_getBalance: (account: Hex) => chain.balanceWei(addressOf(account)).then(quantity),
    eth_getTransactionCount: async (account: Hex, at: string) => {
      const block = at === "latest" || at === "pending" ? at : BigInt(at);
      return quantity(await chain.transactionCount(addressOf(account), block));
    },
    eth_syncing: () => false,
    eth_getCode: () => "0x60",
    eth_feeHistory: () => {
      const baseFeePerGas = [quantity(chain.tip.baseFeePerGasWei)];
      return { oldestBlock: "0x0", baseFeePerGas, gasUsedRatio: [], reward: [] };
    },
    eth_maxPriorityFeePerGas: () => quantity(chain.terms.marketTipWei),
    eth_gasPrice: () => quantity(chain.tip.baseFeePerGasWei + chain.terms.marketTipWei),
    eth_estimateGas: async ({ from, to, data }: { from: Hex; to?: Hex; data?: Hex }) => {
      if (data === undefined) return quantity(await chain.emptyTransferGas(addressOf(from)));
      // The probe of what one result costs runs no contract.
      if (to?.toLowerCase() !== chain.contractAddress.toLowerCase()) return quantity(80_000);
      return quantity((await chain.simulateDelivery(addressOf(from), deliveryIn(data))).gasLimit);
    },
    eth_call: ({ to, data }: { to: Hex; data: Hex }, at: string) =>
      addressOf(to) === chain.contractAddress
        ? view(data, at === "latest" ? at : BigInt(at))
        : "0x",
    eth_getLogs: ({ fromBlock, toBlock }: { fromBlock: Hex; toBlock: Hex }) =>
      logsIn(BigInt(fromBlock), BigInt(toBlock)),
    eth_sendRawTransaction: async (raw: TransactionSerializedEIP1559) => {
      const from = await recoverTransactionAddress({ serializedTransaction: raw });
      senders.set(keccak256(raw), addressOf(from));
      await chain.send(hexToBytes(raw));
      return keccak256(raw);
    },
    eth_getTransactionReceipt: (hash: Hex) =>
      chain.receipt(hash).then((one) => one && receiptJson(one)),
  };

  function decode(raw: Uint8Array): MemoryTransaction {
    const bytes = bytesToHex(raw) as TransactionSerializedEIP1559;
    const hash = keccak256(bytes);
    const { to, data = "0x", nonce = 0, gas = 0n, value = 0n, ...offer } = parseTransaction(bytes);
    const from = senders.get(hash);
    assert(from !== undefined, "the sender was recovered before");
    const fees = {
      maxFeePerGasWei: offer.maxFeePerGas ?? 0n,
      maxPriorityFeePerGasWei: offer.maxPriorityFeePerGas ?? 0n,
    };
    const isCall = addressOf(to) === chain.contractAddress;
    const call = isCall ? ({ kind: "record", ...deliveryIn(data) } as const) : null;
    return { hash, from, nonce: BigInt(nonce), gasLimit: gas, valueWei: value, fees, call };
  }

  function deliveryIn(data: Hex): Delivery {
    const { functionName, args } = decodeFunctionData({ abi, data });
    assert(functionName === "record", "nobody but the submitter calls the contract");
    const [{ document }, keys, values, signed] = args;
    assert(document === cluster.set.document, "the first charter stays in force");
    const items = keys.map((key, i) => ({ txId: idOf(key), value: valueOf(values[i]!) }));
    const batch = { kind: "results", charter: cluster.set.fingerprint, items } as const;
    const signatures = signed.map(({ r, s, v }) =>
      unwrap(parseSignature(r + s.slice(2) + v.toString(16))),
    );
    return { charter: cluster.set, certificate: { batch, signatures } };
  }

  function idOf(key: Hex): TxId {
    const txId = ids.get(key);
    assert(txId !== undefined, "only announced results are recorded");
    return txId;
  }

  async function view(data: Hex, block: bigint | "latest"): Promise<Hex> {
    const { functionName, args } = decodeFunctionData({ abi, data });
    if (functionName === "inForce") {
      const charter = await chain.charterInForce(block);
      assert(charter !== null, "the contract is there from the first block on");
      const result = [
        BigInt(charter.epoch),
        charter.fingerprint,
        BigInt(charter.sinceSeconds),
      ] as const;
      return encodeFunctionResult({ abi, functionName, result });
    }
    if (functionName === "charterAt") {
      const fingerprint = await chain.charterAt(unwrap(parseEpoch(Number(args[0]))), block);
      return encodeFunctionResult({ abi, functionName, result: fingerprint ?? zeroHash });
    }
    if (functionName === "anchoredSize" || functionName === "anchoredRoot") return zeroHash;
    assert(functionName === "recordsOf", "records are read in batches");
    const records = await chain.recordsOf(args[0].map(idOf), block);
    const result = records.map((one) => ({
      value: 0n,
      blockNumber: 0n,
      ...one,
      set: one !== null,
    }));
    return encodeFunctionResult({ abi, functionName, result });
  }

  /** A charter's event is listed in the range's last block. */
  async function logsIn(from: bigint, to: bigint) {
    const { keys, hasDeployment, newEpoch } = await chain.recordedIn(from, to);
    const recorded = keys.map(({ key, value, block }) => ({
      topics: encodeEventTopics({ abi, eventName: "Recorded", args: { key } }),
      data: quantity(value, { size: 32 }),
      blockNumber: quantity(block),
    }));
    const advanced = [hasDeployment ? 1 : [], newEpoch ?? []].flat().map((epoch) => ({
      topics: encodeEventTopics({ abi, eventName: "Advanced", args: { epoch: BigInt(epoch) } }),
      data: zeroHash,
      blockNumber: quantity(to),
    }));
    return [...recorded, ...advanced].map((log, index) => ({
      ...log,
      address: chain.contractAddress,
      transactionHash: keccak256(log.topics[1]),
      logIndex: quantity(index),
    }));
  }

  function receiptJson({ hash, status, blockNumber, blockHash, gasUsed, events }: ChainReceipt) {
    const place = { transactionHash: hash, blockNumber: quantity(blockNumber) };
    const logs = events.map((event, index) => {
      const { key, value } = event;
      const isNew = event.kind === "recorded";
      const values = isNew ? [value] : [value, event.same ? value : value + 1n];
      const eventName = isNew ? "Recorded" : "Duplicate";
      const topics = encodeEventTopics({ abi, eventName, args: { key } });
      const data = encodeAbiParameters(
        values.map(() => ({ type: "uint64" })),
        values,
      );
      return { ...place, address: chain.contractAddress, topics, data, logIndex: quantity(index) };
    });
    const code = status === "success" ? "0x1" : "0x0";
    return { ...place, status: code, blockHash, gasUsed: quantity(gasUsed), logs };
  }

  return {
    chain,
    /** A result that may be recorded. */
    announce: (txId: TxId): void => void ids.set(recordKeyOf(cluster.set.clusterId, txId), txId),
    answer(method: string, params: never[]): unknown {
      assert(answers[method] !== undefined, "the client asks only for these methods");
      return answers[method](...params);
    },
  };
}
