import type { Clock, Logger } from "@quorate/core/ports";
import { Job, type Options, type Problems } from "@quorate/core/runtime";
import type { TrustedCharters } from "@quorate/engine";
import { type SubmitterSettings, securityOf } from "@quorate/platform/settings";
import { removeNodeUsers } from "../etcd-store/admin/secure-etcd.ts";

interface FormerTrusteesDependencies {
  readonly charters: Pick<TrustedCharters, "formerTrustees">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly problems: Problems;
}

/** The job repeats, because a restore of etcd brings the users back. */
const EVERY_MS = 60_000;

/** Deletes the etcd users of the trustees whom no valid charter lists. It needs no election. */
export function formerTrusteesJob(
  { clusterId, etcd }: SubmitterSettings,
  dependencies: FormerTrusteesDependencies,
): Job {
  const { charters, logger } = dependencies;
  const work = async ({ signal }: Options): Promise<void> => {
    const names = charters.formerTrustees();
    if (names.length === 0) return;
    const access = { hosts: etcd.hosts, clusterId, security: securityOf(etcd), signal };
    for (const nodeId of await removeNodeUsers({ ...access, names }, dependencies))
      logger.info("deleted the etcd user of a former trustee", { nodeId });
  };
  const name = "deleting the etcd users of former trustees";
  return new Job({ name, everyMs: () => EVERY_MS, work, advisory: true }, dependencies);
}
