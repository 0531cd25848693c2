import { InputError } from "@quorate/platform/files/votes";
import { argument, command, toggle } from "../../shell/command.ts";
import { usageError } from "../../shell/failure.ts";
import { fields } from "../../shell/table.ts";
import { nameOfInput } from "../voting/value-inputs.ts";
import { describeList, FILE_INPUTS } from "./given-file.ts";
import { describeDocument } from "./render.ts";

const { types, columns, decimals } = FILE_INPUTS;

export const root = command({
  about: "compute the Merkle root, the count and the totals of a list's file, without a node",
  inputs: {
    file: argument("<file>", "a CSV or JSON Lines list; - is standard input"),
    types,
    columns,
    decimals,
    asWritten: toggle("--as-written", "accept amounts that look rounded or ambiguous"),
  },
  examples: [
    "quorate documents root rewards.csv --decimals 18",
    "quorate documents root rewards.csv --json | jq -r .valueHex",
  ],
  notes: "The root is the value that `quorate ask --list` gives with the same file and flags.",
  run: async ({ file, ...reading }, out) => {
    const list = await describeList(file, reading, out).catch((error: unknown) => {
      if (!(error instanceof InputError)) throw error;
      const problems = error.message.split("\n");
      throw usageError([`${nameOfInput(file)} has no root:`, ...problems].join("\n  "));
    });
    const shown = fields([
      ["root", list.valueHex],
      ["content", describeDocument(list)],
    ]);
    out.answer(list, shown);
  },
});
