import { rmSync, writeFileSync } from "node:fs";
import { currentSecurity } from "@quorate/core/ports";
import { memoryLogger, scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { nodeSchema } from "./schemas.ts";
import { rotatingSecurityOf, securityOf } from "./server-security.ts";

const etcdSchema = nodeSchema.shape.etcd;
const PEM = "-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n";

function file(name: string, text: string, mode = 0o644): string {
  const path = scratchFile(name);
  writeFileSync(path, text, { mode });
  return path;
}
const read = (access: object) =>
  securityOf(etcdSchema.parse({ hosts: ["https://etcd:2379"], ...access }));

test("certificates, key and password come from files", () => {
  expect(read({})).toEqual({});
  const security = read({
    caFile: file("ca.pem", PEM),
    certFile: file("own.pem", PEM),
    keyFile: file("own.key", "the key", 0o600),
    userName: "quorate",
    passwordFile: file("password", "pass word\n", 0o600),
  });
  expect(security).toEqual({
    rootCertificate: Buffer.from(PEM),
    certificateChain: Buffer.from(PEM),
    privateKey: Buffer.from("the key"),
    user: { name: "quorate", password: "pass word" },
  });
});

test("a file that can't serve is named, with what to do", () => {
  expect(() => read({ caFile: scratchFile("nowhere") })).toThrow(
    /^CA file .*nowhere does not exist$/,
  );
  expect(() => read({ caFile: file("ca.der", "\u0030\u0082") })).toThrow(
    /ca\.der holds no certificate in PEM$/,
  );
  expect(() =>
    read({ certFile: file("own.pem", PEM), keyFile: file("open.key", "the key") }),
  ).toThrow(/run chmod 600/);
});

test("a certificate without its key, or a user without a password, is refused by the missing setting", () => {
  const missing = (access: object) =>
    etcdSchema.safeParse({ hosts: ["https://a"], ...access }).error?.issues.map((i) => i.path[0]);
  expect(missing({ certFile: "a", userName: "b" })).toEqual(["keyFile", "passwordFile"]);
  expect(missing({ keyFile: "a", passwordFile: "b" })).toEqual(["certFile", "userName"]);
});

function rotating() {
  const files = { caFile: file("ca.pem", PEM), passwordFile: file("password", "first", 0o600) };
  const logger = memoryLogger();
  const security = rotatingSecurityOf({ ...files, userName: "quorate" }, logger);
  return { ...files, logger, now: () => currentSecurity(security) };
}

test("a rotated file is read again, and what has not changed keeps its identity", () => {
  const { passwordFile, now } = rotating();
  const before = now();
  expect(now()).toBe(before);
  writeFileSync(passwordFile, "second\n");
  expect(now().user).toEqual({ name: "quorate", password: "second" });
  expect(now().rootCertificate).toBe(before.rootCertificate);
});

test.each([
  ["missing", (path) => rmSync(path)],
  ["empty", (path) => writeFileSync(path, "")],
  ["blank", (path) => writeFileSync(path, "\n")],
])("a file that is %s during a rotation keeps its last content, and is logged once", (_, spoil) => {
  const { caFile, passwordFile, logger, now } = rotating();
  const before = now();
  spoil(caFile);
  spoil(passwordFile);
  expect(now()).toBe(before);
  expect(now()).toBe(before);
  expect(logger.records.filter(({ level }) => level === "warn")).toHaveLength(2);
  // One broken file does not hold back the other.
  writeFileSync(passwordFile, "second", { mode: 0o600 });
  expect(now()).toEqual({ ...before, user: { name: "quorate", password: "second" } });
  expect(JSON.stringify(logger.records)).not.toMatch(/first|second/);
});
