import { expect, test } from "vitest";
import { FILE_READERS } from "./lib/file-readers.ts";
import { readFixture, releasedReadings } from "./lib/fixtures.ts";
import { CURRENT, FIRST } from "./lib/releases.ts";

const released = releasedReadings();

test.each(Object.entries(FILE_READERS))(
  `data of ${FIRST.version} opens whole: %s`,
  async (name, reader) => {
    expect(await readFixture(CURRENT, reader)).toMatchObject(released[name]);
  },
);
