import { expect, test } from "vitest";
import { BlockTime, idleIntervalMs } from "./block-time.ts";

/** @param steps the seconds and the blocks between two heads. `speed` scales their timestamps. */
function estimateAfter(steps: [number, number][], { waitSeconds = 0, speed = 1 } = {}): number {
  const blockTime = new BlockTime();
  let [seconds, number] = [0, 100];
  for (const [stepSeconds, blocks] of [[0, 0], ...steps]) {
    seconds += stepSeconds;
    number += blocks;
    const head = { number: BigInt(number), timestampSeconds: BigInt(seconds * speed) };
    blockTime.note(head, 1_000 * seconds);
  }
  return blockTime.estimateMs(1_000 * (seconds + waitSeconds));
}

const gaps = (...seconds: number[]) => seconds.map((gap): [number, number] => [gap, 1]);
const times = (count: number, step: [number, number]) => Array(count).fill(step);

test.each([
  ["regular blocks", gaps(12, 12, 12), 12_000],
  ["missed slots", gaps(12, 24, 12, 36, 12), 12_000],
  ["a finalized block that advances by epochs", times(3, [384, 32]), 12_000],
  ["four blocks a second", times(3, [2, 8]), 250],
  ["a chain that has become faster", [...times(8, [12, 1]), ...times(5, [12, 6])], 2_000],
  ["too few blocks", gaps(12, 12), 0],
  ["a chain that mines on demand", gaps(40, 7, 300, 15), 0],
  ["slow blocks", gaps(30, 30, 30), 30_000],
  ["a chain that mines on demand, with a transaction every minute", gaps(60, 60, 60), 0],
  ["one early block", gaps(12, 12, 12, 12, 1), 0],
  ["timestamps that go back", gaps(12, -5, 12, 12), 0],
])("the block time of %s", (_, steps, expectedMs) => {
  expect(estimateAfter(steps)).toBe(expectedMs);
});

test("a chain whose next block is overdue has no block time", () => {
  expect(estimateAfter(gaps(5, 5, 5), { waitSeconds: 15 })).toBe(5_000);
  expect(estimateAfter(gaps(5, 5, 5), { waitSeconds: 16 })).toBe(0);
  expect(estimateAfter(times(3, [384, 32]), { waitSeconds: 400 })).toBe(12_000);
});

test("timestamps that outrun the local clock give no block time", () => {
  expect(estimateAfter(gaps(1, 1, 1), { speed: 12 })).toBe(0);
});

test.each([
  ["follows the block time", {}, [5_000, 5_000, 5_000], 5_000],
  ["ignores one endpoint that claims slow blocks", {}, [1e9, 5_000, 5_000], 5_000],
  ["ignores one frozen endpoint", {}, [0, 5_000, 5_000], 5_000],
  ["does not follow a single endpoint", {}, [0, 0, 12_000], 2_000],
  ["is at most idlePollMs", {}, [30_000, 30_000, 30_000], 12_000],
  ["is at least pollMs", {}, [250, 250, 250], 2_000],
  ["is pollMs without idlePollMs", { idlePollMs: undefined }, [5_000, 5_000, 5_000], 2_000],
  ["is pollMs on a quiet chain", { quiet: true }, [5_000, 5_000, 5_000], 2_000],
])("the idle interval %s", (_, settings, blockTimesMs, expectedMs) => {
  const polling = { pollMs: 2_000, idlePollMs: 12_000, ...settings };
  expect(idleIntervalMs(polling, blockTimesMs, 2)).toBe(expectedMs);
});
