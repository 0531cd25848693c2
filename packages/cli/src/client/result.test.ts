import { expect, test } from "vitest";
import { describeReading } from "./result.ts";

test("an id without a record is not offered for a retry, because its result may be lost", () => {
  expect(Object.fromEntries(describeReading({ record: null, final: false }))).toEqual({
    value: expect.stringMatching(/may still get one/),
    retry: expect.stringMatching(/only if .* a final abort/),
  });
});
