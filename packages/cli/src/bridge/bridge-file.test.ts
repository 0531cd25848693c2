import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { useScratch } from "../testing/fixtures.ts";
import { readBridgeFile } from "./bridge-file.ts";

const OWNER = "0x5FbDB2315678afecb367f032d93F642f64180aa3";
const [ANNA, BEN] = [1, 2].map((digit) => `0x${String(digit).repeat(40)}`);
const TEXT = `{
  "name": "dollars",
  "source": {
    "chainId": 1, "address": "${BEN}",
    "event": "Deposit(address indexed to, uint256 amount)",
    "startBlock": 5
  },
  "destination": { "chainId": 2 },
  "guard": {
    "owner": "${OWNER}",
    "delay": "24h",
    "guardians": { "anna": "${ANNA}" },
    "allowances": [
      { "asset": "native", "capacity": "30 tokens", "refill": "1d" }
    ]
  }
}`;

const scratch = useScratch();
function read(content) {
  writeFileSync(scratch("bridge.json"), content);
  return readBridgeFile(scratch("bridge.json")).bridge;
}

test("a file that Windows has saved is read alike", () => {
  const saved = Buffer.from(`\ufeff${TEXT.replaceAll("\n", "\r\n")}`, "utf16le");
  expect(read(saved)).toEqual(read(TEXT));
  expect(read(TEXT).guard).toMatchObject({ owner: OWNER.toLowerCase(), delay: 86_400 });
});

test.each([
  ['"delay"', '"dealy"', /line 11, guard.dealy: .*did you mean delay/],
  ['"delay": "24h",', "", "line 9, guard.delay: is missing"],
  ['"24h"', "86400", "line 11, guard.delay: must be a duration"],
  ['"24h"', '"31d"', "line 11, guard.delay: must be a duration"],
  ["5FbD", "5FbE", "line 10, guard.owner: fails its checksum"],
  ["30 tokens", "30000", "line 14, guard.allowances.0.capacity: must be an amount with its unit"],
  ["30 tokens", "30,000 tokens", "line 14, guard.allowances.0.capacity"],
  ["30 tokens", "3e4", "line 14, guard.allowances.0.capacity"],
  ["30 tokens", "30.000 tokens", "capacity: could have a dot between thousands"],
  ['"anna":', `"ben": "${ANNA}", "anna":`, "line 12, guard.guardians: names an address twice"],
  ['"anna":', `"anna": "${BEN}", "anna":`, 'repeats the key "anna" at line 12'],
  ["Deposit(", "Deposit[", "line 5, source.event: must be"],
  ['"startBlock": 5', '"startBlock": 5, "endBlock": 4', "line 6, source.endBlock"],
  [
    '"startBlock": 5',
    '"startBlock": 5,\n"where": { "amount": 1 }',
    "line 7, source.where.amount: is not indexed",
  ],
  ['"chainId": 2', '"chainId": 2, "rpcUrls": []', "line 8, destination.rpcUrls: does not belong"],
  ['"chainId": 2', '"chainId": 2, "function": "pay"', "line 8, destination.function"],
])("%s as %s is refused with its key and line", (right, wrong, problem) => {
  expect(() => read(TEXT.replace(right, wrong))).toThrow(problem);
});

test("a private key in place of an address or a name is not repeated", () => {
  const secret = `0x${"ab".repeat(32)}`;
  for (const text of [TEXT.replace(ANNA, secret), TEXT.replace('"delay"', `"${secret}"`)])
    expect(() => read(text)).toThrow(/^(?![^]*abab)[^]*line 1[12], guard/);
});
