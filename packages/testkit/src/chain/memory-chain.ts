import {
  assert,
  type Bytes32,
  type Charter,
  type Epoch,
  type EvmAddress,
  hash,
  LIMITS,
  parseEvmAddress,
  type Recover,
  recordKeyOf,
  type SignedCharter,
  type SigningDomain,
  type TxId,
  unwrap,
  utf8,
  type Value,
} from "@quorate/core";
import {
  type AbortOptions,
  type BlockRef,
  type Chain,
  ChainError,
  type ChainReceipt,
  type ChainRecord,
  type CharterInForce,
  type Clock,
  type Delivery,
  type EndpointReport,
  type Fees,
  type FinalityMode,
  type Hex,
  type ReadOptions,
  type SendOutcome,
} from "@quorate/ports";
import type { ChainFault, ChainOperation } from "./memory-chain-fault.ts";
import {
  decodeMemoryTransaction,
  encodeCall,
  hex,
  type MemoryTransaction,
} from "./memory-chain-raw.ts";
import {
  batchFits,
  ETHEREUM_TERMS,
  gasLimitOf,
  gasOf,
  type MemoryChainTerms,
  refusalBy,
} from "./memory-chain-terms.ts";
import { MemoryRecorder } from "./memory-recorder.ts";

/** One `Recorded` event of the contract: the only trace of an effect that counts. */
interface RecordedEvent {
  readonly key: Hex;
  readonly value: Value;
  readonly blockNumber: bigint;
  readonly txHash: Hex;
  readonly logIndex: number;
}

export type { ChainFault, ChainOperation } from "./memory-chain-fault.ts";
export {
  type MemorySignerOptions,
  type MemoryTransaction,
  memoryChainSigner,
} from "./memory-chain-raw.ts";
export type { MemoryChainTerms } from "./memory-chain-terms.ts";

export interface MemoryChainOptions {
  /** Whose first charter the contract was deployed with. `recover` must know the signers of later ones too. */
  readonly cluster: { readonly set: Charter; readonly recover: Recover };
  /** Asked at each call; null for no fault. */
  readonly fault?: (operation: ChainOperation) => ChainFault | null;
  /** Called with what reaches the chain by `send`, before it has any effect. */
  readonly onSend?: (raw: Uint8Array) => void | Promise<void>;
  /** How far behind the head "finalized" and "safe" are, in blocks. Infinity: the chain names none. */
  readonly finalizedDepth?: number;
  readonly safeDepth?: number;
  /** Reads raw transactions. Default: what a `memoryChainSigner` makes. */
  readonly decode?: (raw: Uint8Array) => MemoryTransaction;
}

interface Block extends BlockRef {
  readonly transactions: readonly (MemoryTransaction & { readonly costWei: bigint })[];
  readonly recorded: readonly RecordedEvent[];
}

const GWEI = 1_000_000_000n;
const NO_REPORT: EndpointReport = {
  endpoint: "memory",
  problem: null,
  latencyMs: null,
  head: null,
  finalized: null,
  countLatest: null,
  countPending: null,
  balanceWei: null,
};
const CONTRACT = unwrap(parseEvmAddress(`0x${"c0".repeat(20)}`));

/**
 * A chain in memory with the recorder contract on it, from its first block on. Blocks come only by `mine`; `reorg` takes
 * some back. Transactions are not signed: a `memoryChainSigner` makes raw ones that this chain alone understands.
 */
export class MemoryChain implements Chain {
  readonly chainId: number;
  readonly contractAddress: EvmAddress = CONTRACT;
  readonly domain: SigningDomain;
  /** Hashes of all that reached the chain by `send`, repetitions included, oldest first. */
  readonly sent: Hex[] = [];
  /** While true, blocks are mined without looking into the pool. */
  poolHeld = false;
  /** While set, a simulated batch reverts with it. */
  revertReason: string | null = null;
  /** What this chain and its endpoints ask of a transaction. May be changed at any time. */
  readonly terms: MemoryChainTerms = { ...ETHEREUM_TERMS };
  readonly #options: MemoryChainOptions;
  readonly #recorder: MemoryRecorder;
  readonly #clock: Clock;
  readonly #blocks: Block[] = [];
  readonly #pool = new Map<string, MemoryTransaction>();
  readonly #receipts = new Map<Hex, ChainReceipt>();
  readonly #balances = new Map<EvmAddress, bigint>();
  readonly #watchers = new Set<() => void>();
  #branch = 0;
  #baseFeeWei = GWEI;
  /** The highest tip that a refusal was heard to ask for. */
  #learntTipWei = 0n;
  #stopped = false;

