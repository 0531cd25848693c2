import { pad, toEventSelector, toHex } from "viem";
import { expect, test } from "vitest";
import { AgreedChain } from "../../../../evm/src/calls/agreed-chain.ts";
import { NATIVE_ASSET } from "../guard/guard-calls.ts";
import { serve } from "../../../../evm/src/testing/scripted-rpc.ts";
import { parts } from "../../../../evm/src/testing/test-world.ts";
import { simulateDelivery } from "./trial-transfer.ts";

const [TRACED, PROTOCOL] = [`0x${"e".repeat(40)}`, `0x${"f".repeat(39)}e`];
const BRIDGE = `0x${"b".repeat(40)}` as const;
const RECIPIENT = "0x7e57000000000000000000000000000000000002";
const TRANSFER = {
  topics: [toEventSelector("Transfer(address,address,uint256)"), pad(BRIDGE), pad(RECIPIENT)],
  data: toHex(7, { size: 32 }),
};

test.each([
  ["traced, as before the Amsterdam fork", [[TRACED]]],
  ["logged by the protocol", [[PROTOCOL]]],
  ["reported in both forms", [[TRACED, PROTOCOL]]],
  ["reported in both forms, the protocol's first", [[PROTOCOL, TRACED]]],
  ["reported in another form by each endpoint", [[TRACED, PROTOCOL], [PROTOCOL]]],
])("a transfer of the native coin counts once if it is %s", async (_how, emitters) => {
  const servers = emitters.map((addresses) => {
    const logs = addresses.map((address) => ({ ...TRANSFER, address }));
    return serve({ eth_chainId: "0x1", eth_simulateV1: [{ calls: [{ status: "0x1", logs }] }] });
  });
  const rpcUrls = (await Promise.all(servers)).map(({ url }) => url);
  const chain = new AgreedChain({ rpcUrls, chainId: 1, timeoutMs: 10_000 }, parts(), "pair");
  const outcome = await simulateDelivery(chain, {
    gateway: BRIDGE,
    bridge: BRIDGE,
    sourceChainId: 5,
    remoteBridge: BRIDGE,
    token: { address: NATIVE_ASSET, decimals: 18 },
    amount: 7n,
  });
  expect(outcome).toMatchObject({
    kind: "paid",
    asset: NATIVE_ASSET,
    amount: 7n,
    isFromBalance: true,
  });
});
