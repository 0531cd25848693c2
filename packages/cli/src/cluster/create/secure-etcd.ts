import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseNodeId } from "@quorate/core";
import { isWrongPassword, secureEtcd } from "@quorate/etcd-mode/etcd-store";
import { toolDependencies } from "@quorate/founding";
import { securityOf } from "@quorate/platform/settings";
import { ETCD_UPGRADE } from "../../doctor/versions/known-faults.ts";
import { command, flagOr, toggle, type ValuesOf } from "../../shell/command.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { type ClusterDirectory, DIRECTORY, openClusterDirectory } from "./cluster-directory.ts";
import {
  AUTHORITIES,
  hasAuthorities,
  keepFile,
  MEMBERS,
  nameUsers,
  newPassword,
  PASSWORD_FILE,
  ROOT_PASSWORD_FILE,
  writeCertificates,
} from "./etcd-credentials.ts";
import { whyRolesRefused, whyVersionRefused } from "./etcd-roles.ts";

const INPUTS = {
  directory: DIRECTORY,
  certificates: toggle(
    "--certificates",
    "only create or renew the certificates, which etcd needs to start",
  ),
  also: flagOr<readonly string[]>(
    [],
    "--also <names...>",
    "trustees that joined after the first charter",
  ),
  revoke: flagOr<readonly string[]>(
    [],
    "--revoke <names...>",
    "delete these etcd users; later runs do not recreate them",
  ),
};

export const secure = command({
  about: "give each process a certificate and a user, and close etcd to all others",
  inputs: INPUTS,
  examples: [
    "quorate cluster secure-etcd my-cluster --certificates",
    "quorate cluster secure-etcd my-cluster",
    "quorate cluster secure-etcd my-cluster --also frida",
    "quorate cluster secure-etcd my-cluster --revoke ben",
  ],
  notes:
    "Certificates and passwords go into files beside each configuration. The command is idempotent.",
  run,
});

async function run(inputs: ValuesOf<typeof INPUTS>, out: Output) {
  const { directory, also, revoke, certificates } = inputs;
  const cluster = await openClusterDirectory(directory);
  const { charter, settings } = cluster;
  refuseUnfitNames([...charter.trustees.map(({ nodeId }) => nodeId), ...also, ...revoke]);
  if (certificates === true && revoke.length > 0)
    throw usageError("--revoke needs to connect to etcd: leave --certificates out");
  // Locking a trustee out must not wait for an upgrade of etcd.
  if (certificates !== true && revoke.length === 0)
    refuseEtcd(await whyVersionRefused(settings.etcd));
  const authorities = join(directory, AUTHORITIES);
  const isIssuer = certificates === true || hasAuthorities(directory);
  const issued = isIssuer ? await writeCertificates(directory, cluster, also) : [];
  if (certificates === true) {
    out.answer({ issued }, `issued: ${issued.join(", ") || "none"}`);
    return out.note(
      `Start each member of etcd with its directory of ${join(directory, MEMBERS)} (docs/operate/etcd.md#etcd). Then run this command without --certificates.`,
    );
  }
  const { names, rolesHold, revoked, others } = await createUsers(directory, cluster, also, revoke);
  const given = names.filter((name) => !revoked.includes(name));
  out.answer(
    { users: given, revoked, others, issued, rolesHold },
    `etcd now requires authentication, with these users: ${given.join(", ")}`,
  );
  if (revoked.length > 0) out.note(`revoked: ${revoked.join(", ")}`);
  if (others.length > 0)
    out.note(`other users of etcd, left as they are: ${others.join(", ")} (see --revoke)`);
  const unknown = revoke.filter((name) => !revoked.includes(name));
  if (unknown.length > 0) throw new CliError(`etcd has no user ${unknown.join(", ")} to revoke`);
  refuseEtcd(whyRolesRefused(settings.etcd, rolesHold));
  if (settings.etcd.certFile === undefined)
    out.warn("etcd does not require client certificates: see --certificates");
  else if (!isIssuer && also.length > 0)
    out.warn(`no certificate was issued, because ${authorities} is missing`);
  if (issued.length > 0) out.note(`issued: ${issued.join(", ")}`);
  const offline = [join(directory, ROOT_PASSWORD_FILE), ...(isIssuer ? [authorities] : [])];
  out.note(
    `Each process needs its etcd* files beside its configuration. Keep ${offline.join(" and ")} offline.`,
  );
}

function refuseEtcd(why: string | null): void {
  if (why !== null) throw new CliError(`${why}. On each of etcd's machines, ${ETCD_UPGRADE}`);
}

/** @throws CliError if a trustee's name is reserved in etcd, or in the cluster's directory */
export function refuseUnfitNames(names: readonly string[]): void {
  const reserved = ["root", "submitter", "submitter-authority", AUTHORITIES, MEMBERS];
  for (const name of names)
    if (!parseNodeId(name).ok || reserved.includes(name))
      throw usageError(`${name} can't be a trustee's user name in etcd: choose another name`);
}

/**
 * Gives each process a password and a user, turns on etcd's authentication, and then names the
 * users in the configurations. Idempotent.
 * @param also trustees that joined after the first charter
 */
export async function createUsers(
  directory: string,
  cluster: ClusterDirectory,
  also: readonly string[] = [],
  revoke: readonly string[] = [],
) {
  const { charter, settings, configs } = cluster;
  const names = [...configs.keys(), ...also];
  const users = await Promise.all(
    names.map(async (name) => ({
      name,
      role: name === "submitter" ? ("submitter" as const) : ("node" as const),
      password: await keepFile(join(directory, name, PASSWORD_FILE), newPassword()),
    })),
  );
  const { etcd } = settings;
  const rootFile = join(directory, ROOT_PASSWORD_FILE);
  const rootPassword = existsSync(rootFile) ? await keepFile(rootFile, "") : newPassword();
  const { rolesHold, revoked, others } = await secureEtcd(
    {
      hosts: etcd.hosts,
      clusterId: charter.clusterId,
      rootPassword,
      keepRootPassword: () => keepFile(rootFile, rootPassword),
      users,
      revoke,
      security: securityOf(etcd),
    },
    toolDependencies(),
  ).catch((error: unknown) => {
    if (!isWrongPassword(error)) throw error;
    throw new CliError(`etcd has a root password, and it is not in ${rootFile}: put the file back`);
  });
  await nameUsers(cluster);
  return { names, rolesHold, revoked, others };
}
