// One cluster, made by the operator's commands, in which every address is IPv6. nginx stands in front of a node.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { appCommand, readReadiness, startApp, startLocalServers } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import { tcpStandIn } from "@quorate/testkit";
import { chromium } from "playwright-core";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CHROMIUM } from "../../kit/chromium.ts";
import { startNginx } from "../../kit/nginx.ts";
import { newDirectory, quorate, soon, started } from "./world.ts";

const NAMES = ["anna", "ben"];
const directory = await newDirectory();
const at = (...path: string[]) => join(directory, ...path);
const read = (...path: string[]) => readFileSync(at(...path), "utf8").trim();
const servers = await started(startLocalServers({ directory: at("servers"), etcdMembers: 1 }));

async function overIpv6(url: string) {
  const relay = await tcpStandIn(url, (client, dial) => client.pipe(dial()).pipe(client), "::1");
  await started(Promise.resolve({ stop: relay.close }));
  return relay.url;
}

async function start(app: "node" | "submitter", home: string, host: string) {
  const configFile = at(home, `${app}.json`);
  const api = { host, port: await freePort() };
  writeFileSync(configFile, JSON.stringify({ ...JSON.parse(read(home, `${app}.json`)), api }));
  // Kubernetes sets this beside a Service named quorate-api.
  const env = { QUORATE_API_PORT: "tcp://[::1]:80" };
  const program = appCommand(`@quorate/${app}`);
  await started(startApp({ program, name: home, configFile, logFile: at(home, "log"), env }));
  return `http://[::1]:${api.port}`;
}

for (const name of NAMES) {
  const address = `/ip6/::1/tcp/${await freePort()}`;
  await quorate(["trustee", "create", name, "--address", address, "--out", at(name)]);
}
const rpcUrl = await overIpv6(servers.anvil.rpcUrl);
await quorate([
  "cluster",
  "create",
  ...NAMES.map((name) => at(name, "card.json")),
  "--threshold=2",
  `--out=${at("cluster")}`,
  `--etcd=${await overIpv6(servers.etcd.endpoints[0])}`,
  `--postgres=${await overIpv6(servers.postgres.url)}`,
  `--rpc=${rpcUrl}`,
]);
const fundedKey = at("cluster/submitter/submitter.key");
writeFileSync(fundedKey, servers.anvil.accounts[0].privateKey);
writeFileSync(at("payer.key"), servers.anvil.accounts[1].privateKey, { mode: 0o600 });
await quorate(["cluster", "deploy-contract", at("cluster"), "--pay-with", at("payer.key")]);
await quorate(["cluster", "init", at("cluster")]);
for (const name of NAMES) {
  cpSync(at("cluster", name), at(name), { recursive: true, force: false });
  const config = JSON.parse(read(name, "node.json"));
  const chain = { ...config.chain, rpcUrls: [rpcUrl] };
  writeFileSync(at(name, "node.json"), JSON.stringify({ ...config, chain }));
}

const urls = {
  anna: await start("node", "anna", "::1"),
  ben: await start("node", "ben", "[::1]"),
  submitter: await start("submitter", "cluster/submitter", "::1"),
};
const clientOf = (name: string, url = urls[name]) =>
  createNodeClient({ url, token: read(name, "vote.token") });

const manual = readFileSync(join(import.meta.dirname, "../../../docs/operate/hosting.md"), "utf8");
const locations = `${/```nginx\n(.*?)```/s.exec(manual)[1].replace("http://127.0.0.1:7701", urls.anna)}
  location /moved/ { return 301 /quorate/; }
  location /password/ { return 401; }
  location /away/ { return 502; }
  location /kept-prefix/ { proxy_pass ${urls.anna}; }`;
const nginx = await started(startNginx(directory, locations));
const proxied = `${nginx.url}/quorate`;

