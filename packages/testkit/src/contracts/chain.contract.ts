import {
  type Charter,
  changeThreshold,
  LIMITS,
  type ResultItem,
  recordKeyOf,
  type Signature,
  unwrap,
} from "@quorate/core";
import type {
  BlockRef,
  Chain,
  ChainSigner,
  Hex,
  ReadOptions,
  SignedTransaction,
  UnsignedTransaction,
} from "@quorate/core/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { addressOf, type TestCluster, txIdOf, valueOf } from "../builders.ts";
import { deliveryOf, signedCharter } from "../sign-documents.ts";
import { Changes } from "../stand-in.ts";
import { ABORTED, expectAborted, fail, range, until } from "./laws.ts";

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

const NOBODY = addressOf("99");
const UNKNOWN_HASH: Hex = `0x${"ab".repeat(32)}`;
const AGREED = { agreed: true };
const REVERTED = { code: "REVERTED", retryable: false };

const item = (id: string, value = 1n): ResultItem => ({ txId: txIdOf(id), value: valueOf(value) });
const items = (count: number) => range(count).map((index) => item(`batch-${index}`, BigInt(index)));
const confirmations = (blocks: number) => ({ kind: "confirmations", blocks }) as const;

let world: ChainWorld;
let chain: Chain;
let signer: ChainSigner;
let cluster: TestCluster;
let mine: ChainWorld["mine"];

/** The contract of Chain: to be run on each implementation. */
export function chainContract(name: string, makeWorld: () => Promise<ChainWorld>): void {
  describe(`Chain contract: ${name}`, () => {
    beforeEach(async () => {
      world = await makeWorld();
      ({ chain, signer, cluster, mine } = world);
    });
    afterEach(() => world.close());

    describe("records", recordLaws);
    describe("charters and signatures", charterLaws);
    describe("nonces, gas and fees", sendingLaws);
    describe("blocks and the client", clientLaws);
  });
}

/** Signed by as many trustees as must. */
const delivery = (batch: readonly ResultItem[]) => deliveryOf(cluster, batch, chain.domain);
const encode = (batch: readonly ResultItem[]) => chain.encodeDelivery(delivery(batch));
const gasFor = async (batch: readonly ResultItem[]) =>
  (await chain.simulateDelivery(signer.address, delivery(batch))).gasLimit;
const count = (at: "latest" | "pending" | bigint = "latest", options: ReadOptions = {}) =>
  chain.transactionCount(signer.address, at, options);
const keyOf = (id: string) => recordKeyOf(cluster.set.clusterId, txIdOf(id));
const recordOf = async (id: string, at: "latest" | bigint = "latest", options: ReadOptions = {}) =>
  (await chain.recordsOf([txIdOf(id)], at, options))[0];
const receiptOf = async ({ hash }: SignedTransaction) => (await chain.receipt(hash)) ?? fail();
const send = async ({ raw }: SignedTransaction) => (await chain.send(raw)).kind;

type Changed = Partial<UnsignedTransaction>;

/** A batch, or one id's, signed under the account's next nonce unless told otherwise. */
async function sign(what: string | readonly ResultItem[], changes: Changed = {}) {
  const batch = typeof what === "string" ? [item(what)] : what;
  return await signer.sign({
    chainId: chain.chainId,
    nonce: await count("pending"),
    to: chain.contractAddress,
    data: encode(batch),
    valueWei: 0n,
    gasLimit: changes.gasLimit ?? (await gasFor(batch)),
    fees: await chain.suggestFees(),
    ...changes,
  });
}

/** The same, and accepted by the pool. */
async function pooled(...transaction: Parameters<typeof sign>): Promise<SignedTransaction> {
  const signed = await sign(...transaction);
  expect(await send(signed)).toBe("accepted");
  return signed;
}

/** The same, and mined. */
async function mined(...transaction: Parameters<typeof sign>) {
  const signed = await pooled(...transaction);
  await mine(1);
  return await receiptOf(signed);
}

/** Mines a call of the contract that is already encoded. */
const call = (data: Hex) => mined("gas", { data, gasLimit: 1_000_000n });

