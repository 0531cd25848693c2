import { describe, expect, it } from "vitest";
import {
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseValue,
} from "./ids.ts";

const NOT_TEXTS: readonly unknown[] = [null, undefined, 1, true, [], ["tx"], {}, Symbol("tx")];
/** Texts that an object lookup or an etcd key would take for something else. */
const TRICKS: readonly string[] = [
  // Paths and URLs.
  ["", "../st/x", "..", ".", "a/b", "//", "a\\b", "{tx}", "a%2Fb", "a?b", "a#b"],
  // Control characters and spaces.
  ["a\0", "\0", "a\n", "a\r\nb", " a", "a "],
  // Unicode.
  ["\u200Fa", "a\u202Eb", "\u00e9", "e\u0301", "\uff41", "\ud800"],
  "__proto__",
  "x".repeat(70_000),
].flat();

const PEER = `12D3KooW${"A".repeat(44)}`;
const ADDRESS = `0x${"AbCdEf0123".repeat(4)}`;
const LABELS = {
  good: ["a", "0", "node-1", "a--b", "x".repeat(63)],
  bad: ["-a", "a-", "A", "a.b", "a_b", "x".repeat(64)],
};

function expectRefused(
  parse: (input: unknown) => unknown,
  code: string,
  inputs: readonly unknown[],
) {
  for (const input of inputs)
    expect(parse(input), String(input).slice(0, 40)).toMatchObject({ ok: false, error: { code } });
}

describe.each([
  {
    parse: parseTxId,
    code: "TX_ID_INVALID",
    good: ["a", "0", "tx1", "tx10", "A.b_c:d-e", "constructor", "x".repeat(128)],
    bad: ["-a", ":a", "_a", "x".repeat(129)],
  },
  { parse: parseNodeId, code: "NODE_ID_INVALID", ...LABELS },
  { parse: parseClusterId, code: "CLUSTER_ID_INVALID", ...LABELS },
  {
    parse: parsePeerId,
    code: "PEER_ID_INVALID",
    good: [PEER],
    bad: [
      PEER.slice(0, -1),
      `${PEER}A`,
      PEER.toLowerCase(),
      ...["0", "O", "I", "l"].map((noDigit) => PEER.replace("A", noDigit)),
      // An RSA peer id: this cluster's keys are all Ed25519.
      "QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N",
    ],
  },
  {
    parse: parseEvmAddress,
    code: "ADDRESS_INVALID",
    good: [ADDRESS.toLowerCase()],
    bad: ["0x", ADDRESS.slice(2), ADDRESS.slice(0, -1), `${ADDRESS}0`, ADDRESS.replace("A", "g")],
  },
])("the parser with the code $code", ({ parse, code, good, bad }) => {
  it("accepts its texts as they are", () => {
    for (const text of good) expect(parse(text)).toEqual({ ok: true, value: text });
  });

  it("refuses other texts, and what is no text", () => {
    expectRefused(parse, code, [...TRICKS, ...bad, ...NOT_TEXTS]);
  });
});

it("an address is read in any case and lower-cased, so that one account has one spelling", () => {
  expect(parseEvmAddress(ADDRESS)).toEqual({ ok: true, value: ADDRESS.toLowerCase() });
});

describe("parseValue", () => {
  it.each([0n, 1n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n])("accepts %s", (value) => {
    for (const input of [value, `${value}`]) expect(parseValue(input)).toEqual({ ok: true, value });
  });

  it.each(
    Object.entries({
      "what is out of range": [-1n, 2n ** 64n, `${2n ** 64n}`, "9".repeat(20), "9".repeat(1e6)],
      "signs, zeros and spaces": ["-1", "-0", "+1", "01", "00", "1 ", " 1", "1\n", ""],
      "other notations": ["1e3", "1.0", "1n", "1_000", "0x10", "0b1", "NaN", "Infinity"],
      "other digits": ["\uff11", "\u0661"],
      "numbers, which may have lost digits": [1, -0, NaN, 2 ** 53 + 1, 1e3],
      "what is no text": [...NOT_TEXTS, [1n], ["1"]],
    }),
  )("refuses %s", (_, inputs) => expectRefused(parseValue, "VALUE_INVALID", inputs));
});

it("an epoch is a safe whole number from 1 up, or its digits", () => {
  for (const value of [1, Number.MAX_SAFE_INTEGER])
    for (const input of [value, `${value}`]) expect(parseEpoch(input)).toEqual({ ok: true, value });
  const bad = [0, -1, 1.5, NaN, Infinity, 2 ** 53, "0", "01", `${2 ** 53}`, "", null, 1n, [1]];
  expectRefused(parseEpoch, "EPOCH_INVALID", bad);
});

it("an error shows only the beginning of a huge id, with what is unprintable escaped", () => {
  const huge = parseTxId(`\n${"x".repeat(70_000)}`);
  expect(!huge.ok && huge.error.message.length < 300).toBe(true);
  expect(!huge.ok && huge.error.message).toContain('"\\nxxx');
  expect(!huge.ok && huge.error.message).toContain("(70001 characters)");
});

it("an error shows no character that a terminal could obey", () => {
  const read = parseTxId("\u009b2K\u009b1Gfine\u202e");
  expect(read.ok ? "" : read.error.message).toMatch(/^[ -~…]*$/u);
});
