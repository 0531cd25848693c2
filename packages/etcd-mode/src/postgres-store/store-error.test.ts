import { StoreError } from "@quorate/core/ports";
import { expect, test } from "vitest";

import { toStoreError } from "./store-error.ts";

function withCode(code: string): Error {
  return Object.assign(new Error("as the server says"), { code });
}

test.each([
  ["UNAVAILABLE", true, ["08006", "57P01", "40P01", "53300", "25006", "ECONNREFUSED"]],
  ["TIMEOUT", true, ["57014", "55P03", "ETIMEDOUT"]],
  ["SCHEMA", false, ["42P01", "3F000"]],
  ["REFUSED", false, ["42501", "23505", "28P01", "QU001", "QU002", "99999"]],
  ["CORRUPT", false, ["XX001"]],
])("%s, retryable %s, is the meaning of %j", (code, retryable, said) => {
  const message = "enqueueing: as the server says";
  for (const cause of said.map(withCode))
    expect(toStoreError(cause, "enqueueing")).toMatchObject({ code, retryable, cause, message });
});

test.each([
  ["Connection terminated unexpectedly", "UNAVAILABLE", true],
  ["timeout exceeded when trying to connect", "TIMEOUT", true],
  ["Query read timeout", "TIMEOUT", true],
  ["Cannot use a pool after calling end on the pool", "UNAVAILABLE", false],
  ["a text nobody has seen", "REFUSED", false],
] as const)("text %j means %s, retryable %s", (text, code, retryable) => {
  expect(toStoreError(new Error(text), "x")).toMatchObject({ code, retryable });
});

test("when every address of a host refuses, the first one tells", () => {
  const error = new AggregateError([withCode("ECONNREFUSED"), withCode("EACCES")]);
  expect(toStoreError(error, "x")).toMatchObject({ code: "UNAVAILABLE", retryable: true });
});

test.each([
  ["unable to verify the first certificate", /set postgres\.caFile/],
  ["The server does not support SSL connections", /plain text/],
  ['no pg_hba.conf entry for host "::1", user "q", no encryption', /sslmode=require/],
  ["unsupported startup parameter: options", /leave this parameter out of postgres\.url/],
])("%j is for a person, and says what to do", (text, advice) => {
  const error = toStoreError(new Error(text), "connecting");
  expect(error).toMatchObject({ code: "REFUSED", retryable: false });
  expect(error.message).toMatch(advice);
});

test("what the operating system says of a connection is an outage, whatever its code", () => {
  const error = Object.assign(new Error("connect ENOENT"), { code: "ENOENT", syscall: "connect" });
  expect(toStoreError(error, "x")).toMatchObject({ code: "UNAVAILABLE", retryable: true });
});

test.each([
  ["postgres-down", ["ECONNREFUSED", "57P01", "08006"]],
  ["postgres-unreachable", ["ENOTFOUND", "ETIMEDOUT"]],
  ["postgres-read-only", ["25006"]],
  ["postgres-login", ["28P01", "28000"]],
  ["postgres-privileges", ["42501"]],
  ["postgres-schema", ["42P01", "3D000"]],
  ["postgres-disk-full", ["53100"]],
  ["postgres-connections", ["53300"]],
  ["postgres-overloaded", ["57014", "40P01", "53200"]],
  ["postgres-damaged", ["58030", "XX001"]],
  [undefined, ["23505", "QU001"]],
])("%s is the diagnosis of %j", (diagnosis, codes) => {
  for (const code of codes) expect(toStoreError(withCode(code), "x").diagnosis).toBe(diagnosis);
});

test("what is a StoreError already stays as it is", () => {
  const error = new StoreError("CORRUPT", "as it was", { retryable: false });
  expect(toStoreError(error, "x")).toBe(error);
});
