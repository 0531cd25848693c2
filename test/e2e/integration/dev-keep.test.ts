// @module-tag dev

import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { readdir, readFile, rename } from "node:fs/promises";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { appCommand } from "@quorate/dev/cluster";
import { askRpc } from "@quorate/dev/servers";
import { expect, onTestFinished, test } from "vitest";
import { newDirectory } from "./world.ts";

const run = promisify(execFile);
const SLOW = { timeout: 400_000 };

async function inNewDirectory() {
  const cwd = await newDirectory();
  const quorate = (line: string) =>
    run(process.execPath, [...appCommand("@quorate/cli"), ...line.split(" ")], { cwd });
  onTestFinished(async () => void (await quorate("dev down")), 60_000);
  const up = async (flags: string) => {
    const { stdout, stderr } = await quorate(`dev up --detach --json --base-port=0 ${flags}`);
    return { ...JSON.parse(stdout), stderr };
  };
  return { quorate, up };
}

// The next test resumes a cluster too.
for (const order of ["etcd", "trustees"])
  test(`--keep resumes a cluster ordered by ${order}, with its chain`, {
    ...SLOW,
    tags: "slow",
  }, async () => {
    const { quorate, up } = await inNewDirectory();
    const first = await up(`--keep --order=${order} --trustees=3 --threshold=3`);
    expect(first.stderr).toContain("no cluster to resume");
    const node = `--node=${first.nodes[0].url}`;
    const filter = { address: first.chain.contractAddress, fromBlock: "0x0" };
    const logs = async () => (await askRpc(first.chain.rpcUrl, "eth_getLogs", [filter])).result;
    await quorate("vote old 42 --all --wait");
    await quorate(`vote open 7 ${node}`);
    const recorded = await logs();
    expect(recorded).not.toEqual([]);
    expect((await quorate("dev down")).stderr).toContain("dev up --keep");

    const second = await up("--keep");
    expect(second).toMatchObject({ resumed: true, warnings: [], chain: first.chain });
    expect(second.stderr).not.toContain("warning");
    expect(await logs()).toEqual(recorded);
    await expect(quorate(`vote open 8 ${node}`)).rejects.toThrow("ALREADY_VOTED");
    expect((await quorate("vote open 7 --all --wait")).stdout).toContain("CONFIRMED");
    expect((await quorate(`tx old ${node}`)).stdout).toContain("CONFIRMED");
  });

test("a refused --keep loses nothing, and only dev clean deletes a cluster", SLOW, async () => {
  const { quorate, up } = await inNewDirectory();
  const flags = "--order=trustees --trustees=1 --threshold=1 --deadline-ms=1m";
  const first = await up(flags);
  expect(first.stderr).toContain("starting a new cluster");
  // The chain is saved even so.
  process.kill(first.supervisorPid, "SIGKILL");
  const saved = async () => JSON.parse(await readFile(join(first.directory, "chain.json"), "utf8"));
  await expect.poll(saved, { timeout: 20_000 }).toHaveProperty("blocks");
  await quorate("dev down");

  await expect(up("--keep --order=etcd")).rejects.toThrow("made with --order trustees, not etcd");
  await expect(up("--keep --deadline-ms=1h")).rejects.toThrow("--deadline-ms 60000, not 3600000");
  const { port } = new URL(first.chain.rpcUrl);
  const other = createServer().listen(Number(port), "127.0.0.1");
  await once(other, "listening");
  await expect(up("--keep").finally(() => other.close())).rejects.toThrow(`in use: ${port}`);
  for (const name of ["chain.json", "../state.json", "cluster/trustee-1/node.key"]) {
    const file = join(first.directory, name);
    await rename(file, `${file}.away`);
    await expect(up("--keep")).rejects.toThrow(file);
    await rename(`${file}.away`, file);
  }
  expect(await up(`--keep ${flags}`)).toMatchObject({ resumed: true, chain: first.chain });
  await quorate("dev down");

  const second = await up(flags);
  expect(second.stderr).toMatch(/starting a new cluster.*--keep.*dev clean/);
  expect([second.resumed, existsSync(first.directory)]).toEqual([false, true]);
  // The commands find the new cluster's token, although the old cluster's files are still there.
  await quorate("vote tx-1 1 --all");
  await quorate("dev down");
  await quorate("dev clean");
  expect(await readdir(dirname(first.directory))).toEqual([]);
});

test("dev up sets the rules, and refuses impossible ones at once", SLOW, async () => {
  const { quorate, up } = await inNewDirectory();
  await expect(up("--deadline-ms=25h")).rejects.toMatchObject({
    code: 2,
    stderr: expect.stringContaining("rules.deadlineMs must be"),
  });
  const { nodes } = await up("--order=trustees --trustees=1 --threshold=1 --deadline-ms=1h");
  // The exit code tells of the cluster's health, which is not in question here.
  const status = await quorate(`status --json --node=${nodes[0].url}`).catch((failed) => failed);
  expect(status.stdout).toMatch(/"deadlineMs": ?3600000/);
});

test("a checkout's command counts relative paths from the user's directory", SLOW, async () => {
  const cwd = await newDirectory();
  const alias = ["run", "-s", "--prefix", join(import.meta.dirname, "../../.."), "quorate", "--"];
  await expect(run("npm", [...alias, "dev", "status", "--dir=here"], { cwd })).rejects.toThrow(
    `no cluster runs in ${cwd}/here; start one with: npm run -s --prefix `,
  );
});
