import { writeFileSync } from "node:fs";
import { charterFileContract, scratchFile } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { createCharterFile } from "./charter-file.ts";

let path = "";
beforeEach(() => {
  path = scratchFile("charters.json");
});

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
