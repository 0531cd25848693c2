import { parseEvmAddress, unwrap } from "@quorate/core";
import { freePort } from "@quorate/devkit";
import { ChainError } from "@quorate/ports";
import { describe, expect, test } from "vitest";

import { useAnvilWorld } from "../testing/anvil-world.ts";
import { readRecordedEvents } from "../recorder/read-events.ts";
import { failureAs, item, items, systemClock } from "../testing/test-world.ts";

const world = await useAnvilWorld();

const NOBODY = unwrap(parseEvmAddress(`0x${"99".repeat(20)}`));

const failure = failureAs(ChainError);

describe("a start against a real node", () => {
  test("refuses another chain and names both", async () => {
    const error = await failure(world.connect({ chainId: 1 }).start());
    expect(error).toMatchObject({ code: "WRONG_CHAIN", retryable: false });
    expect(error.message).toContain("31337");
    expect(error.message).toContain("chain 1 was expected");
  });

  test("fails for a retry where the contract is not yet", async () => {
    const error = await failure(world.connect({ contractAddress: NOBODY }).start());
    expect(error).toMatchObject({ code: "NO_CONTRACT", retryable: true });
    expect(error.message).toContain(NOBODY);
  });

  test("fails for a retry when nothing listens", async () => {
    const url = `http://127.0.0.1:${await freePort()}`;
    const error = await failure(world.connect({ rpcUrls: [url] }).start());
    expect(error).toMatchObject({ code: "RPC_UNREACHABLE", retryable: true });
    expect(error.message).toContain(new URL(url).host);
  });

  test("goes on with one of two endpoints dead, and so do reads and sends", async () => {
    const dead = `http://127.0.0.1:${await freePort()}`;
    for (const rpcUrls of [
      [dead, world.anvil.rpcUrl],
      [world.anvil.rpcUrl, dead],
    ]) {
      const chain = world.connect({ rpcUrls });
      await chain.start();
      expect((await chain.head()).number).toBeGreaterThan(0n);
      const { raw } = await world.sign([item(`two-${rpcUrls.indexOf(dead)}`, 1n)]);
      expect((await chain.send(raw)).kind).toBe("accepted");
      await chain.stop();
    }
  });

  test("ends with the signal's reason when aborted", async () => {
    const reason = new Error("lease lost");
    const starting = world.connect().start({ signal: AbortSignal.abort(reason) });
    await expect(starting).rejects.toBe(reason);
  });
});

describe("sending to a real node", () => {
  test("the same bytes again are already known while they wait, and harmless once mined", async () => {
    await world.rpc("evm_setAutomine", false);
    try {
      const { hash, raw } = await world.sign([item("again", 1n)]);
      expect((await world.chain.send(raw)).kind).toBe("accepted");
      expect((await world.chain.send(raw)).kind).toBe("already-known");
      expect(await world.chain.receipt(hash)).toBeNull();
      await world.rpc("anvil_mine", "0x1");
      expect((await world.chain.receipt(hash))?.status).toBe("success");
      expect((await world.chain.send(raw)).kind).toBe("nonce-too-low");
    } finally {
      await world.rpc("evm_setAutomine", true);
    }
  });

  test("without the money it is insufficient-funds, with too low a fee fee-too-low, with too little gas gas-too-low", async () => {
    const transaction = {
      chainId: world.chain.chainId,
      nonce: await world.chain.transactionCount(world.submitter.address, "pending"),
      to: world.recorder.address,
      data: world.chain.encodeDelivery(world.delivery([item("poor", 1n)])),
      valueWei: 0n,
      gasLimit: 200_000n,
      fees: await world.chain.suggestFees(),
    };
    const kindOf = async (change: Partial<typeof transaction>): Promise<string> => {
      const { raw } = await world.submitter.sign({ ...transaction, ...change });
      return (await world.chain.send(raw)).kind;
    };
    expect(await kindOf({ valueWei: 10n ** 30n })).toBe("insufficient-funds");
    expect(await kindOf({ fees: { maxFeePerGasWei: 1n, maxPriorityFeePerGasWei: 1n } })).toBe(
      "fee-too-low",
    );
    expect(await kindOf({ gasLimit: 100n })).toBe("gas-too-low");
  });

  test("with nobody there it is unreachable, and does not reject", async () => {
    const chain = world.connect({ rpcUrls: [`http://127.0.0.1:${await freePort()}`] });
    const { raw } = await world.sign([item("lost", 1n)]);
    expect((await chain.send(raw)).kind).toBe("unreachable");
  });
});

