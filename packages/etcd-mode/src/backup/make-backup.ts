import { existsSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";

import { type ClusterId, hostOf } from "@quorate/core";
import {
  type AbortOptions,
  type Clock,
  isRetryable,
  type Logger,
  type ServerSecurity,
  StoreError,
} from "@quorate/core/ports";
import { withEtcdSnapshot } from "../etcd-store/admin/backup.ts";
import { createEtcdTallyStore } from "../etcd-store/etcd-tally-store.ts";
import { recordBackup } from "../postgres-store/backup/backup-log.ts";
import { dumpPostgres } from "../postgres-store/backup/dump.ts";
import { BackupError, notGood } from "./errors.ts";
import { giveToOwner, makeDirectory } from "@quorate/platform/files";
import { createFile, syncDirectory, writeFileFrom } from "./files.ts";
import {
  BACKUP_FORMAT,
  ETCD_FILE,
  MANIFEST_FILE,
  type Manifest,
  manifestText,
  POSTGRES_FILE,
} from "./manifest.ts";
import { verifyBackup } from "./verify-backup.ts";

/** The timeout of one etcd call, which is also the idle timeout of the snapshot stream. */
const TIMEOUT_MS = 10_000;

/** etcd's cluster id, and its revision at some moment. */
interface Lineage {
  readonly id: string;
  readonly revision: bigint;
}

/** The etcd hosts from which a snapshot may be taken. */
interface Source {
  readonly lineage: Lineage;
  /** The configured hosts that have answered, and belong to the right etcd cluster. */
  readonly hosts: readonly string[];
}

export interface MakeBackupParameters extends AbortOptions {
  /**
   * The backup's directory, which must not exist yet. It appears only when the backup is complete
   * and verified.
   */
  readonly directory: string;
  readonly clusterId: ClusterId;
  readonly etcd: {
    readonly hosts: readonly string[];
    readonly security?: ServerSecurity;
    /** How many members etcd had when the submitter last used it. It helps to recognize a stray. */
    readonly storedSize?: number | null | undefined;
  };
  /** The parameters of the PostgreSQL dump. pg_dump is looked up on the PATH of their `env`. */
  readonly postgres: Parameters<typeof dumpPostgres>[0];
  /** The Quorate release that makes the backup, as recorded in the manifest. */
  readonly tool: string;
  /** Receives progress messages. */
  readonly onProgress?: (message: string) => void;
  /**
   * Called if the backup succeeded but could not be recorded in PostgreSQL. The alert on the
   * backup's age will then fire.
   */
  readonly onUnrecorded?: (error: unknown) => void;
}

export interface MakeBackupDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Overrides file creation, so that tests can simulate a full disk. */
  readonly createFile?: typeof createFile;
}

/**
 * Backs up a running cluster's two stores: PostgreSQL first, then etcd.
 *
 * That order keeps the two consistent, because etcd is then at least as new as PostgreSQL. The
 * projector's position lies within etcd's history, and each submission in PostgreSQL has its
 * write-once decision in etcd. In the reverse order, a restored submitter could hold submissions
 * that the restored etcd has not decided and might still abort. After a restore, etcd's newer
 * changes are projected and queued again, and the contract's events show which of them are done.
 *
 * The backup is written to a sibling directory, verified, and then renamed, so a directory with the
 * final name is always complete. It is then recorded in PostgreSQL, but remains valid if that
 * fails.
 * @throws BackupError EXISTS, NO_CLUSTER, NOT_GOOD, WRITE; StoreError
 */
export async function makeBackup(
  parameters: MakeBackupParameters,
  dependencies: MakeBackupDependencies,
): Promise<Manifest> {
  const directory = resolve(parameters.directory);
  const partial = `${directory}.partial`;
  if (existsSync(directory))
    throw new BackupError(
      "EXISTS",
      `${directory} exists already; a backup never overwrites anything`,
    );
  if (existsSync(partial))
    throw new BackupError(
      "EXISTS",
      `${partial} exists: either another backup is running, or one was killed. If none is running, remove it`,
    );
  const { lineage } = await findSource(parameters, dependencies);
  makeDirectory(dirname(directory));
  await mkdir(partial, { mode: 0o700 });
  giveToOwner(partial);
  const startedMs = dependencies.clock.monotonicMs();
  let manifest: Manifest;
  try {
    manifest = await writeAll(partial, lineage, parameters, dependencies);
    await rename(partial, directory);
    await syncDirectory(dirname(directory));
  } catch (error) {
    // Best effort: a leftover keeps the `.partial` name, so it can't be mistaken for a finished
    // backup.
    await rm(partial, { recursive: true, force: true }).catch(() => {});
    parameters.signal?.throwIfAborted();
    throw asBackupError(error);
  }
  // The backup is complete, so record it even if the signal has aborted.
  const takenAgoMs = dependencies.clock.monotonicMs() - startedMs;
  const { postgres, tool, onUnrecorded = () => {} } = parameters;
  const bytes = manifest.etcd.bytes + manifest.postgres.bytes;
  await recordBackup(postgres, { takenAgoMs, tool, directory, bytes }).catch(onUnrecorded);
  return manifest;
}

