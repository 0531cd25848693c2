// The part of `ask` that takes its value from --document or --list.

import { openAsBlob } from "node:fs";
import { ApiError, type DocumentView, type NodeClient, type StoredDocument } from "@quorate/api";
import { LIST_LIMITS, messageOf, PAYOUT_TYPES } from "@quorate/core";
import { hashList, noteColumns, readList, whyTooManyRows } from "@quorate/platform/files/lists";
import {
  type HashAlgorithm,
  hashFile,
  InputError,
  isPipe,
  streamInput,
} from "@quorate/platform/files/votes";
import { flag, type ValuesOf } from "../../shell/command.ts";
import { type CliError, usageError } from "../../shell/failure.ts";
import { wholeNumber } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { firstAnswering } from "../voting/look-up.ts";
import { progressOf } from "../voting/progress.ts";
import { nameOfInput } from "../voting/value-inputs.ts";
import { listProgress, TYPES } from "./calls.ts";
import { describeDocument } from "./render.ts";

export const FILE_INPUTS = {
  document: flag(
    "--document <file>",
    "give this file's hash, and let every unbanned trustee fetch the file; - is standard input",
  ),
  list: flag(
    "--list <file>",
    "give the Merkle root of a CSV or JSON Lines list, and let every unbanned trustee fetch its rows",
  ),
  types: TYPES,
  columns: flag(
    "--columns <names>",
    "the columns of a list to take, by their names in the header and separated by commas",
    (text) => text.split(","),
  ),
  decimals: flag(
    "--decimals <numbers>",
    "convert a list's amounts such as 1.5 to base units, exactly; one number for each column of amounts, such as 18,6",
    (text) => text.split(",").map(wholeNumber(0, 77)),
  ),
};

export interface GivenFile extends ValuesOf<typeof FILE_INPUTS> {
  readonly algorithm: HashAlgorithm | undefined;
  readonly asWritten: true | undefined;
  readonly dryRun: true | undefined;
}

/** The path of --document or --list, or undefined. */
export const pathOf = ({ document, list }: ValuesOf<typeof FILE_INPUTS>): string | undefined =>
  document ?? list;

/** @param given with the other sources of a value */
export function checkFileFlags(
  given: GivenFile & Readonly<Record<"number" | "hash" | "file", string | undefined>>,
): void {
  const { document, list, number, hash, file } = given;
  const { types, columns, decimals, algorithm, asWritten } = given;
  const sources = {
    "--document": document,
    "--list": list,
    "a value": number,
    "--hash": hash,
    "--file": file,
  };
  const named = Object.entries(sources).flatMap(([name, one]) => (one === undefined ? [] : name));
  if (pathOf(given) !== undefined && named.length > 1)
    throw usageError(`give only one of ${named.join(" and ")}`);
  if (list === undefined && (types ?? columns ?? decimals) !== undefined)
    throw usageError("--types, --columns and --decimals need --list");
  if (list !== undefined && algorithm !== undefined)
    throw usageError("a list's value is its Merkle root: leave out --algorithm");
  if (document !== undefined && asWritten) throw usageError("--as-written needs --file or --list");
}

/**
 * Stores the file at each node, which computes its value. A dry run computes it here, and sends
 * nothing.
 */
export async function valueOfFile(
  name: string,
  path: string,
  given: GivenFile,
  clients: readonly NodeClient[],
  out: Output,
): Promise<string> {
  const source = nameOfInput(path);
  try {
    if (given.dryRun) return await computeHere(bounded(path, given), path, given, out);
    const file = await openFile(path, given);
    const outcomes = await Promise.allSettled(
      clients.map((client) => storeAt(client, name, file, { ...given, path }, out)),
    );
    const [stored] = outcomes.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
    const failures = outcomes.flatMap((one) => (one.status === "rejected" ? [one.reason] : []));
    if (stored === undefined && !failures.some(isStoreFailure)) throw failures[0];
    for (const failure of failures) out.warn(`a node lacks the file: ${messageOf(failure)}`);
    // No vote waits for a file.
    if (stored === undefined) return await computeHere(file.stream(), path, given, out);
    if (given.list !== undefined)
      await noteColumns(file.stream(), { ...given, onColumns: (note) => out.note(note) });
    out.note(`${source} is ${describeDocument(stored)}. Its value is ${stored.valueHex}`);
    return stored.valueHex;
  } catch (error) {
    const isRefused = error instanceof ApiError && error.code === "DOCUMENT_INVALID";
    throw isRefused || error instanceof InputError ? badFile(source, error.message) : error;
  }
}

