import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseNodeId } from "@quorate/core";
import { securityOf } from "@quorate/settings";
import { isWrongPassword, secureEtcd } from "@quorate/store-etcd";
import { createLogger, systemClock } from "@quorate/telemetry";
import { CliError, EXIT, usageError } from "../../failure.ts";
import { jsonDocument, type Terminal } from "../../terminal.ts";
import { openClusterDirectory } from "./cluster-directory.ts";
import {
  AUTHORITIES,
  MEMBERS,
  nameUsers,
  newPassword,
  PASSWORD_FILE,
  passwordIn,
  ROOT_PASSWORD_FILE,
  writeCertificates,
} from "./etcd-credentials.ts";

export interface SecureOptions {
  /** Trustees that came after the first charter. */
  readonly also: readonly string[];
  /** Trustees that lose their user, also for all later runs. */
  readonly revoke: readonly string[];
  /** Write certificates and ask no etcd: it needs them to start. */
  readonly certificates?: true;
  readonly json?: true;
}

/**
 * Gives each process a user of etcd and closes etcd to all others. Passwords lie beside the configurations, which name them.
 * May be given again: passwords that are there stay.
 */
export async function secureEtcdAction(
  directory: string,
  { also, revoke, certificates, json }: SecureOptions,
  terminal: Terminal,
): Promise<number> {
  const cluster = await openClusterDirectory(directory);
  const { charter, settings, configs } = cluster;
  for (const name of [...charter.trustees.map(({ nodeId }) => nodeId), ...also, ...revoke])
    if (!parseNodeId(name).ok || ["root", "submitter", AUTHORITIES, MEMBERS].includes(name))
      throw usageError(`${name} can't be a trustee's user of etcd: take another name`);
  if (certificates === true && revoke.length > 0)
    throw usageError("--revoke must ask etcd: leave --certificates out");
  const authorities = join(directory, AUTHORITIES);
  const isIssuer = certificates === true || existsSync(authorities);
  const issued = isIssuer ? await writeCertificates(directory, cluster, also) : [];
  if (certificates === true) {
    terminal.data(
      json === true ? jsonDocument({ issued }) : `issued: ${issued.join(", ") || "none"}`,
    );
    terminal.note(
      `Start each member of etcd with its directory of ${join(directory, MEMBERS)} (docs/OPERATIONS.md#etcd). Then give this command without --certificates.`,
    );
    return EXIT.ok;
  }
  const names = [...configs.keys(), ...also];
  const users = await Promise.all(
    names.map(async (name) => ({
      name,
      role: name === "submitter" ? ("submitter" as const) : ("node" as const),
      password: await passwordIn(join(directory, name, PASSWORD_FILE)),
    })),
  );
  const { etcd } = settings;
  const rootFile = join(directory, ROOT_PASSWORD_FILE);
  const rootPassword = existsSync(rootFile) ? await passwordIn(rootFile) : newPassword();
  const { rolesHold, revoked, others } = await secureEtcd(
    {
      hosts: etcd.hosts,
      clusterId: charter.clusterId,
      rootPassword,
      keepRootPassword: () => passwordIn(rootFile, rootPassword),
      users,
      revoke,
      security: securityOf(etcd),
    },
    {
      clock: systemClock(),
      logger: createLogger({ level: "error", pretty: false, destination: "stderr" }),
    },
  ).catch((error: unknown) => {
    if (!isWrongPassword(error)) throw error;
    throw new CliError(`etcd has a root password, and it is not in ${rootFile}: put the file back`);
  });
  await nameUsers(cluster);
  const given = names.filter((name) => !revoked.includes(name));
  if (json === true)
    terminal.data(jsonDocument({ users: given, revoked, others, issued, rolesHold }));
  else terminal.data(`etcd asks for a user now: ${given.join(", ")}`);
  if (revoked.length > 0) terminal.note(`revoked: ${revoked.join(", ")}`);
  if (others.length > 0)
    terminal.note(`other users of etcd, left as they are: ${others.join(", ")} (see --revoke)`);
  const unknown = revoke.filter((name) => !revoked.includes(name));
  if (unknown.length > 0) throw new CliError(`etcd has no user ${unknown.join(", ")} to revoke`);
  if (!rolesHold)
    terminal.note(
      terminal.style.warn(
        "warning: this release of etcd does not hold trustees to their roles (CVE-2026-33343): take 3.4.42, 3.5.28, 3.6.9 or later",
      ),
    );
  if (etcd.certFile === undefined)
    terminal.note(terminal.style.warn("warning: etcd asks for no certificate: see --certificates"));
  else if (!isIssuer && also.length > 0)
    terminal.note(
      terminal.style.warn(`warning: no certificate was issued, since ${authorities} is not there`),
    );
  if (issued.length > 0) terminal.note(`issued: ${issued.join(", ")}`);
  const offline = [rootFile, ...(isIssuer ? [authorities] : [])];
  terminal.note(
    `Each process needs its etcd* files beside its configuration. Keep ${offline.join(" and ")} offline.`,
  );
  return EXIT.ok;
}
