import type { ProgressOptions } from "@quorate/api";
import { parseListTypes, parseQuestionName } from "@quorate/core";
import type { ListOptions } from "@quorate/platform/files/lists";
import { argument, flag } from "../../shell/command.ts";
import { usageError } from "../../shell/failure.ts";
import { parsedBy } from "../../shell/options.ts";
import type { Terminal } from "../../shell/terminal.ts";
import { progressOf } from "../voting/progress.ts";

export const NAME = argument("<name>", "the question", parsedBy(parseQuestionName));

/** The options of a call that prints its progress. A node that does not answer fails it at once. */
export const withProgress = (terminal: Terminal): ProgressOptions => ({
  onProgress: progressOf(terminal),
  retryMs: 0,
});

export const TYPES = flag(
  "--types <types>",
  "the static Solidity type of each of a list's columns; the default is address,uint256",
  (text) => {
    const types = parseListTypes(text);
    if (types.ok) return types.value;
    throw usageError(types.error);
  },
);

/** The options of work on a list in this process, which print its progress. */
export function listProgress(terminal: Terminal): Pick<ListOptions, "onProgress"> {
  const progress = progressOf(terminal);
  return { onProgress: ({ step, rows }) => progress(`${step} the list: ${rows} rows`) };
}
