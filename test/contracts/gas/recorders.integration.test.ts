import { createEvmChain, createLocalSigner } from "@quorate/evm";
import { txIdOf } from "@quorate/testkit";
import { keccak256, toHex } from "viem";
import { describe, expect, onTestFinished, test } from "vitest";
import { OWNER } from "../../e2e/matrix/chain/bridge.ts";
import { expectPublished } from "./page.ts";
import { openRecorder } from "./recorder-stage.ts";
import { CHAIN_ID, FORKS, type Fork, VmChain } from "./vm-chain.ts";

const KINDS = {
  "64-bit": { valueBits: 64, valueOf: (index: number) => BigInt(index + 1) },
  "256-bit, an amount": { valueBits: 256, valueOf: (index) => BigInt(index + 1) * 10n ** 18n },
  "256-bit, a hash": { valueBits: 256, valueOf: (index) => BigInt(keccak256(toHex(index))) },
} as const;
const FEES = { maxFeePerGasWei: 10n, maxPriorityFeePerGasWei: 1n };

/** A recorder of 4 of 5 trustees, and the client with which the submitter and a node deliver to it. */
async function setUp(fork: Fork, kind: keyof typeof KINDS) {
  const { valueBits, valueOf } = KINDS[kind];
  const vm = await VmChain.open(fork, [OWNER.address]);
  const recorder = await openRecorder(vm, { trustees: 5, threshold: 4, valueBits });
  const { settings, dependencies } = vm.access;
  const place = { contractAddress: recorder.address, clusterId: recorder.clusterId };
  const chain = createEvmChain({ ...settings, ...place }, dependencies);
  onTestFinished(() => chain.stop());
  const signer = createLocalSigner(OWNER);
  let ids = 0;
  const batchOf = (length: number) =>
    recorder.deliveryOf(
      Array.from({ length }, (_, index) => ({ txId: txIdOf(`${ids++}`), value: valueOf(index) })),
    );
  const deliver = async (delivery: ReturnType<typeof batchOf>) => {
    const { gasLimit } = await chain.simulateDelivery(signer.address, delivery);
    const nonce = await chain.nonceFloor(signer.address);
    const call = { to: recorder.address, data: chain.encodeDelivery(delivery), valueWei: 0n };
    const signed = await signer.sign({ ...call, chainId: CHAIN_ID, nonce, gasLimit, fees: FEES });
    await chain.send(signed.raw);
    return await chain.receipt(signed.hash, { agreed: true });
  };
  return { vm, recorder, batchOf, deliver };
}

describe.each(FORKS)("at %s", (fork) => {
  const tags = ["slow"];
  test.for(Object.keys(KINDS))("a result costs what is published: %s", { tags }, async (kind) => {
    const { vm, recorder, batchOf } = await setUp(fork, kind);
    const figures = [];
    for (const size of [1, 20, 200]) {
      const { gasUsed } = await vm.transact(recorder.callOf(batchOf(size)));
      figures.push(gasUsed / BigInt(size));
    }
    expectPublished([kind, fork], [...figures, recorder.deploymentGas]);
  });
});

describe("after Amsterdam", () => {
  test("a single result and a full batch get enough gas", async () => {
    const { vm, batchOf, deliver } = await setUp("Amsterdam", "64-bit");
    for (const size of [1, 200])
      expect(await deliver(batchOf(size))).toMatchObject({ status: "success" });
    expect(vm.sent.at(-1)?.gasUsed).toBeGreaterThan(2n ** 24n);
  });

  test("a full batch of hashes is too large for a block, and half of it is sent", async () => {
    const { batchOf, deliver } = await setUp("Amsterdam", "256-bit, a hash");
    await expect(deliver(batchOf(200))).rejects.toMatchObject({ code: "BATCH_TOO_LARGE" });
    expect(await deliver(batchOf(100))).toMatchObject({ status: "success" });
  });

  test("a large batch that ran out of gas gets more, although its receipt shows less", async () => {
    const { vm, batchOf, deliver } = await setUp("Amsterdam", "64-bit");
    const batch = batchOf(200);
    vm.estimate = async () => 17_000_000n;
    expect(await deliver(batch)).toMatchObject({ status: "reverted", gasUsed: 2n ** 24n });
    // The corrected limit no longer fits a block, so the sender halves the batch.
    await expect(deliver(batch)).rejects.toMatchObject({ code: "BATCH_TOO_LARGE" });
  });
});
