import { parseEvmAddress, unwrap } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { askRpc, startAnvil } from "@quorate/dev/servers";
import { signedCharter } from "@quorate/testkit";
import { keccak256 } from "viem";
import { describe, expect, onTestFinished, test } from "vitest";
import { type PayerOptions, sendCall } from "./calls/payer.ts";
import { deployRecorder, recorderAddressOf, WELL_KNOWN_FACTORY } from "./deploy.ts";
import { recorderRuntimeBytecode } from "./recorder/recorder.generated.ts";
import { lookAtChain } from "./records/look-at-chain.ts";
import { evmCluster, useAnvilWorld } from "./testing/anvil-world.ts";
import { failure } from "./testing/scripted-chain.ts";
import { serve } from "./testing/scripted-rpc.ts";
import { hex, item, items, parts } from "./testing/test-world.ts";

const world = await useAnvilWorld();

const deploy = (request: Parameters<typeof deployRecorder>[1], payer: Partial<PayerOptions> = {}) =>
  deployRecorder({ ...world.payer(3), ...payer }, request, parts());
const call = (data: Hex, payer = 3) =>
  sendCall(world.payer(payer), { to: world.recorder.address, data }, parts());
const firstOf = (clusterId: string) => evmCluster({ trustees: 3, threshold: 2, clusterId }).set;
const countOf = (payer: number) =>
  world.rpc("eth_getTransactionCount", world.payer(payer).address, "latest");

describe("a deployment", () => {
  test("stands where its charter says, whoever pays, and is made once", async () => {
    const first = firstOf("deployed");
    const address = recorderAddressOf(first);
    const made = await deploy({ first });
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

    const before = await countOf(4);
    const again = await deploy({ first }, world.payer(4));
    expect(again).toEqual({ address, factory: WELL_KNOWN_FACTORY, made: null });
    expect(await countOf(4)).toBe(before);
    expect(recorderAddressOf(firstOf("another"))).not.toBe(address);
  });

  test("on a chain without the well-known factory makes one, which can be used again", async () => {
    await world.rpc("anvil_setCode", WELL_KNOWN_FACTORY, "0x");
    const first = firstOf("without-factory");
    const made = await deploy({ first });
    const { factory } = made;
    expect(factory).not.toBe(WELL_KNOWN_FACTORY);
    expect(made.address).toBe(recorderAddressOf(first, factory));
    expect(await world.rpc("eth_getCode", made.address, "latest")).toBe(recorderRuntimeBytecode);
    const again = await deploy({ first, factory });
    expect(again).toEqual({ ...made, made: null });
  });

  test("is refused where the factory is none", async () => {
    const first = firstOf("bad-factory");
    const nobody = unwrap(parseEvmAddress(`0x${"99".repeat(20)}`));
    for (const factory of [nobody, world.recorder.address])
      await failure(deploy({ first, factory }));
    // It takes anything, and makes nothing.
    await world.rpc("anvil_setCode", nobody, "0x00");
    await failure(
      deploy({ first, factory: nobody }),
      { code: "NO_CONTRACT" },
      "is not a CREATE2 factory",
    );
  });

  test("refuses the wrong chain before it sends anything", async () => {
    await failure(deploy({ first: firstOf("x") }, { chainId: 1 }), { code: "WRONG_CHAIN" });
  });

  test("waits for its block on a chain that does not mine at once", async () => {
    const anvil = await startAnvil({ chainId: 31_337, blockTimeSeconds: 1 });
    onTestFinished(() => anvil.stop());
    const first = firstOf("slow");
    const rpcUrls = [anvil.rpcUrl];
    const { address, made } = await deploy({ first }, { rpcUrls });
    const chain = world.connect({ rpcUrls, contractAddress: address });
    await chain.start();
    expect((await chain.receipt(made?.hash ?? "0x"))?.blockNumber).toBe(made?.blockNumber);
    await chain.stop();
  });
});

