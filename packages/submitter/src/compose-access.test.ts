import { createApiToken } from "@quorate/http";
import { expect, test } from "vitest";
import { withoutFormerTrustees } from "./compose-access.ts";

test("a trustee's token ends with the last valid charter that lists the trustee", () => {
  const [anna, ben, person] = ["node.anna", "node.ben", "ben"].map(
    (name) => createApiToken(name, "read").entry,
  );
  let former = [];
  const tokens = withoutFormerTrustees(
    () => [anna, ben, person],
    () => former,
  );
  expect(tokens()).toEqual([anna, ben, person]);
  former = ["ben"];
  expect(tokens()).toEqual([anna, person]);
});
