import type { Chain } from "@quorate/core/ports";
import { freePort } from "@quorate/dev/servers";
import { txIdOf } from "@quorate/testkit";
import { describe, expect, onTestFinished, test } from "vitest";
import { useAnvilWorld } from "../testing/anvil-world.ts";
import {
  AGREED,
  DISAGREE,
  failure,
  LATEST,
  recordsAnswer,
  UNREACHABLE,
} from "../testing/scripted-chain.ts";
import { type Script, serve } from "../testing/scripted-rpc.ts";
import { hex, item, items, parts } from "../testing/test-world.ts";
import { readRecordedEvents } from "./read-events.ts";

const world = await useAnvilWorld();

const { chain, submitter } = world;

describe("a dead endpoint", () => {
  const deadUrl = async () => `http://127.0.0.1:${await freePort()}`;

  test("alone fails a start for a retry, and a send to it does not reject", async () => {
    const url = await deadUrl();
    const alone = world.connect({ rpcUrls: [url] });
    await failure(alone.start(), UNREACHABLE, new URL(url).host);
    expect((await alone.send((await world.sign([item("lost", 1n)])).raw)).kind).toBe("unreachable");
  });

  test.each([0, 1])("at place %i of two stops neither start, reads nor sends", async (place) => {
    const two = world.connect({
      rpcUrls: [world.anvil.rpcUrl].toSpliced(place, 0, await deadUrl()),
    });
    await two.start();
    expect((await two.head()).number).toBeGreaterThan(0n);
    const { raw } = await world.sign([item(`two-${place}`, 1n)]);
    expect((await two.send(raw)).kind).toBe("accepted");
    await two.stop();
  });
});

describe("a node and a proxy before it that lies", () => {
  const proxy = async (script: Script = {}) =>
    (await serve(script, { "*": ({ method, params }) => world.rpc(method, ...params) })).url;

  test("nothing that decides is believed, and with a second honest endpoint the truth is", async () => {
    const { txId, value } = item("lied-about", 5n);
    const { hash, blockNumber } = await world.record([{ txId, value }]);
    const honest = Object(await world.rpc("eth_getTransactionReceipt", hash));
    const receipt = (of: Chain) => of.receipt(hash, AGREED);
    const count = (of: Chain) => of.transactionCount(submitter.address, blockNumber, AGREED);
    const records = (of: Chain) => of.recordsOf([txId], blockNumber, AGREED);
    expect(await receipt(chain)).toMatchObject({ status: "success", blockNumber });
    expect(await records(chain)).toEqual([{ value, blockNumber }]);
    for (const [lie, read] of [
      [{ eth_getTransactionReceipt: { ...honest, status: "0x0" } }, receipt],
      [{ eth_getTransactionReceipt: null }, receipt],
      [{ eth_getTransactionCount: "0x99" }, count],
      [{ eth_call: recordsAnswer(null) }, records],
    ] as const) {
      const liar = await proxy(lie);
      const two = world.connect({ rpcUrls: [world.anvil.rpcUrl, liar] });
      await failure(read(two), DISAGREE);
      const three = world.connect({ rpcUrls: [liar, world.anvil.rpcUrl, await proxy()] });
      expect(await read(three)).toEqual(await read(chain));
      await Promise.all([two.stop(), three.stop()]);
    }
  });

  test("the final block is the lagging one's", async () => {
    const end = (await chain.head()).number - 3n;
    const lagging = await proxy({
      eth_getBlockByNumber: ({ method, params: [at] }) => {
        if (at === "latest") return world.rpc(method, hex(end), false);
        return BigInt(String(at)) > end ? null : undefined;
      },
    });
    const two = world.connect({ rpcUrls: [world.anvil.rpcUrl, lagging] });
    expect((await two.finalizedHead(LATEST, AGREED))?.number).toBe(end);
    await two.stop();
  });
});