describe("over IPv6", () => {
  test("trustees find each other, and their value reaches the chain", async () => {
    for (const url of Object.values(urls))
      await soon(() => readReadiness(url), 90_000).toEqual({ ready: true, reasons: "" });
    for (const name of NAMES) await clientOf(name).vote("tx-1", "42");
    const wait = { until: ["CONFIRMED"], timeoutMs: 60_000 } as const;
    // Each node reads the contract itself, so one says CONFIRMED before the other.
    for (const name of NAMES)
      expect(await clientOf(name).transaction("tx-1", wait)).toMatchObject({ status: "CONFIRMED" });
  });

  test.each(NAMES)("the command line finds %s's API by the configuration", async (name) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("QUORATE_CONFIG", at(name, "node.json"));
    expect(JSON.parse(await quorate(["healthcheck", "--json"])).url).toBe(urls[name]);
    expect(await quorate(["tx", "tx-1"])).toContain("CONFIRMED");
    const { trustees } = await clientOf(name).status();
    expect(trustees.map(({ apiUrl }) => apiUrl)).toEqual([urls.anna, urls.ben]);
  });

  test("a newcomer listens on the version that it announces", async () => {
    const flags = ["--address=/dns6/frida.example/tcp/4001", `--like=${at("anna/node.json")}`];
    await quorate([
      "trustee",
      "create",
      "frida",
      ...flags,
      `--rpc=${rpcUrl}`,
      "--out",
      at("frida"),
    ]);
    expect(JSON.parse(read("frida/node.json")).network.listen).toEqual(["/ip6/::/tcp/4001"]);
  });
});

describe("below a path of nginx, set up as the manual says", () => {
  test("the command line votes, and a client gets the event at once", async () => {
    const events = clientOf("anna", proxied).events({ signal: AbortSignal.timeout(60_000) });
    expect((await events.next()).value).toMatchObject({ type: "hello" });
    await quorate(["vote", "tx:2", "7", "--node", proxied, "--token-file", at("anna/vote.token")]);
    let last = "";
    for await (const message of events) {
      last = JSON.stringify(message);
      if (last.includes('"tx:2"')) break;
    }
    expect(last).toContain('"tx:2"');
  });

  test("a caller without a token gets only the open routes", async () => {
    const statuses = { health: 200, ready: 200, metrics: 200, "v1/status": 401 };
    for (const [path, status] of Object.entries(statuses))
      expect((await fetch(`${proxied}/${path}`, { method: "HEAD" })).status, path).toBe(status);
  });

  test.skipIf(CHROMIUM === null)(
    "the page is live, and asks for nothing outside the path",
    async () => {
      const browser = await chromium.launch(CHROMIUM);
      onTestFinished(() => browser.close());
      const page = await browser.newPage();
      const asked: string[] = [];
      page.on("request", (request) => asked.push(request.url()));
      await page.goto(`${proxied}#token=${read("anna/read.token")}`);
      await page.locator("header.top").getByText("live", { exact: true }).waitFor();
      await page.locator("[data-tx=tx-1]").waitFor();
      // The page polls, but a program in a browser may follow the events.
      const protocols = ["quorate.events.v1", `quorate.token.${read("anna/read.token")}`];
      const hello = await page.evaluate(
        ([url, offered]) =>
          new Promise((resolve, reject) => {
            const socket = new WebSocket(url, offered);
            socket.addEventListener("message", ({ data }) => resolve(JSON.parse(data)));
            socket.addEventListener("error", reject);
          }),
        [`${proxied.replace(/^http/, "ws")}/v1/events`, protocols],
      );
      expect(hello).toMatchObject({ type: "hello" });
      await page.goto(`${proxied}/runbooks`);
      expect(asked.filter((url) => !url.startsWith(proxied))).toEqual([]);
    },
  );
});

test.each([
  ["moved", "give the final URL"],
  ["password", "Authorization"],
  ["away", "can't reach"],
  ["kept-prefix", "remove its path prefix"],
])("the client's error names a proxy's fault: %s", async (path, advice) => {
  await expect(clientOf("anna", `${nginx.url}/${path}`).status()).rejects.toThrow(advice);
});
