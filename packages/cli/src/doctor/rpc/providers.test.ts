import { expect, test } from "vitest";
import { checkProviders } from "./providers.ts";

const KEYS = ["https://a.example/v2/secret-1", "https://a.example/v2/secret-2"];

test.for([
  [["https://a.example"], 2, "fail"],
  [KEYS, 2, "fail"],
  [KEYS, 1, "warn"],
  [[...KEYS, "https://b.example"], 2, "warn"],
  [["https://a.example"], 1, "ok"],
  [["http://127.0.0.1:8545"], 2, "ok"],
  [["https://a.example", "https://b.example"], 2, "ok"],
])("%j with a quorum of %i: %s", ([rpcUrls, quorum, level]) => {
  const check = checkProviders({ rpcUrls, quorum });
  expect(check.level).toBe(level);
  expect(JSON.stringify(check)).not.toContain("secret");
});
