import { existsSync } from "node:fs";
import { charterToJson, fieldsOf, listOf, parseJson, readCharter } from "@quorate/core";
import type { CharterFile } from "@quorate/ports";
import { readExisting, replaceFile } from "./replace-file.ts";
import { SettingFileError } from "./setting-file.ts";

const charterList = listOf(readCharter, Number.POSITIVE_INFINITY);
const keptCharters = fieldsOf({ charters: charterList, approved: charterList });

/** The charters in a JSON file. `load` throws SettingFileError when it holds anything else. */
export function createCharterFile(path: string): CharterFile {
  return {
    load: async () => {
      const text = await readExisting(path);
      if (text === "" && !existsSync(path)) return { charters: [], approved: [] };
      const kept = parseJson(text, "its content", keptCharters);
      if (kept.ok) return kept.value;
      throw new SettingFileError(
        `the file of charters ${path} is damaged: ${kept.error}. Remove it: this process then verifies the charters anew`,
      );
    },
    save: ({ charters, approved }) => {
      const kept = { charters: charters.map(charterToJson), approved: approved.map(charterToJson) };
      return replaceFile(path, `${JSON.stringify(kept)}\n`);
    },
  };
}
