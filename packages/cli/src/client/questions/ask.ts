import { parseQuestionName, parseValueInput, unwrap } from "@quorate/core";
import { HASH_ALGORITHMS } from "@quorate/platform/files/votes";
import { Option } from "commander";
import {
  argument,
  choice,
  command,
  flag,
  option,
  toggle,
  type ValuesOf,
} from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { timeoutSeconds } from "../../shell/duration-flags.ts";
import { usageError, usageErrors } from "../../shell/failure.ts";
import { parsedBy } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { checkFileFlags, FILE_INPUTS, pathOf, valueOfFile } from "../documents/given-file.ts";
import {
  checkFlags,
  checkWidth,
  clientsOf,
  VALUE_INPUTS,
  valueTextOf,
} from "../voting/value-inputs.ts";
import { askAll } from "./ask-all.ts";
import { confirmDissent, dryRun } from "./dry-run.ts";
import { oneRow, readRows } from "./rows.ts";

const INPUTS = {
  name: argument<string | undefined>("[name]", "the question: 1 to 125 of A-Z a-z 0-9 . _ : -"),
  ...VALUE_INPUTS,
  algorithm: choice(
    "--algorithm <name>",
    "with --hash or --document; the default is sha256",
    HASH_ALGORITHMS,
  ),
  ...FILE_INPUTS,
  dryRun: toggle("--dry-run", "ask the node what it would answer, and give no value"),
  yes: toggle("-y, --yes", "give a value that differs from another trustee's without being asked"),
  replace: toggle("--replace", "correct the value that this trustee has given before"),
  // It only leads a script of release 0.7.0 to the new way.
  attempt: option<string | undefined>(new Option("--attempt <number>").hideHelp()),
  wait: option<boolean>(new Option("--no-wait", "end once the node has stored the value")),
  timeout: flag(
    "-t, --timeout <duration>",
    "stop waiting after this time: in seconds, or such as 8h; the default is no limit",
    timeoutSeconds,
  ),
};
type Given = ValuesOf<typeof INPUTS>;

const ask = command({
  inputs: INPUTS,
  examples: [
    "quorate ask report-1 42 --all",
    "quorate ask report-2 --hash report.pdf && ./publish",
    "quorate ask payout-7 --list rewards.csv --decimals 18",
    "quorate ask --file payouts.csv --no-wait",
    "quorate ask report-3 43 --replace",
  ],
  notes: `Each trustee gives its value to its own node, at any time. The node keeps it on disk, compares it
with the others' values, and votes once enough agree, also when this command has ended. Repeating
the command is safe. Another value needs --replace, and a vote that the node has cast stands.
The file of --file has the header id,value, and its ids are the questions' names.
--hash shares nothing. Every unbanned trustee can fetch the file of --document or --list.
Exit code 0: each value is the final result, or with --no-wait is stored. 1: a value is refused or
overruled, enough others agree on another one, the chain has lost the result, or the time is up.
With --dry-run, also if a question would be disputed. 2: bad input, and no value was given.`,
  run: async (given, out) => {
    if (given.attempt !== undefined)
      throw usageError(
        `a value no longer names an attempt, so nothing was given. To correct a value, give --replace in place of --attempt. To keep it against a dissenter, run: ${COMMAND} questions confirm ${given.name ?? "--disputed"}`,
      );
    checkFileFlags(given);
    // With a document or a list, these two flags have been checked.
    const checked =
      pathOf(given) === undefined ? {} : { algorithm: undefined, asWritten: undefined };
    checkFlags({ ...given, ...checked }, given.name);
    const { file, wait, timeout } = given;
    const replace = given.replace === true;
    const { clients, rows } = await (file === undefined
      ? readOne(given, out)
      : readFile({ ...given, file }, out));
    if (given.dryRun) return await dryRun({ clients, rows, replace }, out);
    // A script is treated like a backend, whose node reports the difference.
    if (out.isInteractive === true && !given.yes)
      await confirmDissent({ clients, rows, replace }, out);
    return await askAll(clients, rows, { replace, wait, timeout, isFile: file !== undefined }, out);
  },
});

export const COMMANDS = { ask };

async function readOne(given: Given, out: Output) {
  if (given.name === undefined) throw usageError("missing required argument 'name', or --file");
  const path = pathOf(given);
  if (path !== undefined) return await readDocument(given.name, path, given, out);
  const text = await valueTextOf(given, out);
  const name = parseQuestionName(given.name);
  const value = parseValueInput(text, 256);
  if (!name.ok || !value.ok)
    throw usageErrors([name, value].flatMap((one) => (one.ok ? [] : [one.error.message])));
  const clients = clientsOf(given);
  await checkWidth(text, given, clients);
  return { clients, rows: oneRow({ txId: name.value, value: value.value }) };
}

async function readDocument(text: string, path: string, given: Given, out: Output) {
  const name = parsedBy(parseQuestionName)(text);
  const clients = clientsOf(given);
  const value = unwrap(parseValueInput(await valueOfFile(name, path, given, clients, out), 256));
  return { clients, rows: oneRow({ txId: name, value }) };
}

async function readFile(given: Given & { readonly file: string }, out: Output) {
  const clients = clientsOf(given);
  return { clients, rows: await readRows(given, clients, out) };
}
