import { beforeAll, expect, test } from "vitest";
import { buildPackages } from "./lib/declarations.ts";
import { fixturesOf, readGzipped } from "./lib/fixtures.ts";
import { compileTestsOf } from "./lib/old-tests.ts";
import { CURRENT, RELEASED } from "./lib/releases.ts";

beforeAll(() => buildPackages(CURRENT.root));

test.each(RELEASED)(
  "the tests of $version compile against today's packages as against their own",
  async (tag) => {
    const own = new Set(readGzipped(fixturesOf(tag).untypedLines));
    const errors = [...(await compileTestsOf(tag, CURRENT))].filter(([place]) => !own.has(place));
    expect(Object.fromEntries(errors)).toEqual({});
  },
);
