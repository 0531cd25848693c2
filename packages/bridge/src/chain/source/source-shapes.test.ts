import { Bloom } from "ox";
import { keccak256 } from "viem";
import { expect, test } from "vitest";
import { readHeader } from "./source-shapes.ts";

const FILTER = { address: `0x${"aa".repeat(20)}`, topic: `0x${"bb".repeat(32)}` };
const BLOCK = { number: "0x1", hash: FILTER.topic, timestamp: "0x1", transactions: [FILTER.topic] };
const mayHaveEvent = (change) => readHeader({ ...BLOCK, ...change }, FILTER).mayHaveEvent;

test("a bloom admits the event exactly if another implementation finds its address and topic", () => {
  const verdicts = new Set();
  for (let seed = 0; seed < 300; seed++) {
    const noise = (salt) =>
      BigInt(
        `0x${Array.from({ length: 8 }, (_, at) => keccak256(Uint8Array.of(seed, seed >> 8, salt, at)).slice(2)).join("")}`,
      );
    const logsBloom = `0x${(noise(0) | noise(1)).toString(16).padStart(512, "0")}`;
    const expected = Object.values(FILTER).every((item) => Bloom.contains(logsBloom, item));
    expect(mayHaveEvent({ logsBloom })).toBe(expected);
    verdicts.add(expected);
  }
  expect(verdicts.size).toBe(2);
});

test.each([undefined, null, "0x", `0x${"0".repeat(512)}`])(
  "the bloom %s rules out nothing, unless the block has no transaction",
  (logsBloom) => {
    expect(mayHaveEvent({ logsBloom })).toBe(true);
    expect(mayHaveEvent({ logsBloom, transactions: [] })).toBe(false);
    expect(mayHaveEvent({ logsBloom, transactions: [], gasUsed: "0x5208" })).toBe(true);
  },
);

test("a block is empty if its root says so, or if only an unusual root says otherwise", () => {
  const empty = { transactions: [], gasUsed: "0x0" };
  const logsBloom = `0x${"f".repeat(512)}`;
  expect(mayHaveEvent({ ...empty, logsBloom, transactionsRoot: keccak256("0x80") })).toBe(false);
  expect(mayHaveEvent({ ...empty, logsBloom, transactionsRoot: `0x${"0".repeat(64)}` })).toBe(
    false,
  );
  expect(mayHaveEvent({ ...empty, transactionsRoot: FILTER.topic })).toBe(false);
  expect(mayHaveEvent({ ...empty, logsBloom, transactionsRoot: FILTER.topic })).toBe(true);
});