  constructor(options: MemoryChainOptions, dependencies: { readonly clock: Clock }) {
    this.#options = options;
    this.#clock = dependencies.clock;
    const { set, recover } = options.cluster;
    this.chainId = set.chainId;
    this.domain = { chainId: set.chainId, contract: CONTRACT };
    const deployed = { number: 0n, timestampSeconds: this.#nowSeconds() };
    this.#recorder = new MemoryRecorder(set, deployed, this.domain, recover);
    this.#addBlock([]);
  }

  /** The newest block, without a call. */
  get tip(): BlockRef {
    const last = this.#blocks.at(-1);
    assert(last !== undefined, "the first block is there from the start");
    return last;
  }

  get poolSize(): number {
    return this.#pool.size;
  }

  /** Keys that the contract was asked to record again, in canonical blocks, oldest first. */
  duplicates(): readonly Hex[] {
    return this.#blocks
      .flatMap(({ transactions }) => transactions)
      .flatMap(({ hash: of }) => this.#receipts.get(of)?.events ?? [])
      .flatMap((event) => (event.kind === "duplicate" ? [event.key] : []));
  }

  fund(address: EvmAddress, wei: bigint): void {
    this.#balances.set(address, (this.#balances.get(address) ?? 0n) + wei);
  }

  /** What a gas costs from the next block on. What offers less waits in the pool. */
  setBaseFee(wei: bigint): void {
    this.#baseFeeWei = wei;
  }

  /** The pool forgets what it holds, as every node's does in time. @returns how much that was */
  dropPool(): number {
    const size = this.#pool.size;
    this.#pool.clear();
    return size;
  }

  /** Records a value as some other sender would, in a block of its own. */
  plant(txId: TxId, value: Value): void {
    const key = this.#keyOf(txId);
    const blockNumber = this.tip.number + 1n;
    const txHash = hex(hash(utf8(`planted/${key}/${blockNumber}`)));
    this.#recorder.record(key, value, blockNumber);
    this.#addBlock([], [{ key, value, blockNumber, txHash, logIndex: 0 }]);
  }

  /** Puts a charter in force in a block of its own, as if somebody had brought it with enough signatures. */
  putInForce(charter: Charter): void {
    this.#addBlock([]);
    this.#recorder.putInForce(charter, this.tip);
    this.#notify();
  }

  /** Somebody else uses the account's key: its next nonce is taken in a block of its own. */
  takeNonce(from: EvmAddress): void {
    const nonce = this.#countAt(from, this.tip.number);
    const fees = { maxFeePerGasWei: GWEI, maxPriorityFeePerGasWei: 0n };
    const foreign = hex(hash(utf8(`foreign/${from}/${nonce}`)));
    this.#pool.delete(`${from}/${nonce}`);
    this.#addBlock([
      {
        hash: foreign,
        from,
        nonce,
        gasLimit: this.terms.transferGas,
        valueWei: 0n,
        fees,
        call: null,
      },
    ]);
  }

  /** Adds blocks with what the pool holds. */
  mine(count = 1): void {
    for (let i = 0; i < count; i++) this.#addBlock(this.poolHeld ? [] : this.#ready());
    this.#notify();
  }

