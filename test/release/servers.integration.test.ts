import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { fixturesOf, readFixture, readGzipped } from "./lib/fixtures.ts";
import { CURRENT, RELEASED, SECOND } from "./lib/releases.ts";
import { SERVER_READERS } from "./lib/server-readers.ts";

describe.each(RELEASED)("data of $version opens whole", (tag) => {
  const released = readGzipped(fixturesOf(tag).readings);

  test.each(Object.entries(SERVER_READERS))("%s", async (name, reader) => {
    expect(await readFixture(tag, CURRENT, reader)).toMatchObject(released[name]);
  });
});

test("etcd's keys of a newer release are refused, with both versions", async () => {
  const reading = readFixture(SECOND, CURRENT, (release, path) => {
    const keys = JSON.parse(readFileSync(path("etcd/keys.json"), "utf8"));
    keys.find(({ key }) => key.endsWith("/data_version")).value = "99";
    writeFileSync(path("etcd/keys.json"), JSON.stringify(keys));
    return SERVER_READERS["etcd's keys"](release, path);
  });
  await expect(reading).rejects.toThrow(
    /etcd.* version 99, and this release reads up to version \d/,
  );
});
