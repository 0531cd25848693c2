// @module-tag sweeps

import { describe, expect, test } from "vitest";
import { fixturesOf, readFixture, readGzipped } from "./lib/fixtures.ts";
import { asMigrated } from "./lib/question-file.ts";
import { fileReadersOf } from "./lib/readers.ts";
import { CURRENT, LATEST, RELEASED } from "./lib/releases.ts";

// Readings of settings include each release's defaults. These keys have lost theirs, and no
// fixture's file states them. `surface.test.ts` asks for the upgrade step of a changed default.
const FORMER_DEFAULTS = new Set(["hasDefaultFeeCap", "voteHistory"]);
const withoutFormerDefaults = (reading: unknown) =>
  JSON.parse(JSON.stringify(reading), (key, value) =>
    FORMER_DEFAULTS.has(key) ? undefined : value,
  );

/** Up to 0.6.0 a file covered one range of blocks. In each fixture it reaches the deployment. */
function withHoles(_key, value) {
  if (value?.fromBlock === undefined || value.throughBlock === undefined) return value;
  const { fromBlock, hasDeployment = fromBlock === "0n", ...rest } = value;
  return hasDeployment ? { ...rest, holes: [] } : value;
}

describe.each(RELEASED)("data of $version opens whole", (tag) => {
  const released = JSON.parse(JSON.stringify(readGzipped(fixturesOf(tag).readings)), (key, value) =>
    asMigrated(key, withHoles(key, value)),
  );

  for (const [name, reader] of Object.entries(fileReadersOf(tag))) {
    // Each release has the same commands fail, and they start ten processes.
    const isRepeat = name === "exit codes" && tag !== LATEST;
    test(name, { tags: isRepeat ? ["slow"] : [] }, async () => {
      const expected = withoutFormerDefaults(released[name]);
      expect(await readFixture(tag, CURRENT, reader)).toMatchObject(expected);
    });
  }
});
