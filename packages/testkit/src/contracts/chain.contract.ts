import {
  type Charter,
  changeThreshold,
  LIMITS,
  parseEvmAddress,
  parseTxId,
  parseValue,
  type ResultItem,
  recordKeyOf,
  type Signature,
  unwrap,
} from "@quorate/core";
import type {
  BlockRef,
  Chain,
  ChainReceipt,
  ChainRecord,
  ChainSigner,
  Delivery,
  Hex,
  ReadOptions,
  SignedTransaction,
  UnsignedTransaction,
} from "@quorate/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { TestCluster } from "../builders.ts";
import { deliveryOf, signedCharter } from "../sign-documents.ts";

/** One chain with the contract on it, which holds no record and one charter at first, as one test sees it. */
export interface ChainWorld {
  /** Started. */
  readonly chain: Chain;
  /** Whose first charter the contract has, from a block on that is not reorged. Its rules are `CHAIN_CLUSTER`'s. */
  readonly cluster: TestCluster;
  /** Has money, and nothing in the pool. */
  readonly signer: ChainSigner;
  /** Adds blocks; the first takes what the pool has. No block comes otherwise. */
  readonly mine: (count: number) => Promise<void>;
  /** From the next block on a block has so much gas. */
  readonly setBlockGasLimit: (gas: bigint) => Promise<void>;
  /** Replaces the newest blocks by as many empty ones and forgets their transactions. */
  readonly reorg: (depth: number) => Promise<void>;
  /** Lets time pass: the next block has its time. */
  readonly pass: (seconds: number) => Promise<void>;
  close(): Promise<void>;
}

/** What each world's cluster is made of. */
export const CHAIN_CLUSTER = { trustees: 4, threshold: 3 } as const;

const NOBODY = unwrap(parseEvmAddress(`0x${"99".repeat(20)}`));
const UNKNOWN_HASH: Hex = `0x${"ab".repeat(32)}`;
const DEADLINE_MS = 20_000;

function item(id: string, value: bigint): ResultItem {
  return { txId: unwrap(parseTxId(id)), value: unwrap(parseValue(value)) };
}

function items(count: number): readonly ResultItem[] {
  return Array.from({ length: count }, (_, index) => item(`batch-${index}`, BigInt(index)));
}

/** What a test does with its world. */
class Steps {
  readonly world: ChainWorld;

  constructor(world: ChainWorld) {
    this.world = world;
  }

  /** Signed under the account's next nonce, unless told otherwise. */
  async sign(
    batch: readonly ResultItem[],
    changes: Partial<UnsignedTransaction> = {},
  ): Promise<SignedTransaction> {
    const { chain, signer } = this.world;
    const delivery = this.delivery(batch);
    return await signer.sign({
      chainId: chain.chainId,
      nonce: await chain.transactionCount(signer.address, "pending"),
      to: chain.contractAddress,
      data: chain.encodeDelivery(delivery),
      valueWei: 0n,
      gasLimit: changes.gasLimit ?? (await this.gasLimit(batch)),
      fees: await chain.suggestFees(),
      ...changes,
    });
  }

  /** Signed by as many trustees as must. */
  delivery(batch: readonly ResultItem[]): Delivery {
    const { chain, cluster } = this.world;
    return deliveryOf(cluster, batch, chain.domain);
  }

  async gasLimit(batch: readonly ResultItem[]): Promise<bigint> {
    const { chain, signer } = this.world;
    return (await chain.simulateDelivery(signer.address, this.delivery(batch))).gasLimit;
  }

  keyOf(id: string): Hex {
    return recordKeyOf(this.world.cluster.set.clusterId, unwrap(parseTxId(id)));
  }

  async recordOf(
    id: string,
    at: "latest" | bigint = "latest",
    options: ReadOptions = {},
  ): Promise<ChainRecord | null> {
    const [record = null] = await this.world.chain.recordsOf([unwrap(parseTxId(id))], at, options);
    return record;
  }

  /** Sends a call of the contract that is already encoded, and mines it. */
  async call(data: Hex): Promise<ChainReceipt> {
    const { hash, raw } = await this.sign([item("gas", 0n)], { data, gasLimit: 1_000_000n });
    expect(await this.sendKind(raw)).toBe("accepted");
    await this.world.mine(1);
    return await this.receiptOf(hash);
  }

