import { GRPCUnavailableError } from "etcd3";
import { expect, test } from "vitest";
import { storeErrorOf } from "./store-error.ts";

const messageFor = (words: string) =>
  storeErrorOf(new GRPCUnavailableError(`14 UNAVAILABLE: ${words}`), "commit").message;

test("a connection that had worked and is reset does not blame TLS", () => {
  expect(messageFor("read ECONNRESET")).toContain("the member has stopped");
  expect(messageFor("read ECONNRESET")).not.toContain("TLS");
});

test.each(["Failed to connect", "Error: read ECONNRESET"])(
  "a new connection that ends with %j suggests a stopped member before TLS",
  (reason) => {
    const message = messageFor(`No connection established. Last error: ${reason}`);
    expect(message).toMatch(/may have stopped.*if it wants TLS/);
  },
);

test("a member without users is called a possible stray", () => {
  const error = storeErrorOf(new Error("etcdserver: authentication is not enabled"), "status");
  expect(error.diagnosis).toBe("etcd-no-users");
  expect(error.message).toContain("if this cluster was secured, this member is a stray");
});

test("a deadline that etcd notices before the client does is a timeout", () => {
  const error = storeErrorOf(new Error("2 UNKNOWN: context deadline exceeded"), "status");
  expect(error).toMatchObject({ code: "TIMEOUT", retryable: true });
});