function recordLaws(): void {
  test("a recorded value is told by the receipt and read from then on, and not before", async () => {
    expect(await recordOf("a")).toBeNull();
    const { status, events, blockNumber, blockHash } = await mined([item("a", 42n)]);
    expect(status).toBe("success");
    expect(events).toEqual([{ kind: "recorded", key: keyOf("a"), value: 42n }]);
    expect(await chain.blockAt(blockNumber)).toMatchObject({ hash: blockHash });
    for (const options of [{}, AGREED]) {
      for (const at of ["latest", blockNumber] as const)
        expect(await recordOf("a", at, options)).toEqual({ value: 42n, blockNumber });
      expect(await recordOf("a", blockNumber - 1n, options)).toBeNull();
    }
    expect(await recordOf("another")).toBeNull();
  });

  test("a value for a recorded key changes nothing and is told with the one that stands", async () => {
    const { blockNumber } = await mined([item("a", 7n)]);
    for (const second of [7n, 8n]) {
      const { status, events } = await mined([item("a", second)]);
      const duplicate = { kind: "duplicate", key: keyOf("a"), value: 7n, same: second === 7n };
      expect([status, events]).toEqual(["success", [duplicate]]);
      expect(await recordOf("a")).toEqual({ value: 7n, blockNumber });
    }
  });

  test("the value 0 is a record like any other, and so is the largest", async () => {
    const ends = [item("zero", 0n), item("largest", LIMITS.valueMax)];
    const events = ends.map(({ txId, value }) => ({ kind: "recorded", key: keyOf(txId), value }));
    expect((await mined(ends)).events).toEqual(events);
    for (const { txId, value } of ends) expect((await recordOf(txId))?.value).toBe(value);
    const again = await mined("zero");
    expect(again.events).toMatchObject([{ kind: "duplicate", value: 0n, same: false }]);
  });

  test("a reorg takes a receipt, its record, nonce and cost away, and the same bytes bring them back", async () => {
    const account = async () => [await count(), await chain.balanceWei(signer.address)] as const;
    const untouched = await account();
    const signed = await pooled("a");
    await mine(2);
    const before = await receiptOf(signed);

    await world.reorg(2);
    expect([await chain.receipt(signed.hash), await recordOf("a")]).toEqual([null, null]);
    expect(await account()).toEqual(untouched);
    const replaced = await chain.blockAt(before.blockNumber);
    expect(replaced).toMatchObject({ number: before.blockNumber });
    expect(replaced?.hash).not.toBe(before.blockHash);

    expect(await send(signed)).toBe("accepted");
    await mine(1);
    const after = await receiptOf(signed);
    expect(after.events).toEqual(before.events);
    expect(after.blockNumber).toBeGreaterThan(before.blockNumber);
    expect(await count()).toBe(untouched[0] + 1n);
  });

  test("a batch is encoded the same each time, with its ids, values and order, and is bounded", () => {
    const [a, b] = [item("a"), item("b", 2n)];
    expect(encode([a, b])).toBe(encode([a, b]));
    expect(new Set([[a, b], [b, a], [a], [a, item("b", 3n)]].map(encode)).size).toBe(4);
    for (const size of [0, LIMITS.chainBatchMax + 1]) expect(() => encode(items(size))).toThrow();
  });

  test("many records are read in one call as each is by itself, in the order asked for", async () => {
    const { blockNumber } = await mined([item("a", 0n), item("b", 2n)]);
    const [a, b] = [0n, 2n].map((value) => ({ value, blockNumber }));
    const c = { value: 3n, blockNumber: (await mined([item("c", 3n)])).blockNumber };
    const ids = ["c", "none", "a", "b", "c"].map(txIdOf);
    for (const agreed of [false, true]) {
      expect(await chain.recordsOf(ids, "latest", { agreed })).toEqual([c, null, a, b, c]);
      expect(await chain.recordsOf(ids, blockNumber, { agreed })).toEqual([null, null, a, b, null]);
    }
    expect(await chain.recordsOf(ids, 0n)).toEqual([null, null, null, null, null]);
    expect(await chain.recordsOf([], "latest")).toEqual([]);
    expect(await chain.recordsAt(["c", "none"].map(keyOf), "latest")).toEqual([c, null]);
  });

  test("a span of blocks tells the keys first recorded in it, and whether the contract began there", async () => {
    const first = (await mined([item("a", 7n)])).blockNumber;
    const second = (await mined([item("a", 8n), item("b", 0n)])).blockNumber;
    expect(await chain.recordedIn(0n, first, AGREED)).toMatchObject({
      keys: [{ key: keyOf("a"), value: 7n }],
      hasDeployment: true,
    });
    expect(await chain.recordedIn(second, second, AGREED)).toMatchObject({
      keys: [{ key: keyOf("b"), value: 0n }],
      hasDeployment: false,
    });
    await expect(chain.recordedIn(second, second + 1n)).rejects.toMatchObject({ retryable: true });
  });

  test("as many records as a batch holds are read at once, and more are refused", async () => {
    const ids = items(LIMITS.chainBatchMax + 1).map(({ txId }) => txId);
    const some = ids.slice(1);
    expect(await chain.recordsOf(some, "latest")).toEqual(some.map(() => null));
    await expect(async () => await chain.recordsOf(ids, "latest")).rejects.toThrow();
  });

  test("a call that is not the contract's records nothing, though it carries a batch", async () => {
    expect((await mined("a", { to: signer.address })).events).toEqual([]);
    expect(await recordOf("a")).toBeNull();
  });
}

