import { expect, test } from "vitest";
import { distinctEndpoints, lacksSecondProvider } from "./distinct-endpoints.ts";

const KEYS = [
  "https://a.example/v2/one",
  "https://a.example./v2/two",
  "https://A.example:443?key=3",
];

test("a provider counts once, however many API keys name it", () => {
  expect(distinctEndpoints([...KEYS, "https://b.example/v2/one"])).toEqual([
    "https://A.example:443?key=3",
    "https://b.example/v2/one",
  ]);
});

test("on loopback each path counts, and other spellings of it do not", () => {
  const urls = ["http://127.0.0.1:1/a", "http://u:p@127.0.0.1:1/a/", "http://127.0.0.1:1/b"];
  expect(distinctEndpoints(urls)).toEqual(urls.slice(1));
});

test.for([
  [["https://a.example"], undefined, true],
  [["https://a.example"], 2, true],
  [KEYS, 2, true],
  [["http://127.example.org"], 2, true],
  [["https://a.example"], 1, false],
  [["https://a.example", "https://b.example"], 2, false],
  [["http://127.0.0.1:8545"], 2, false],
  [["http://localhost:8545"], 2, false],
  [["http://[::1]:8545"], 2, false],
])("%j with a quorum of %s lacks a second provider: %s", ([urls, quorum, lacks]) => {
  expect(lacksSecondProvider(urls, quorum)).toBe(lacks);
});
