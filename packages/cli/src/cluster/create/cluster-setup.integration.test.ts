import { cp, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { startAnvil, startEtcd, stopAll } from "@quorate/dev/servers";
import { beforeAll, expect, it } from "vitest";
import { done, failure, quorate, readJson, saidBy, useScratch } from "../../testing/fixtures.ts";
import { updateConfig } from "./cluster-directory.ts";

const NAMES = ["anna", "ben", "cleo", "dora", "emil"] as const;
const SHORT = ["--valid-for", "0.00002"];

/** Every trustee has its own directory there, with the keys that only it has. */
const at = useScratch();
const servers: string[] = [];
let rpcUrl = "";

beforeAll(async () => {
  const etcd = await startEtcd({ dataDir: at("etcd"), members: 1 });
  const anvil = await startAnvil({ blockTimeSeconds: 1, logFile: at("anvil.log") });
  rpcUrl = anvil.rpcUrl;
  servers.push("--etcd", etcd.endpoints.join(","), "--rpc", rpcUrl);
  await writeFile(at("funded.key"), anvil.accounts[0]?.privateKey ?? "", { mode: 0o600 });
  return () => stopAll();
});

/** As a trustee gives a command in its directory. */
const as = (name: string, ...argv: readonly string[]) =>
  quorate(...argv, "--config", at(name, "node.json"));

const propose = async (name: string, ...argv: readonly string[]): Promise<string> =>
  JSON.parse(await done("trustee", ...argv, "--json", "-c", at(name, "node.json"))).fingerprint;

async function newCluster(name: string): Promise<string> {
  const cards = NAMES.map((trustee) => at(trustee, "card.json"));
  await done("cluster", "create", ...cards, "--threshold", "4", ...servers, "--out", at(name));
  return at(name);
}

it("five trustees make a cluster, and change it only together", async () => {
  for (const name of NAMES) await done("trustee", "create", name, "--out", at(name));
  const dir = await newCluster("ours");
  const funded = at("funded.key");
  const contract = await done("cluster", "deploy-contract", dir, "--pay-with", funded);
  expect(await done("cluster", "deploy-contract", dir, "--pay-with", funded)).toBe(contract);
  await done("cluster", "secure-etcd", dir);
  expect((await stat(join(dir, "ben", "etcd.password"))).mode & 0o777).toBe(0o600);
  const early = await saidBy("doctor", "--config", join(dir, "submitter", "submitter.json"));
  expect(early).toMatch(/^cluster +fail .*\n.*quorate cluster init/m);
  expect(await done("cluster", "init", dir)).toContain("written");
  expect(await done("cluster", "init", dir)).toContain("already");
  // What each of them is handed.
  for (const name of NAMES) {
    for (const file of ["node.json", "etcd.password"])
      await cp(join(dir, name, file), at(name, file));
    await updateConfig(at(name, "node.json"), "chain", { rpcUrls: [rpcUrl] });
  }

  const joining = [
    "--like",
    at("anna/node.json"),
    "--rpc",
    rpcUrl,
    "--address",
    "/ip4/127.0.0.1/tcp/4999",
  ];
  await done("trustee", "create", "frida", ...joining, "--out", at("frida"));
  const hash = await propose("anna", "add", at("frida/card.json"));
  const rival = await propose("emil", "remove", "ben");
  const gone = await propose("emil", "threshold", "3", "--unsafe-threshold", ...SHORT);
  expect((await as("ben", "approve", hash)).stdout).toMatch(/approved +2 of 4 needed: anna, ben/);
  expect((await as("cleo", "approve", hash)).stdout).toMatch(/approved +3 of 4 needed/);
  expect((await as("dora", "approve", hash)).stderr).toContain(`approve ${hash} --pay-with FILE`);
  const paid = await as("dora", "approve", hash, "--pay-with", funded);
  expect(paid.stdout).toContain("in force since block");

  // The contract has it at once, and everybody else when that block is final.
  await expect.poll(async () => (await as("emil", "trustee", "list")).stdout).toContain("frida");
  expect(await as("cleo", "approve", rival)).toEqual(failure(1, "no open proposal"));
  expect((await as("cleo", "approve", gone)).code).toBe(1);
  expect(await as("cleo", "approve", hash)).toEqual(failure(1, "came into force already"));
});

it("a proposal whose time is over gets no signature", async () => {
  const hash = await propose("anna", "threshold", "5", ...SHORT);
  await expect.poll(() => as("ben", "approve", hash)).toEqual(failure(1, "propose it again"));
  expect((await as("ben", "proposals")).stdout).toContain("which is over");
});

it("another cluster of the same name is refused, and so is another's charter in a configuration", async () => {
  const foreign = await newCluster("foreign");
  const file = join(foreign, "submitter", "submitter.json");
  const passwordFile = at("ours/submitter/etcd.password");
  await updateConfig(file, "etcd", { userName: "submitter", passwordFile });
  expect(await quorate("cluster", "init", foreign)).toEqual(failure(1, "another cluster"));

  const { charter } = readJson(file);
  await writeFile(
    at("anna/node.json"),
    JSON.stringify({ ...readJson(at("anna/node.json")), charter }),
  );
  expect(await as("anna", "trustee", "list")).toEqual(
    failure(1, `etcd holds no charter ${charter}`),
  );
});