async function writeAll(
  partial: string,
  lineage: Lineage,
  parameters: MakeBackupParameters,
  dependencies: MakeBackupDependencies,
): Promise<Manifest> {
  const { clusterId, tool, signal, onProgress } = parameters;
  const create = dependencies.createFile ?? createFile;
  const createdAt = new Date(dependencies.clock.nowMs()).toISOString();
  const postgres = await dumpPostgres({ ...parameters.postgres, signal }, async (archive) => ({
    file: POSTGRES_FILE,
    ...(await writeFileFrom(create, join(partial, POSTGRES_FILE), archive)),
  }));
  onProgress?.(`PostgreSQL: ${postgres.tables.length} tables, ${postgres.bytes} bytes`);
  // Look for usable etcd hosts again, because members may have failed or returned during the dump.
  const { hosts } = await findSource(parameters, dependencies);
  const etcd = await writeEtcd(partial, { lineage, hosts }, parameters, dependencies);
  onProgress?.(`etcd: revision ${etcd.revisionAtLeast} or later, ${etcd.bytes} bytes`);
  const manifest: Manifest = { format: BACKUP_FORMAT, clusterId, createdAt, tool, etcd, postgres };
  await writeFileFrom(create, join(partial, MANIFEST_FILE), [Buffer.from(manifestText(manifest))]);
  await syncDirectory(partial);
  const { problems } = await verifyBackup(partial, { signal });
  if (problems.length > 0)
    throw notGood("the backup failed verification after it was written", problems);
  return manifest;
}

/**
 * Saves a snapshot from the first host that delivers one and belongs to the etcd cluster `lineage`.
 * A snapshot of another etcd cluster would lack the votes.
 */
async function writeEtcd(
  partial: string,
  { lineage, hosts }: Source,
  { etcd: { security }, signal }: MakeBackupParameters,
  { clock, logger, createFile: create = createFile }: MakeBackupDependencies,
): Promise<Manifest["etcd"]> {
  let failure: unknown = null;
  for (const host of hosts) {
    const path = join(partial, ETCD_FILE);
    try {
      return await withEtcdSnapshot(
        { host, security, timeoutMs: TIMEOUT_MS, signal },
        { clock, logger },
        async (snapshot) => {
          const { revisionAtLeast, content } = snapshot;
          if (!isSnapshotOf(lineage, snapshot))
            throw new StoreError(
              "UNAVAILABLE",
              `${hostOf(host)} is in another etcd cluster than the one that is being backed up`,
              {
                retryable: true,
              },
            );
          return {
            file: ETCD_FILE,
            ...(await writeFileFrom(create, path, content)),
            lineage: lineage.id,
            revisionAtLeast: revisionAtLeast.toString(),
          };
        },
      );
    } catch (error) {
      signal?.throwIfAborted();
      // Try the next member only if this one is at fault, and not after a local disk error. A
      // member of another etcd cluster may refuse the login.
      const isMembersFault = error instanceof StoreError && error.code === "UNAVAILABLE";
      if (!isMembersFault && !isRetryable(error)) throw error;
      failure = error;
      logger.warn("an etcd member returned no snapshot; trying the next member", {
        host: hostOf(host),
        error,
      });
      await rm(path, { force: true });
    }
  }
  throw failure;
}

/**
 * Whether a snapshot comes from the real etcd cluster. The cluster id is not enough: a member that
 * was started with `--force-new-cluster` keeps it, but lacks the later writes.
 * @param earlier read from the real cluster before the snapshot began
 */
export function isSnapshotOf(
  earlier: Lineage,
  snapshot: { readonly lineage: string; readonly revisionAtLeast: bigint },
): boolean {
  return snapshot.lineage === earlier.id && snapshot.revisionAtLeast >= earlier.revision;
}

/**
 * Verifies that etcd holds this Quorate cluster, since a backup of the wrong etcd would be noticed
 * only at the restore.
 */
async function findSource(
  { etcd, clusterId, signal, onProgress }: MakeBackupParameters,
  dependencies: MakeBackupDependencies,
): Promise<Source> {
  const limits = { requestTimeoutMs: TIMEOUT_MS, dialTimeoutMs: TIMEOUT_MS };
  const store = createEtcdTallyStore({ ...etcd, clusterId, ...limits }, dependencies);
  try {
    await store.start({ signal });
    await store.readConfig({ signal });
    const lineage = await store.lineage({ signal });
    const hosts = await store.usableHosts({ signal });
    if (2 * hosts.length < etcd.hosts.length)
      for (const { text } of await store.memberFaults({ signal })) onProgress?.(`warning: ${text}`);
    return { lineage, hosts };
  } catch (error) {
    if (isRetryable(error) || signal?.aborted === true) throw error;
    throw new BackupError("NO_CLUSTER", `etcd holds no cluster ${clusterId}`, { cause: error });
  } finally {
    await store.stop();
  }
}

/** Wraps a system call's error in a BackupError, and returns other errors unchanged. */
function asBackupError(error: unknown): unknown {
  if (!(error instanceof Error) || !("syscall" in error)) return error;
  const message = `the backup could not be written, and its partial files were removed: ${error.message}`;
  return new BackupError("WRITE", message, { cause: error });
}
