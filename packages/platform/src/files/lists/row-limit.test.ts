import { writeFileSync } from "node:fs";
import { LIST_LIMITS } from "@quorate/core";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { TOO_MANY_ROWS } from "./canonical.ts";
import { whyTooManyRows } from "./row-limit.ts";

test.each([
  ["two more rows", "[1]\n[1]\n", TOO_MANY_ROWS],
  ["two empty lines", "\n\n", null],
])("a full list with %s", { timeout: 60_000 }, async (_, more, refusal) => {
  const path = scratchFile("list");
  writeFileSync(path, "[1]\n".repeat(LIST_LIMITS.rowsMax) + more);
  expect(await whyTooManyRows(path, { types: ["uint32"] })).toBe(refusal);
});
