import { expect, it } from "vitest";
import { z } from "zod";
import { formatDuration, parseDuration } from "./duration.ts";
import { loadSettings } from "./load-settings.ts";

it.each([
  ["500ms", 500],
  ["30 s", 30_000],
  ["5min", 300_000],
  ["8h", 28_800_000],
  ["1.1h", 3_960_000],
  ["1h30m", 5_400_000],
  ["7d", 604_800_000],
  ["0s", 0],
])("%s is %i ms", (text, ms) => {
  expect(parseDuration(text)).toBe(ms);
  expect(parseDuration(formatDuration(ms))).toBe(ms);
});

it.each(["", "8", "h", "-1s", "1h30", "1M", "1,5h", "1.000s", "1e3s", "1month"])(
  "%j is no duration",
  (text) => expect(parseDuration(text)).toBeNull(),
);

it("a setting takes a duration in its own unit, and a count takes none", () => {
  const schema = z.object({ ageMs: z.int(), ttlSeconds: z.int(), count: z.int() });
  const load = (...set) => loadSettings({ schema, file: null, env: {}, set });
  expect(load("ageMs=8h", "ttlSeconds=2m", "count=3").value).toEqual({
    ageMs: 28_800_000,
    ttlSeconds: 120,
    count: 3,
  });
  expect(load("ageMs=soon", "ttlSeconds=10", "count=3s").error).toMatchObject([
    { path: "ageMs", message: expect.stringContaining("a duration such as") },
    { path: "count", message: "must be a number" },
  ]);
});
