import { expect, test } from "vitest";
import { serverVersions } from "../locate.ts";
import { askRpc } from "../server.ts";
import { squat, useScratch } from "../testing/scratch.ts";
import { type AnvilServer, startAnvil } from "./start-anvil.ts";

const at = useScratch();

const rpc = async ({ rpcUrl }: AnvilServer, method: string, ...params: unknown[]) =>
  (await askRpc(rpcUrl, method, params))?.result;

test("the chain has the id asked for, funded accounts, and with a block time blocks without transactions", async () => {
  const chain = await startAnvil({ chainId: 4242, blockTimeSeconds: 1 });
  expect([chain.chainId, await rpc(chain, "eth_chainId")]).toEqual([4242, "0x1092"]);
  expect(chain.accounts).toHaveLength(10);
  const balance = await rpc(chain, "eth_getBalance", chain.accounts[0]?.address, "latest");
  expect(BigInt(String(balance))).toBe(10_000n * 10n ** 18n);
  await expect.poll(async () => Number(await rpc(chain, "eth_blockNumber"))).toBeGreaterThan(0);
});

test("the chain is written to its state file on stop and read from it at start", async () => {
  const first = await startAnvil({ stateFile: at("state.json") });
  const { address } = first.accounts[1]!;
  await rpc(first, "anvil_setBalance", address, "0x7b");
  await first.stop();
  const { pid } = first;
  await first.restart();
  expect(first.pid).not.toBe(pid);
  expect(await rpc(first, "eth_getBalance", address, "latest")).toBe("0x7b");
});

test("the pid is the server's own: paused it answers nothing, and killed it frees the port", async () => {
  const chain = await startAnvil();
  await chain.pause();
  expect(await askRpc(chain.rpcUrl, "eth_chainId", [], AbortSignal.timeout(200))).toBeNull();
  await chain.resume();
  expect(await rpc(chain, "eth_chainId")).toBe("0x7a69");
  await chain.kill();
  expect(() => process.kill(chain.pid, 0)).toThrow(/ESRCH/);
  await squat(chain.port);
});

test("a restart whose port is taken is an error that says so", async () => {
  const chain = await startAnvil();
  await chain.stop();
  await squat(chain.port);
  await expect(chain.restart()).rejects.toMatchObject({ code: "PORT_TAKEN" });
  await chain.stop();
});

test("every server reports its real version", async () => {
  const versions = await serverVersions();
  expect(versions.etcd).toMatch(/^3\.\d+\.\d+/);
  expect(versions.postgres).toMatch(/^\d+(\.\d+)+$/);
  expect(versions.anvil).toMatch(/^\d+\.\d+\.\d+/);
});
