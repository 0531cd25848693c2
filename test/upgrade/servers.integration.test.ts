import { readFileSync, writeFileSync } from "node:fs";
import { scratchFile } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { fixturesOf, readFixture, readGzipped } from "./lib/fixtures.ts";
import { playPayments } from "./lib/payments.ts";
import { CURRENT, has, LATEST, RELEASED } from "./lib/releases.ts";
import { SERVER_READERS } from "./lib/server-readers.ts";

describe.each(RELEASED)("data of $version opens whole", (tag) => {
  const released = readGzipped(fixturesOf(tag).readings);

  test.each(Object.entries(SERVER_READERS))("%s", async (name, reader) => {
    expect(await readFixture(tag, CURRENT, reader)).toMatchObject(released[name]);
  });
});

test("etcd's keys of a newer release are refused, with both versions", async () => {
  const reading = readFixture(LATEST, CURRENT, (release, path) => {
    const keys = JSON.parse(readFileSync(path("etcd/keys.json"), "utf8"));
    keys.find(({ key }) => key.endsWith("/data_version")).value = "99";
    writeFileSync(path("etcd/keys.json"), JSON.stringify(keys));
    return SERVER_READERS["etcd's keys"](release, path);
  });
  await expect(reading).rejects.toThrow(
    /etcd.* version 99, and this release reads up to version \d/,
  );
});

test("the relay and the observer with its watch keep the checks of /ready", async () => {
  const checks = await playPayments(CURRENT, scratchFile("payments"));
  for (const tag of RELEASED.filter((one) => has(one, "relay"))) {
    const read = async (_release, path) => JSON.parse(readFileSync(path("payments/ready.json")));
    expect(checks).toMatchObject(await readFixture(tag, CURRENT, read));
  }
});