/** A busy store soon has room. After this many retries, the value is given without its file. */
const STORE_RETRIES_MAX = 2;

const isStoreFailure = (error: unknown): boolean =>
  error instanceof ApiError && error.code === "DOCUMENTS_UNAVAILABLE";

function badFile(source: string, problems: string): CliError {
  return usageError([`no value was given from ${source}:`, ...problems.split("\n")].join("\n  "));
}

async function storeAt(
  client: NodeClient,
  name: string,
  file: Blob,
  { list, path, algorithm, types, columns, decimals, asWritten }: GivenFile & { path: string },
  out: Output,
): Promise<StoredDocument> {
  // A mistyped URL should fail at once. After this answer, the node may restart.
  const { nodeId } = (await firstAnswering([client])).status;
  const progress = progressOf(out);
  let refusals = 0;
  const options = {
    onProgress: (text: string) => progress(`${nodeId}: ${text}`),
    onRetry: (error: ApiError) => {
      if (isStoreFailure(error) && ++refusals > STORE_RETRIES_MAX) throw error;
      progress(`${nodeId}: retrying: ${error.message}`);
    },
  };
  const reading = { types, columns, decimals, asWritten, isPipe: isPipe(path) };
  const stored = await (list === undefined
    ? client.storeDocument(name, file, { ...options, algorithm })
    : client.storeList(name, file, { ...options, ...reading }));
  if (stored.missing !== null)
    out.warn(`${nodeId} takes the value, but its file is missing: ${stored.missing}`);
  return stored;
}

/** A file on a disk is read as it is sent. A pipe is read first, because it may be sent again. */
async function openFile(path: string, given: Pick<GivenFile, "list">): Promise<Blob> {
  if (path === "-" || isPipe(path))
    return new Blob((await Array.fromAsync(bounded(path, given))) as Uint8Array<ArrayBuffer>[]);
  // This names the cause if the file is unreadable, which `openAsBlob` does not.
  for await (const _first of streamInput(path)) break;
  const file = await openAsBlob(path);
  if (file.size > LIST_LIMITS.bytesMax) throw tooLarge(given);
  return file;
}

async function* bounded(path: string, given: Pick<GivenFile, "list">): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of streamInput(path)) {
    bytes += chunk.length;
    if (bytes > LIST_LIMITS.bytesMax) throw tooLarge(given);
    yield chunk;
  }
}

function tooLarge({ list }: Pick<GivenFile, "list">): InputError {
  // A list's hash is not its root, so giving that would cause a dispute.
  const advice =
    list === undefined
      ? "split it, or give only its hash with --hash"
      : "remove its other columns, or split it among several names";
  return new InputError(`it is larger than ${LIST_LIMITS.bytesMax / 2 ** 20} MiB: ${advice}`);
}

async function computeHere(
  bytes: AsyncIterable<Uint8Array>,
  path: string,
  given: GivenFile,
  out: Output,
): Promise<string> {
  const { algorithm = "sha256" } = given;
  if (given.list === undefined) return await hashFile(bytes, algorithm);
  const list = await describeList(path, given, out, bytes);
  out.note(`${nameOfInput(path)} is ${describeDocument(list)}. Its value is ${list.valueHex}`);
  return list.valueHex;
}

/**
 * Computes in this process what a node would say of a list's file.
 * @param bytes the content, if the path has been opened already
 * @throws InputError
 */
export async function describeList(
  path: string,
  given: Pick<GivenFile, "types" | "columns" | "decimals" | "asWritten">,
  out: Output,
  bytes: AsyncIterable<Uint8Array> = bounded(path, { list: path }),
): Promise<Omit<DocumentView, "name">> {
  const { types = PAYOUT_TYPES, columns, decimals, asWritten } = given;
  const work = listProgress(out);
  const reading = { types, columns, decimals, asWritten, isPipe: isPipe(path) };
  if (!reading.isPipe && path !== "-") {
    // A file on a disk can be held against the limits before any cell is checked.
    await openFile(path, { list: path });
    const excess = await whyTooManyRows(path, reading);
    if (excess !== null) throw new InputError(excess);
  }
  const read = await readList(bytes, { ...reading, ...work, onColumns: (note) => out.note(note) });
  if (!read.ok) throw new InputError(read.error.join("\n"));
  using list = read.value;
  const hashed = await hashList(list.chunks(), { types, ...work });
  if (!hashed.ok) throw new InputError(hashed.error);
  const { root, count: rows, totals } = hashed.value;
  const form = { kind: "list", algorithm: null, types, bytes: list.sizeBytes } as const;
  return { value: BigInt(root).toString(), valueHex: root, ...form, rows, totals };
}
