import { readFile, writeFile } from "node:fs/promises";
import { waitUntil } from "@quorate/devkit";
import type { LocalNode } from "@quorate/localcluster";
import { createNodeClient } from "@quorate/localcluster/client";
import { metricOf } from "../cluster/metrics.ts";
import type { Stage } from "./stage.ts";

const START_TIMEOUT_MS = 30_000;

/**
 * Restarts the four honest nodes so that each knows only one other: no gossip passes between the halves, while all still
 * share etcd. They never become ready, and record and decide all the same. @returns the halves
 */
export async function splitGossip(
  stage: Stage,
): Promise<readonly [readonly LocalNode[], readonly LocalNode[]]> {
  const nodes = stage.honest;
  const halves = [nodes.slice(0, 2), nodes.slice(2)] as const;
  for (const half of halves)
    for (const node of half) {
      const config: { network: object } = JSON.parse(await readFile(node.configFile, "utf8"));
      const bootstrap = half.filter((one) => one !== node).map(({ address }) => address);
      const changed = { ...config, network: { ...config.network, bootstrap } };
      await writeFile(node.configFile, JSON.stringify(changed));
    }
  await Promise.all(nodes.map((node) => node.stop()));
  await Promise.all(nodes.map(launch));
  // Connections would not tell: two nodes that dial each other have two.
  for (const node of nodes)
    await waitUntil(async () => (await metricOf(node, "gossip_mesh_peers")) === 1, {
      timeoutMs: START_TIMEOUT_MS,
      what: `${node.name} to be connected with its half alone`,
      pollMs: 50,
    });
  return halves;
}

/** Starts a node without waiting for it to be ready, for cut off from most it never is. */
async function launch(node: LocalNode): Promise<void> {
  const enough = new AbortController();
  const starting = node.start({ signal: enough.signal }).catch((error: unknown) => {
    if (!enough.signal.aborted) throw error;
  });
  const answers = async (): Promise<boolean> =>
    await createNodeClient(node)
      .status()
      .then(
        () => true,
        () => false,
      );
  const what = `${node.name} to answer`;
  await waitUntil(answers, { timeoutMs: START_TIMEOUT_MS, what, pollMs: 50 });
  enough.abort(new Error("up, and not meant to be ready"));
  await starting;
}
