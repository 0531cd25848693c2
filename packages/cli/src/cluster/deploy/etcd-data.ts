// The steps that need a running etcd: its users, and the first charter.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { remedyFor } from "@quorate/api/internal";
import { hostOf, type NodeId } from "@quorate/core";
import { StoreError } from "@quorate/core/ports";
import { withClusterStore } from "@quorate/founding";
import { securityOf } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { findMemberFaults } from "../../doctor/etcd-look.ts";
import { ETCD_UPGRADE } from "../../doctor/versions/known-faults.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError } from "../../shell/failure.ts";
import { shellWord } from "../../shell/shell-word.ts";
import type { Output } from "../../shell/terminal.ts";
import { whyRolesRefused, whyVersionRefused } from "../create/etcd-roles.ts";
import { anotherCluster, writeFirstCharter } from "../create/init.ts";
import { createUsers } from "../create/secure-etcd.ts";
import type { EtcdDeployment } from "./deployment.ts";
import { folderOf, readMembers } from "./etcd-files.ts";
import { outcomesOf, type Step } from "./step.ts";

/**
 * Creates etcd's users, once. Setting the passwords again would end the logins of running
 * processes, and would need the root password, which the operator keeps offline.
 * Every run checks etcd's version.
 */
export async function ensureUsers(cluster: EtcdDeployment): Promise<Step> {
  const { done, waiting } = outcomesOf("etcd users");
  const created = done([...cluster.configs.keys()].join(", "));
  const refuse = (why: string): Step => waiting(why, `On each of etcd's machines, ${ETCD_UPGRADE}`);
  const versionRefusal = await whyVersionRefused(cluster.settings.etcd);
  if (versionRefusal !== null) return refuse(versionRefusal);
  // The submitter's configuration is the last one to get its user.
  if (cluster.settings.etcd.userName !== undefined) return created;
  try {
    const running = await findRunningNodes(cluster);
    if (running.length > 0)
      return waiting(
        `the nodes of ${running.join(", ")} use etcd without a password, and its authentication would lock them out`,
        "Have all nodes stopped, and stop the submitter. The nodes get their passwords when they join with cluster.json.",
      );
    const { rolesHold } = await createUsers(cluster.directory, cluster);
    const rolesRefusal = whyRolesRefused(cluster.settings.etcd, rolesHold);
    return rolesRefusal === null ? created : refuse(rolesRefusal);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return waiting(error.message, actionFor(error, cluster));
  }
}

/** The nodes of a cluster that was set up by the single steps, and has no users in etcd. */
async function findRunningNodes({ settings }: EtcdDeployment): Promise<readonly NodeId[]> {
  const { clusterId, etcd } = settings;
  const place = { clusterId, etcdHosts: etcd.hosts, security: securityOf(etcd) };
  try {
    const online = await withClusterStore(place, (store) => store.readPresence());
    return online.map(({ nodeId }) => nodeId);
  } catch (error) {
    // etcd refuses this read if a killed run has turned its authentication on already.
    if (error instanceof StoreError && !error.retryable) return [];
    throw error;
  }
}

/** Writes the first charter. Once the cluster may be in use, it only checks that etcd has it. */
export async function ensureCharter(cluster: EtcdDeployment, out: Output): Promise<Step> {
  const { done, waiting } = outcomesOf("charter");
  const { directory, charter, settings } = cluster;
  try {
    if (cluster.mayBeInUse) await requireCharter(cluster);
    else await writeFirstCharter(directory, charter, settings.etcd);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.diagnosis === "etcd-no-users") throw lostData(cluster);
    return waiting(error.message, actionFor(error, cluster));
  }
  for (const { text } of await findMemberFaults(settings, systemClock())) out.warn(text);
  return done(`${charter.fingerprint} is in etcd`);
}

/** Writing the charter into an etcd that has lost its data would make the nodes accept the loss. */
async function requireCharter(cluster: EtcdDeployment): Promise<void> {
  const { clusterId, etcd } = cluster.settings;
  const place = { clusterId, etcdHosts: etcd.hosts, security: securityOf(etcd) };
  const { signed } = await withClusterStore(place, (store) => store.readConfig()).catch(
    (error: unknown) => {
      throw error instanceof StoreError && error.code === "REFUSED" ? lostData(cluster) : error;
    },
  );
  if (signed[0]?.charter.fingerprint !== cluster.charter.fingerprint)
    throw anotherCluster(cluster.directory, cluster.charter, etcd.hosts);
}

function lostData({ directory }: EtcdDeployment): CliError {
  const named = shellWord(directory);
  return new CliError(
    `etcd was set up for this cluster before, and has lost its data. Restore it: docs/operate/recovery.md#restore-etcd-or-postgresql. To go on without the votes that it held, run: ${COMMAND} cluster secure-etcd ${named} && ${COMMAND} cluster init ${named}`,
  );
}

function actionFor(error: StoreError, cluster: EtcdDeployment): string {
  const members = readMembers(cluster);
  const haveFiles = members.every((member) =>
    existsSync(join(folderOf(cluster, member), member.configFile)),
  );
  if (!error.retryable) return remedyFor(error.diagnosis) ?? "Correct etcd's set-up.";
  if (!haveFiles || cluster.mayBeInUse)
    return `Check that etcd answers at ${cluster.settings.etcd.hosts.map(hostOf).join(", ")}.`;
  return [
    "Copy each folder to its machine, and start etcd there:",
    ...members.map(
      (member) =>
        `  cd ${shellWord(folderOf(cluster, member))} && etcd --config-file ${member.configFile}`,
    ),
    "  If etcd runs already, check that this machine reaches each member's port, and that the members reach each other on the port after it.",
    "  Under TLS, a member must also connect from the address of its own host name, so no NAT or proxy may change that address.",
  ].join("\n");
}
