import { LIMITS, recordKeyOf } from "@quorate/core";
import { startAnvil } from "@quorate/dev/servers";
import { deliveryOf } from "@quorate/testkit";
import { createPublicClient, http, keccak256, toHex } from "viem";
import { expect, onTestFinished, test } from "vitest";
import { sendCall } from "../calls/payer.ts";
import { deployRecorder } from "../deploy.ts";
import { lookAtChain } from "../records/look-at-chain.ts";
import { evmCluster, useAnvilWorld } from "../testing/anvil-world.ts";
import { revertOf } from "../testing/recorder-stage.ts";
import { parts } from "../testing/test-world.ts";
import { encodeDelivery } from "./recorder-codec.ts";
import { recorder256Abi as abi } from "./recorder256.generated.ts";

// Signatures, charters and anchors are tested for both recorders in recorder.integration.test.ts.

const world = await useAnvilWorld();
const itemsOf = (values) => values.map((value, i) => ({ txId: `tx-${i}`, value }));
const HASHES = Array.from({ length: LIMITS.chainBatchMax }, (_, i) => BigInt(keccak256(toHex(i))));

async function deploy(clusterId, valueBits = 256, url = world.anvil.rpcUrl) {
  const cluster = evmCluster({ trustees: 5, threshold: 4, clusterId, valueBits });
  const payer = { ...world.payer(3), rpcUrls: [url] };
  const { address } = await deployRecorder(payer, { first: cluster.set }, parts());
  const chain = world.connect({ rpcUrls: [url], contractAddress: address, clusterId });
  const delivery = (values) => deliveryOf(cluster, itemsOf(values), chain.domain);
  const record = (values) => world.transact(encodeDelivery(delivery(values)), { to: address });
  return { address, payer, chain, delivery, record };
}

test("each value is kept whole, and a second one changes nothing", async () => {
  const { address, chain, record } = await deploy("edges");
  const values = [
    0n,
    2n ** 64n - 1n,
    2n ** 64n,
    2n ** 176n - 1n,
    2n ** 176n,
    2n ** 255n,
    2n ** 256n - 1n,
  ];
  const { events, blockNumber } = await record(values);
  expect(events).toMatchObject(values.map((value) => ({ kind: "recorded", value })));
  for (const others of [values.toReversed(), values.map(() => HASHES[0])])
    expect((await record(others)).events).toMatchObject(
      values.map((value, i) => ({ kind: "duplicate", value, same: value === others[i] })),
    );

  const txIds = [...itemsOf(values).map(({ txId }) => txId), "none"];
  expect(await chain.recordsOf(txIds, "latest")).toEqual([
    ...values.map((value) => ({ value, blockNumber })),
    null,
  ]);
  const client = createPublicClient({ transport: http(world.anvil.rpcUrl) });
  const recordOf = (txId) =>
    client.readContract({
      address,
      abi,
      functionName: "recordOf",
      args: [recordKeyOf("edges", txId)],
    });
  expect(await recordOf("tx-6")).toEqual([values[6], blockNumber, true]);
  expect(await recordOf("none")).toEqual([0n, 0n, false]);
});

test.for([7n, HASHES[0]])("the signatures on %s cover its highest bit", async (value) => {
  const { address: to, delivery } = await deploy("signed");
  const { charter, certificate } = delivery([value]);
  const batch = { ...certificate.batch, items: itemsOf([value ^ (1n << 255n)]) };
  const data = encodeDelivery({ charter, certificate: { ...certificate, batch } });
  expect(await revertOf(world, { to, data })).toBe("UnknownSigner(0)");
});

test("in a full batch a small value costs at most 3 % more, and a hash at most 50,000 gas", async ({
  annotate,
}) => {
  const gasOf = async (name, valueBits, values) => {
    const { events, gasUsed } = await (await deploy(name, valueBits)).record(values);
    expect(events).toMatchObject(values.map((value) => ({ kind: "recorded", value })));
    const gas = Math.round(Number(gasUsed) / values.length);
    await annotate(`${name}, ${valueBits} bits: ${gas} gas`);
    return gas;
  };
  const small = HASHES.map((_, i) => BigInt(i + 1));
  const wei = small.map((ether) => ether * 10n ** 18n);
  const bound = 1.03 * (await gasOf("small", 64, small));
  expect(await gasOf("small", 256, small)).toBeLessThanOrEqual(bound);
  expect(await gasOf("wei", 256, wei)).toBeLessThanOrEqual(bound);
  expect(await gasOf("hash", 256, HASHES)).toBeLessThanOrEqual(50_000);
});

test("the gas limit of delivered hashes would pay for them again after a reorg", async () => {
  const { chain, delivery, record } = await deploy("reorg");
  const values = HASHES.slice(0, 50);
  const { gasUsed } = await record(values);
  const { gasLimit } = await chain.simulateDelivery(world.submitter.address, delivery(values));
  expect(gasLimit).toBeGreaterThan(gasUsed);
});

test("it deploys and records on a London chain", async () => {
  const anvil = await startAnvil({ hardfork: "london" });
  onTestFinished(() => anvil.stop());
  const look = await lookAtChain({ url: anvil.rpcUrl, timeoutMs: 10_000, valueBits: 256 }, parts());
  expect(look.recorder).toEqual({ kind: "supported" });
  const { address, payer, chain, delivery } = await deploy("london", 256, anvil.rpcUrl);
  await sendCall(payer, { to: address, data: encodeDelivery(delivery([HASHES[0]])) }, parts());
  expect(await chain.recordsOf(["tx-0"], "latest")).toMatchObject([{ value: HASHES[0] }]);
});

test("only three functions write, and none takes ether", () => {
  const writing = abi.filter(({ stateMutability = "view" }) => stateMutability !== "view");
  expect(writing.map(({ name, type }) => name ?? type)).toEqual([
    "constructor",
    "advance",
    "anchor",
    "record",
  ]);
  expect(writing.filter(({ stateMutability }) => stateMutability === "payable")).toEqual([]);
});
