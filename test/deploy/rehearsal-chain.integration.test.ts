import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { askRpc, freePort, locateAnvil, spawnLogged } from "@quorate/dev/servers";
import { expect, onTestFinished, test } from "vitest";

const BLOCK_MS = 20;
const TRAILING_BLOCKS = 5;

test("the rehearsal's chain rests, wakes for a transaction, and keeps it over a restart", async () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-rehearsal-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  symlinkSync(await locateAnvil(), join(directory, "anvil"));
  const port = await freePort();
  const script = join(import.meta.dirname, "../../deploy/rehearsal-chain.mjs");
  const start = async () => {
    const chain = await spawnLogged({
      name: "chain",
      command: process.execPath,
      args: [script, "--prune-history", "128", "--state", join(directory, "state.json")],
      logFile: join(directory, "log"),
      env: {
        PATH: directory,
        CHAIN_PORT: String(port),
        CHAIN_BLOCK_MS: String(BLOCK_MS),
        CHAIN_TRAILING_BLOCKS: String(TRAILING_BLOCKS),
      },
    });
    onTestFinished(() => chain.stop());
    return chain;
  };
  const ask = async (method: string, ...params: unknown[]) =>
    (await askRpc(`http://127.0.0.1:${port}`, method, params, AbortSignal.timeout(10_000)))?.result;
  const head = async () => Number(await ask("eth_blockNumber"));
  const restsAt = async (block: number) => {
    await expect.poll(head).toBe(block);
    await sleep(15 * BLOCK_MS);
    expect(await head()).toBe(block);
  };

  const chain = await start();
  await restsAt(TRAILING_BLOCKS);
  const [from, to] = await ask("eth_accounts");
  const hash = await ask("eth_sendTransaction", { from, to, value: "0x1" });
  await restsAt(2 * TRAILING_BLOCKS + 1);
  await chain.stop();
  await start();
  await restsAt(3 * TRAILING_BLOCKS + 1);
  expect(await ask("eth_getTransactionReceipt", hash)).toMatchObject({ status: "0x1" });
});