function charterLaws(): void {
  /** The next charter: the same trustees, another threshold. */
  async function nextOf(threshold: number, validSeconds = 3_600): Promise<Charter> {
    const validUntilSeconds = Number((await chain.head()).timestampSeconds) + validSeconds;
    return unwrap(changeThreshold(cluster.set, { threshold, validUntilSeconds }));
  }
  const advance = (next: Charter, by?: readonly number[]) =>
    call(chain.encodeAdvance(cluster.set, signedCharter(cluster, next, chain.domain, by)));

  test("the first charter is in force until enough of its trustees have signed the next", async () => {
    const { epoch, fingerprint } = cluster.set;
    const { number: before } = await chain.head();
    const first = await chain.charterInForce("latest");
    expect(first).toMatchObject({ epoch: 1, fingerprint });
    expect(await chain.charterAt(epoch, "latest")).toBe(fingerprint);

    const next = await nextOf(2);
    expect((await advance(next, [2, 3])).status).toBe("reverted");
    expect(await chain.charterInForce("latest")).toEqual(first);
    expect(await chain.charterAt(next.epoch, "latest")).toBeNull();

    const { status, events, blockNumber } = await advance(next, [1, 2, 3]);
    expect([status, events]).toEqual(["success", []]);
    const sinceSeconds = Number((await chain.blockAt(blockNumber))?.timestampSeconds);
    const second = { epoch: 2, fingerprint: next.fingerprint, sinceSeconds };
    expect((await chain.recordedIn(0n, before, AGREED)).newEpoch).toBeUndefined();
    expect((await chain.recordedIn(blockNumber, blockNumber, AGREED)).newEpoch).toBe(2);
    for (const options of [{}, AGREED]) {
      expect(await chain.charterInForce("latest", options)).toEqual(second);
      expect(await chain.charterInForce(before, options)).toEqual(first);
      expect(await chain.charterAt(next.epoch, "latest", options)).toBe(next.fingerprint);
      expect(await chain.charterAt(next.epoch, before, options)).toBeNull();
      expect(await chain.charterAt(epoch, "latest", options)).toBe(fingerprint);
    }
    expect((await advance(next, [1, 2, 3])).status).toBe("reverted");
  });

  test("of two complete rivals the first that comes stands, and one whose time is over never does", async () => {
    const [expired, one, other] = [await nextOf(1, 60), await nextOf(2), await nextOf(4)];
    await world.pass(61);
    const receipts = [await advance(expired), await advance(one), await advance(other)];
    expect(receipts.map(({ status }) => status)).toEqual(["reverted", "success", "reverted"]);
    expect((await chain.charterInForce("latest"))?.fingerprint).toBe(one.fingerprint);
  });

  test("results of a replaced charter are taken for a day, and no longer", async () => {
    const next = await nextOf(2);
    await advance(next);
    await world.pass(LIMITS.charterGraceSeconds - 60);
    expect((await mined("late")).events).toMatchObject([{ kind: "recorded" }]);
    await world.pass(61);
    await mine(1);
    await expect(gasFor([item("too-late")])).rejects.toMatchObject(REVERTED);
    const { status, events } = await call(encode([item("too-late")]));
    expect([status, events]).toEqual(["reverted", []]);
    const renewed = deliveryOf({ ...cluster, set: next }, [item("late", 2n)], chain.domain);
    const duplicate = { kind: "duplicate", value: 1n, same: false };
    expect((await call(chain.encodeDelivery(renewed))).events).toMatchObject([duplicate]);
  });

  test("a batch is refused without enough signatures for this contract on this chain", async () => {
    const by = (signers: readonly number[], domain = {}) =>
      deliveryOf(cluster, [item("a")], { ...chain.domain, ...domain }, signers);
    const { certificate, charter } = by([0, 1, 2]);
    const [first = fail(), ...rest] = certificate.signatures;
    const signedAs = (...signatures: readonly Signature[]) => ({
      certificate: { ...certificate, signatures },
      charter,
    });
    for (const refused of [
      by([]),
      by([0, 1]),
      by([0, 1, 2], { chainId: chain.chainId + 1 }),
      by([0, 1, 2], { contract: NOBODY }),
      signedAs(first, first, ...rest),
      signedAs(...rest, first),
    ]) {
      await expect(chain.simulateDelivery(signer.address, refused)).rejects.toMatchObject(REVERTED);
      expect((await call(chain.encodeDelivery(refused))).status).toBe("reverted");
    }
    expect(await recordOf("a")).toBeNull();
    expect((await call(chain.encodeDelivery(by([1, 2, 3])))).status).toBe("success");
  });
}

