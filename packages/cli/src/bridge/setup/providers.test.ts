import { expect, test } from "vitest";
import { checkProviders, quorumFor } from "./providers.ts";

const KEYS = ["https://a.example/one", "https://a.example/two"];
const TWO = ["https://a.example", "https://b.example"];

test.each([[KEYS], [KEYS.slice(1)]])("one provider is refused: %j", (urls) => {
  expect(() => quorumFor("--source-rpc", { urls, before: {} })).toThrow(
    /a\.example is the only provider in --source-rpc.*--own-source-endpoint/,
  );
});

test.each([
  ["two providers need none", { urls: TWO }, undefined],
  ["loopback needs none", { urls: ["http://127.0.0.1:8545"] }, undefined],
  ["one's own node gets 1", { urls: KEYS, isOwn: true }, 1],
  ["a repeat keeps 1", { urls: KEYS, before: { rpcUrls: KEYS.slice(1), quorum: 1 } }, 1],
  [
    "a second provider ends 1",
    { urls: TWO, isOwn: true, before: { rpcUrls: KEYS, quorum: 1 } },
    undefined,
  ],
  ["a higher one stays", { urls: TWO, before: { quorum: 2 } }, 2],
])("the quorum: %s", (_, choice, quorum) => {
  expect(quorumFor("--rpc", { before: {}, ...choice })).toBe(quorum);
});

test("the trust in one's own node does not pass to another provider", () => {
  const before = { rpcUrls: ["https://own.example"], quorum: 1 };
  expect(() => quorumFor("--rpc", { urls: KEYS, before })).toThrow("is the only provider");
});

test("a check through one provider fails", () => {
  expect(checkProviders({ sourceRpc: TWO, rpc: KEYS })).toMatchObject([
    { name: "endpoints", level: "fail", detail: expect.stringContaining("in --rpc") },
  ]);
  expect(checkProviders({ sourceRpc: ["http://127.0.0.1:8545"], rpc: TWO })).toEqual([]);
});
