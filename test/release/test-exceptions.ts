/**
 * The unit tests of a release that are not run on today's packages: by release, then by the reason why that
 * is no break. Each is named "FILE > TEST". Only those of the last release are read.
 */
export const TEST_EXCEPTIONS: Readonly<Record<string, Record<string, readonly string[]>>> = {
  "0.4.0": {},
};
