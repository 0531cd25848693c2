import * as fs from "node:fs";
import { openAuthority } from "@quorate/founding/pki";
import { expect, onTestFinished, test } from "vitest";
import { useScratch } from "../../testing/fixtures.ts";
import { writeCertificates } from "../create/etcd-credentials.ts";
import { ensureCertificates } from "./etcd-files.ts";
import { checkTransport, ensureHttps } from "./submitter-tls.ts";

// No CA and no key is replaced unasked. These steps only read and write files.

const at = useScratch("test");
const out = { note: () => {}, warn: () => {} };
const choicesOf = (host = "one.example") => ({
  submitterUrls: [`https://${host}:7600`],
  listen: { host: "0.0.0.0", port: 7600 },
  ledger: false,
});

function clusterWith(api = {}) {
  const submitterFile = at("submitter/submitter.json");
  fs.mkdirSync(at("submitter"));
  fs.writeFileSync(submitterFile, JSON.stringify({ api }));
  return {
    directory: at(),
    submitterFile,
    nodeFiles: [],
    configs: new Map([["submitter", submitterFile]]),
    mayBeInUse: true,
    settings: { api: {}, ledger: { sources: [] }, etcd: { hosts: ["https://127.0.0.1:2379"] } },
  };
}

const files = (): string[] =>
  fs
    .globSync("**/*.*", { cwd: at() })
    .filter((path) => fs.statSync(at(path)).isFile())
    .map((path) => `${path} ${fs.readFileSync(at(path), "utf8")}`);

function empty(folder: string): void {
  fs.rmSync(at(folder), { recursive: true });
  fs.mkdirSync(at(folder));
}

test("an empty folder of the submitter's CA means that the CA is offline", async () => {
  const cluster = clusterWith();
  await ensureHttps(cluster, choicesOf(), out);
  empty("submitter-authority");
  const before = files();
  await ensureHttps(cluster, choicesOf(), out);
  const step = await ensureHttps(cluster, choicesOf("two.example"), out);
  expect(files()).toEqual(before);
  expect(step.action).toContain("submitter-authority back");
});

test("another CA is refused until api-ca.pem is deleted", async () => {
  const cluster = clusterWith();
  await ensureHttps(cluster, choicesOf(), out);
  empty("submitter-authority");
  await openAuthority(at("submitter-authority"));
  expect(() => checkTransport(cluster, choicesOf(), out)).toThrow(/delete .*api-ca\.pem/);
  fs.rmSync(at("submitter/api-ca.pem"));
  expect(() => checkTransport(cluster, choicesOf(), out)).not.toThrow();
});

test.each([{}, { certFile: "api.pem", keyFile: "api.key" }])(
  "the operator's own key is refused with api = %j",
  (api) => {
    const cluster = clusterWith(api);
    fs.writeFileSync(at("submitter/api.key"), "mine");
    expect(() => checkTransport(cluster, choicesOf(), out)).toThrow(/overwrite .*api\.key/);
  },
);

test("etcd gets new CAs only once the copies of the old ones are deleted", async () => {
  const cluster = clusterWith();
  await writeCertificates(at(), cluster);
  empty("etcd-authorities/peer");
  await expect(ensureCertificates(cluster)).rejects.toThrow("peer-ca.pem");
  empty("etcd-authorities");
  const before = files();
  await ensureCertificates(cluster);
  await expect(writeCertificates(at(), cluster)).rejects.toThrow("etcd-ca.pem");
  expect(files()).toEqual(before);
  for (const file of fs.globSync("**/*-ca.pem", { cwd: at() })) fs.rmSync(at(file));
  expect(await writeCertificates(at(), cluster)).toHaveLength(3);
});

test("a renewal keeps the owner, and sets both modes whatever the umask", async () => {
  const authority = await openAuthority(at("ca"));
  const { certFile, keyFile } = await authority.issue(at("api"), { hosts: [] });
  const owner = process.getuid() || 4_321;
  for (const file of [certFile, keyFile]) fs.chownSync(file, owner, process.getgid());
  fs.chmodSync(keyFile, 0o644);
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  await authority.issue(at("api"), { hosts: [] });
  const stats = [certFile, keyFile].map((file) => fs.statSync(file));
  expect(stats.map(({ uid, mode }) => [uid, mode & 0o777])).toEqual([
    [owner, 0o644],
    [owner, 0o600],
  ]);
});
