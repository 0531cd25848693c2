import { afterEach, expect, test, vi } from "vitest";
import { connectionPlan } from "./server.ts";

afterEach(() => void vi.unstubAllEnvs());

/** How the plan protects the password. Nothing is dialled. */
function tlsOf(rest: string, place?): string {
  const { config, isTlsOptional } = connectionPlan({ url: `postgres://ann:secret@${rest}` }, place);
  if (config.ssl === false) return "none";
  if (isTlsOptional) return "optional";
  // Unless this is set, NODE_TLS_REJECT_UNAUTHORIZED decides.
  return config.ssl.rejectUnauthorized === true ? "verified" : "unverified";
}

test.each([
  ["db.example/main", "verified"],
  ["db.example/main?sslmode=prefer", "verified"],
  ["db.example/main?sslmode=allow", "verified"],
  ["db.example/main?channel_binding=require", "verified"],
  ["db.example/main?sslcertmode=require", "verified"],
  ["localhost/main?hostaddr=192.0.2.1", "verified"],
  ["db.example/main?sslmode=require", "unverified"],
  ["db.example/main?sslmode=disable", "none"],
  ["127.0.0.1/main", "none"],
  ["localhost/main?sslmode=prefer", "optional"],
])("TLS for %s is %s", (rest, tls) => {
  expect(tlsOf(rest)).toBe(tls);
});

test("a listed host has TLS only if the URL asks for it", () => {
  vi.stubEnv("QUORATE_PLAIN_HOSTS", "db.example");
  expect(tlsOf("db.example/main")).toBe("none");
  expect(tlsOf("db.example/main?sslmode=verify-full")).toBe("verified");
});

test("a remote standby needs TLS although the first server is local", () => {
  const rest = "127.0.0.1,db.example/main";
  const { hosts } = connectionPlan({ url: `postgres://${rest}` });
  expect(hosts.map((place) => tlsOf(rest, place))).toEqual(["none", "verified"]);
});

test.each([
  ["PGSSLMODE", "disable", "none"],
  ["PGSSLMODE", "no-verify", "unverified"],
  ["PGSSLCERTMODE", "require", "unverified"],
])("an inherited %s=%s lowers nothing for a remote server", (name, value, local) => {
  vi.stubEnv(name, value);
  expect([tlsOf("db.example/main"), tlsOf("127.0.0.1/main")]).toEqual(["verified", local]);
});
