import { cp, readFile, rename, writeFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { diagnosisOf, SILENT } from "@quorate/core/ports";
import { startEtcd } from "@quorate/dev/servers";
import { createEtcdTallyStore, withEtcdSnapshot } from "@quorate/etcd-mode/etcd-store";
import { openAuthority } from "@quorate/founding/pki";
import { rotatingSecurityOf, securityOf } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { findMemberFaults } from "../../doctor/etcd-look.ts";
import { checkCertificates } from "../../doctor/tls/certificates.ts";
import { saidBy, useScratch } from "../../testing/fixtures.ts";
import { openClusterDirectory, updateConfig } from "./cluster-directory.ts";

const SERVER = "etcd-members/127.0.0.1/server";
const scratch = useScratch();
const at = (path = ""): string => scratch("cluster", path);
const access = async () => (await openClusterDirectory(at())).settings.etcd;
const secure = (...more: string[]) => saidBy("cluster", "secure-etcd", at(), ...more);

beforeAll(async () => {
  await saidBy("trustee", "create", "anna", "--out", scratch("anna"));
  await saidBy("cluster", "create", scratch("anna/card.json"), "-t", "1", "--out", at());
  expect(await secure("--certificates")).toContain(SERVER);
  const shown = { certFile: at(`${SERVER}.pem`), keyFile: at(`${SERVER}.key`) };
  const tls = { ...shown, clientCaFile: at(`${SERVER}-ca.pem`) };
  const etcd = await startEtcd({ dataDir: scratch("etcd"), members: 1, tls });
  for (const file of ["anna/node.json", "submitter/submitter.json"])
    await updateConfig(at(file), "etcd", { hosts: [etcd.members[0]?.tlsUrl] });
  expect(await secure()).toContain("etcd now requires authentication, with these users");
  expect(await saidBy("cluster", "init", at())).toContain("written");
  return () => etcd.stop();
});

it("a backup takes certificate and password: no certificate alone is a user", async () => {
  const own = await access();
  const snapshot = (change: object) =>
    withEtcdSnapshot(
      { host: own.hosts[0] ?? "", timeoutMs: 10_000, security: securityOf({ ...own, ...change }) },
      { clock: systemClock(), logger: SILENT },
      ({ content }) => buffer(content),
    );
  expect((await snapshot({})).includes("/quorate/")).toBe(true);
  for (const name of ["submitter/etcd", SERVER]) {
    const alone = { certFile: at(`${name}.pem`), keyFile: at(`${name}.key`), userName: undefined };
    await expect(snapshot(alone)).rejects.toThrow(/requires a login|lacks the permission/);
  }
});

it("a trustee that comes later needs only the files of --also, and can't be root", async () => {
  const home = scratch("frida");
  const like = ["--like", at("anna/node.json"), "--address", "/ip4/127.0.0.1/tcp/4999"];
  await saidBy(
    "trustee",
    "create",
    "frida",
    ...like,
    "--rpc",
    "http://127.0.0.1:8545",
    "--out",
    home,
  );
  await secure("--also", "frida");
  await cp(at("frida"), home, { recursive: true });
  const said = await saidBy("doctor", "--config", `${home}/node.json`);
  expect(said).toMatch(/^cluster +ok/m);
  expect(said).toMatch(/^etcd certificates +ok/m);
  expect(await secure("--also", "root")).toContain("choose another name");
});

it("a revocation changes no other user's password, whatever its file says", async () => {
  await secure("--also", "gus");
  const { clusterId } = (await openClusterDirectory(at())).charter;
  await cp(at("anna/etcd.password"), scratch("anna.password"));
  await writeFile(at("anna/etcd.password"), "outdated\n");
  const said = await secure("--revoke", "gus");
  await cp(scratch("anna.password"), at("anna/etcd.password"));
  expect(said).toContain("revoked: gus");
  const anna = { ...(await access()), userName: "anna", passwordFile: at("anna/etcd.password") };
  expect(await findMemberFaults({ etcd: anna, clusterId }, systemClock())).toEqual([]);
});

it("a revoked user stays out, whatever its files and later runs say", async () => {
  expect(await secure()).toContain("left as they are: frida (");
  expect(await secure("--revoke", "anna", "frida", "fryda")).toContain("no user fryda to revoke");
  expect(await secure("--also", "frida")).toMatch(/users: submitter\n+revoked: anna, frida, gus\n/);
  const anna = { ...(await access()), userName: "anna", passwordFile: at("anna/etcd.password") };
  const { clusterId } = (await openClusterDirectory(at())).charter;
  const [fault] = await findMemberFaults({ etcd: anna, clusterId }, systemClock());
  expect(fault?.text).toContain("does not know this user");
  expect(await secure("--revoke", "submitter")).toContain("choose another name");
  expect(await secure("--revoke", "anna", "--certificates")).toContain("needs to connect to etcd");
});

it("a root password that is offline is asked for, and no other is written", async () => {
  const [file, offline] = [at("etcd-root.password"), scratch("root.password")];
  await rename(file, offline);
  expect(await secure()).toContain("put the file back");
  await expect(readFile(file)).rejects.toThrow("ENOENT");
  await rename(offline, file);
});

it("the doctor says why a handshake fails", async () => {
  const own = await access();
  const peer = at("etcd-members/127.0.0.1/peer");
  for (const [change, cause] of [
    [{ hosts: own.hosts.map((url) => url.replace("127.0.0.1", "localhost")) }, "another host name"],
    [{ caFile: `${peer}-ca.pem` }, "authority that is not known"],
    [{ certFile: `${peer}.pem`, keyFile: `${peer}.key` }, "wants another certificate"],
  ] as const)
    expect(await checkCertificates({ ...own, ...change }, Date.now())).toMatchObject([
      { level: "fail", detail: expect.stringContaining(cause) },
    ]);
  const doctor = (set: string) => saidBy("doctor", "--config", at("anna/node.json"), "--set", set);
  expect(await doctor(`etcd.keyFile=${peer}.key`)).toMatch(/^etcd +fail .*not the key/m);
  expect(await doctor("etcd.caFile=away.pem")).toMatch(/^etcd +fail .*away.pem does not exist/m);
});

it.each([
  ["submitter/etcd", [], -1, "fail"],
  [SERVER, ["127.0.0.1"], 5, "warn"],
])("the doctor sees the end of %s, and only that is renewed", async (name, hosts, days, level) => {
  await (await openAuthority(at("etcd-authorities/client"))).issue(at(name), { hosts, days });
  expect(await checkCertificates(await access(), Date.now())).toMatchObject([{ level }]);
  expect(await secure("--certificates")).toContain(`issued: ${name}.pem\n`);
  expect(await checkCertificates(await access(), Date.now())).toMatchObject([{ level: "ok" }]);
});

it("the doctor sees the end of an authority, and ignores other entries of the CA file", async () => {
  const authority = await openAuthority(at("etcd-authorities/client"));
  // Both outlast the authority's 7,300 days.
  await authority.issue(at("submitter/etcd"), { hosts: [], days: 9_000 });
  await authority.issue(at(SERVER), { hosts: ["127.0.0.1"], days: 9_000 });
  const unrelated = await authority.issue(scratch("unrelated"), { hosts: [], days: 1 });
  const caFile = scratch("ca.pem");
  await writeFile(caFile, [await readFile(unrelated.certFile), await readFile(authority.caFile)]);
  const look = async (days: number, change = {}) =>
    checkCertificates({ ...(await access()), caFile, ...change }, Date.now() + days * 86_400_000);
  const detail = expect.stringContaining("the authority O=Quorate authority, OU=client");
  expect(await look(0)).toMatchObject([{ level: "ok", detail }]);
  expect(await look(7_270)).toMatchObject([{ level: "warn", detail }]);
  // Once it has expired, no handshake shows a member's chain.
  const unreached = { hosts: ["https://127.0.0.1:9"], certFile: undefined };
  expect(await look(7_301, unreached)).toMatchObject([{ level: "fail", detail }]);
});

/** A running process's store, with copies of the submitter's files. */
async function openRunningStore(name: string) {
  await cp(at("submitter"), scratch(name), { recursive: true });
  const file = (one: string) => scratch(name, one);
  const files = {
    passwordFile: file("etcd.password"),
    certFile: file("etcd.pem"),
    keyFile: file("etcd.key"),
  };
  const etcd = { ...(await access()), ...files };
  const { clusterId } = (await openClusterDirectory(at())).charter;
  const store = createEtcdTallyStore(
    { ...etcd, clusterId, security: rotatingSecurityOf(etcd, SILENT) },
    { clock: systemClock(), logger: SILENT },
  );
  onTestFinished(() => store.stop());
  await store.start();
  return { store, file };
}

it("a password is rotated without a restart, whether the file or etcd changes first", async () => {
  const { store, file } = await openRunningStore("rotating");
  const kept = at("submitter/etcd.password");
  await writeFile(file("etcd.password"), "second\n");
  // This sets the old password again, which voids the token.
  await secure();
  expect(await store.revision()).toBeGreaterThan(0n);
  await writeFile(kept, "second\n");
  await secure();
  expect(await store.revision()).toBeGreaterThan(0n);

  await writeFile(kept, "third\n");
  await secure();
  const refusal = await store.revision().catch((error: unknown) => error);
  expect(refusal).toMatchObject({ retryable: true });
  expect(diagnosisOf(refusal)).toBe("etcd-password");
  await writeFile(file("etcd.password"), "third\n");
  expect(await store.revision()).toBeGreaterThan(0n);
});

it("a running process takes up other certificate files", async () => {
  const { store, file } = await openRunningStore("renewing");
  const authority = await openAuthority(at("etcd-authorities/client"));
  const diagnoses = async () => (await store.memberFaults()).map(({ diagnosis }) => diagnosis);
  await authority.issue(file("etcd"), { hosts: [], days: -1 });
  await expect.poll(diagnoses).toEqual(["etcd-certificate-expired"]);
  await expect(store.revision()).rejects.toMatchObject({ retryable: true });
  await authority.issue(file("etcd"), { hosts: [] });
  expect(await store.revision()).toBeGreaterThan(0n);
  expect(await diagnoses()).toEqual([]);
});

it("certificates of an authority that is not here are used, and never replaced", async () => {
  const before = await readFile(at("anna/etcd.pem"));
  await rename(at("etcd-authorities"), scratch("offline"));
  expect(await secure()).toContain("etcd now requires authentication, with these users");
  expect(await secure("--certificates")).toContain("your own certificate authority");
  expect(await readFile(at("anna/etcd.pem"))).toEqual(before);
});
