import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEPOSIT_EVENT, deployGuardedBridge } from "@quorate/bridge/chain";
import { appCommand } from "@quorate/dev/apps";
import { startApp } from "@quorate/dev/cluster";
import { freePort, waitUntil } from "@quorate/dev/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { lineOf, quorateProgram, runProcess, startWorld } from "../../testing/fixtures.ts";
import { startKeyedProvider } from "../../testing/keyed-provider.ts";

// Each kind of process, and the commands that use its configuration, behind a provider that demands
// a key. Commands run as processes too, because the headers are process-wide.

const SECRET = "s3cret-0f-the-provider";
const home = mkdtempSync(join(tmpdir(), "quorate-headers-"));
const save = (name, content) => {
  writeFileSync(join(home, name), content, { mode: 0o600 });
  return join(home, name);
};
let chainUrl;
const provider = await startKeyedProvider(() => chainUrl, `${SECRET}-1`);
const rpcHeadersFile = save("rpc-headers.txt", provider.headersText());
const urlsOf = (name) => [`${provider.url}/${name}`];
afterAll(() => {
  provider.stop();
  rmSync(home, { recursive: true });
});

const { cluster, servers, node } = await startWorld(({ anvil }) => {
  chainUrl = anvil.rpcUrl;
  return {
    trustees: 3,
    threshold: 3,
    valueBits: 256,
    ledger: { anchorMs: 2_000 },
    logLevel: "debug",
    placeOf: (name) => ({ settings: [{ rpcHeadersFile, chain: { rpcUrls: urlsOf(name) } }] }),
  };
});
const apps = { "trustee-1": node(1), submitter: cluster.submitter };
const NAMES = ["trustee-1", "submitter", "observer", "relay"];
const quorate = (...words) => runProcess([...quorateProgram(), ...words], home);
const requestsOf = (name) => provider.requests.filter(({ path }) => path.startsWith(`/${name}`));
const until = (what, holds) => waitUntil(holds, { what, timeoutMs: 60_000 });
let guard;

async function start(name, words, settings) {
  const port = await freePort();
  const all = {
    ...settings,
    rpcHeadersFile: "rpc-headers.txt",
    api: { port },
    log: { level: "debug" },
  };
  const configFile = save(`${name}.json`, JSON.stringify(all));
  const logFile = join(home, `${name}.log`);
  const program = [...appCommand("@quorate/cli"), ...words];
  await startApp({ program, name, configFile, logFile });
  apps[name] = { configFile, logFile, url: `http://127.0.0.1:${port}` };
  await until(`calls of the ${name}`, () => requestsOf(name).length > 10);
}

beforeAll(async () => {
  const { chainId, accounts } = servers.anvil;
  const [payer, guardian, owner] = accounts.slice(-3);
  const wallet = { rpcUrl: chainUrl, privateKey: owner.privateKey };
  const { route } = await deployGuardedBridge({
    source: wallet,
    destination: wallet,
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: 1_000n,
    owner: owner.address,
    guardians: [guardian.address],
    delaySeconds: 86_400,
    allowanceWei: 100n,
    refillSeconds: 86_400,
  });
  guard = route.consumer;
  const source = {
    chainId,
    address: route.source,
    event: DEPOSIT_EVENT,
    startBlock: 0,
    finality: 1,
  };
  const destination = { chainId, consumer: guard };
  save("vote.token", node(1).token);
  save("guardian.key", guardian.privateKey);
  await Promise.all([
    start("observer", ["observe"], {
      node: { url: node(1).url },
      source: { ...source, rpcUrls: urlsOf("observer/source") },
      destination,
      watch: { rpcUrls: urlsOf("observer/watch"), startBlock: 0 },
    }),
    start("relay", ["relay", "--follow"], {
      source: { ...source, rpcUrls: urlsOf("relay/source") },
      destination: { ...destination, finality: 1, rpcUrls: urlsOf("relay/destination") },
      payerKeyFile: save("relay.key", payer.privateKey),
    }),
  ]);
}, 120_000);

test.each(NAMES)("the metrics of %s count every request that its provider gets", async (name) => {
  // Calls continue meanwhile, so the two counts are equal only between two of them.
  await until("equal counts", async () => {
    const metrics = await (await fetch(`${apps[name].url}/metrics`)).text();
    expect(metrics).not.toContain(provider.url);
    const counts = [...metrics.matchAll(/^chain_rpc_calls_total\{.*\} (\d+)$/gm)];
    return counts.reduce((sum, [, count]) => sum + Number(count), 0) === requestsOf(name).length;
  });
  expect(requestsOf(name).length).toBeGreaterThan(0);
});

test.each(NAMES)("doctor names the key's host, and estimates the calls of %s", async (name) => {
  const { stdout } = await quorate("doctor", "--config", apps[name].configFile, "--json");
  const lines = JSON.parse(stdout).checks.map(lineOf);
  expect(lines).toContain(`ok rpc headers: sent to ${new URL(provider.url).host} → null`);
  expect(lines).toContainEqual(expect.stringMatching(/^ok rpc calls: about .* in 30 days/));
  expect(stdout).not.toContain(SECRET);
});

test("processes and commands send the key of their configuration with every request", async () => {
  for (const words of [
    ["result", "tx-1", "--config", node(1).configFile],
    ["guard", "status", "--config", "observer.json"],
    ["guard", "status", "--config", "relay.json"],
    ["observe", "--dry-run", "--config", "observer.json"],
    ["relay", `0x${"5e".repeat(32)}`, "--config", "relay.json"],
  ]) {
    const { code, stderr } = await quorate(...words);
    expect(code, stderr).not.toBe(2);
  }
  expect(provider.requests.filter(({ isAccepted }) => !isAccepted)).toEqual([]);
}, 120_000);

test("a command without a configuration takes the file from its flag", async () => {
  const words = ["guard", "status", "--guard", guard, "--rpc", ...urlsOf("command")];
  expect((await quorate(...words)).stderr).toContain("HTTP 401");
  const { stdout } = await quorate(...words, "--rpc-headers-file", rpcHeadersFile, "--json");
  expect(JSON.parse(stdout)).toMatchObject({ paused: false });
});

test("an unusable file stops a process at its start, but not a command that can do without", async () => {
  const broken = save("broken.txt", SECRET);
  const started = await quorate("relay", "--follow", "--set", `rpcHeadersFile=${broken}`);
  expect(started).toMatchObject({ code: 1, stderr: expect.stringContaining("line 1 must be") });
  const words = ["guard", "status", "--guard", guard, "--rpc", chainUrl, "--json"];
  const { stdout, stderr } = await quorate(...words, "--rpc-headers-file", broken);
  expect(JSON.parse(stdout)).toMatchObject({ paused: false });
  expect(stderr).toContain("Requests are sent without its headers");
  expect(started.stderr + stderr).not.toContain(SECRET);
});

test("a rotated key applies without a restart, and no log shows the refused one", async () => {
  const eachGets = (isAccepted) =>
    until(`requests, accepted: ${isAccepted}`, () =>
      NAMES.every((name) => requestsOf(name).at(-1).isAccepted === isAccepted),
    );
  provider.key = `${SECRET}-2`;
  await eachGets(false);
  save("rpc-headers.txt", provider.headersText());
  await eachGets(true);
  const logs = NAMES.map((name) => readFileSync(apps[name].logFile, "utf8")).join("");
  expect(logs).toContain("refuses the key in the RPC headers file");
  expect(logs).not.toContain(SECRET);
}, 120_000);
