import { X509Certificate } from "node:crypto";
import { cpSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tcpStandIn } from "@quorate/testkit";
import { beforeAll, beforeEach, expect, test } from "vitest";
import { done, failure, quorate, saidBy, useScratch } from "../../testing/fixtures.ts";

const scratch = useScratch();
const at = (path = "") => scratch("copy", path);
const secure = (...flags) => quorate("cluster", "secure-etcd", at(), ...flags);
const issue = (...flags) => saidBy("cluster", "secure-etcd", at(), "--certificates", ...flags);
const AUTHORITY = ["etcd-authorities/client/ca.pem", "etcd-authorities/client/ca.key"];
let connections = 0;

beforeAll(async () => {
  const etcd = await tcpStandIn("http://127.0.0.1:1", (client) => {
    connections++;
    client.destroy();
  });
  const servers = ["--etcd", etcd.url, "--rpc", etcd.url, "--chain-id", "31337", "--finality", "2"];
  await done("trustee", "create", "ada", "--out", scratch("ada"));
  await done(
    "cluster",
    "create",
    scratch("ada/card.json"),
    "-t",
    "1",
    "--out",
    scratch("c"),
    ...servers,
  );
  await done("cluster", "secure-etcd", scratch("c"), "--certificates");
  return () => etcd.close();
});

beforeEach(() => {
  connections = 0;
  rmSync(at(), { recursive: true, force: true });
  cpSync(scratch("c"), at(), { recursive: true });
});

test.each(["etcd-root.password", "submitter/etcd.password"])(
  "an empty %s is refused before etcd is asked",
  async (file) => {
    writeFileSync(at(file), "\r\n", { mode: 0o600 });
    expect(await secure()).toEqual(failure(1, `${file} is empty`));
    expect(connections).toBe(0);
  },
);

test.each(AUTHORITY)("%s is named when it is cut, empty, zeroed or huge", async (file) => {
  for (const size of [99, 0, 99, 2 ** 30]) {
    truncateSync(at(file), size);
    expect(await secure("--certificates", "--also", "ben")).toEqual(failure(1, file));
  }
  expect(await issue("--also", "ben")).toContain("is larger than");
});

test("an authority that was saved as UTF-16 issues certificates", async () => {
  for (const file of AUTHORITY) {
    const text = readFileSync(at(file), "utf8").replaceAll("\n", "\r\n");
    writeFileSync(at(file), `\uFEFF${text}`, "utf16le");
  }
  expect(await issue("--also", "ben")).toContain("issued: ben/etcd.pem\n");
  const { publicKey } = new X509Certificate(readFileSync(at("ben/etcd-ca.pem")));
  expect(new X509Certificate(readFileSync(at("ben/etcd.pem"))).verify(publicKey)).toBe(true);
});

test("another authority's key issues nothing", async () => {
  cpSync(at("etcd-authorities/peer/ca.key"), at(AUTHORITY[1]));
  expect(await issue("--also", "ben")).toContain("client/ca.key is not the key of");
});

test("an authority that lost its certificate keeps its key", async () => {
  const key = readFileSync(at(AUTHORITY[1]));
  rmSync(at(AUTHORITY[0]));
  expect(await issue()).toContain("client/ca.pem is missing");
  expect(readFileSync(at(AUTHORITY[1]))).toEqual(key);
});

test.each(["ada/etcd.pem", "ada/etcd.key", "ada/etcd-ca.pem"])(
  "a cut %s is issued again",
  async (file) => {
    truncateSync(at(file), 99);
    expect(await issue()).toContain("issued: ada/etcd.pem\n");
    expect(await issue()).toContain("issued: none");
  },
);

test("a certificate stays whose key this user can't read", async () => {
  // Root reads a file of any mode, but no directory.
  rmSync(at("ada/etcd.key"));
  mkdirSync(at("ada/etcd.key"));
  expect(await issue()).toContain("issued: none");
});
