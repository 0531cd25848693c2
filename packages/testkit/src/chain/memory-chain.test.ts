import { changeThreshold, unwrap } from "@quorate/core";
import { beforeEach, expect, test } from "vitest";
import { addressOf, testCluster, txIdOf, valueOf } from "../builders.ts";
import { SimClock } from "../clocks.ts";
import { deliveryOf } from "../sign-documents.ts";
import { type ChainFault, MemoryChain } from "./memory-chain.ts";
import { memoryChainSigner } from "./memory-chain-raw.ts";

// What tests can make this chain do, beyond the port's contract.

const cluster = testCluster({ trustees: 3, threshold: 2 });
const address = addressOf("aa");
const [A, B] = [txIdOf("a"), txIdOf("b")];
let chain: MemoryChain;
let fault: ChainFault | null;
/** Nonce 0, which records A and B for at most 3 gwei a gas. */
let raw: Uint8Array;
let hash: `0x${string}`;

beforeEach(async () => {
  fault = null;
  const options = { cluster, fault: () => fault, finalizedDepth: 2 };
  chain = new MemoryChain(options, { clock: new SimClock() });
  chain.fund(address, 10n ** 18n);
  const items = [A, B].map((txId) => ({ txId, value: valueOf(1) }));
  const data = chain.encodeDelivery(deliveryOf(cluster, items, chain.domain));
  const call = { chainId: chain.chainId, to: chain.contractAddress, data, valueWei: 0n };
  const terms = { nonce: 0n, gasLimit: 100_000n, fees: await chain.suggestFees() };
  ({ raw, hash } = await memoryChainSigner(address).sign({ ...call, ...terms }));
});

const send = async () => (await chain.send(raw)).kind;
/** Mines a block. @returns the block that holds the transaction by then */
async function mined(): Promise<bigint | undefined> {
  chain.mine();
  return (await chain.receipt(hash))?.blockNumber;
}

test("a reorg forgets its transactions, or puts them back into the pool", async () => {
  expect([await send(), await send(), await mined()]).toEqual(["accepted", "already-known", 1n]);
  chain.reorg(1, { toPool: true });
  expect(await mined()).toBe(2n);
  chain.reorg(1);
  expect(chain.poolSize).toBe(0);
});

test.each([
  [{ fail: true }, "unreachable", 0, 0],
  [{ drop: true }, "accepted", 1, 0],
  [{ loseReply: true }, "unreachable", 1, 1],
])("a send with the fault %o is answered %s", async (given, kind, sent, pooled) => {
  fault = given;
  expect(await send()).toBe(kind);
  expect([chain.sent, chain.poolSize]).toEqual([Array(sent).fill(hash), pooled]);
});

test("finality lags behind the head, and is nowhere on a short chain", async () => {
  expect(await chain.finalizedHead({ kind: "finalized" })).toBeNull();
  chain.mine(3);
  expect((await chain.finalizedHead({ kind: "finalized" }))?.number).toBe(1n);
});

test("somebody else's transaction takes the account's nonce", async () => {
  await send();
  chain.takeNonce(address);
  expect([await mined(), await chain.transactionCount(address, "latest")]).toEqual([undefined, 1n]);
});

test("what offers less than the base fee waits in the pool until the base fee falls", async () => {
  chain.setBaseFee(3_000_000_001n);
  expect([await send(), await mined(), chain.poolSize]).toEqual(["accepted", undefined, 1]);
  chain.setBaseFee(3_000_000_000n);
  expect([await mined(), (await chain.head()).baseFeePerGasWei]).toEqual([2n, 3_000_000_000n]);
  expect((await chain.suggestFees()).maxFeePerGasWei).toBe(7_000_000_000n);
});

test.each([
  [{ costCapWei: 1n }, "cost-capped", 1n],
  [{ transferGas: 100_001n }, "gas-too-low", 1n],
  [{ blockGasLimit: 99_999n }, "gas-too-high", 1n],
  [{ leastTipWei: 25_000_000_000n }, "tip-too-low", 25n],
])("under %o a send is %s, and only a refused tip raises the next", async (terms, kind, gwei) => {
  const before = { ...chain.terms };
  Object.assign(chain.terms, terms);
  expect(await send()).toBe(kind);
  Object.assign(chain.terms, before);
  expect((await chain.suggestFees()).maxPriorityFeePerGasWei).toBe(gwei * 1_000_000_000n);
  expect(await send()).toBe("accepted");
});

test("the state of old blocks may be gone, and that of new ones is there", async () => {
  chain.terms.stateBlocks = 2;
  chain.mine(3);
  expect(await chain.transactionCount(address, 1n)).toBe(0n);
  for (const read of [chain.transactionCount(address, 0n), chain.recordsOf([A], 0n)])
    await expect(read).rejects.toMatchObject({ code: "STATE_PRUNED", retryable: false });
});

test("a pool that was dropped takes the same bytes again", async () => {
  await send();
  expect([chain.dropPool(), chain.poolSize, await chain.nonceFloor(address)]).toEqual([1, 0, 0n]);
  expect([await mined(), await send(), await mined()]).toEqual([undefined, "accepted", 2n]);
});

test("disagreement fails only the reads that ask for agreement, and a report tells what fails", async () => {
  fault = { disagree: true };
  expect(await chain.blockAt(0n)).toMatchObject({ number: 0n });
  const agreed = chain.blockAt(0n, { agreed: true });
  await expect(agreed).rejects.toMatchObject({ code: "RPC_DISAGREE", retryable: true });
  fault = { fail: true };
  const report = { problem: "read failed: by order", head: null, countLatest: null };
  expect(await chain.endpointReports(address, { kind: "finalized" })).toMatchObject([report]);
});

test("a planted record and a charter put in force count like any other, and go with their block", async () => {
  const next = unwrap(changeThreshold(cluster.set, { threshold: 3, validUntilSeconds: 0 }));
  const inForce = async () => (await chain.charterInForce("latest"))?.fingerprint;
  chain.plant(A, valueOf(9));
  chain.putInForce(next);
  expect([await inForce(), await send(), await mined()]).toEqual([
    next.fingerprint,
    "accepted",
    3n,
  ]);
  expect(await chain.recordedEvents(0n, 9n)).toMatchObject([
    { value: 9n, blockNumber: 1n },
    { value: 1n, blockNumber: 3n, txHash: hash },
  ]);
  chain.reorg(3);
  expect(await chain.recordedEvents(0n, 9n)).toEqual([]);
  expect(await chain.recordsOf([A], "latest")).toEqual([null]);
  expect(await inForce()).toBe(cluster.set.fingerprint);
});
