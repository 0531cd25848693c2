import { readdirSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isRecord } from "@quorate/core";
import { type Owner, ownerOfNewFiles } from "@quorate/platform/files";
import { shellWord } from "../shell/shell-word.ts";
import { type DoctorCheck, verdicts } from "./check.ts";

export interface ProcessFiles {
  readonly configFile: string | null;
  readonly settings: unknown;
  /** The files and folders that the process writes. */
  readonly statePaths: readonly string[];
}

const READ = 0o4;
const READ_WRITE = 0o6;
/** What a process appends to a state file's name. An operator's copy, such as `.bak`, is not listed. */
const RELATED =
  /^(?:\.(?:index|spent|records|feed|lost|questions|documents|bans|etcd|stale|refused|(?:.+\.)?db))?(?:-wal|-shm)?$/;
/** A longer list would hide the advice. */
const LISTED_MAX = 5;

/**
 * Checks that the owner of a process's state directory can use the process's files. Root can read
 * them all, so its other checks pass. Any other user finds such a file by failing to read it.
 */
export function checkOwners({ configFile, settings, statePaths }: ProcessFiles): DoctorCheck[] {
  const { ok, fail } = verdicts("owners");
  const found = findUser(statePaths);
  if (found === null) return [];
  const { user, home } = found;
  const read = [...(configFile === null ? [] : [configFile]), ...filesIn(settings)];
  const closed = new Set([
    ...read.filter((path) => !mayUse(path, user, READ)),
    ...statePaths.flatMap(withRelated).filter((path) => !mayUse(path, user, READ_WRITE)),
  ]);
  const who = `uid ${user.uid}, who owns ${home},`;
  if (closed.size === 0) return [ok(`${who} can use the files`)];
  const listed = [...closed].slice(0, LISTED_MAX);
  const more = closed.size > listed.length ? ` and ${closed.size - listed.length} more` : "";
  return [
    fail(
      `${who} can't use ${listed.join(", ")}${more}`,
      `run: chown -R ${user.uid}:${user.gid} ${listed.map(shellWord).join(" ")}`,
    ),
  ];
}

/**
 * The user that the process runs as, and a path that it owns. A volume is often root's, and open to
 * a group or to all users. The state files then show who uses it.
 */
function findUser(
  statePaths: readonly string[],
): { readonly user: Owner; readonly home: string } | null {
  if (process.getuid?.() !== 0) return null;
  for (const home of statePaths.map(dirname)) {
    const user = ownerOfNewFiles(home);
    if (user !== null) return { user, home };
  }
  for (const home of statePaths) {
    const user = statusOf(home);
    if (user !== undefined && user.uid !== 0) return { user, home };
  }
  return null;
}

/** The values of the settings that name a file, such as `keyFile` and `signer.file`. */
function filesIn(settings: unknown): readonly string[] {
  if (Array.isArray(settings)) return settings.flatMap(filesIn);
  if (!isRecord(settings)) return [];
  return Object.entries(settings).flatMap(([name, value]) =>
    typeof value === "string" && /^file$|File$/.test(name) ? [value] : filesIn(value),
  );
}

/** A state file with those that are named after it, or a state folder with its entries. */
function withRelated(path: string): readonly string[] {
  const entriesOf = (directory: string): readonly string[] =>
    statusOf(directory)?.isDirectory()
      ? readdirSync(directory).map((name) => join(directory, name))
      : [];
  const stem = basename(path).replace(/\.db$/, "");
  const isRelated = (name: string): boolean =>
    name.startsWith(stem) && RELATED.test(name.slice(stem.length));
  const beside = entriesOf(dirname(path)).filter((other) => isRelated(basename(other)));
  return [path, ...beside, ...entriesOf(path)];
}

function statusOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    // The file's own check reports why it is missing.
    return undefined;
  }
}

function mayUse(path: string, user: Owner, access: number): boolean {
  const status = statusOf(path);
  if (status === undefined || status.uid === user.uid) return true;
  const bits = status.gid === user.gid ? status.mode >> 3 : status.mode;
  return (bits & access) === access;
}
