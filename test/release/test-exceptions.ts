/**
 * The unit tests of a release that are not run on today's packages: by release, then by the reason why that
 * is no break. Each is named "FILE > TEST". Only those of the last release are read.
 */
export const TEST_EXCEPTIONS: Readonly<Record<string, Record<string, readonly string[]>>> = {
  "0.3.0": {
    "A request that an endpoint refuses for its rate is now repeated after a pause. These tests stop the clock.":
      [
        "packages/observer/src/source/faulty-providers.test.ts > two endpoints go on while the third serves blocks but no logs if one of them is a block behind",
        "packages/observer/src/source/faulty-providers.test.ts > two endpoints go on while the third serves blocks but no logs if one of them serves narrow ranges",
        "packages/observer/src/source/source.test.ts > reading the source a rate limit does not narrow the range",
      ],
  },
};
