import { existsSync } from "node:fs";
import { join } from "node:path";
import type { SubmitterSettings } from "@quorate/platform/settings";
import { CliError } from "../../shell/failure.ts";
import { type ClusterDirectory, openClusterDirectory } from "../create/cluster-directory.ts";
import { CLUSTER_FILE } from "../join/publish.ts";

/** A cluster's directory in etcd mode, as it is after the steps so far. */
export interface EtcdDeployment extends ClusterDirectory {
  readonly directory: string;
  readonly settings: SubmitterSettings;
  readonly submitterFile: string;
  readonly nodeFiles: readonly string[];
  /** Whether processes may have used etcd, so that it must never be set up again from nothing. */
  readonly mayBeInUse: boolean;
}

/** Reads the configurations afresh. Each step does that, because earlier steps change them. */
export async function openEtcdDeployment(directory: string): Promise<EtcdDeployment> {
  const cluster = await openClusterDirectory(directory);
  const { settings, configs } = cluster;
  if ("nodeId" in settings) throw new CliError(`the cluster in ${directory} has no submitter`);
  const submitterFile = join(directory, "submitter", "submitter.json");
  return {
    ...cluster,
    directory,
    settings,
    submitterFile,
    nodeFiles: [...configs.values()].filter((file) => file !== submitterFile),
    mayBeInUse: existsSync(join(directory, CLUSTER_FILE)) || existsSync(settings.chartersFile),
  };
}
