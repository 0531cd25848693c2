// Chains that are not Anvil, as a developer starts them.

import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { deployBridge } from "@quorate/bridge/chain";
import { appCommand } from "@quorate/dev/cluster";
import { askRpc, stopAll } from "@quorate/dev/servers";
import { DevNode } from "@quorate/evm";
import { makeEvmKey } from "@quorate/founding";
import { systemClock } from "@quorate/platform/telemetry";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  SOURCE_CONFIRMATIONS,
  startObserver,
} from "../../../packages/cli/src/local/demo/observers.ts";
import { installChains, startChain } from "./chains/start.ts";
import { newDirectory, soon } from "./world.ts";

const ETHER = 10n ** 18n;
const RECIPIENT = `0x${"a11ce".repeat(8)}`;
let hardhat = "";
let ganache = "";

beforeAll(async () => {
  const [project, directory] = await Promise.all([installChains(), newDirectory()]);
  const start = async (name) => (await startChain(name, project, directory)).rpcUrl;
  [hardhat, ganache] = await Promise.all([start("hardhat"), start("ganache")]);
}, 600_000);
afterAll(() => stopAll());

async function inNewDirectory() {
  const cwd = await newDirectory();
  const quorate = (line: string) =>
    promisify(execFile)(process.execPath, [...appCommand("@quorate/cli"), ...line.split(" ")], {
      cwd,
    });
  const up = async (flags: string) => {
    onTestFinished(async () => void (await quorate("dev down")), 60_000);
    return JSON.parse((await quorate(`dev up --detach --json --base-port=0 ${flags}`)).stdout);
  };
  return { cwd, quorate, up };
}

async function accountOn(rpcUrl: string, wei = 100n * ETHER) {
  const { key, address } = makeEvmKey();
  expect(await new DevNode(rpcUrl, { clock: systemClock() }).setBalance(address, wei)).toBe(true);
  return { rpcUrl, privateKey: key };
}

test("with etcd and the submitter on Hardhat, one vote confirms and a deposit on Ganache is paid", async () => {
  const { quorate, up } = await inNewDirectory();
  const dev = await up(`--rpc=${hardhat} --trustees=2 --threshold=2 --value-bits=256`);
  expect(dev).toMatchObject({ submitter: {}, chain: { rpcUrl: hardhat, finality: 0 } });
  expect((await quorate("vote tx-1 42 --all --wait")).stdout).toContain("CONFIRMED");
  const place = `--rpc=${hardhat} --contract=${dev.chain.contractAddress} --cluster-id=dev`;
  for (const line of ["result tx-1", `result tx-1 ${place} --finality=0`])
    expect((await quorate(line)).stdout).toMatch(/value +42\nfinal +yes/);

  const bridge = await deployBridge({
    source: await accountOn(ganache),
    destination: await accountOn(hardhat),
    recorder: dev.chain.contractAddress,
    clusterId: dev.clusterId,
    fundsWei: 50n * ETHER,
  });
  const log = await bridge.deposit(RECIPIENT, 25n * ETHER);
  await askRpc(ganache, "evm_mine", [{ blocks: SOURCE_CONFIRMATIONS }]);
  const observers = await Promise.all(
    dev.nodes.map((node) => {
      const configFile = join(dev.directory, "cluster", node.nodeId, "node.json");
      const signal = new AbortController().signal;
      return startObserver({ ...node, configFile }, bridge.route, ganache, signal);
    }),
  );
  await soon(() => bridge.recordedAttempt(log), 120_000).toBe(1);
  await Promise.all(observers.map((observer) => observer.stop()));
  expect(await bridge.pay(log, 1)).toMatchObject({ kind: "paid" });
  expect(await bridge.balanceWei(RECIPIENT)).toBe(25n * ETHER);

  // Ledger and submitter list the same results.
  const exported = async (flag: string) => (await quorate(`export --format=jsonl ${flag}`)).stdout;
  const fromSubmitter = () => exported(`-c ${dev.directory}/cluster/submitter/submitter.json`);
  await soon(fromSubmitter).toMatch(/^\{"id":"tx-1","value":"42",.*\n\{"id":"0x.*\n$/);
  const all = await fromSubmitter();
  await expect
    .poll(() => exported(`--node=${dev.nodes[0].url}`), { timeout: 120_000, interval: 1_000 })
    .toBe(all);
});

test("on Ganache a key can pay, a waiting command says why it waits, and --keep needs the contract", {
  tags: "slow",
}, async () => {
  const { cwd, quorate, up } = await inNewDirectory();
  const before = (await askRpc(ganache, "evm_snapshot", []))?.result;
  const flags = `--rpc=${ganache} --order=trustees --trustees=1 --threshold=1 --pay-with=pay.key`;
  const saveKey = async (wei?: bigint) =>
    writeFile(join(cwd, "pay.key"), (await accountOn(ganache, wei)).privateKey, { mode: 0o600 });
  await saveKey(1n);
  await expect(up(flags)).rejects.toThrow("Nothing was sent: fund 0x");
  await saveKey();
  const dev = await up(flags);
  expect((await quorate("vote tx-1 7 --all --wait")).stdout).toContain("CONFIRMED");

  const waiting = quorate("result tx-1 --wait --finality=1000");
  waiting.catch(() => {});
  onTestFinished(() => void waiting.child.kill());
  let said = "";
  waiting.child.stderr.on("data", (text) => (said += text));
  await soon(() => said).toContain("waiting until it is final");
  await quorate("dev down");
  await expect(up(`--keep --rpc=${hardhat}`)).rejects.toThrow("not made with this --rpc");
  expect(await up("--keep")).toMatchObject({ resumed: true, chain: dev.chain });
  await quorate("dev down");
  await soon(() => said, 90_000).toMatch(/is stalled at block \d+.*--finality 0/);

  await askRpc(ganache, "evm_revert", [before]);
  await expect(up("--keep")).rejects.toThrow("no longer has the contract");
});

test("cluster create and deploy-contract say that the contract's address changes", async () => {
  const { cwd, quorate } = await inNewDirectory();
  await writeFile(join(cwd, "pay.key"), (await accountOn(hardhat)).privateKey, { mode: 0o600 });
  const created = await quorate(`cluster create --trustees=1 -t 1 --out=c --rpc=${hardhat}`);
  expect(created.stdout).toContain("deploy-contract will print its address");
  expect(created.stdout).toMatch(/chain\.finality 0.*mines only for transactions/);
  const { stdout, stderr } = await quorate("cluster deploy-contract c --pay-with=pay.key");
  expect(stderr).toContain(`the contract's address is ${stdout.trim()}, not the planned 0x`);
  expect(await readFile(join(cwd, "c/trustee-1/node.json"), "utf8")).toContain(stdout.trim());
});
