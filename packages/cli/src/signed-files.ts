import { readFile } from "node:fs/promises";
import { type Charter, parseCharterFile, whyUnreadable } from "@quorate/core";
import { CliError, must } from "./failure.ts";

/** @param what names the file's kind in the error */
export const readText = (what: string, file: string): Promise<string> =>
  readFile(file, "utf8").catch((cause: unknown) => {
    throw new CliError(`${what} ${file} ${whyUnreadable(cause, process.getuid?.())}`, { cause });
  });

/** Its signatures are not checked. @throws CliError */
export const readCharterFile = async (file: string): Promise<Charter> =>
  must(parseCharterFile(await readText("charter file", file), file)).charter;
