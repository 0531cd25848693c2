import { type Charter, hostOf } from "@quorate/core";
import { initCluster } from "@quorate/founding";
import { securityOf } from "@quorate/platform/settings";
import { charterSummary } from "../../client/render/charter.ts";
import { command, flag } from "../../shell/command.ts";
import { CliError } from "../../shell/failure.ts";
import { httpUrls } from "../../shell/options.ts";
import { type ClusterDirectory, DIRECTORY, openClusterDirectory } from "./cluster-directory.ts";

export const init = command({
  about: "write a cluster's first charter into etcd; an existing one is never replaced",
  inputs: {
    directory: DIRECTORY,
    hosts: flag(
      "--etcd <urls>",
      "etcd endpoints, separated by commas (default: the submitter's)",
      httpUrls,
    ),
  },
  examples: ["quorate cluster init my-cluster"],
  run: async ({ directory, hosts }, out) => {
    const { charter, settings } = await openClusterDirectory(directory);
    const etcd = { ...settings.etcd, hosts: hosts ?? settings.etcd.hosts };
    const outcome = await writeFirstCharter(directory, charter, etcd);
    const { clusterId, fingerprint } = charter;
    out.answer(
      { ...charterSummary(charter), outcome },
      outcome === "created"
        ? `cluster ${clusterId}: first charter ${fingerprint} written to etcd`
        : `cluster ${clusterId}: etcd holds its first charter already`,
    );
  },
});

type EtcdSettings = Omit<ClusterDirectory["settings"]["etcd"], "hosts"> & {
  readonly hosts: readonly string[];
};

/**
 * Writes the first charter into etcd. Idempotent.
 * @throws CliError if etcd holds another cluster of this name; StoreError
 */
export async function writeFirstCharter(
  directory: string,
  charter: Charter,
  etcd: EtcdSettings,
): Promise<"created" | "exists"> {
  const outcome = await initCluster(charter, etcd.hosts, { security: securityOf(etcd) });
  if (outcome !== "another") return outcome;
  throw anotherCluster(directory, charter, etcd.hosts);
}

export function anotherCluster(directory: string, charter: Charter, hosts: readonly string[]) {
  return new CliError(
    `etcd at ${hosts.map(hostOf).join(", ")} holds another cluster ${charter.clusterId}, which did not begin with the charter in ${directory}; it was not changed`,
  );
}