test.for([
  ["london", 30_000_000, "Shanghai"],
  ["shanghai", 900_000, "raise the gas limit"],
  ["shanghai", 30_000_000, null],
] as const)(
  "a %s chain with blocks of %i gas is tried before anything is paid",
  async ([hardfork, gas, why]) => {
    const anvil = await startAnvil({ hardfork });
    onTestFinished(() => anvil.stop());
    const url = anvil.rpcUrl;
    await askRpc(url, "anvil_setCode", [WELL_KNOWN_FACTORY, "0x"]);
    await askRpc(url, "evm_setBlockGasLimit", [hex(gas)]);
    await askRpc(url, "evm_mine", []);
    const { recorder } = await lookAtChain({ url, timeoutMs: 10_000 }, parts());
    expect(recorder.kind).toBe(why === null ? "supported" : "unsupported");
    const deploying = deploy({ first: world.cluster.set }, { rpcUrls: [url] });
    if (why === null) {
      const chain = world.connect({ rpcUrls: [url], contractAddress: (await deploying).address });
      expect(await chain.charterInForce("latest")).toMatchObject({ epoch: 1 });
      return;
    }
    await failure(deploying, { code: "WRONG_CHAIN" }, why);
    const sent = await askRpc(url, "eth_getTransactionCount", [world.payer(3).address, "pending"]);
    expect(sent?.result).toBe("0x0");
  },
);

describe("a single call", () => {
  test.each([
    ["0x6", /its nonce 5 is used.*repeat the command/],
    ["0x3", /waits behind nonce 3 .*--pay-with/],
  ])("under nonce 5 says why it waits in vain, when %s are mined", async (mined, why) => {
    const { url, count } = await serve({
      "*": ({ method, params }) => {
        const isSent = count("eth_sendRawTransaction") > 0;
        if (method === "eth_getTransactionCount")
          return isSent && params[1] !== "pending" ? mined : "0x5";
        if (method === "eth_sendRawTransaction") return keccak256(params[0]);
        return world.rpc(method, ...params);
      },
    });
    const data = world.chain.encodeDelivery(world.delivery(items("stuck", 1)));
    const dependencies = parts();
    let skippedMs = 0;
    const clock = {
      ...dependencies.clock,
      monotonicMs: () => dependencies.clock.monotonicMs() + skippedMs,
      sleep: async () => void (skippedMs += 5_000),
    };
    const payer = { ...world.payer(6), rpcUrls: [url] };
    const sending = sendCall(
      payer,
      { to: world.recorder.address, data },
      { ...dependencies, clock },
    );
    await expect(sending).rejects.toThrow(why);
  });

  test("that runs out of gas is sent again with more", async () => {
    const { url, count } = await serve({
      "*": async ({ method, params }) => {
        const result = await world.rpc(method, ...params);
        return method === "eth_estimateGas" ? hex(BigInt(result) / 4n) : result;
      },
    });
    const data = world.chain.encodeDelivery(world.delivery(items("starved", 40)));
    const payer = { ...world.payer(6), rpcUrls: [url] };
    const receipt = await sendCall(payer, { to: world.recorder.address, data }, parts());
    expect([receipt.events.length, count("eth_sendRawTransaction")]).toEqual([40, 3]);
  });

  test("delivers a batch from any account, and again without harm", async () => {
    const data = world.chain.encodeDelivery(world.delivery([item("by-hand", 7n)]));
    const first = await call(data);
    expect(first.events).toEqual([{ kind: "recorded", key: world.keyOf("by-hand"), value: 7n }]);
    const second = await call(data, 5);
    expect(second.events).toMatchObject([{ kind: "duplicate", value: 7n, same: true }]);
  });

  test("that the contract refuses costs nothing and names the reason", async () => {
    const { chain, cluster } = world;
    const before = await countOf(3);
    // No charter follows itself.
    const next = signedCharter(cluster, cluster.set, chain.domain);
    const data = chain.encodeAdvance(cluster.set, next);
    await failure(call(data), { code: "REVERTED" }, "WrongEpoch(1, 2)");
    expect(await countOf(3)).toBe(before);
  });
});
