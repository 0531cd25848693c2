import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { charterFileContract } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createCharterFile } from "./charter-file.ts";

let directory = "";
let path = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-charters-"));
  path = join(directory, "charters.json");
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

charterFileContract("file", () => createCharterFile(path));

test.each([
  ["[", "is not JSON"],
  ["{}", "charters is not a list"],
  ['{"charters":[],"approved":[{}]}', "approved.0"],
  ['{"charters":[{}],"approved":[]}', "charters.0"],
])("a damaged one is refused with what to do: %s", async (text, why) => {
  writeFileSync(path, text);
  const loading = createCharterFile(path).load();
  await expect(loading).rejects.toThrow(why);
  await expect(loading).rejects.toThrow(`${path} is damaged`);
});
