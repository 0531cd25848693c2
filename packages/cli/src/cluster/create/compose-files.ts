import { hash, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { chown, readdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { createLocalSigner, loadKeyFile } from "@quorate/evm";
import { nodeIdsOf } from "@quorate/founding";
import { peekConfig } from "../../shell/find-tokens.ts";
import { openClusterDirectory } from "./cluster-directory.ts";
import {
  keepFile,
  nameUsers,
  newPassword,
  PASSWORD_FILE,
  ROOT_PASSWORD_FILE,
  writeCertificates,
} from "./etcd-credentials.ts";
import { makeDirectory } from "@quorate/platform/files";

/**
 * The servers' addresses in docker-compose.yml. With `--compose` they replace the localhost
 * defaults.
 */
export const COMPOSE_ADDRESSES = {
  etcd: ["https://etcd-1:2379", "https://etcd-2:2379", "https://etcd-3:2379"],
  // The password is supplied through PGPASSFILE.
  postgres: "postgres://quorate@postgres:5432/quorate",
  rpc: ["http://anvil:8545"],
} as const;

/** The number of trustee services in docker-compose.yml. */
export const COMPOSE_TRUSTEES = 5;

/** The uid of the image's own user, which runs the containers if root creates the cluster. */
const IMAGE_USER = 1_000;

/** Whether the cluster in this directory has a submitter, which is only the case in etcd mode. */
export const hasSubmitter = (directory: string): boolean =>
  Object(peekConfig(join(directory, "trustee-1", "node.json"))).order !== "trustees";

/**
 * Writes the extra files that a compose setup needs: passwords, etcd certificates and
 * `compose.env`. Existing files are kept, so this is idempotent. If run by root, it gives all files
 * to the containers' user, who could not read them otherwise.
 * @returns the files that it has written, relative to the directory
 */
export async function writeComposeFiles(directory: string): Promise<readonly string[]> {
  const own = process.getuid?.() ?? IMAGE_USER;
  const [uid, gid] = own === 0 ? [IMAGE_USER, IMAGE_USER] : [own, process.getgid?.() ?? IMAGE_USER];
  const written: string[] = [];
  const keep = async (path: string, content: string, mode?: number): Promise<string> => {
    const file = join(directory, path);
    if (!existsSync(file)) written.push(path);
    return await keepFile(file, content, mode);
  };
  // Some servers read their password as a user of their own, so those files are world-readable. The
  // directory's mode keeps them private on the host.
  makeDirectory(join(directory, "secrets"), 0o700);
  const admin = await keep("secrets/monitoring-password", randomBytes(16).toString("hex"), 0o644);
  // nginx hashes the password at each request. A fast hash is safe, because it has 128 random bits.
  await keep("secrets/monitoring-users", `admin:{SHA}${hash("sha1", admin, "base64")}`);
  const variables = [
    `QUORATE_CLUSTER_DIR=${resolve(directory)}`,
    `QUORATE_UID=${uid}`,
    `QUORATE_GID=${gid}`,
  ];
  if (hasSubmitter(directory)) {
    const postgres = await keep("secrets/postgres-password", newPassword(), 0o644);
    await keep("secrets/pgpass", `postgres:5432:*:quorate:${postgres}`);
    await keep(ROOT_PASSWORD_FILE, newPassword());
    const privateKey = await loadKeyFile(join(directory, "submitter", "submitter.key"));
    variables.push(`QUORATE_SUBMITTER_ADDRESS=${createLocalSigner({ privateKey }).address}`);
    for (const name of [...nodeIdsOf(COMPOSE_TRUSTEES), "submitter"])
      await keep(`${name}/${PASSWORD_FILE}`, newPassword());
    const cluster = await openClusterDirectory(directory);
    written.push(...(await writeCertificates(directory, cluster)));
    await nameUsers(cluster);
  }
  await keep("compose.env", variables.join("\n"), 0o644);
  if (own === 0)
    for (const entry of [".", ...(await readdir(directory, { recursive: true }))])
      await chown(join(directory, entry), uid, gid);
  return written;
}
