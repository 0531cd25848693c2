import { cp, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type AnvilServer,
  type EtcdCluster,
  startAnvil,
  startEtcd,
  waitUntil,
} from "@quorate/devkit";
import { afterAll, beforeAll, expect, it } from "vitest";
import { quorate as inProcess } from "../../testing/fixtures.ts";

const NAMES = ["anna", "ben", "cleo", "dora", "emil"] as const;

let scratch: string;
let etcd: EtcdCluster;
let anvil: AnvilServer;
let funded: string;

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "quorate-setup-"));
  [etcd, anvil] = await Promise.all([
    startEtcd({ dataDir: join(scratch, "etcd"), members: 1 }),
    startAnvil({ blockTimeSeconds: 1 }),
  ]);
  funded = join(scratch, "funded.key");
  await writeFile(funded, anvil.accounts[0]?.privateKey ?? "", { mode: 0o600 });
});
afterAll(async () => {
  await Promise.all([etcd?.stop(), anvil?.stop()]);
  await rm(scratch, { recursive: true, force: true });
});

async function quorate(...argv: readonly string[]) {
  const answer = await inProcess(...argv);
  return { ...answer, said: answer.stdout + answer.stderr };
}

async function must(...argv: readonly string[]): Promise<string> {
  const { code, stdout, said } = await quorate(...argv);
  expect(code, said).toBe(0);
  return stdout;
}

/** Every trustee's own directory, with the keys that only it has. */
const home = (name: string): string => join(scratch, name);
/** As a trustee gives a command in its directory. */
const as = (name: string, ...argv: readonly string[]) =>
  quorate(...argv, "--config", join(home(name), "node.json"));

async function newCluster(name: string, trustees: readonly string[]): Promise<string> {
  const out = join(scratch, name);
  const cards = trustees.map((trustee) => join(home(trustee), "card.json"));
  const where = ["--etcd", etcd.endpoints.join(","), "--rpc", anvil.rpcUrl, "--out", out];
  await must("cluster", "create", ...cards, "--threshold", "4", ...where);
  return out;
}

it("five trustees make a cluster, and change it only together", async () => {
  for (const name of NAMES) await must("trustee", "create", name, "--out", home(name));
  const dir = await newCluster("ours", NAMES);
  const contract = await must("cluster", "deploy-contract", dir, "--pay-with", funded);
  expect(await must("cluster", "deploy-contract", dir, "--pay-with", funded)).toBe(contract);
  await must("cluster", "secure-etcd", dir);
  expect((await stat(join(dir, "ben", "etcd.password"))).mode & 0o777).toBe(0o600);
  const early = await quorate("doctor", "--config", join(dir, "submitter", "submitter.json"));
  expect(early.said).toMatch(/^cluster +fail .*\n.*quorate cluster init/m);
  expect(await must("cluster", "init", dir)).toContain("written");
  expect(await must("cluster", "init", dir)).toContain("already");
  // What each of them is handed.
  for (const name of NAMES)
    for (const file of ["node.json", "etcd.password"])
      await cp(join(dir, name, file), join(home(name), file));

  const joining = ["--like", join(home("anna"), "node.json"), "--out", home("frida")];
  const address = ["--address", "/ip4/127.0.0.1/tcp/4999"];
  await must("trustee", "create", "frida", ...address, ...joining);
  const card = join(home("frida"), "card.json");
  const proposed = await as("anna", "trustee", "add", card, "--json");
  expect(proposed.code, proposed.said).toBe(0);
  const { fingerprint: hash } = JSON.parse(proposed.stdout);
  const rival = JSON.parse((await as("emil", "trustee", "remove", "ben", "--json")).stdout);
  const short = ["--valid-for", "0.00002"];
  const gone = JSON.parse(
    (await as("emil", "trustee", "threshold", "3", ...short, "--json")).stdout,
  );
  expect((await as("ben", "approve", hash)).said).toMatch(/approved +2 of 4 needed: anna, ben/);
  expect((await as("cleo", "approve", hash)).said).toMatch(/approved +3 of 4 needed/);
  const poor = await as("dora", "approve", hash);
  expect(poor.said).toContain(`approve ${hash} --pay-with FILE`);
  const paid = await as("dora", "approve", hash, "--pay-with", funded);
  expect(paid.said).toContain("in force since block");

  // The contract has it at once, and everybody else when that block is final.
  const isListed = async (): Promise<boolean> =>
    (await as("emil", "trustee", "list")).stdout.includes("frida");
  await waitUntil(isListed, { timeoutMs: 30_000, what: "frida to be a trustee", pollMs: 200 });
  const late = await as("cleo", "approve", rival.fingerprint);
  expect([late.code, late.said]).toEqual([1, expect.stringContaining("nobody proposes")]);
  expect((await as("cleo", "approve", gone.fingerprint)).code).toBe(1);
  expect((await as("cleo", "approve", hash)).said).toContain("came into force already");
});

it("a proposal whose time is over gets no signature", async () => {
  const short = ["--valid-for", "0.00002", "--json"];
  const { fingerprint } = JSON.parse(
    (await as("anna", "trustee", "threshold", "5", ...short)).stdout,
  );
  let refused = await as("ben", "approve", fingerprint);
  await waitUntil(
    async () => {
      refused = await as("ben", "approve", fingerprint);
      return refused.code !== 0;
    },
    { timeoutMs: 20_000, what: "the proposal to end", pollMs: 200 },
  );
  expect(refused.said).toContain("propose it again");
  expect((await as("ben", "proposals")).stdout).toContain("which is over");
});

it("another cluster of the same name is refused, and so is another's charter in a configuration", async () => {
  const foreign = await newCluster("foreign", NAMES);
  await cp(join(scratch, "ours", "submitter", "etcd.password"), join(foreign, "submitter", "pw"));
  const file = join(foreign, "submitter", "submitter.json");
  const submitter = JSON.parse(await readFile(file, "utf8"));
  const user = { userName: "submitter", passwordFile: "pw" };
  await writeFile(file, JSON.stringify({ ...submitter, etcd: { ...submitter.etcd, ...user } }));
  const refused = await quorate("cluster", "init", foreign);
  expect([refused.code, refused.said]).toEqual([1, expect.stringContaining("another cluster")]);

  const own = JSON.parse(await readFile(join(home("anna"), "node.json"), "utf8"));
  const mixed = join(home("anna"), "mixed.json");
  await writeFile(mixed, JSON.stringify({ ...own, charter: submitter.charter }));
  const listed = await quorate("trustee", "list", "--config", mixed);
  expect([listed.code, listed.said]).toEqual([
    1,
    expect.stringContaining(`etcd holds no charter ${submitter.charter}`),
  ]);
});
