import { privateKeyToAccount } from "viem/accounts";
import { afterAll, expect, test } from "vitest";
import type { ChainProfile } from "../../e2e/matrix/profiles/chain-profile.ts";
import { startBlocks } from "./chain-profile-blocks.ts";
import { startProxy } from "./chain-profile-proxy.ts";
import { jsonRpc, quantity } from "./json-rpc.ts";

const GWEI = 1_000_000_000n;
/** Each rule once. Blocks come only when a test asks for one. */
const PROFILE: ChainProfile = {
  summary: "a chain that refuses all that can be refused",
  bearsOn: ["sending"],
  blockMs: 3_600_000,
  finalized: { blocksBack: 4 },
  baseFeeWei: GWEI,
  marketTipWei: GWEI,
  leastTipWei: 2n * GWEI,
  gasLimit: 1_000_000n,
  dataGas: 500n,
  feeCapWei: 10n ** 16n,
  statesKept: 3,
  keepsLaterNonces: false,
};

const blocks = await startBlocks(PROFILE, {});
afterAll(() => blocks.stop());
const proxy = await startProxy(PROFILE, blocks);
afterAll(() => proxy.stop());
const account = privateKeyToAccount(blocks.anvil.accounts[0]?.privateKey ?? "0x");
await blocks.settle(account.address);

/** An empty transfer as the profile takes it, but for what is changed. @returns its hash, or the refusal's words */
async function send({ nonce = 0, gas = 30_000n, maxFee = 10n * GWEI, tip = 2n * GWEI } = {}) {
  const to = { type: "eip1559", chainId: blocks.anvil.chainId, to: account.address } as const;
  const terms = { nonce, gas, maxFeePerGas: maxFee, maxPriorityFeePerGas: tip };
  return await ask("eth_sendRawTransaction", [await account.signTransaction({ ...to, ...terms })]);
}

async function ask(method: string, params: readonly unknown[]): Promise<string> {
  return await jsonRpc(proxy.url, method, params).then(
    (result) => JSON.stringify(result),
    (error: Error) => error.message,
  );
}

test("a transaction is refused for its tip, its gas, its cost and its nonce", async () => {
  expect(await send({ tip: GWEI })).toContain("minimum needed 2000000000");
  expect(await send({ gas: 21_000n })).toContain("intrinsic gas too low");
  expect(await send({ gas: 1_000_001n, maxFee: 9n * GWEI })).toContain("exceeds block gas limit");
  expect(await send({ gas: 999_999n, maxFee: 11n * GWEI })).toContain("exceeds the configured cap");
  expect(await send({ nonce: 1 })).toContain("nonce too high");
  expect(await jsonRpc(blocks.anvil.rpcUrl, "txpool_status", [])).toEqual({
    pending: "0x0",
    queued: "0x0",
  });
});

test("a waiting transaction gives way to a tenth more in both fees, and to nothing less", async () => {
  expect(await send()).toMatch(/^"0x/);
  expect(await send()).toContain("already known");
  expect(await send({ maxFee: 11n * GWEI })).toContain("replacement transaction underpriced");
  expect(await send({ maxFee: 11n * GWEI, tip: (22n * GWEI) / 10n })).toMatch(/^"0x/);
});

test("an isolated node takes a transaction, replaces it by the same rule, and forgets it", async () => {
  proxy.setOutage("isolated");
  const lost = { nonce: 7 };
  expect(await send(lost)).toMatch(/^"0x/);
  expect(await send(lost)).toContain("already known");
  expect(await send({ ...lost, tip: 3n * GWEI })).toContain("underpriced");
  proxy.setOutage("away");
  expect(await send(lost)).toContain("fetch failed");
  proxy.setOutage("none");
  expect(await send(lost)).toContain("nonce too high");
});

test("old state is refused, and fees are told as others pay them", async () => {
  const { address } = account;
  const at = (back: bigint): string => quantity(blocks.head() - back);
  expect(await ask("eth_getBalance", [address, at(2n)])).toMatch(/^"0x/);
  expect(await ask("eth_getBalance", [address, at(3n)])).toContain("missing trie node");
  expect(await ask("eth_getBalance", [address, "finalized"])).toContain("missing trie node");
  const history = JSON.parse(await ask("eth_feeHistory", ["0x2", "latest", [50]]));
  const tip = [quantity(GWEI)];
  expect(history).toMatchObject({
    reward: [tip, tip],
    baseFeePerGas: [tip[0], tip[0], expect.anything()],
  });
});
