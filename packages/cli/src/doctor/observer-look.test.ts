import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
// Loaded here, so that the first test does not spend its time on it.
import "../commands/doctor.ts";
import { failure, lineOf, quorate, serve, serveRpc } from "../testing/fixtures.ts";

const TOKEN = `qrt_vote_${"a".repeat(43)}`;
const ADDRESS = `0x${"11".repeat(20)}`;
const HASH = `0x${"22".repeat(32)}`;
const BLOCK = { number: "0x64", hash: HASH, parentHash: HASH, timestamp: "0x1" };

const answering = (status, body) =>
  serve((_, response) => response.writeHead(status).end(JSON.stringify(body)));
const chain = (id) =>
  serveRpc(
    (method) =>
      ({ eth_chainId: id, eth_getCode: "0x60", eth_blockNumber: "0x64" })[method] ?? BLOCK,
  );

async function saveConfig(hosts, observerUrl) {
  const directory = await mkdtemp(join(tmpdir(), "quorate-doctor-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, "vote.token"), TOKEN, { mode: 0o600 });
  const rpcUrls = hosts.map((host) => `http://${host}/s3cret`);
  const config = {
    node: { url: await answering(404, {}), tokenFile: "vote.token" },
    source: { rpcUrls, chainId: 1, address: ADDRESS, event: "Paid(uint256)", startBlock: 0 },
    destination: { chainId: 2, consumer: ADDRESS },
    api: { port: observerUrl ? Number(new URL(observerUrl).port) : 0 },
  };
  const file = join(directory, "observer.json");
  await writeFile(file, JSON.stringify(config));
  return file;
}

async function doctor(file, ...flags) {
  const { stdout } = await quorate("doctor", "--json", "--config", file, ...flags);
  expect(stdout).not.toContain("s3cret");
  return JSON.parse(stdout).checks.map(lineOf);
}

it("doctor names each part of an observer that fails", async () => {
  const hosts = [await chain("0x1"), await chain("0x5"), new URL(await answering(502, {})).host];
  const observer = await answering(503, { ready: false, reasons: ["source: no quorum"] });
  const expected = [
    "^ok config: observer",
    `^ok source ${hosts[0]}: its final block is 100`,
    `^fail source ${hosts[1]}: .*chain`,
    `^fail source ${hosts[2]}: .*source.rpcUrls`,
    "^fail node: .*node.url",
    "^fail process: source: no quorum",
  ];
  expect(await doctor(await saveConfig(hosts, observer))).toEqual(
    expected.map((line) => expect.stringMatching(line)),
  );
});

it("doctor warns of a single endpoint, and of a ready observer's failing check", async () => {
  const observer = await answering(200, { ready: true, checks: [{ name: "aborts", ok: false }] });
  const lines = await doctor(await saveConfig([await chain("0x1")], observer));
  expect(lines.join("\n")).toMatch(/^warn source .*banned[^]*^warn process: .*aborts/m);
});

it("doctor judges an observer's file by an observer's settings", async () => {
  const file = await saveConfig([await chain("0x1")]);
  expect(await doctor(file, "--set", "source.chainId=x")).toEqual([
    expect.stringMatching(/^fail config: source.chainId/),
  ]);
});

it("healthcheck --config asks that process, and no other", async () => {
  const ask = (file) => quorate("healthcheck", "--ready", "--config", file);
  const file = await saveConfig([], await answering(503, { ready: false, reasons: ["no quorum"] }));
  expect(await ask(file)).toEqual(failure(1, "no quorum"));
  expect(await ask(`${file}.gone`)).toEqual(failure(2, "is missing"));
  expect(await ask(await saveConfig([]))).toEqual(failure(2, "no fixed api.port"));
});