function sendingLaws(): void {
  let nonce: bigint;
  beforeEach(async () => {
    nonce = await count();
  });

  test("the same bytes sent again have one effect, while they wait and when they are mined", async () => {
    const signed = await pooled("a");
    expect(["already-known", "accepted"]).toContain(await send(signed));
    expect(await count("pending")).toBe(nonce + 1n);
    await mine(1);
    const receipt = await receiptOf(signed);
    expect(receipt.events).toMatchObject([{ kind: "recorded" }]);
    expect(await send(signed)).toBe("nonce-too-low");
    await mine(1);
    expect([await count(), await receiptOf(signed)]).toEqual([nonce + 1n, receipt]);
  });

  test("another transaction under a used nonce is too low and has no effect", async () => {
    await mined("a");
    const late = await sign("late", { nonce });
    expect(await send(late)).toBe("nonce-too-low");
    await mine(1);
    expect([await chain.receipt(late.hash), await recordOf("late")]).toEqual([null, null]);
  });

  test("of two under one nonce the second must pay more, and then only it takes effect", async () => {
    const fees = await chain.suggestFees();
    const more = {
      maxFeePerGasWei: fees.maxFeePerGasWei * 2n,
      maxPriorityFeePerGasWei: fees.maxPriorityFeePerGasWei * 2n,
    };
    const first = await pooled("first", { nonce, fees });
    const equal = await sign("equal", { nonce, fees });
    expect(await send(equal)).toBe("underpriced");
    expect((await mined("replacement", { nonce, fees: more })).status).toBe("success");
    for (const { hash } of [first, equal]) expect(await chain.receipt(hash)).toBeNull();
    expect(await count()).toBe(nonce + 1n);
  });

  test("a transaction behind a gap in the nonces waits until the gap is filled", async () => {
    const second = await pooled("second", { nonce: nonce + 1n });
    await mine(1);
    expect([await chain.receipt(second.hash), await count()]).toEqual([null, nonce]);
    expect((await mined("first", { nonce })).status).toBe("success");
    expect((await receiptOf(second)).status).toBe("success");
  });

  test("a transfer of nothing to oneself takes a nonce and records nothing", async () => {
    const gasLimit = await chain.emptyTransferGas(signer.address);
    const behind = await pooled("behind", { nonce: nonce + 1n });
    const gap = await mined("instead", { nonce, to: signer.address, data: "0x", gasLimit });
    expect(gap).toMatchObject({ status: "success", gasUsed: 21_000n, events: [] });
    expect((await receiptOf(behind)).events).toMatchObject([{ kind: "recorded" }]);
    expect(await count()).toBe(nonce + 2n);
  });

  test.each([
    ["insufficient-funds", { fees: { maxFeePerGasWei: 10n ** 30n, maxPriorityFeePerGasWei: 1n } }],
    ["insufficient-funds", { valueWei: 10n ** 30n }],
    ["gas-too-low", { gasLimit: 100n }],
  ])("a send is answered %s for %o", async (kind, changes) => {
    expect(await send(await sign("a", changes))).toBe(kind);
  });

  test("what waits has no receipt and counts only as pending and for the floor; a count is read at any height", async () => {
    const counts = async () => [
      await count(),
      await count("pending"),
      await chain.nonceFloor(signer.address),
    ];
    expect(await counts()).toEqual([nonce, nonce, nonce]);
    const { hash } = await pooled("a");
    expect(await counts()).toEqual([nonce, nonce + 1n, nonce + 1n]);
    for (const unmined of [hash, UNKNOWN_HASH]) expect(await chain.receipt(unmined)).toBeNull();
    expect(await recordOf("a")).toBeNull();
    await mine(1);
    expect(await counts()).toEqual([nonce + 1n, nonce + 1n, nonce + 1n]);
    const { number } = await chain.head();
    expect([await count(number), await count(number - 1n)]).toEqual([nonce + 1n, nonce]);
    expect(await chain.transactionCount(NOBODY, "latest")).toBe(0n);
    expect(await chain.nonceFloor(NOBODY)).toBe(0n);
  });

  test.each([1, LIMITS.chainBatchMax])(
    "simulating %i items changes nothing, and the gas suffices",
    async (size) => {
      const gasLimit = await gasFor(items(size));
      expect(await count("pending")).toBe(nonce);
      const { status, events, gasUsed } = await mined(items(size));
      expect([status, events.length]).toEqual(["success", size]);
      expect(gasUsed).toBeLessThanOrEqual(gasLimit);
    },
  );

  test("the gas of a result is within a tenth of what one more in a batch uses", async () => {
    const one = await mined("alone");
    const used = Number((await mined(items(11))).gasUsed - one.gasUsed) / 10;
    const estimate = Number(await chain.resultGas(signer.address));
    expect(Math.abs(estimate - used)).toBeLessThan(used / 10);
  });

  test("a chain that is not a rollup charges no data fee", async () => {
    expect(await chain.dataFeeWei(1_000)).toBe(0n);
  });

  test("a transaction that runs out of gas is reverted: its nonce is used, and nothing is recorded", async () => {
    const receipt = await mined(items(10), { gasLimit: 100_000n });
    expect(receipt).toMatchObject({ status: "reverted", events: [] });
    expect([await recordOf("batch-0"), await count()]).toEqual([null, nonce + 1n]);
  });

  test("a batch with more gas than a block has is too large, and a smaller one is not", async () => {
    const whole = await sign(items(LIMITS.chainBatchMax));
    await world.setBlockGasLimit(3_000_000n);
    await mine(1);
    const tooLarge = { code: "BATCH_TOO_LARGE", retryable: false };
    await expect(gasFor(items(LIMITS.chainBatchMax))).rejects.toMatchObject(tooLarge);
    expect(await send(whole)).toBe("gas-too-high");
    expect((await mined(items(50))).events).toHaveLength(50);
  });

  test("suggested fees outbid the base fee, and what is paid lies within them", async () => {
    const { maxFeePerGasWei, maxPriorityFeePerGasWei: tipWei } = await chain.suggestFees();
    expect(tipWei).toBeGreaterThan(0n);
    expect(maxFeePerGasWei).toBeGreaterThanOrEqual((await chain.head()).baseFeePerGasWei + tipWei);
    const before = await chain.balanceWei(signer.address);
    const { gasUsed } = await mined("a");
    const paid = before - (await chain.balanceWei(signer.address));
    expect(paid).toBeGreaterThan(0n);
    expect(paid).toBeLessThanOrEqual(gasUsed * maxFeePerGasWei);
    expect(await chain.balanceWei(NOBODY)).toBe(0n);
  });
}

