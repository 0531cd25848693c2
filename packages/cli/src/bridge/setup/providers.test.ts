import { expect, test } from "vitest";
import { checkProviders, quorumFor } from "./providers.ts";

const KEYS = ["https://a.example/one", "https://a.example/two"];
const TWO = ["https://a.example", "https://b.example"];

test.each([[KEYS], [KEYS.slice(1)]])("one provider is refused: %j", (urls) => {
  expect(() => quorumFor("--source-rpc", { urls })).toThrow(
    /a\.example is the only provider in --source-rpc.*--own-source-endpoint/,
  );
});

test.each([
  ["two providers need none", { urls: TWO }, undefined],
  ["loopback needs none", { urls: ["http://127.0.0.1:8545"] }, undefined],
  ["one's own node gets 1", { urls: KEYS, isOwn: true }, 1],
  ["a repeat keeps 1", { urls: KEYS, configured: 1 }, 1],
  ["a second provider ends 1", { urls: TWO, isOwn: true, configured: 1 }, undefined],
  ["a higher one stays", { urls: TWO, configured: 2 }, 2],
])("the quorum: %s", (_, choice, quorum) => {
  expect(quorumFor("--rpc", choice)).toBe(quorum);
});

test("a check through one provider fails", () => {
  expect(checkProviders({ sourceRpc: TWO, rpc: KEYS })).toMatchObject([
    { name: "endpoints", level: "fail", detail: expect.stringContaining("in --rpc") },
  ]);
  expect(checkProviders({ sourceRpc: ["http://127.0.0.1:8545"], rpc: TWO })).toEqual([]);
});