  async sendKind(raw: Uint8Array): Promise<string> {
    return (await this.world.chain.send(raw)).kind;
  }

  async receiptOf(hash: Hex): Promise<ChainReceipt> {
    const receipt = await this.world.chain.receipt(hash);
    if (receipt === null) throw new Error(`${hash} has no receipt`);
    return receipt;
  }

  /** Signs, sends and mines. */
  async record(...batch: readonly ResultItem[]): Promise<ChainReceipt> {
    const { hash, raw } = await this.sign(batch);
    expect(await this.sendKind(raw)).toBe("accepted");
    await this.world.mine(1);
    return await this.receiptOf(hash);
  }

  async latestCount(): Promise<bigint> {
    return await this.world.chain.transactionCount(this.world.signer.address, "latest");
  }
}

/** The contract of Chain: to be run on each implementation. */
export function chainContract(name: string, makeWorld: () => Promise<ChainWorld>): void {
  describe(`Chain contract: ${name}`, () => laws(makeWorld));
}

function laws(makeWorld: () => Promise<ChainWorld>): void {
  let steps: Steps;
  let chain: Chain;
  let signer: ChainSigner;
  let cluster: TestCluster;
  let mine: ChainWorld["mine"];
  beforeEach(async () => {
    steps = new Steps(await makeWorld());
    ({ chain, signer, cluster, mine } = steps.world);
  });
  afterEach(() => steps.world.close());

  test("a recorded value is told by the receipt and read from then on, and not before", async () => {
    const { txId, value } = item("once", 42n);
    expect(await steps.recordOf(txId)).toBeNull();
    const receipt = await steps.record({ txId, value });
    expect(receipt.status).toBe("success");
    expect(receipt.events).toEqual([{ kind: "recorded", key: steps.keyOf(txId), value }]);
    expect(await chain.blockAt(receipt.blockNumber)).toMatchObject({ hash: receipt.blockHash });
    const { blockNumber } = receipt;
    expect(await steps.recordOf(txId)).toEqual({ value, blockNumber });
    expect(await steps.recordOf(txId, blockNumber)).toEqual({ value, blockNumber });
    expect(await steps.recordOf(txId, blockNumber - 1n)).toBeNull();
    expect(await steps.recordOf("another")).toBeNull();
  });

  test.each([
    ["the same value", 7n, true],
    ["another value", 8n, false],
  ])(
    "%s for a recorded key changes nothing and is told with the one that stands",
    async (_, second, same) => {
      const { txId } = item("twice", 7n);
      const first = await steps.record(item("twice", 7n));
      const receipt = await steps.record(item("twice", second));
      expect(receipt.status).toBe("success");
      expect(receipt.events).toEqual([
        { kind: "duplicate", key: steps.keyOf(txId), value: 7n, same },
      ]);
      const { blockNumber } = first;
      expect(await steps.recordOf(txId)).toEqual({ value: 7n, blockNumber });
    },
  );

  test("the value 0 is a record like any other, and so is the largest", async () => {
    const ends = [item("zero", 0n), item("largest", LIMITS.valueMax)];
    const { events } = await steps.record(...ends);
    for (const [index, { txId, value }] of ends.entries()) {
      expect(events[index]).toEqual({ kind: "recorded", key: steps.keyOf(txId), value });
      expect((await steps.recordOf(txId))?.value).toBe(value);
    }
    const again = await steps.record(item("zero", 1n));
    expect(again.events).toMatchObject([{ kind: "duplicate", value: 0n, same: false }]);
  });

  test("a reorg takes a receipt, its record and its nonce away, and the same bytes bring them back", async () => {
    const { reorg } = steps.world;
    const { txId } = item("reorged", 11n);
    const countBefore = await steps.latestCount();
    const { hash, raw } = await steps.sign([item("reorged", 11n)]);
    await chain.send(raw);
    await mine(1);
    const before = await steps.receiptOf(hash);
    await mine(1);

    await reorg(2);
    expect(await chain.receipt(hash)).toBeNull();
    expect(await steps.recordOf(txId)).toBeNull();
    expect(await steps.latestCount()).toBe(countBefore);
    const replaced = await chain.blockAt(before.blockNumber);
    expect(replaced).toMatchObject({ number: before.blockNumber });
    expect(replaced?.hash).not.toBe(before.blockHash);

    expect(await steps.sendKind(raw)).toBe("accepted");
    await mine(1);
    const after = await steps.receiptOf(hash);
    expect(after.events).toEqual(before.events);
    expect(after.blockNumber).toBeGreaterThan(before.blockNumber);
    expect(await steps.latestCount()).toBe(countBefore + 1n);
  });

  /** The next charter: the same trustees, another threshold. */
  const nextOf = async (threshold: number, validSeconds = 3_600) => {
    const { timestampSeconds } = await chain.head();
    const validUntilSeconds = Number(timestampSeconds) + validSeconds;
    return unwrap(changeThreshold(cluster.set, { threshold, validUntilSeconds }));
  };

  test("the first charter is in force until enough of its trustees have signed the next", async () => {
    const { set } = cluster;
    const { number: before } = await chain.head();
    const first = await chain.charterInForce("latest");
    expect(first).toMatchObject({ epoch: 1, fingerprint: set.fingerprint });
    expect(await chain.charterAt(set.epoch, "latest")).toBe(set.fingerprint);

    const next = await nextOf(2);
    const quorum = [1, 2, 3];
    const advance = (by: readonly number[]): Hex =>
      chain.encodeAdvance(set, signedCharter(cluster, next, chain.domain, by));
    expect((await steps.call(advance(quorum.slice(1)))).status).toBe("reverted");
    expect(await chain.charterInForce("latest")).toEqual(first);
    expect(await chain.charterAt(next.epoch, "latest")).toBeNull();

    const { status, events, blockNumber } = await steps.call(advance(quorum));
    expect([status, events]).toEqual(["success", []]);
    for (const options of [{}, { agreed: true }]) {
      expect(await chain.charterInForce("latest", options)).toEqual({
        epoch: 2,
        fingerprint: next.fingerprint,
        sinceSeconds: Number((await chain.blockAt(blockNumber))?.timestampSeconds),
      });
      expect(await chain.charterInForce(before, options)).toEqual(first);
      expect(await chain.charterAt(next.epoch, "latest", options)).toBe(next.fingerprint);
      expect(await chain.charterAt(next.epoch, before, options)).toBeNull();
      expect(await chain.charterAt(set.epoch, "latest", options)).toBe(set.fingerprint);
    }
    expect((await steps.call(advance(quorum))).status).toBe("reverted");
  });

  test("of two complete rivals the first that comes stands, and one whose time is over never does", async () => {
    const { pass } = steps.world;
    const [expired, one, other] = [await nextOf(1, 60), await nextOf(2), await nextOf(4)];
    await pass(61);
    const bring = async (charter: Charter): Promise<string> => {
      const signed = signedCharter(cluster, charter, chain.domain);
      return (await steps.call(chain.encodeAdvance(cluster.set, signed))).status;
    };
    expect([await bring(expired), await bring(one), await bring(other)]).toEqual([
      "reverted",
      "success",
      "reverted",
    ]);
    expect((await chain.charterInForce("latest"))?.fingerprint).toBe(one.fingerprint);
  });

  test("results of a replaced charter are taken for a day, and no longer", async () => {
    const { pass } = steps.world;
    const next = signedCharter(cluster, await nextOf(2), chain.domain);
    await steps.call(chain.encodeAdvance(cluster.set, next));
    await pass(LIMITS.charterGraceSeconds - 60);
    expect((await steps.record(item("late", 1n))).events).toMatchObject([{ kind: "recorded" }]);
    await pass(61);
    await mine(1);
    await expect(steps.gasLimit([item("too-late", 1n)])).rejects.toMatchObject({
      code: "REVERTED",
      retryable: false,
    });
    const data = chain.encodeDelivery(steps.delivery([item("too-late", 1n)]));
    const { status, events } = await steps.call(data);
    expect([status, events]).toEqual(["reverted", []]);
    const renewed = deliveryOf({ ...cluster, set: next.charter }, [item("late", 2n)], chain.domain);
    expect((await steps.call(chain.encodeDelivery(renewed))).events).toMatchObject([
      { kind: "duplicate", value: 1n, same: false },
    ]);
  });

  test("a batch is refused without enough signatures for this contract on this chain", async () => {
    const batch = [item("unsigned", 1n)];
    const { contract, chainId } = chain.domain;
    const by = (signers: readonly number[], domain = chain.domain): Delivery =>
      deliveryOf(cluster, batch, domain, signers);
    const good = by([0, 1, 2]);
    const [first = "0x", ...rest] = good.certificate.signatures;
    const changed = (signatures: readonly Signature[]): Delivery => ({
      ...good,
      certificate: { ...good.certificate, signatures },
    });
    const refused: readonly Delivery[] = [
      by([]),
      by([0, 1]),
      by([0, 1, 2], { chainId: chainId + 1, contract }),
      by([0, 1, 2], { chainId, contract: NOBODY }),
      changed([first, first, ...rest]),
      changed([...rest, first]),
    ];
    for (const delivery of refused) {
      await expect(chain.simulateDelivery(signer.address, delivery)).rejects.toMatchObject({
        code: "REVERTED",
        retryable: false,
      });
      expect((await steps.call(chain.encodeDelivery(delivery))).status).toBe("reverted");
    }
    expect(await steps.recordOf("unsigned")).toBeNull();
    expect((await steps.call(chain.encodeDelivery(by([1, 2, 3])))).status).toBe("success");
  });

  test("a batch is encoded the same each time, with its ids, values and order", () => {
    const encode = (batch: readonly ResultItem[]): Hex =>
      chain.encodeDelivery(steps.delivery(batch));
    const [a, b] = [item("a", 1n), item("b", 2n)];
    expect(encode([a, b])).toBe(encode([a, b]));
    const different = [[a, b], [b, a], [a], [a, item("b", 3n)]].map(encode);
    expect(new Set(different).size).toBe(4);
  });

  test("a batch of none and a batch above the limit are refused", () => {
    const tooMany = items(LIMITS.chainBatchMax + 1);
    expect(() => chain.encodeDelivery(steps.delivery([]))).toThrow();
    expect(() => chain.encodeDelivery(steps.delivery(tooMany))).toThrow();
  });

  test("the same bytes sent again have one effect, while they wait and when they are mined", async () => {
    const count = await steps.latestCount();
    const { hash, raw } = await steps.sign([item("again", 1n)]);
    expect(await steps.sendKind(raw)).toBe("accepted");
    expect(["already-known", "accepted"]).toContain(await steps.sendKind(raw));
    expect(await chain.transactionCount(signer.address, "pending")).toBe(count + 1n);
    await mine(1);
    const receipt = await steps.receiptOf(hash);
    expect(receipt.events).toMatchObject([{ kind: "recorded" }]);
    expect(await steps.sendKind(raw)).toBe("nonce-too-low");
    await mine(1);
    expect(await steps.latestCount()).toBe(count + 1n);
    expect(await chain.receipt(hash)).toEqual(receipt);
  });

  test("another transaction under a used nonce is too low and has no effect", async () => {
    const nonce = await steps.latestCount();
    await steps.record(item("first", 1n));
    const late = await steps.sign([item("late", 1n)], { nonce });
    expect(await steps.sendKind(late.raw)).toBe("nonce-too-low");
    await mine(1);
    expect(await chain.receipt(late.hash)).toBeNull();
    expect(await steps.recordOf("late")).toBeNull();
  });

  test("of two under one nonce the second must pay more, and then only it takes effect", async () => {
    const nonce = await steps.latestCount();
    const fees = await chain.suggestFees();
    const more = {
      maxFeePerGasWei: fees.maxFeePerGasWei * 2n,
      maxPriorityFeePerGasWei: fees.maxPriorityFeePerGasWei * 2n,
    };
    const first = await steps.sign([item("replaced", 1n)], { nonce, fees });
    const equal = await steps.sign([item("equal", 1n)], { nonce, fees });
    const second = await steps.sign([item("replacement", 1n)], { nonce, fees: more });
    expect(await steps.sendKind(first.raw)).toBe("accepted");
    expect(await steps.sendKind(equal.raw)).toBe("underpriced");
    expect(await steps.sendKind(second.raw)).toBe("accepted");
    await mine(1);
    expect((await steps.receiptOf(second.hash)).status).toBe("success");
    expect(await chain.receipt(first.hash)).toBeNull();
    expect(await chain.receipt(equal.hash)).toBeNull();
    expect(await steps.latestCount()).toBe(nonce + 1n);
  });

  test("a transaction behind a gap in the nonces waits until the gap is filled", async () => {
    const nonce = await steps.latestCount();
    const second = await steps.sign([item("second", 2n)], { nonce: nonce + 1n });
    expect(await steps.sendKind(second.raw)).toBe("accepted");
    await mine(1);
    expect(await chain.receipt(second.hash)).toBeNull();
    expect(await steps.latestCount()).toBe(nonce);
    const first = await steps.sign([item("first", 1n)], { nonce });
    expect(await steps.sendKind(first.raw)).toBe("accepted");
    await mine(1);
    expect((await steps.receiptOf(first.hash)).status).toBe("success");
    expect((await steps.receiptOf(second.hash)).status).toBe("success");
  });

  test("more than the account has is insufficient-funds, also as the value that is sent", async () => {
    const tooMuch = 10n ** 30n;
    const batch = [item("poor", 1n)];
    const fees = { maxFeePerGasWei: tooMuch, maxPriorityFeePerGasWei: 1n };
    expect(await steps.sendKind((await steps.sign(batch, { fees })).raw)).toBe(
      "insufficient-funds",
    );
    const { raw } = await steps.sign(batch, { valueWei: tooMuch });
    expect(await steps.sendKind(raw)).toBe("insufficient-funds");
  });

  test("a count moves by one with each transaction, and is read as it stood at a height", async () => {
    const before = await steps.latestCount();
    const { raw } = await steps.sign([item("counted", 1n)]);
    await chain.send(raw);
    expect(await steps.latestCount()).toBe(before);
    expect(await chain.transactionCount(signer.address, "pending")).toBe(before + 1n);
    await mine(1);
    const { number } = await chain.head();
    expect(await steps.latestCount()).toBe(before + 1n);
    expect(await chain.transactionCount(signer.address, "pending")).toBe(before + 1n);
    expect(await chain.transactionCount(signer.address, number)).toBe(before + 1n);
    expect(await chain.transactionCount(signer.address, number - 1n)).toBe(before);
    expect(await chain.transactionCount(NOBODY, "latest")).toBe(0n);
  });

  test("there is no receipt of a hash nobody knows, nor of what waits in the pool", async () => {
    const { hash, raw } = await steps.sign([item("waiting", 1n)]);
    await chain.send(raw);
    expect(await chain.receipt(UNKNOWN_HASH)).toBeNull();
    expect(await chain.receipt(hash)).toBeNull();
    expect(await steps.recordOf("waiting")).toBeNull();
  });

  test.each([1, LIMITS.chainBatchMax])(
    "the simulated gas suffices for a batch of %i, and simulating changes nothing",
    async (count) => {
      const before = await steps.latestCount();
      const gasLimit = await steps.gasLimit(items(count));
      expect(await chain.transactionCount(signer.address, "pending")).toBe(before);
      const receipt = await steps.record(...items(count));
      expect(receipt.status).toBe("success");
      expect(receipt.events).toHaveLength(count);
      expect(receipt.gasUsed).toBeLessThanOrEqual(gasLimit);
    },
  );

  test("a transaction that runs out of gas is reverted: its nonce is used, and nothing is recorded", async () => {
    const before = await steps.latestCount();
    const { hash, raw } = await steps.sign(items(10), { gasLimit: 100_000n });
    expect(await steps.sendKind(raw)).toBe("accepted");
    await mine(1);
    expect(await chain.receipt(hash)).toMatchObject({ status: "reverted", events: [] });
    expect(await steps.recordOf("batch-0")).toBeNull();
    expect(await steps.latestCount()).toBe(before + 1n);
  });

  test("less gas than any transaction needs is gas-too-low", async () => {
    const { raw } = await steps.sign([item("no-gas", 1n)], { gasLimit: 100n });
    expect(await steps.sendKind(raw)).toBe("gas-too-low");
  });

  test("a batch with more gas than a block has is too large, and a smaller one is not", async () => {
    const { setBlockGasLimit } = steps.world;
    const whole = await steps.sign(items(LIMITS.chainBatchMax));
    await setBlockGasLimit(3_000_000n);
    await mine(1);
    await expect(steps.gasLimit(items(LIMITS.chainBatchMax))).rejects.toMatchObject({
      code: "BATCH_TOO_LARGE",
      retryable: false,
    });
    expect(await steps.sendKind(whole.raw)).toBe("gas-too-high");
    expect((await steps.record(...items(50))).events).toHaveLength(50);
  });

  test("suggested fees outbid the base fee, and what is paid lies within them", async () => {
    const fees = await chain.suggestFees();
    expect(fees.maxPriorityFeePerGasWei).toBeGreaterThan(0n);
    const { baseFeePerGasWei } = await chain.head();
    expect(fees.maxFeePerGasWei).toBeGreaterThanOrEqual(
      baseFeePerGasWei + fees.maxPriorityFeePerGasWei,
    );
    const before = await chain.balanceWei(signer.address);
    const { gasUsed } = await steps.record(item("paid", 1n));
    const paid = before - (await chain.balanceWei(signer.address));
    expect(paid).toBeGreaterThan(0n);
    expect(paid).toBeLessThanOrEqual(gasUsed * fees.maxFeePerGasWei);
    expect(await chain.balanceWei(NOBODY)).toBe(0n);
  });

  test("many records are read in one call as each is by itself, in the order asked for", async () => {
    const first = await steps.record(item("many-a", 0n), item("many-b", 2n));
    const second = await steps.record(item("many-c", 3n));
    const ids = ["many-c", "many-none", "many-a", "many-b", "many-c"].map(
      (id) => item(id, 0n).txId,
    );
    const early = { value: 0n, blockNumber: first.blockNumber };
    const late = { value: 3n, blockNumber: second.blockNumber };
    const middle = { value: 2n, blockNumber: first.blockNumber };
    for (const agreed of [false, true]) {
      expect(await chain.recordsOf(ids, "latest", { agreed })).toEqual([
        late,
        null,
        early,
        middle,
        late,
      ]);
      expect(await chain.recordsOf(ids, first.blockNumber, { agreed })).toEqual([
        null,
        null,
        early,
        middle,
        null,
      ]);
    }
    expect(await chain.recordsOf(ids, 0n)).toEqual([null, null, null, null, null]);
    expect(await chain.recordsOf([], "latest")).toEqual([]);
  });

  test("as many records as a batch holds are read at once, and more are refused", async () => {
    const ids = items(LIMITS.chainBatchMax + 1).map(({ txId }) => txId);
    const some = ids.slice(0, LIMITS.chainBatchMax);
    expect(await chain.recordsOf(some, "latest")).toEqual(some.map(() => null));
    await expect(async () => await chain.recordsOf(ids, "latest")).rejects.toThrow();
  });

  test("no nonce below the floor is free: it counts what is mined and what waits", async () => {
    const before = await steps.latestCount();
    expect(await chain.nonceFloor(signer.address)).toBe(before);
    const { raw } = await steps.sign([item("floor", 1n)]);
    await chain.send(raw);
    expect(await chain.nonceFloor(signer.address)).toBe(before + 1n);
    await mine(1);
    expect(await chain.nonceFloor(signer.address)).toBe(before + 1n);
    expect(await chain.nonceFloor(NOBODY)).toBe(0n);
  });

  test("agreed reads say what plain reads say when nobody lies, absence included", async () => {
    const { hash, blockNumber } = await steps.record(item("agreed", 5n));
    await mine(2);
    const agreed = { agreed: true };
    const { txId } = item("agreed", 0n);
    expect(await chain.receipt(hash, agreed)).toEqual(await chain.receipt(hash));
    expect(await chain.receipt(UNKNOWN_HASH, agreed)).toBeNull();
    expect(await steps.recordOf(txId, "latest", agreed)).toEqual({ value: 5n, blockNumber });
    expect(await steps.recordOf(txId, blockNumber - 1n, agreed)).toBeNull();
    for (const at of ["latest", "pending", blockNumber - 1n] as const)
      expect(await chain.transactionCount(signer.address, at, agreed)).toBe(
        await chain.transactionCount(signer.address, at),
      );
    const two = { kind: "confirmations", blocks: 2 } as const;
    expect(await chain.finalizedHead(two, agreed)).toEqual(await chain.finalizedHead(two));
    const beyond = { ...two, blocks: Number((await chain.head()).number) + 1 };
    expect(await chain.finalizedHead(beyond, agreed)).toBeNull();
    expect(await chain.blockAt(blockNumber, agreed)).toEqual(await chain.blockAt(blockNumber));
    expect(await chain.blockAt(BigInt(beyond.blocks), agreed)).toBeNull();
  });

  test("every endpoint reports its head, its final block and the account, and hides nothing", async () => {
    await mine(2);
    const { raw } = await steps.sign([item("reported", 1n)]);
    await chain.send(raw);
    const mode = { kind: "confirmations", blocks: 1 } as const;
    const reports = await chain.endpointReports(signer.address, mode);
    expect(reports.length).toBeGreaterThan(0);
    const latest = await steps.latestCount();
    for (const report of reports) {
      expect(report).toMatchObject({
        problem: null,
        head: await chain.head(),
        finalized: await chain.finalizedHead(mode),
        countLatest: latest,
        countPending: latest + 1n,
        balanceWei: await chain.balanceWei(signer.address),
      });
      expect(report.endpoint).not.toBe("");
      expect(report.latencyMs).toBeGreaterThanOrEqual(0);
    }
  });

  test("a transfer of nothing to oneself takes a nonce and records nothing", async () => {
    const nonce = await steps.latestCount();
    const gap = await steps.sign([item("instead", 1n)], {
      nonce,
      to: signer.address,
      data: "0x",
      gasLimit: await chain.emptyTransferGas(signer.address),
    });
    const behind = await steps.sign([item("behind", 2n)], { nonce: nonce + 1n });
    expect(await steps.sendKind(behind.raw)).toBe("accepted");
    expect(await steps.sendKind(gap.raw)).toBe("accepted");
    await mine(1);
    expect(await steps.receiptOf(gap.hash)).toMatchObject({
      status: "success",
      gasUsed: 21_000n,
      events: [],
    });
    expect((await steps.receiptOf(behind.hash)).events).toMatchObject([{ kind: "recorded" }]);
    expect(await steps.latestCount()).toBe(nonce + 2n);
  });

  test("a call that is not the contract's records nothing, though it carries a batch", async () => {
    const { hash, raw } = await steps.sign([item("elsewhere", 1n)], { to: signer.address });
    expect(await steps.sendKind(raw)).toBe("accepted");
    await mine(1);
    expect((await steps.receiptOf(hash)).events).toEqual([]);
    expect(await steps.recordOf("elsewhere")).toBeNull();
  });

  test("the head moves on by one with each block, and every block is read by its height", async () => {
    const before = await chain.head();
    await mine(3);
    const head = await chain.head();
    expect(head.number).toBe(before.number + 3n);
    expect(head.timestampSeconds).toBeGreaterThanOrEqual(before.timestampSeconds);
    expect(await chain.blockAt(head.number)).toEqual(head);
    expect(await chain.blockAt(before.number)).toEqual(before);
    expect(await chain.blockAt(head.number + 1n)).toBeNull();
  });

  test("the final block lies as many blocks behind the head as confirmations are asked for", async () => {
    await mine(5);
    const head = await chain.head();
    const behind = (blocks: number) => chain.finalizedHead({ kind: "confirmations", blocks });
    expect(await behind(0)).toEqual(head);
    expect(await behind(5)).toEqual(await chain.blockAt(head.number - 5n));
    expect((await behind(Number(head.number)))?.number).toBe(0n);
    expect(await behind(Number(head.number) + 1)).toBeNull();
  });

  test("on a long chain finalized lies behind safe, and safe behind the head", async () => {
    await mine(100);
    const head = await chain.head();
    const safe = await chain.finalizedHead({ kind: "safe" });
    const finalized = await chain.finalizedHead({ kind: "finalized" });
    if (safe === null || finalized === null) throw new Error("the chain is long enough");
    expect(safe.number).toBeLessThan(head.number);
    expect(finalized.number).toBeLessThanOrEqual(safe.number);
    expect(await chain.blockAt(safe.number)).toEqual(safe);
  });

  test("heads are told one after the other, the newest at last, a reorg's too", async () => {
    const { reorg } = steps.world;
    const stop = new AbortController();
    const heads: BlockRef[] = [];
    let [running, runningMax] = [0, 0];
    let told = Promise.withResolvers<void>();
    const watching = chain.watchHeads(
      async (head) => {
        runningMax = Math.max(runningMax, ++running);
        heads.push(head);
        // Two blocks more while this one is still being worked on.
        if (heads.length === 1) await mine(2);
        running--;
        told.resolve();
      },
      { signal: stop.signal },
    );
    const tells = async (): Promise<void> => {
      const signal = AbortSignal.timeout(DEADLINE_MS);
      for (const { hash } = await chain.head(); heads.at(-1)?.hash !== hash || running > 0; ) {
        if (signal.aborted) throw new Error("the newest head was never told");
        await told.promise;
        told = Promise.withResolvers();
      }
    };
    await told.promise;
    await tells();
    await steps.record(item("in-a-head", 1n));
    await tells();
    await reorg(1);
    await tells();
    stop.abort();
    await watching;
    expect(runningMax).toBe(1);
    expect(new Set(heads.map(({ hash }) => hash)).size).toBe(heads.length);
    const [beforeReorg, afterReorg] = heads.slice(-2);
    expect(afterReorg?.number).toBe(beforeReorg?.number);
  });

  test("a watch ends in peace when aborted, before its first head too, and when the client stops", async () => {
    const heads: BlockRef[] = [];
    const onHead = (head: BlockRef): void => void heads.push(head);
    await chain.watchHeads(onHead, { signal: AbortSignal.abort() });
    expect(heads).toEqual([]);
    const stop = new AbortController();
    const once = Promise.withResolvers<void>();
    const watching = chain.watchHeads(() => once.resolve(), { signal: stop.signal });
    await once.promise;
    stop.abort();
    await watching;
    const first = Promise.withResolvers<void>();
    const untilStopped = chain.watchHeads(() => first.resolve(), {});
    await first.promise;
    await chain.stop();
    await untilStopped;
  });

  test("every call rejects with the signal's reason when aborted", async () => {
    const { raw } = await steps.sign([item("aborted", 1n)]);
    const reason = new Error("lease lost");
    const options = { signal: AbortSignal.abort(reason) };
    const { txId } = item("aborted", 1n);
    const calls: readonly (() => Promise<unknown>)[] = [
      () => chain.head(options),
      () => chain.finalizedHead({ kind: "confirmations", blocks: 0 }, options),
      () => chain.blockAt(0n, options),
      () => chain.blockAt(0n, { ...options, agreed: true }),
      () => chain.transactionCount(signer.address, "latest", options),
      () => chain.balanceWei(signer.address, options),
      () => chain.receipt(UNKNOWN_HASH, options),
      () => chain.charterInForce("latest", options),
      () => chain.charterInForce("latest", { ...options, agreed: true }),
      () => chain.charterAt(cluster.set.epoch, "latest", options),
      () => chain.recordsOf([txId], "latest", options),
      () => chain.nonceFloor(signer.address, options),
      () => chain.endpointReports(signer.address, { kind: "confirmations", blocks: 0 }, options),
      () => chain.suggestFees(options),
      () => chain.simulateDelivery(signer.address, steps.delivery([item("aborted", 1n)]), options),
      () => chain.emptyTransferGas(signer.address, options),
      () => chain.send(raw, options),
    ];
    for (const call of calls) await expect(call()).rejects.toBe(reason);
    expect(await chain.transactionCount(signer.address, "pending")).toBe(await steps.latestCount());
  });

  test("start and stop may be repeated, and a stopped client reads and sends no more", async () => {
    const { raw } = await steps.sign([item("stopped", 1n)]);
    await chain.start();
    await chain.start();
    await chain.stop();
    await chain.stop();
    await expect(chain.head()).rejects.toMatchObject({ code: "RPC_UNREACHABLE" });
    expect((await chain.send(raw)).kind).toBe("unreachable");
    await mine(1);
  });
}