function clientLaws(): void {
  test("agreed reads say what plain reads say when nobody lies, absence included", async () => {
    const { hash, blockNumber } = await mined("a");
    await mine(2);
    expect(await chain.receipt(hash, AGREED)).toEqual(await chain.receipt(hash));
    expect(await chain.receipt(UNKNOWN_HASH, AGREED)).toBeNull();
    for (const at of ["latest", "pending", blockNumber - 1n] as const)
      expect(await count(at, AGREED)).toBe(await count(at));
    const two = confirmations(2);
    expect(await chain.finalizedHead(two, AGREED)).toEqual(await chain.finalizedHead(two));
    const beyond = (await chain.head()).number + 1n;
    expect(await chain.finalizedHead(confirmations(Number(beyond)), AGREED)).toBeNull();
    expect(await chain.blockAt(blockNumber, AGREED)).toEqual(await chain.blockAt(blockNumber));
    expect(await chain.blockAt(beyond, AGREED)).toBeNull();
  });

  test("every endpoint reports its head, its final block and the account, and hides nothing", async () => {
    await mine(2);
    await pooled("a");
    const reports = await chain.endpointReports(signer.address, confirmations(1));
    expect(reports.length).toBeGreaterThan(0);
    for (const report of reports) {
      expect(report).toMatchObject({
        problem: null,
        head: await chain.head(),
        finalized: await chain.finalizedHead(confirmations(1)),
        countLatest: await count(),
        countPending: (await count()) + 1n,
        balanceWei: await chain.balanceWei(signer.address),
      });
      expect(report.endpoint).not.toBe("");
      expect(report.latencyMs).toBeGreaterThanOrEqual(0);
    }
  });

  test("the head moves on by one with each block, and a block is read by its height or its confirmations", async () => {
    const before = await chain.head();
    await mine(5);
    const head = await chain.head();
    expect(head.number).toBe(before.number + 5n);
    expect(head.timestampSeconds).toBeGreaterThanOrEqual(before.timestampSeconds);
    for (const block of [head, before]) expect(await chain.blockAt(block.number)).toEqual(block);
    expect(await chain.blockAt(head.number + 1n)).toBeNull();
    const behind = (blocks: bigint) => chain.finalizedHead(confirmations(Number(blocks)));
    expect([await behind(0n), await behind(5n)]).toEqual([head, before]);
    expect((await behind(head.number))?.number).toBe(0n);
    expect(await behind(head.number + 1n)).toBeNull();
  });

  test("on a long chain finalized lies behind safe, and safe behind the head", async () => {
    await mine(100);
    const safe = (await chain.finalizedHead({ kind: "safe" })) ?? fail();
    const finalized = (await chain.finalizedHead({ kind: "finalized" })) ?? fail();
    expect(safe.number).toBeLessThan((await chain.head()).number);
    expect(finalized.number).toBeLessThanOrEqual(safe.number);
    expect(await chain.blockAt(safe.number)).toEqual(safe);
  });

  test("heads are told one after the other, the newest at last, a reorg's too", async () => {
    const [stop, told] = [new AbortController(), new Changes()];
    const heads: BlockRef[] = [];
    let [running, runningMax] = [0, 0];
    const onHead = async (head: BlockRef): Promise<void> => {
      runningMax = Math.max(runningMax, ++running);
      // Two blocks more while this one is still being worked on.
      if (heads.push(head) === 1) await mine(2);
      running--;
      told.note();
    };
    const watching = chain.watchHeads(onHead, { signal: stop.signal });
    for (const step of [() => told.next(), () => mined("a"), () => world.reorg(1)]) {
      await step();
      const { hash } = await chain.head();
      await until(told, () => heads.at(-1)?.hash === hash && running === 0, "the newest head");
    }
    stop.abort();
    await watching;
    expect(runningMax).toBe(1);
    expect(new Set(heads.map(({ hash }) => hash)).size).toBe(heads.length);
    expect(heads.at(-1)?.number).toBe(heads.at(-2)?.number);
  });

  test("a watch ends in peace when aborted, before its first head too, and when the client stops", async () => {
    const heads: BlockRef[] = [];
    await chain.watchHeads((head) => void heads.push(head), ABORTED);
    expect(heads).toEqual([]);
    const stop = new AbortController();
    for (const options of [{ signal: stop.signal }, {}]) {
      const first = Promise.withResolvers<void>();
      const watching = chain.watchHeads(() => first.resolve(), options);
      await first.promise;
      if ("signal" in options) stop.abort();
      else await chain.stop();
      await watching;
    }
  });

  test("every call rejects with the signal's reason when aborted", async () => {
    const { raw } = await sign("a");
    const { address } = signer;
    await expectAborted(
      chain.head(ABORTED),
      chain.finalizedHead(confirmations(0), ABORTED),
      chain.blockAt(0n, ABORTED),
      chain.blockAt(0n, { ...ABORTED, ...AGREED }),
      count("latest", ABORTED),
      chain.balanceWei(address, ABORTED),
      chain.receipt(UNKNOWN_HASH, ABORTED),
      chain.charterInForce("latest", ABORTED),
      chain.charterInForce("latest", { ...ABORTED, ...AGREED }),
      chain.charterAt(cluster.set.epoch, "latest", ABORTED),
      recordOf("a", "latest", ABORTED),
      chain.nonceFloor(address, ABORTED),
      chain.endpointReports(address, confirmations(0), ABORTED),
      chain.suggestFees(ABORTED),
      chain.simulateDelivery(address, delivery([item("a")]), ABORTED),
      chain.emptyTransferGas(address, ABORTED),
      chain.send(raw, ABORTED),
    );
    expect(await count("pending")).toBe(await count());
  });

  test("start and stop may be repeated, and a stopped client reads and sends no more", async () => {
    const signed = await sign("a");
    for (const step of ["start", "start", "stop", "stop"] as const) await chain[step]();
    await expect(chain.head()).rejects.toMatchObject({ code: "RPC_UNREACHABLE" });
    expect(await send(signed)).toBe("unreachable");
    await mine(1);
  });
}