  /**
   * Replaces the newest blocks by as many empty ones.
   * @param toPool whether their transactions wait in the pool again; Anvil forgets them.
   */
  reorg(depth: number, { toPool = false }: { readonly toPool?: boolean } = {}): void {
    assert(depth >= 1 && depth < this.#blocks.length, "the first block stays");
    this.#branch++;
    for (const block of this.#blocks.splice(-depth).toReversed()) {
      this.#recorder.forgetFrom(block.number);
      for (const transaction of block.transactions) {
        this.#receipts.delete(transaction.hash);
        this.fund(transaction.from, transaction.costWei);
        if (toPool) this.#pool.set(`${transaction.from}/${transaction.nonce}`, transaction);
      }
    }
    for (let i = 0; i < depth; i++) this.#addBlock([]);
    this.#notify();
  }

  async start(options: AbortOptions = {}): Promise<void> {
    await this.#call("start", options);
  }

  /** Ends the client and its watches; the chain itself goes on. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#notify();
  }

  async head(options: AbortOptions = {}): Promise<BlockRef> {
    await this.#call("read", options);
    return this.tip;
  }

  async finalizedHead(mode: FinalityMode, options: ReadOptions = {}): Promise<BlockRef | null> {
    await this.#call("read", options);
    return this.#finalized(mode);
  }

  #finalized(mode: FinalityMode): BlockRef | null {
    const { finalizedDepth = 64, safeDepth = 32 } = this.#options;
    const depth =
      mode.kind === "confirmations"
        ? mode.blocks
        : mode.kind === "safe"
          ? safeDepth
          : finalizedDepth;
    const block = this.#blocks.at(-1 - depth) ?? null;
    // Only confirmations reach back to the block before all transactions.
    return block?.number === 0n && mode.kind !== "confirmations" ? null : block;
  }

  async blockAt(number: bigint, options: ReadOptions = {}): Promise<BlockRef | null> {
    await this.#call("read", options);
    return this.#blocks[Number(number)] ?? null;
  }

  async transactionCount(
    address: EvmAddress,
    at: "latest" | "pending" | bigint,
    options: ReadOptions = {},
  ): Promise<bigint> {
    await this.#call("read", options);
    if (at === "pending") return this.#countPending(address);
    this.#checkState(at);
    return this.#countAt(address, at === "latest" ? this.tip.number : at);
  }

  async nonceFloor(address: EvmAddress, options: AbortOptions = {}): Promise<bigint> {
    await this.#call("read", options);
    return this.#countPending(address);
  }

  async balanceWei(address: EvmAddress, options: ReadOptions = {}): Promise<bigint> {
    await this.#call("read", options);
    return this.#balances.get(address) ?? 0n;
  }

  async receipt(hashOf: Hex, options: ReadOptions = {}): Promise<ChainReceipt | null> {
    await this.#call("read", options);
    return this.#receipts.get(hashOf) ?? null;
  }

  async charterInForce(
    at: "latest" | bigint,
    options: ReadOptions = {},
  ): Promise<CharterInForce | null> {
    await this.#call("read", options);
    this.#checkState(at);
    return this.#recorder.charterInForce(at);
  }

  async charterAt(
    epoch: Epoch,
    at: "latest" | bigint,
    options: ReadOptions = {},
  ): Promise<Bytes32 | null> {
    await this.#call("read", options);
    this.#checkState(at);
    return this.#recorder.charterAt(epoch, at);
  }

  async recordsOf(
    txIds: readonly TxId[],
    at: "latest" | bigint,
    options: ReadOptions = {},
  ): Promise<readonly (ChainRecord | null)[]> {
    assert(txIds.length <= LIMITS.chainBatchMax, "a batch is bounded");
    await this.#call("read", options);
    this.#checkState(at);
    return txIds.map((txId) => this.#recordAt(txId, at));
  }

  async recordedEvents(
    fromBlock: bigint,
    toBlock: bigint,
    options: ReadOptions = {},
  ): Promise<readonly RecordedEvent[]> {
    await this.#call("read", options);
    return this.#blocks
      .filter(({ number }) => number >= fromBlock && number <= toBlock)
      .flatMap(({ recorded }) => recorded);
  }

  async endpointReports(
    address: EvmAddress,
    mode: FinalityMode,
    options: AbortOptions = {},
  ): Promise<readonly EndpointReport[]> {
    try {
      await this.#call("read", options);
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      return [{ ...NO_REPORT, problem: error.message }];
    }
    return [
      {
        ...NO_REPORT,
        latencyMs: 0,
        head: this.tip,
        finalized: this.#finalized(mode),
        countLatest: this.#countAt(address, this.tip.number),
        countPending: this.#countPending(address),
        balanceWei: this.#balances.get(address) ?? 0n,
      },
    ];
  }

  async suggestFees(options: AbortOptions = {}): Promise<Fees> {
    await this.#call("read", options);
    const { marketTipWei } = this.terms;
    const tipWei = marketTipWei > this.#learntTipWei ? marketTipWei : this.#learntTipWei;
    return { maxFeePerGasWei: 2n * this.#baseFeeWei + tipWei, maxPriorityFeePerGasWei: tipWei };
  }

  encodeDelivery(delivery: Delivery): Hex {
    const { items } = delivery.certificate.batch;
    assert(items.length >= 1 && items.length <= LIMITS.chainBatchMax, "a batch is bounded");
    return encodeCall({ kind: "record", ...delivery });
  }

  encodeAdvance(current: Charter, next: SignedCharter): Hex {
    return encodeCall({ kind: "advance", current, next });
  }

  async simulateDelivery(
    _from: EvmAddress,
    delivery: Delivery,
    options: AbortOptions = {},
  ): Promise<{ readonly gasLimit: bigint }> {
    await this.#call("simulate", options);
    const call = { kind: "record", ...delivery } as const;
    const refusal = this.revertReason ?? this.#recorder.refusalOf(call, this.#nowSeconds());
    if (refusal !== null) throw new ChainError("REVERTED", refusal, { retryable: false });
    const gasLimit = gasLimitOf(call, this.terms);
    if (!batchFits(gasLimit, this.terms))
      throw new ChainError("BATCH_TOO_LARGE", "the batch needs more gas than a block has", {
        retryable: false,
      });
    return { gasLimit };
  }

  async emptyTransferGas(_address: EvmAddress, options: AbortOptions = {}): Promise<bigint> {
    await this.#call("simulate", options);
    return this.terms.transferGas;
  }

  async send(raw: Uint8Array, options: AbortOptions = {}): Promise<SendOutcome> {
    options.signal?.throwIfAborted();
    const { fail, loseReply, drop, delayMs } = this.#options.fault?.("send") ?? {};
    if (delayMs !== undefined) await this.#clock.sleep(delayMs, options);
    const unreachable = { kind: "unreachable", detail: this.#whyUnreachable() } as const;
    if (fail === true || this.#stopped) return unreachable;
    const { decode = (bytes) => decodeMemoryTransaction(bytes, CONTRACT) } = this.#options;
    const transaction = decode(raw);
    await this.#options.onSend?.(raw);
    this.sent.push(transaction.hash);
    if (drop === true) return { kind: "accepted", detail: "" };
    const outcome = this.#accept(transaction);
    return loseReply === true ? unreachable : outcome;
  }

  async watchHeads(
    onHead: (head: BlockRef) => void | Promise<void>,
    { signal }: AbortOptions,
  ): Promise<void> {
    let last: Hex | null = null;
    while (signal?.aborted !== true && !this.#stopped) {
      const head = this.tip;
      if (head.hash !== last) {
        last = head.hash;
        await onHead(head);
        continue;
      }
      await new Promise<void>((resolve) => {
        const done = (): void => {
          this.#watchers.delete(done);
          signal?.removeEventListener("abort", done);
          resolve();
        };
        this.#watchers.add(done);
        signal?.addEventListener("abort", done);
      });
    }
  }

  #accept(transaction: MemoryTransaction): SendOutcome {
    const { from, nonce, fees } = transaction;
    const answer = (kind: SendOutcome["kind"]): SendOutcome => ({ kind, detail: kind });
    const refusal = refusalBy(this.terms, transaction);
    if (refusal === "tip-too-low" && this.terms.leastTipWei > this.#learntTipWei)
      this.#learntTipWei = this.terms.leastTipWei;
    if (refusal !== null) return answer(refusal);
    // Also for what is mined: a node looks for the same bytes only in its pool.
    if (nonce < this.#countAt(from, this.tip.number)) return answer("nonce-too-low");
    const before = this.#pool.get(`${from}/${nonce}`);
    if (before?.hash === transaction.hash) return answer("already-known");
    // A replacement must offer a tenth more of both.
    const beats = (mine: bigint, old: bigint): boolean => mine * 10n >= old * 11n;
    if (
      before !== undefined &&
      !(
        beats(fees.maxFeePerGasWei, before.fees.maxFeePerGasWei) &&
        beats(fees.maxPriorityFeePerGasWei, before.fees.maxPriorityFeePerGasWei)
      )
    )
      return answer("underpriced");
    const cost = transaction.gasLimit * fees.maxFeePerGasWei + transaction.valueWei;
    if ((this.#balances.get(from) ?? 0n) < cost) return answer("insufficient-funds");
    this.#pool.set(`${from}/${nonce}`, transaction);
    return answer("accepted");
  }

  /** What the pool has for the next block: each sender's nonces without a gap. */
  #ready(): readonly MemoryTransaction[] {
    const ready: MemoryTransaction[] = [];
    for (const from of new Set([...this.#pool.values()].map((t) => t.from)))
      for (let nonce = this.#countAt(from, this.tip.number); ; nonce++) {
        const transaction = this.#pool.get(`${from}/${nonce}`);
        if (transaction === undefined || transaction.fees.maxFeePerGasWei < this.#baseFeeWei) break;
        ready.push(transaction);
      }
    return ready;
  }

  #addBlock(
    transactions: readonly MemoryTransaction[],
    planted: readonly RecordedEvent[] = [],
  ): void {
    const recorded = [...planted];
    let logs = recorded.length;
    const parent = this.#blocks.at(-1);
    const number = BigInt(this.#blocks.length);
    const blockHash = hex(hash(utf8(`${this.#branch}/${number}/${parent?.hash ?? ""}`)));
    const timestampSeconds = this.#nowSeconds();
    const included = transactions.map((transaction) => {
      this.#pool.delete(`${transaction.from}/${transaction.nonce}`);
      const { call } = transaction;
      const gas = gasOf(call, this.terms);
      const enough = gas <= transaction.gasLimit;
      const gasUsed = enough ? gas : transaction.gasLimit;
      const costWei = gasUsed * this.#baseFeeWei;
      this.fund(transaction.from, -costWei);
      const done =
        enough && (call === null || this.#recorder.refusalOf(call, timestampSeconds) === null);
      const events =
        done && call !== null ? this.#recorder.run(call, { number, timestampSeconds }) : [];
      for (const { kind, key, value } of events) {
        const logIndex = logs++;
        if (kind === "recorded")
          recorded.push({ key, value, blockNumber: number, txHash: transaction.hash, logIndex });
      }
      this.#receipts.set(transaction.hash, {
        hash: transaction.hash,
        status: done ? "success" : "reverted",
        blockNumber: number,
        blockHash,
        gasUsed,
        events,
      });
      return { ...transaction, costWei };
    });
    this.#blocks.push({
      number,
      hash: blockHash,
      timestampSeconds,
      baseFeePerGasWei: this.#baseFeeWei,
      transactions: included,
      recorded,
    });
  }

  #nowSeconds(): bigint {
    return BigInt(Math.floor(this.#clock.nowMs() / 1_000));
  }

  #keyOf(txId: TxId): Hex {
    return recordKeyOf(this.#options.cluster.set.clusterId, txId);
  }

  #recordAt(txId: TxId, at: "latest" | bigint): ChainRecord | null {
    const record = this.#recorder.recordAt(this.#keyOf(txId), at);
    if (record === null) return null;
    return { ...record, blockNumber: this.terms.blockBelow ?? record.blockNumber };
  }

  /** Passes when the state of that block is still there. */
  #checkState(at: "latest" | bigint): void {
    const { stateBlocks } = this.terms;
    if (at === "latest" || stateBlocks === null) return;
    if (at + BigInt(stateBlocks) < this.tip.number)
      throw new ChainError("STATE_PRUNED", `the state of block ${at} is not kept any more`, {
        retryable: false,
      });
  }

