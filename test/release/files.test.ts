import { describe, expect, test } from "vitest";
import { fixturesOf, readFixture, readGzipped } from "./lib/fixtures.ts";
import { fileReadersOf } from "./lib/readers.ts";
import { CURRENT, RELEASED } from "./lib/releases.ts";

describe.each(RELEASED)("data of $version opens whole", (tag) => {
  const released = readGzipped(fixturesOf(tag).readings);

  test.each(Object.entries(fileReadersOf(tag)))("%s", async (name, reader) => {
    expect(await readFixture(tag, CURRENT, reader)).toMatchObject(released[name]);
  });
});
