import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { openAuthority } from "@quorate/founding/pki";
import { describe, expect, onTestFinished, test } from "vitest";
import { newDirectory } from "./world.ts";

const CLIENTS = ["api", "chain", "ledger", "submitter", "traces"];
const ALL = ["http", "https"].flatMap((scheme) => CLIENTS.map((name) => `${scheme} ${name}`));
const LOGIN = "anna:s3cret";

const authority = await openAuthority(await newDirectory());
const { certFile, keyFile } = await authority.issue("server", { hosts: ["127.0.0.1"] });
const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return server.address().port;
}

/** An HTTP and an HTTPS server that note which clients have called. */
async function startServers(answer) {
  const callers = new Set<string>();
  const note = (scheme) => (request, response) => {
    callers.add(`${scheme} ${request.url.split("/")[1] || "chain"}`);
    request.resume().on("end", () => answer(response));
  };
  const plain = await listen(http.createServer(note("http")));
  const secure = await listen(https.createServer(tls, note("https")));
  return { plain, secure, callers: () => [...callers].toSorted() };
}

/** Runs all clients beside a proxy. The proxy leads to other servers than the URLs do, which tells the ways apart. */
async function run(settings, { login = LOGIN, isBlocked = false } = {}) {
  const direct = await startServers((response) =>
    isBlocked ? response.destroy() : response.end("{}"),
  );
  const behind = await startServers((response) => response.end("{}"));
  const mayPass = ({ headers }) => headers["proxy-authorization"] === `Basic ${btoa(LOGIN)}`;
  const proxy = http.createServer((request, response) => {
    if (!mayPass(request)) return void response.writeHead(407).end();
    const url = `http://127.0.0.1:${behind.plain}${new URL(request.url).pathname}`;
    const options = { method: request.method, agent: false };
    request.pipe(http.request(url, options, (answer) => answer.pipe(response)));
  });
  proxy.on("connect", (request, socket) => {
    socket.on("error", () => {});
    if (!mayPass(request)) return void socket.end("HTTP/1.1 407 Login\r\n\r\n");
    const port = request.url.endsWith(`:${direct.secure}`) ? behind.secure : behind.plain;
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(connect(port, "127.0.0.1").on("error", () => {})).pipe(socket);
  });
  const url = `http://${login}@127.0.0.1:${await listen(proxy)}`;
  const env = {
    HTTP_PROXY: url,
    HTTPS_PROXY: url,
    NODE_EXTRA_CA_CERTS: authority.caFile,
    ...settings,
  };
  const program = ["--conditions=@quorate/source", join(import.meta.dirname, "egress-clients.ts")];
  const urls = [`http://127.0.0.1:${direct.plain}`, `https://127.0.0.1:${direct.secure}`];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...program, ...urls], {
    env,
  });
  expect(stdout + stderr).not.toContain("s3cret");
  return { direct: direct.callers(), proxied: behind.callers(), reports: JSON.parse(stdout) };
}

test("with the switch every client goes through the proxy, over HTTP and HTTPS", async () => {
  const settings = { NODE_USE_ENV_PROXY: "1", WITH_TRACES: "1" };
  expect(await run(settings)).toMatchObject({ direct: [], proxied: ALL });
});

test("every client reaches a host of NO_PROXY directly", async () => {
  const settings = { NODE_USE_ENV_PROXY: "1", WITH_TRACES: "1", NO_PROXY: "localhost,127.0.0.1" };
  expect(await run(settings)).toMatchObject({ direct: ALL, proxied: [] });
});

describe("the proxy gets no credential in plain text", () => {
  // An endpoint's path counts as its key.
  const settings = { NODE_USE_ENV_PROXY: "1", WITH_TRACES: "1", KEY: "chain", TOKEN: "s3cret" };

  test("Quorate's programs call loopback directly", async () => {
    expect(await run({ ...settings, AS_PROGRAM: "1" })).toMatchObject({ direct: ALL, proxied: [] });
  });

  test("in another program, the clients refuse and name NO_PROXY", async () => {
    const { direct, proxied, reports } = await run(settings);
    expect(direct).toEqual([]);
    expect(proxied).toEqual(ALL.filter((one) => !["http api", "http chain"].includes(one)));
    const advice = expect.stringContaining("add 127.0.0.1 to NO_PROXY");
    expect(reports[0]).toMatchObject({ api: advice, chain: advice });
  });
});

test("without the switch the proxy gets nothing, and each failure names the switch", async () => {
  const { proxied, reports } = await run({}, { isBlocked: true });
  expect(proxied).toEqual([]);
  for (const [i, variable] of ["HTTP_PROXY", "HTTPS_PROXY"].entries()) {
    const advice = expect.stringContaining(
      `${variable} is not used unless you set NODE_USE_ENV_PROXY=1`,
    );
    expect(reports[i]).toEqual({ chain: advice, ledger: advice, api: advice, submitter: advice });
  }
});

test("a refused login is blamed on the proxy, and its password is not shown", async () => {
  const { reports } = await run({ NODE_USE_ENV_PROXY: "1" }, { login: "ben:s3cret" });
  const refused = { chain: expect.stringContaining("the proxy refuses the login") };
  expect(reports).toMatchObject([refused, refused]);
});
