// Disputes and their ends, on a cluster of four trustees of which three must agree.
import { join } from "node:path";
import { parseClusterId, unwrap } from "@quorate/core";
import { startCluster, startLocalServers } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import type { Harness } from "../harness.ts";
import { playAmount } from "./amount.ts";
import { playBan } from "./ban.ts";
import { playFiles } from "./files.ts";
import { playOutages } from "./outages.ts";
import { playProxy } from "./proxy.ts";
import { stageOf } from "./stage.ts";

export async function playDisputes(harness: Harness, mode: "etcd" | "bft"): Promise<void> {
  const { directory, undo } = harness;
  const servers = await startLocalServers({
    directory: join(directory, "servers"),
    etcdMembers: mode === "etcd" ? 1 : 0,
  });
  undo.push(() => servers.stop());
  const proxyPort = await freePort();
  const explorer = { submitter: { explorerUrl: `https://127.0.0.1:${proxyPort}/explorer/` } };
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId(`payouts-${mode}`)),
    trustees: 4,
    threshold: 3,
    valueBits: 256,
    confirmations: 1,
    logLevel: "warn",
    placeOf: (name) => (name === "trustee-1" ? { settings: [explorer] } : {}),
  });
  undo.push(() => cluster.stop());
  // The views are the same in both modes, so one mode inspects them.
  const stage = stageOf(
    mode === "bft" ? harness : { ...harness, inspect: async () => {} },
    cluster,
  );
  await playAmount(stage);
  await playFiles(stage);
  await playProxy(stage, proxyPort);
  await playBan(stage);
  await playOutages(stage, servers);
}
