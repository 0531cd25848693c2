import { SimClock } from "@quorate/testkit";
import { getContractAddress } from "viem";
import { expect, test } from "vitest";
import { useAnvilWorld } from "../../../../evm/src/testing/anvil-world.ts";
import { LogEndpoint } from "./log-endpoint.ts";

const world = await useAnvilWorld();
const topic = `0x${"7".padStart(64, "0")}`;
/** A constructor that emits one log with the topic 7, and then 60,000 empty ones for 25 million gas. */
const FLOOD = "0x60075f5fa161ea605b5f5fa0600190038060085760015ff3";

test("a receipt that its sender has padded to over 20 MB is read", async () => {
  const from = world.anvil.accounts[7].address;
  const address = getContractAddress({ from, nonce: 0n }).toLowerCase();
  const chain = { url: world.anvil.rpcUrl, chainId: world.anvil.chainId, timeoutMs: 60_000 };
  const events = { address, topic, finality: { kind: "finalized" }, rangeBlocksMax: 10 };
  const endpoint = new LogEndpoint({ ...chain, ...events }, { clock: new SimClock() });
  const hash = await world.rpc("eth_sendTransaction", { from, data: FLOOD, gas: "0x1900000" });

  await expect
    .poll(() => endpoint.receipt(hash, {}), { timeout: 90_000 })
    .toMatchObject({ transactionHash: hash, logs: [{ address, topics: [topic] }] });
}, 180_000);
