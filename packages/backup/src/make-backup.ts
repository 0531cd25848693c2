import { existsSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";

import { type ClusterId, hostOf } from "@quorate/core";
import type { AbortOptions, Clock, Logger, ServerSecurity } from "@quorate/ports";
import { createEtcdTallyStore, withEtcdSnapshot } from "@quorate/store-etcd";
import { dumpPostgres, recordBackup } from "@quorate/store-postgres";
import { BackupError } from "./errors.ts";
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

export interface MakeBackupParameters extends AbortOptions {
  /** Does not exist yet; appears when the backup is whole and checked. */
  readonly directory: string;
  readonly clusterId: ClusterId;
  readonly etcdHosts: readonly string[];
  readonly etcdSecurity?: ServerSecurity | undefined;
  readonly postgresUrl: string;
  readonly postgresSecurity?: ServerSecurity | undefined;
  readonly schema: string;
  /** The environment of pg_dump. Its PATH finds the program. */
  readonly env: NodeJS.ProcessEnv;
  /** The release, for the manifest. */
  readonly tool: string;
  /** One etcd call, and how long a server may say nothing, in ms. Default 10000. */
  readonly timeoutMs?: number;
  /** Told as it goes. */
  readonly onProgress?: (message: string) => void;
  /** Told when the backup stands and PostgreSQL could not keep that it does: the alert on its age will ring. */
  readonly onUnrecorded?: (error: unknown) => void;
}

export interface MakeBackupDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Makes the files; for tests of a disk that is full. */
  readonly createFile?: typeof createFile;
}

/**
 * Backs up a cluster's two stores while it runs, PostgreSQL first and etcd after it.
 *
 * The order is the rule that makes the two fit: etcd is then at least as new as PostgreSQL. The projector's
 * position lies within etcd's history, and each submission in PostgreSQL has its write-once decision in etcd. The other way
 * round a restored submitter could hold submissions that the restored etcd has not decided, and might still
 * abort. What etcd has beyond PostgreSQL is projected and queued again, and the contract's events tell what of it is done.
 *
 * All is written beside the directory, read back and checked, and then renamed: what bears the name is whole. Only then
 * is it recorded in PostgreSQL that there is one; where that fails the backup is as good.
 * @throws BackupError EXISTS, NO_CLUSTER, NOT_GOOD, WRITE; StoreError
 */
export async function makeBackup(
  parameters: MakeBackupParameters,
  dependencies: MakeBackupDependencies,
): Promise<Manifest> {
  const directory = resolve(parameters.directory);
  const partial = `${directory}.partial`;
  for (const path of [directory, partial])
    if (existsSync(path))
      throw new BackupError(
        "EXISTS",
        path === partial
          ? `${path} is there: another backup is being made, or one was killed; remove it in that case`
          : `${path} is there already; a backup never overwrites anything`,
      );
  await checkCluster(parameters, dependencies);
  await mkdir(dirname(directory), { recursive: true });
  await mkdir(partial, { mode: 0o700 });
  const startedMs = dependencies.clock.monotonicMs();
  let manifest: Manifest;
  try {
    manifest = await writeAll(partial, parameters, dependencies);
    await rename(partial, directory);
    await syncDirectory(dirname(directory));
  } catch (error) {
    // What is left of it has no manifest, and not the name.
    await rm(partial, { recursive: true, force: true }).catch(() => {});
    parameters.signal?.throwIfAborted();
    throw asBackupError(error);
  }
  // Not cut short by the signal: the backup is there.
  const takenAgoMs = dependencies.clock.monotonicMs() - startedMs;
  const { postgresUrl: url, postgresSecurity: security, schema, tool } = parameters;
  const bytes = manifest.etcd.bytes + manifest.postgres.bytes;
  await recordBackup({ url, security, schema }, { takenAgoMs, tool, directory, bytes }).catch(
    (error: unknown) => parameters.onUnrecorded?.(error),
  );
  return manifest;
}

