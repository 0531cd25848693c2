import { existsSync } from "node:fs";
import { charterToJson, readCharter, type SignedCharter } from "@quorate/core";
import type { CharterFile, KeptCharters } from "@quorate/ports";
import { readExisting, replaceFile } from "./replace-file.ts";
import { SettingFileError } from "./setting-file.ts";

const NONE: KeptCharters = { charters: [], approved: [] };

/** The charters in a JSON file. `load` throws SettingFileError when it holds anything else. */
export function createCharterFile(path: string): CharterFile {
  return {
    load: async () => {
      const text = await readExisting(path);
      return text === "" && !existsSync(path) ? NONE : chartersIn(text, path);
    },
    save: ({ charters, approved }) => {
      const kept = { charters: charters.map(charterToJson), approved: approved.map(charterToJson) };
      return replaceFile(path, `${JSON.stringify(kept)}\n`);
    },
  };
}

function chartersIn(text: string, path: string): KeptCharters {
  const damaged = (problem: string): SettingFileError =>
    new SettingFileError(
      `the file of charters ${path} is damaged: ${problem}. Remove it: this process then verifies the charters anew`,
    );
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw damaged("it is not JSON");
  }
  if (typeof json !== "object" || json === null) throw damaged("it is no object");
  const listOf = (list: unknown, what: string): readonly SignedCharter[] => {
    if (!Array.isArray(list)) throw damaged(`${what}s are no list`);
    return list.map((each: unknown, i) => {
      const charter = readCharter(each, `${what} ${i + 1}`);
      if (!charter.ok) throw damaged(charter.error);
      return charter.value;
    });
  };
  const { charters, approved }: { charters?: unknown; approved?: unknown } = json;
  return { charters: listOf(charters, "charter"), approved: listOf(approved, "approved charter") };
}