  #countPending(address: EvmAddress): bigint {
    let count = this.#countAt(address, this.tip.number);
    while (this.#pool.has(`${address}/${count}`)) count++;
    return count;
  }

  #countAt(address: EvmAddress, number: bigint): bigint {
    let count = 0n;
    for (const block of this.#blocks) {
      if (block.number > number) break;
      for (const { from } of block.transactions) if (from === address) count++;
    }
    return count;
  }

  #notify(): void {
    for (const watcher of this.#watchers) watcher();
  }

  async #call(
    operation: Exclude<ChainOperation, "send">,
    { signal, agreed }: ReadOptions,
  ): Promise<void> {
    signal?.throwIfAborted();
    const { fail, disagree, delayMs } = this.#options.fault?.(operation) ?? {};
    if (delayMs !== undefined) await this.#clock.sleep(delayMs, { signal });
    else await Promise.resolve();
    signal?.throwIfAborted();
    if (fail === true || this.#stopped) {
      const message = `${operation} failed: ${this.#whyUnreachable()}`;
      throw new ChainError("RPC_UNREACHABLE", message, { retryable: true });
    }
    if (agreed === true && disagree === true)
      throw new ChainError("RPC_DISAGREE", `${operation} failed: by order`, { retryable: true });
  }

  #whyUnreachable(): string {
    return this.#stopped ? "the chain client was stopped" : "by order";
  }
}