async function writeAll(
  partial: string,
  parameters: MakeBackupParameters,
  dependencies: MakeBackupDependencies,
): Promise<Manifest> {
  const { clusterId, tool, signal, onProgress, schema, env, postgresUrl: url } = parameters;
  const security = parameters.postgresSecurity;
  const create = dependencies.createFile ?? createFile;
  const createdAt = new Date(dependencies.clock.nowMs()).toISOString();
  const postgres = await dumpPostgres({ url, security, schema, env, signal }, async (archive) => ({
    file: POSTGRES_FILE,
    ...(await writeFileFrom(create, join(partial, POSTGRES_FILE), archive)),
  }));
  onProgress?.(`PostgreSQL: ${postgres.tables.length} tables, ${postgres.bytes} bytes`);
  const etcd = await writeEtcd(partial, parameters, dependencies);
  onProgress?.(`etcd: revision ${etcd.revisionAtLeast} or later, ${etcd.bytes} bytes`);
  const manifest: Manifest = { format: BACKUP_FORMAT, clusterId, createdAt, tool, etcd, postgres };
  await writeFileFrom(create, join(partial, MANIFEST_FILE), [Buffer.from(manifestText(manifest))]);
  await syncDirectory(partial);
  const { problems } = await verifyBackup(partial, { signal });
  if (problems.length > 0)
    throw new BackupError("NOT_GOOD", "what was written does not read back as it was", {
      problems,
      retryable: true,
    });
  return manifest;
}

/** From the first member that gives one. */
async function writeEtcd(
  partial: string,
  { etcdHosts, etcdSecurity: security, timeoutMs = 10_000, signal }: MakeBackupParameters,
  { clock, logger, createFile: create = createFile }: MakeBackupDependencies,
): Promise<Manifest["etcd"]> {
  let failure: unknown = null;
  for (const host of etcdHosts) {
    const path = join(partial, ETCD_FILE);
    try {
      return await withEtcdSnapshot(
        { host, security, timeoutMs, signal },
        { clock, logger },
        async ({ lineage, revisionAtLeast, content }) => ({
          file: ETCD_FILE,
          ...(await writeFileFrom(create, path, content)),
          lineage,
          revisionAtLeast: revisionAtLeast.toString(),
        }),
      );
    } catch (error) {
      signal?.throwIfAborted();
      // The disk is not better with another member.
      if (!isRetryable(error)) throw error;
      failure = error;
      logger.warn("a member of etcd gave no snapshot, the next is asked", {
        host: hostOf(host),
        error,
      });
      await rm(path, { force: true });
    }
  }
  throw failure;
}

/** That etcd holds this very cluster: a backup of another one would be found out too late. */
async function checkCluster(
  { etcdHosts, etcdSecurity, clusterId, timeoutMs = 10_000, signal }: MakeBackupParameters,
  { clock, logger }: MakeBackupDependencies,
): Promise<void> {
  const store = createEtcdTallyStore(
    {
      hosts: etcdHosts,
      security: etcdSecurity,
      clusterId,
      requestTimeoutMs: timeoutMs,
      dialTimeoutMs: timeoutMs,
    },
    { clock, logger },
  );
  try {
    await store.start({ signal });
    await store.readConfig({ signal });
  } catch (error) {
    if (isRetryable(error) || signal?.aborted === true) throw error;
    throw new BackupError("NO_CLUSTER", `etcd holds no cluster ${clusterId}`, { cause: error });
  } finally {
    await store.stop();
  }
}

function isRetryable(error: unknown): boolean {
  return error instanceof Error && "retryable" in error && error.retryable === true;
}

/** A disk's error, in words; everything else as it is. */
function asBackupError(error: unknown): unknown {
  if (!(error instanceof Error) || !("syscall" in error)) return error;
  const message = `the backup could not be written, nothing is left of it: ${error.message}`;
  return new BackupError("WRITE", message, { cause: error, retryable: true });
}
