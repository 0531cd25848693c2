import { type ExecFileException, execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { promisify } from "node:util";

import type { ClusterId } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { quote } from "shlex";
import { BackupError } from "./errors.ts";
import { ETCD_FILE } from "./manifest.ts";

/** One member of the new etcd cluster. */
interface EtcdMemberAddress {
  readonly name: string;
  /** The URL at which the other members reach this one. */
  readonly peerUrl: string;
}

/** Parameters for restoring one etcd member's data directory from a backup. */
export interface EtcdRestore {
  /** The backup's directory. */
  readonly directory: string;
  /** Path of `etcdctl` (3.4, 3.5) or `etcdutl` (3.5 and later). */
  readonly tool: string;
  /**
   * etcd's initial cluster token. All members must use the same one, which gives the restored
   * cluster a new identity.
   */
  readonly token: string;
  /** All members of the new etcd cluster, in order. */
  readonly members: readonly EtcdMemberAddress[];
  readonly member: EtcdMemberAddress;
  /** The member's data directory to create. It must not exist yet. */
  readonly dataDir: string;
}

const OUTPUT_CHARS_MAX = 2_000;

/** Generates a unique value for etcd's initial cluster token. */
export function freshToken(clusterId: ClusterId): string {
  return `quorate-${clusterId}-${randomBytes(8).toString("hex")}`;
}

/**
 * The restore tool's arguments. They omit `--bump-revision` and `--mark-compacted`, because the
 * revisions between the PostgreSQL dump and the snapshot must still be copied to the history.
 * Processes detect the restore by the cluster's new id instead.
 */
function argumentsOf({ directory, token, members, member, dataDir }: EtcdRestore): string[] {
  return [
    ["snapshot", "restore", join(directory, ETCD_FILE)],
    ["--name", member.name],
    ["--data-dir", dataDir],
    ["--initial-cluster", members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",")],
    ["--initial-cluster-token", token],
    ["--initial-advertise-peer-urls", member.peerUrl],
  ].flat();
}

/** The restore command as a shell line that can be run on any machine. */
export function etcdRestoreCommand(restore: EtcdRestore): string {
  const line = [basename(restore.tool), ...argumentsOf(restore)].map(quote).join(" ");
  return isEtcdutl(restore.tool) ? line : `ETCDCTL_API=3 ${line}`;
}

/**
 * Creates an etcd member's data directory from a verified backup.
 * @throws BackupError EXISTS, ETCD_TOOL
 */
export async function restoreEtcdMember(restore: EtcdRestore & AbortOptions): Promise<void> {
  const { tool, signal } = restore;
  const dataDir = resolve(restore.dataDir);
  if (existsSync(dataDir))
    throw new BackupError("EXISTS", `${dataDir} exists already; move it away first`);
  const args = argumentsOf({ ...restore, dataDir });
  // Use a minimal environment, so that `ETCDCTL_*` settings for the running cluster don't affect
  // the restore.
  const env = { PATH: process.env["PATH"], HOME: process.env["HOME"], ETCDCTL_API: "3" };
  await promisify(execFile)(tool, args, { env, signal }).catch((cause: ExecFileException) => {
    signal?.throwIfAborted();
    const output = [cause.stdout, cause.stderr].join("").trim().slice(-OUTPUT_CHARS_MAX);
    const message =
      typeof cause.code === "string"
        ? `${tool} can't be run: ${cause.message}`
        : `${basename(tool)} exited with ${cause.code}: ${output}`;
    throw new BackupError("ETCD_TOOL", message, { cause });
  });
}

function isEtcdutl(tool: string): boolean {
  return basename(tool).startsWith("etcdutl");
}
