// The cluster files that a trustee's directory keeps, and their order.

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Charter } from "@quorate/core";
import {
  type ClusterFile,
  clusterFingerprint,
  loadClusterFile,
} from "@quorate/platform/files/cluster-file";
import { COMMAND } from "../../shell/command-name.ts";
import { dateOf, hasSameKeys, isEarlierEntry, isSameEntry } from "./members.ts";
import { CLUSTER_FILE } from "./publish.ts";
import { refusal } from "./verify.ts";

/**
 * The file of the last `join`. The directory's cluster.json can't serve as that record, because
 * trustees save a received file over it.
 */
export const JOINED_FILE = "joined.json";

/** The file of the last `join`. Null if there was none. */
export function readJoinedFile(directory: string, charter: Charter): ClusterFile | null {
  // Release 0.6.0 kept only cluster.json.
  return (
    readKeptFile(join(directory, JOINED_FILE), charter) ??
    readKeptFile(join(directory, CLUSTER_FILE), charter)
  );
}

/** @throws CliError if `file`, or an entry in it, may be older than what the directory keeps */
export function refuseOlderContent(directory: string, file: ClusterFile): void {
  const joinedPath = join(directory, JOINED_FILE);
  const copyPath = join(directory, CLUSTER_FILE);
  const joined = readKeptFile(joinedPath, file.charter);
  const copy = readKeptFile(copyPath, file.charter);
  if (joined !== null && isOlder(file, joined))
    throw refusal(
      `this file is older than the one that you have joined with (${dateOf(file.issuedAt)}, against ${dateOf(joined.issuedAt)}), and would bring back former addresses and credentials. To change your own settings, repeat this with ${joinedPath} and --fingerprint ${clusterFingerprint(joined)}`,
    );
  if (copy !== null && isOlder(file, copy))
    throw refusal(
      `this file is older than ${copyPath} (${dateOf(file.issuedAt)}, against ${dateOf(copy.issuedAt)}), and would undo its changes. Join with that file and its fingerprint, or ask the operator for a new one`,
    );
  const replaced = joined ?? copy;
  const isOther = replaced !== null && clusterFingerprint(replaced) !== clusterFingerprint(file);
  if (isOther && file.issuedAt === null)
    throw refusal(
      `this file differs from the one that you have joined with, and neither has a date, so it may bring back former addresses and credentials. Ask the operator for a dated file, which \`${COMMAND} cluster deploy\` writes since release 0.7.0`,
    );
  if (joined !== null) refuseLostEntries(file, joined, joinedPath);
  if (copy !== null) refuseLostEntries(file, copy, copyPath);
}

/** A later file lacks changes if its author has not heard of them. */
function refuseLostEntries(file: ClusterFile, kept: ClusterFile, keptPath: string): void {
  const losses = kept.members.flatMap((member) => {
    const entry = file.members.find(({ nodeId }) => nodeId === member.nodeId);
    if (entry === undefined) return `drop ${member.nodeId}`;
    if (isSameEntry(entry, member) || !isEarlierEntry(entry, member, file.charter)) return [];
    return `bring back the former ${hasSameKeys(entry, member) ? "address" : "keys"} of ${member.nodeId}`;
  });
  if (losses.length === 0) return;
  throw refusal(
    `this file would ${losses.join(", and ")}. Send ${keptPath} to the file's author, who saves it as ${CLUSTER_FILE} in the directory that the file came from, and repeats \`${COMMAND} cluster admit\`. If the change is meant, move ${keptPath} aside`,
  );
}

/** Null if the file is absent or another cluster's. */
export function readKeptFile(path: string, charter: Charter): ClusterFile | null {
  if (!existsSync(path)) return null;
  const kept = loadClusterFile(path);
  if (!kept.ok)
    throw refusal(
      `${kept.error}. So it is not known whether your file is older. If the operator confirms that yours is the newest, move ${path} aside`,
    );
  return kept.value.charter.fingerprint === charter.fingerprint ? kept.value : null;
}

/** A file without a date is from release 0.6.0, and so older than any that has one. */
export const isOlder = (file: ClusterFile, other: ClusterFile): boolean =>
  other.issuedAt !== null && (file.issuedAt === null || file.issuedAt < other.issuedAt);
