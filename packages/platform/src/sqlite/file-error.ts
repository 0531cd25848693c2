import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import { FULL_DISK_ADVICE, hasNoRoom, isFullDisk } from "@quorate/core";

/** What the errors of one kind of SQLite file say. */
export interface SqliteAdvice {
  /** The file's name in messages, such as "the vote journal". */
  readonly name: string;
  /**
   * What the operator should do, by the kind of failure. A full or failing disk says nothing about
   * the file's content, so all files share the advice for those.
   */
  readonly remedies: {
    readonly damaged: string;
    readonly locked?: string;
    readonly other?: string;
  };
}

type Failure = keyof SqliteAdvice["remedies"] | "full" | "io";

const CORRUPT = 11;
/** Maps SQLite's primary result codes to kinds of failure. */
const FAILURES: Readonly<Record<number, Failure>> = {
  5: "locked", // BUSY
  8: "io", // READONLY
  10: "io", // IOERR
  [CORRUPT]: "damaged",
  13: "full", // FULL
  14: "io", // CANTOPEN
  26: "damaged", // NOTADB
};

const CHECK_DISK = "check its disk and its permissions";
const DEFAULT_REMEDIES = {
  locked: "another process uses it. Stop that one first",
  full: FULL_DISK_ADVICE,
  io: CHECK_DISK,
  other: CHECK_DISK,
};

/** A file that can't be used. The message names the file and the remedy. */
export class SqliteFileError extends Error {
  override readonly name = "SqliteFileError";
  readonly code: Failure;

  constructor(path: string, { name, remedies }: SqliteAdvice, cause: unknown) {
    const code = failureOf(path, cause);
    const remedy = { ...DEFAULT_REMEDIES, ...remedies }[code];
    const verb = code === "full" ? "written" : "opened";
    super(`${name} ${path} can't be ${verb} (${(cause as Error).message}): ${remedy}`, { cause });
    this.code = code;
  }
}

/** An error for damage that SQLite has not noticed. As a cause, it counts as SQLite's own. */
export function corruption(what: string, cause?: unknown): Error {
  return Object.assign(new Error(what, { cause }), { errcode: CORRUPT });
}

function isOnFullDisk(path: string): boolean {
  try {
    return hasNoRoom(statfsSync(dirname(path)));
  } catch {
    return false;
  }
}

function failureOf(path: string, cause: unknown): Failure {
  if (cause instanceof SqliteFileError) return cause.code;
  if (isFullDisk(cause)) return "full";
  const { errcode = 0, syscall } = cause as { errcode?: number; syscall?: string };
  const failure = syscall === undefined ? (FAILURES[errcode & 0xff] ?? "other") : "io";
  // SQLite reports a plain I/O error if there is no room for its -shm or -wal file.
  return failure === "io" && isOnFullDisk(path) ? "full" : failure;
}
