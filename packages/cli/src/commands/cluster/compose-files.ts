import { createHash, randomBytes } from "node:crypto";
import { chmod, chown, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { createLocalSigner, loadKeyFile } from "@quorate/chain-evm";
import { nodeIdsOf } from "@quorate/localcluster";
import { codeOf } from "../../failure.ts";
import { openClusterDirectory } from "./cluster-directory.ts";
import {
  nameUsers,
  newPassword,
  PASSWORD_FILE,
  ROOT_PASSWORD_FILE,
  writeCertificates,
} from "./etcd-credentials.ts";

/** Where docker-compose.yml has everything; what a cluster made for it is told instead of this machine's own. */
export const COMPOSE_ADDRESSES = {
  etcd: ["https://etcd-1:2379", "https://etcd-2:2379", "https://etcd-3:2379"],
  // Its password comes by PGPASSFILE.
  postgres: "postgres://quorate@postgres:5432/quorate",
  rpc: ["http://anvil:8545"],
} as const;

/** Trustees that docker-compose.yml has services for. */
export const COMPOSE_TRUSTEES = 5;

/** The user of the containers when root makes the cluster: the image's own. */
const IMAGE_USER = 1_000;

/**
 * Writes what docker-compose.yml needs beside a cluster's own files: passwords, and the variables to start it with.
 * What is there already stays as it is, so that it may be called again. Made by root, all files are
 * given to the containers' user, who could not read them otherwise.
 * @returns the files that it has written, relative to the directory
 */
export async function writeComposeFiles(directory: string): Promise<readonly string[]> {
  const [uid, gid] = owner();
  const secrets = join(directory, "secrets");
  // Some servers read their password as a user of their own: its file is open, and its directory is not.
  await mkdir(secrets, { recursive: true, mode: 0o700 });
  const postgres = (await existing(join(secrets, "postgres-password"))) ?? newPassword();
  const monitoring =
    (await existing(join(secrets, "monitoring-password"))) ?? randomBytes(16).toString("hex");
  const privateKey = await loadKeyFile(join(directory, "submitter", "submitter.key"));
  const wanted = [
    { path: "secrets/postgres-password", content: postgres, mode: 0o644 },
    { path: "secrets/pgpass", content: `postgres:5432:*:quorate:${postgres}`, mode: 0o600 },
    { path: "secrets/monitoring-password", content: monitoring, mode: 0o644 },
    {
      path: "secrets/monitoring-users",
      // nginx hashes at each request. A fast hash is enough for 128 random bits.
      content: `admin:{SHA}${createHash("sha1").update(monitoring).digest("base64")}`,
      mode: 0o600,
    },
    { path: ROOT_PASSWORD_FILE, content: newPassword(), mode: 0o600 },
    {
      path: "compose.env",
      content: [
        `QUORATE_CLUSTER_DIR=${resolve(directory)}`,
        `QUORATE_UID=${uid}`,
        `QUORATE_GID=${gid}`,
        `QUORATE_SUBMITTER_ADDRESS=${createLocalSigner({ privateKey }).address}`,
      ].join("\n"),
      mode: 0o644,
    },
    ...[...nodeIdsOf(COMPOSE_TRUSTEES), "submitter"].map((name) => ({
      path: `${name}/${PASSWORD_FILE}`,
      content: newPassword(),
      mode: 0o600,
    })),
  ];
  const written: string[] = [];
  for (const { path, content, mode } of wanted)
    if (await writeNew(join(directory, path), `${content}\n`, mode)) written.push(path);
  const cluster = await openClusterDirectory(directory);
  written.push(...(await writeCertificates(directory, cluster)));
  await nameUsers(cluster);
  if (process.getuid?.() === 0) await giveTo(directory, uid, gid);
  return written;
}

function owner(): readonly [number, number] {
  const uid = process.getuid?.() ?? IMAGE_USER;
  return uid === 0 ? [IMAGE_USER, IMAGE_USER] : [uid, process.getgid?.() ?? IMAGE_USER];
}

async function existing(path: string): Promise<string | null> {
  return await readFile(path, "utf8").then(
    (text) => text.trim(),
    () => null,
  );
}

/** @returns false when it is there already, which then stays. */
async function writeNew(path: string, content: string, mode: number): Promise<boolean> {
  try {
    await writeFile(path, content, { flag: "wx", mode });
  } catch (error) {
    if (codeOf(error) === "EEXIST") return false;
    throw error;
  }
  // Whatever the umask was.
  await chmod(path, mode);
  return true;
}

async function giveTo(directory: string, uid: number, gid: number): Promise<void> {
  const entries = await readdir(directory, { recursive: true });
  for (const path of [directory, ...entries.map((entry) => join(directory, entry))])
    await chown(path, uid, gid);
}
