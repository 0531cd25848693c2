import { parseEvmAddress, unwrap } from "@quorate/core";
import { startAnvil } from "@quorate/devkit";
import { ChainError } from "@quorate/ports";
import { signedCharter } from "@quorate/testkit";
import { describe, expect, test } from "vitest";

import { evmCluster, useAnvilWorld } from "./testing/anvil-world.ts";
import { deployRecorder, recorderAddressOf, WELL_KNOWN_FACTORY } from "./deploy.ts";
import { type PayerOptions, sendCall } from "./payer.ts";
import { recorderRuntimeBytecode } from "./recorder/recorder.generated.ts";
import { createListLogger, item, systemClock } from "./testing/test-world.ts";

const dependencies = { clock: systemClock, logger: createListLogger() };

const world = await useAnvilWorld();

/** One of Anvil's rich accounts, which every Anvil has. */
function payer(changes: Partial<PayerOptions> = {}, index = 3): PayerOptions {
  const { accounts, chainId, rpcUrl } = world.anvil;
  const account = accounts[index];
  if (account === undefined) throw new Error(`anvil has no account ${index}`);
  return { rpcUrls: [rpcUrl], chainId, privateKey: account.privateKey, ...changes };
}

const firstOf = (clusterId: string) => evmCluster({ trustees: 3, threshold: 2, clusterId }).set;
const countOf = (address: string) => world.rpc("eth_getTransactionCount", address, "latest");

describe("a deployment", () => {
  test("stands where its charter says, whoever pays, and is made once", async () => {
    const first = firstOf("deployed");
    const address = recorderAddressOf(first);
    const made = await deployRecorder(payer(), { first }, dependencies);
    expect(made).toMatchObject({ address, factory: WELL_KNOWN_FACTORY });
    expect(await world.rpc("eth_getCode", address, "latest")).toBe(recorderRuntimeBytecode);
    const chain = world.connect({ contractAddress: address });
    const { blockNumber = 0n, hash = "0x" } = made.made ?? {};
    expect((await chain.receipt(hash))?.blockNumber).toBe(blockNumber);
    expect(await chain.charterInForce("latest")).toMatchObject({
      epoch: 1,
      fingerprint: first.fingerprint,
      sinceSeconds: Number((await chain.blockAt(blockNumber))?.timestampSeconds),
    });

    const account = world.anvil.accounts[4]?.address ?? "";
    const before = await countOf(account);
    const again = await deployRecorder(payer({}, 4), { first }, dependencies);
    expect(again).toEqual({ address, factory: WELL_KNOWN_FACTORY, made: null });
    expect(await countOf(account)).toBe(before);
    expect(recorderAddressOf(firstOf("another"))).not.toBe(address);
  });

  test("on a chain without the well-known factory makes one, which can be used again", async () => {
    await world.rpc("anvil_setCode", WELL_KNOWN_FACTORY, "0x");
    const first = firstOf("without-factory");
    const made = await deployRecorder(payer(), { first }, dependencies);
    const { factory } = made;
    expect(factory).not.toBe(WELL_KNOWN_FACTORY);
    expect(made.address).toBe(recorderAddressOf(first, factory));
    expect(await world.rpc("eth_getCode", made.address, "latest")).toBe(recorderRuntimeBytecode);
    const again = await deployRecorder(payer(), { first, factory }, dependencies);
    expect(again).toEqual({ ...made, made: null });
  });

  test("is refused where the factory is none", async () => {
    const first = firstOf("bad-factory");
    const nobody = unwrap(parseEvmAddress(`0x${"99".repeat(20)}`));
    for (const factory of [nobody, world.recorder.address]) {
      const deploying = deployRecorder(payer(), { first, factory }, dependencies);
      await expect(deploying).rejects.toThrow(ChainError);
    }
    // It takes anything, and makes nothing.
    await world.rpc("anvil_setCode", nobody, "0x00");
    await expect(
      deployRecorder(payer(), { first, factory: nobody }, dependencies),
    ).rejects.toMatchObject({
      code: "NO_CONTRACT",
      message: expect.stringContaining("no CREATE2 factory"),
    });
  });

  test("refuses the wrong chain before it sends anything", async () => {
    const deploying = deployRecorder(payer({ chainId: 1 }), { first: firstOf("x") }, dependencies);
    await expect(deploying).rejects.toMatchObject({ code: "WRONG_CHAIN" });
  });

  test("waits for its block on a chain that does not mine at once", async () => {
    const anvil = await startAnvil({ chainId: 31_337, blockTimeSeconds: 1 });
    try {
      const first = firstOf("slow");
      const rpcUrls = [anvil.rpcUrl];
      const { address, made } = await deployRecorder(payer({ rpcUrls }), { first }, dependencies);
      const chain = world.connect({ rpcUrls, contractAddress: address });
      await chain.start();
      expect((await chain.receipt(made?.hash ?? "0x"))?.blockNumber).toBe(made?.blockNumber);
      await chain.stop();
    } finally {
      await anvil.stop();
    }
  });
});

describe("a single call", () => {
  test("delivers a batch from any account, and again without harm", async () => {
    const { chain, recorder } = world;
    const data = chain.encodeDelivery(world.delivery([item("by-hand", 7n)]));
    const call = { to: recorder.address, data };
    const first = await sendCall(payer(), call, dependencies);
    expect(first.events).toEqual([{ kind: "recorded", key: world.keyOf("by-hand"), value: 7n }]);
    const second = await sendCall(payer({}, 5), call, dependencies);
    expect(second.events).toMatchObject([{ kind: "duplicate", value: 7n, same: true }]);
  });

  test("that the contract refuses costs nothing and names the reason", async () => {
    const { chain, cluster, recorder } = world;
    const account = world.anvil.accounts[3]?.address ?? "";
    const before = await countOf(account);
    // No charter follows itself.
    const next = signedCharter(cluster, cluster.set, chain.domain);
    const data = chain.encodeAdvance(cluster.set, next);
    await expect(
      sendCall(payer(), { to: recorder.address, data }, dependencies),
    ).rejects.toMatchObject({
      code: "REVERTED",
      message: expect.stringContaining("WrongEpoch(1, 2)"),
    });
    expect(await countOf(account)).toBe(before);
  });
});
