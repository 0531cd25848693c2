// The cluster files that a trustee's directory keeps, and their order.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { type ClusterFile, clusterFingerprint, loadClusterFile } from "@quorate/platform/files";
import { COMMAND } from "../../shell/command-name.ts";
import { CLUSTER_FILE } from "./publish.ts";
import { refusal } from "./verify.ts";

/**
 * The file of the last `join`. The directory's cluster.json can't serve as that record, because
 * trustees save a received file over it.
 */
export const JOINED_FILE = "joined.json";

/**
 * The file of the last `join`, which `file` is about to replace. Null if there was none.
 * @throws CliError if `file` may be older than one that the directory keeps
 */
export function readReplacedFile(directory: string, file: ClusterFile): ClusterFile | null {
  const joinedPath = join(directory, JOINED_FILE);
  const copyPath = join(directory, CLUSTER_FILE);
  const joined = readKeptFile(joinedPath, file);
  const copy = readKeptFile(copyPath, file);
  if (joined !== null && isOlder(file, joined))
    throw refusal(
      `this file is older than the one that you have joined with (${dateOf(file)}, against ${dateOf(joined)}), and would bring back former addresses and credentials. To change your own settings, repeat this with ${joinedPath} and --fingerprint ${clusterFingerprint(joined)}`,
    );
  if (copy !== null && isOlder(file, copy))
    throw refusal(
      `this file is older than ${copyPath} (${dateOf(file)}, against ${dateOf(copy)}), and would undo its changes. Join with that file and its fingerprint, or ask the operator for a new one`,
    );
  // Release 0.6.0 kept only cluster.json.
  const replaced = joined ?? copy;
  const isOther = replaced !== null && clusterFingerprint(replaced) !== clusterFingerprint(file);
  if (isOther && file.issuedAt === null)
    throw refusal(
      `this file differs from the one that you have joined with, and neither has a date, so it may bring back former addresses and credentials. Ask the operator for a dated file, which \`${COMMAND} cluster deploy\` writes since release 0.7.0`,
    );
  return replaced;
}

/** Null if the file is absent or another cluster's. */
function readKeptFile(path: string, { charter }: ClusterFile): ClusterFile | null {
  if (!existsSync(path)) return null;
  const kept = loadClusterFile(path);
  if (!kept.ok)
    throw refusal(
      `${kept.error}. So it is not known whether your file is older. If the operator confirms that yours is the newest, move ${path} aside`,
    );
  return kept.value.charter.fingerprint === charter.fingerprint ? kept.value : null;
}

/** A file without a date is from release 0.6.0, and so older than any that has one. */
const isOlder = (file: ClusterFile, other: ClusterFile): boolean =>
  other.issuedAt !== null && (file.issuedAt === null || file.issuedAt < other.issuedAt);

const dateOf = ({ issuedAt }: ClusterFile): string => issuedAt?.toISOString() ?? "no date";