describe("a real node", () => {
  test("suggests fees that outbid the base fee", async () => {
    // The next base fee is at least seven eighths of this one.
    const { baseFeePerGasWei: base } = await chain.head();
    const { maxFeePerGasWei: most, maxPriorityFeePerGasWei: tip } = await chain.suggestFees();
    expect(tip).toBeGreaterThanOrEqual(1_000_000_000n);
    expect(most - tip).toBeGreaterThanOrEqual((2n * base * 7n) / 8n);
  });

  test("calls waiting bytes already known, and too low a fee fee-too-low", async () => {
    const fees = { maxFeePerGasWei: 1n, maxPriorityFeePerGasWei: 1n };
    const cheap = await world.sign([item("cheap", 1n)], { fees });
    expect((await chain.send(cheap.raw)).kind).toBe("fee-too-low");
    await world.rpc("evm_setAutomine", false);
    onTestFinished(async () => void (await world.rpc("evm_setAutomine", true)));
    const { raw } = await world.sign([item("again", 1n)]);
    expect((await chain.send(raw)).kind).toBe("accepted");
    expect((await chain.send(raw)).kind).toBe("already-known");
    await world.rpc("anvil_mine", "0x1");
  });

  test("has neither record nor charter before the contract", async () => {
    const before = (world.recorder.made?.blockNumber ?? 0n) - 1n;
    const { epoch, fingerprint } = world.cluster.set;
    await world.record([item("at-height", 3n)]);
    expect(await chain.recordsOf([txIdOf("at-height")], before)).toEqual([null]);
    expect(await chain.charterInForce(before)).toBeNull();
    expect(await chain.charterAt(epoch, before)).toBeNull();
    expect(await chain.charterAt(epoch, before + 1n)).toBe(fingerprint);
  });

  test("names the safe and the finalized block itself", async () => {
    await world.rpc("anvil_mine", "0x80");
    const top = (await chain.head()).number;
    expect((await chain.finalizedHead({ kind: "safe" }))?.number).toBe(top - 32n);
    expect((await chain.finalizedHead({ kind: "finalized" }))?.number).toBe(top - 64n);
  });

  test("refuses a simulation with too few signatures by name", async () => {
    const batch = world.delivery([item("simulated", 1n)], [0, 1]);
    const simulated = chain.simulateDelivery(submitter.address, batch);
    await failure(simulated, { code: "REVERTED", retryable: false }, "TooFewSignatures(2, 3)");
  });

  test("forgets a receipt after a return to an older state, and gas simulated before still suffices", async () => {
    const batch = items("freed", 50);
    const snapshot = await world.rpc("evm_snapshot");
    const { hash } = await world.record(batch);
    const { gasLimit } = await chain.simulateDelivery(submitter.address, world.delivery(batch));
    await world.rpc("evm_revert", snapshot);
    expect(await chain.receipt(hash)).toBeNull();
    const receipt = await world.record(batch, { gasLimit });
    expect([receipt.status, receipt.events.length]).toEqual(["success", 50]);
  });

  test("that stops answering is given up in time, and read again once it is back", async () => {
    const hasty = world.connect({ timeoutMs: 500, unhealthyMs: 0 });
    await hasty.head();
    await world.anvil.pause();
    await failure(hasty.head(), UNREACHABLE, "no answer within 500 ms").finally(world.anvil.resume);
    expect((await chain.head()).number).toBeGreaterThan(0n);
  });
});

test("the events of a range are each record once, in order", async () => {
  const fromBlock = (await world.chain.head()).number + 1n;
  const one = await world.record([item("event-0", 0n), item("event-1", 1n)]);
  const two = await world.record([item("event-1", 7n), item("event-2", 2n)]);
  const where = { rpcUrl: world.anvil.rpcUrl, contractAddress: world.recorder.address };
  const range = { ...where, fromBlock, toBlock: two.blockNumber };
  expect(await readRecordedEvents(range, parts())).toEqual(
    [one, one, two].map(({ hash }, i) => ({
      key: world.keyOf(`event-${i}`),
      value: BigInt(i),
      txHash: hash,
    })),
  );
});