describe("reading from a real node", () => {
  test("a receipt is gone after a return to an older state", async () => {
    const snapshot = await world.rpc("evm_snapshot");
    const { hash, raw } = await world.sign([item("reverted", 1n)]);
    await world.chain.send(raw);
    await world.mined(hash);
    await world.rpc("evm_revert", snapshot);
    expect(await world.chain.receipt(hash)).toBeNull();
  });

  test("before the contract there was neither record nor charter", async () => {
    const { chain, cluster, recorder } = world;
    const before = (recorder.made?.blockNumber ?? 0n) - 1n;
    const { epoch, fingerprint } = cluster.set;
    await world.record([item("at-height", 3n)]);
    expect(await world.recordOf("at-height", before)).toBeNull();
    expect(await chain.charterInForce(before)).toBeNull();
    expect(await chain.charterAt(epoch, before)).toBeNull();
    expect(await chain.charterAt(epoch, before + 1n)).toBe(fingerprint);
  });

  test("safe and finalized are the blocks that the node calls so", async () => {
    const { chain } = world;
    await world.rpc("anvil_mine", "0x80");
    const top = (await chain.head()).number;
    expect((await chain.finalizedHead({ kind: "safe" }))?.number).toBe(top - 32n);
    expect((await chain.finalizedHead({ kind: "finalized" }))?.number).toBe(top - 64n);
  });

  test("a simulation with too few signatures is refused by name", async () => {
    const { chain, submitter } = world;
    const batch = world.delivery([item("simulated", 1n)], [0, 1]);
    const error = await failure(chain.simulateDelivery(submitter.address, batch));
    expect(error).toMatchObject({ code: "REVERTED", retryable: false });
    expect(error.message).toContain("TooFewSignatures(2, 3)");
  });

  test("gas that was simulated against taken keys still suffices after a reorg freed them", async () => {
    const batch = items("freed", 50);
    const snapshot = await world.rpc("evm_snapshot");
    await world.record(batch);
    const { gasLimit } = await world.chain.simulateDelivery(
      world.submitter.address,
      world.delivery(batch),
    );
    await world.rpc("evm_revert", snapshot);
    const { hash, raw } = await world.sign(batch, { gasLimit });
    await world.chain.send(raw);
    const receipt = await world.mined(hash);
    expect(receipt.status).toBe("success");
    expect(receipt.events).toHaveLength(50);
  });

  test("fees outbid the base fee", async () => {
    // The next base fee is at least seven eighths of this one.
    const { baseFeePerGasWei } = await world.chain.head();
    const fees = await world.chain.suggestFees();
    expect(fees.maxPriorityFeePerGasWei).toBeGreaterThanOrEqual(1_000_000_000n);
    expect(fees.maxFeePerGasWei - fees.maxPriorityFeePerGasWei).toBeGreaterThanOrEqual(
      (2n * baseFeePerGasWei * 7n) / 8n,
    );
  });

  test("a node that stops answering is given up in time, and read again once it is back", async () => {
    const chain = world.connect({ timeoutMs: 500, unhealthyMs: 0 });
    await chain.head();
    await world.anvil.pause();
    try {
      const error = await failure(chain.head());
      expect(error).toMatchObject({ code: "RPC_UNREACHABLE", retryable: true });
      expect(error.message).toContain("no answer within 500 ms");
    } finally {
      await world.anvil.resume();
    }
    expect((await world.connect().head()).number).toBeGreaterThan(0n);
  });
});

test("the events of a range are each record once, in order", async () => {
  const fromBlock = (await world.chain.head()).number + 1n;
  const one = await world.record([item("event-0", 0n), item("event-1", 1n)]);
  const two = await world.record([item("event-1", 7n), item("event-2", 2n)]);
  const where = { rpcUrl: world.anvil.rpcUrl, contractAddress: world.recorder.address };
  const range = { ...where, fromBlock, toBlock: two.blockNumber };
  expect(await readRecordedEvents(range, { clock: systemClock })).toEqual(
    [one, one, two].map(({ hash }, i) => ({
      key: world.keyOf(`event-${i}`),
      value: BigInt(i),
      txHash: hash,
    })),
  );
});
