import { existsSync } from "node:fs";
import { join } from "node:path";
import { type ClusterId, parseClusterId } from "@quorate/core";
import { bansInForce } from "@quorate/engine";
import { withClusterStore } from "@quorate/founding";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { usageError } from "../../shell/failure.ts";
import { peekConfig } from "../../shell/find-tokens.ts";
import { readCharterFile } from "../../shell/signed-files.ts";
import type { Output } from "../../shell/terminal.ts";
import { directoryOf } from "../create/cluster-directory.ts";
import { listTrustees } from "./charter-actions.ts";

/**
 * Lists the trustees from etcd alone, without a configuration. The charter can't be verified, so
 * this path is read-only.
 */
export async function listFromEtcd(
  etcdHosts: readonly string[],
  cluster: string,
  options: { readonly epochs?: true | undefined },
  out: Output,
): Promise<void> {
  const clusterId = await clusterIdOf(cluster);
  await withClusterStore({ clusterId, etcdHosts }, async (store) => {
    const config = await store.readConfig();
    const bans = bansInForce((await store.readBans()).bans, config, verifyEd25519);
    await listTrustees(options, out, { store, config, bans });
  });
  out.warn("this list comes from etcd alone. To verify it, give --config in place of --etcd");
}

/** @param cluster an id, a cluster's directory, or a file that names the cluster */
async function clusterIdOf(cluster: string): Promise<ClusterId> {
  const id = parseClusterId(cluster);
  if (id.ok) return id.value;
  const inFile = parseClusterId(Object(peekConfig(cluster)).clusterId);
  if (inFile.ok) return inFile.value;
  const charterFile = join(directoryOf(cluster), "charter.json");
  if (existsSync(charterFile)) return (await readCharterFile(charterFile)).clusterId;
  throw usageError("--cluster must be a cluster's id, or the path of its charter.json");
}
