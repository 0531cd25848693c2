import { expect, test } from "vitest";
import { SERVER_READERS } from "./lib/server-readers.ts";
import { fixturesOf, readFixture, readGzipped } from "./lib/fixtures.ts";
import { CURRENT, FIRST } from "./lib/releases.ts";

const released = readGzipped(fixturesOf(FIRST).readings);

test.each(Object.entries(SERVER_READERS))(
  `data of ${FIRST.version} opens whole: %s`,
  async (name, reader) => {
    expect(await readFixture(FIRST, CURRENT, reader)).toMatchObject(released[name]);
  },
);
