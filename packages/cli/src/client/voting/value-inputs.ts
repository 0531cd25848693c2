import type { NodeClient, NodeStatus } from "@quorate/api";
import { parseValueInput } from "@quorate/core";
import {
  HASH_ALGORITHMS,
  hashFile,
  InputError,
  isPipe,
  readVotes,
  streamInput,
  type VoteFile,
} from "@quorate/platform/files/votes";
import { configuredKind, localNodeUrls, nodeClientFrom } from "../../shell/clients.ts";
import { argument, choice, flag, toggle, type ValuesOf } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { httpUrl } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { firstAnswering } from "./look-up.ts";

/** Where `ask` and `vote` take their values from, and which nodes get them. */
export const VALUE_INPUTS = {
  number: argument<string | undefined>(
    "[value]",
    "whole number of the cluster's 64 or 256 bits, in decimal or as 0x and hexadecimal",
  ),
  file: flag("-f, --file <file>", "take each row of a CSV or JSON Lines file; - is standard input"),
  idColumn: flag("--id-column <name>", 'with --file: the column of the ids, if not "id"'),
  valueColumn: flag(
    "--value-column <name>",
    'with --file: the column of the values, if not "value"',
  ),
  asWritten: toggle(
    "--as-written",
    "read a file's row such as a,1,500 as three cells, and take a pipe without a last line end; check with --dry-run first",
  ),
  hash: flag("--hash <file>", "vote this file's hash as the value; - is standard input"),
  algorithm: choice("--algorithm <name>", "with --hash; the default is sha256", HASH_ALGORITHMS),
  dryRun: toggle("--dry-run", "check, compare with the recorded votes, and cast nothing"),
  yes: toggle("-y, --yes", "vote against other trustees without being asked or refused"),
  node: flag("-n, --node <url>", "node to vote through [QUORATE_NODE]", httpUrl),
  all: toggle("-a, --all", "vote through every node of the local cluster that `dev up` started"),
};
type ValueInputs = ValuesOf<typeof VALUE_INPUTS>;

export const nameOfInput = (path: string): string => (path === "-" ? "standard input" : path);

/** @param subject the id or the name that was given as an argument */
export function checkFlags(given: ValueInputs, subject: string | undefined): void {
  const has = (name: keyof ValueInputs): boolean => given[name] !== undefined;
  if (has("all") && has("node")) throw usageError("give --all or --node, not both");
  if (has("all") && configuredKind() !== null) throw usageError("give --all or --config, not both");
  if (has("file") && (subject !== undefined || has("hash")))
    throw usageError("--file takes ids and values from the file: give no id, value or --hash");
  if (has("hash") && has("number")) throw usageError("give a value or --hash, not both");
  if (has("algorithm") && !has("hash")) throw usageError("--algorithm needs --hash");
  if ((has("idColumn") || has("valueColumn")) && !has("file"))
    throw usageError("--id-column and --value-column need --file");
  if (has("asWritten") && !has("file")) throw usageError("--as-written needs --file");
}

export function clientsOf({ all, node }: ValueInputs): NodeClient[] {
  const clients = (all ? localNodeUrls() : [node]).map(nodeClientFrom);
  if (clients.length > 0) return clients;
  throw new CliError(`no local cluster is found; set QUORATE_CLUSTER_DIR, or: ${COMMAND} dev up`);
}

export async function valueTextOf(
  { number, hash, algorithm = "sha256" }: ValueInputs,
  out: Output,
): Promise<string> {
  if (number !== undefined) return number;
  if (hash === undefined) throw usageError("missing required argument 'value', or --hash");
  try {
    const digest = await hashFile(streamInput(hash), algorithm);
    out.note(`${algorithm} of ${nameOfInput(hash)} is ${digest}`);
    return digest;
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    throw usageError(`no vote was cast for ${nameOfInput(hash)}: ${error.message}`);
  }
}

/** Refuses a value that is too wide for the cluster. Only one above 64 bits needs a request. */
export async function checkWidth(
  text: string,
  { hash }: ValueInputs,
  clients: readonly NodeClient[],
): Promise<void> {
  if (parseValueInput(text, 64).ok) return;
  const { status } = await firstAnswering(clients);
  const fitting = parseValueInput(text, status.valueBits);
  if (fitting.ok) return;
  throw usageError(
    hash === undefined
      ? fitting.error.message
      : "a hash is too wide for this 64-bit cluster, and needs one created with --value-bits 256",
  );
}

/** Reads and checks the whole file of `--file`. */
export async function readValueFile(
  given: Pick<ValueInputs, "idColumn" | "valueColumn" | "asWritten"> & { readonly file: string },
  { valueBits }: NodeStatus,
  out: Output,
): Promise<VoteFile> {
  const { file } = given;
  const name = nameOfInput(file);
  const read = await readVotes(streamInput(file), { ...given, valueBits, isPipe: isPipe(file) });
  if (!read.ok) throw usageError([`no vote was cast from ${name}:`, ...read.error].join("\n  "));
  const { votes, duplicates } = read.value;
  out.note(`${name} is valid; votes: ${votes.length}, repeated rows: ${duplicates}`);
  return read.value;
}
