import { type BigIntStats, existsSync, statSync } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Bytes32, PeerId } from "@quorate/core";
import { FILE_BYTES_MAX } from "../limits.ts";
import { readText } from "../read-file.ts";
import { hasStarted, type NodeFiles } from "./outcome-check.ts";

// A key that has signed must never get empty journals. Two markers say that it has not:
//
//   trustee create      trustee join          first start
//   ── keys.unused ────▶── journals.unused ──▶── no marker
//
// A copy of the directory would keep its marker after the original has signed. So a marker records
// its own inode and birth time, which a copy does not keep.

const FORMAT = "quorate-unused/1";
const EXPLANATION = "Nothing has been signed with these keys yet. Never copy or restore this file.";

export interface UnusedMarker {
  readonly path: string;
  /** What is unused: a node key's peer id, or the cluster of the journals. */
  readonly subject: string;
}

export type MarkerState =
  /** There is no marker for this subject. */
  | "absent"
  | "original"
  /** The marker was copied, so the original directory may have signed since. */
  | "copy";

export const keysMarkerPath = (keyFile: string): string => join(dirname(keyFile), "keys.unused");

export const keysMarker = (keyFile: string, peerId: PeerId): UnusedMarker => ({
  path: keysMarkerPath(keyFile),
  subject: peerId,
});

type Journals = NodeFiles & { readonly charter: Bytes32 };

export const journalsMarker = ({ outcomesFile, charter }: Journals): UnusedMarker => ({
  path: join(dirname(outcomesFile), "journals.unused"),
  subject: charter,
});

const identityOf = ({ ino, birthtimeNs }: BigIntStats): string => `${ino}:${birthtimeNs}`;

export async function writeMarker({ path, subject }: UnusedMarker): Promise<void> {
  await using file = await open(path, "w", 0o600);
  const write = async (identity: string): Promise<void> => {
    await file.truncate();
    await file.write(`${FORMAT} ${subject} ${identity}\n${EXPLANATION}\n`, 0);
    await file.sync();
  };
  const created = await file.stat({ bigint: true });
  await write(identityOf(created));
  // A file system without birth times may report the last change instead.
  if (identityOf(await file.stat({ bigint: true })) !== identityOf(created))
    await write(`${created.ino}`);
}

function readMarker(path: string): { subject: string; isOriginal: boolean } | null {
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.secret });
  const [format, subject = "", identity] = text.ok ? text.value.split(/\s+/) : [];
  if (format !== FORMAT) return null;
  const status = statSync(path, { bigint: true });
  return { subject, isOriginal: identity === identityOf(status) || identity === `${status.ino}` };
}

export const isOriginalMarker = (path: string): boolean => readMarker(path)?.isOriginal === true;

export function markerState({ path, subject }: UnusedMarker): MarkerState {
  const marker = readMarker(path);
  if (marker?.subject !== subject) return "absent";
  return marker.isOriginal ? "original" : "copy";
}

/**
 * Removes a marker durably, and empties it, because a backup may be a hard link to it. It is
 * renamed first, so that a kill leaves no empty marker in the original directory. Idempotent.
 */
export async function removeMarker(path: string): Promise<void> {
  const renamed = `${path}.old`;
  if (existsSync(path)) await rename(path, renamed);
  if (!existsSync(renamed)) return;
  // A read-only file can't be emptied, but can still be removed.
  await using file = await open(renamed, "w").catch(() => null);
  await file?.sync();
  await rm(renamed, { force: true });
  await using directory = await open(dirname(path), "r");
  await directory.sync();
}

/** @throws if the journals were copied between `trustee join` and the first start */
export function refuseCopiedJournals(journals: Journals): void {
  const marker = journalsMarker(journals);
  if (!existsSync(marker.path) || isOriginalMarker(marker.path)) return;
  // A release without markers may have started here, and left this one behind.
  if (hasStarted(journals)) return;
  throw new Error(
    `${dirname(marker.path)} was copied before the node's first start, so its journals lack whatever another copy has signed since. If a node has ever run with these keys, use that node's directory, or create new keys (docs/operate/trustee.md#replace-the-keys). If none has, delete every other copy, and then remove ${marker.path}`,
  );
}
