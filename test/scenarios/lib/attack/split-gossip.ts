import { readFile, writeFile } from "node:fs/promises";
import { createNodeClient } from "@quorate/api";
import { waitUntil } from "@quorate/devkit";
import type { LocalNode } from "@quorate/localcluster";
import type { Stage } from "./stage.ts";

const START_TIMEOUT_MS = 30_000;

/**
 * Restarts the four honest nodes so that each announces a dead address: no gossip passes between them, while all still
 * share etcd. They never become ready, and record and decide all the same. @returns two halves
 */
export async function splitGossip(
  stage: Stage,
): Promise<readonly [readonly LocalNode[], readonly LocalNode[]]> {
  const nodes = stage.honest;
  const halves = [nodes.slice(0, 2), nodes.slice(2)] as const;
  for (const node of nodes) {
    const config: { network: object } = JSON.parse(await readFile(node.configFile, "utf8"));
    const announce = ["/ip4/127.0.0.1/tcp/1"];
    const changed = { ...config, network: { ...config.network, announce } };
    await writeFile(node.configFile, JSON.stringify(changed));
  }
  await Promise.all(nodes.map((node) => node.stop()));
  await Promise.all(nodes.map(launch));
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
        ({ trustees }) => trustees.some(({ peerId, online }) => online && peerId === node.peerId),
        () => false,
      );
  const what = `${node.name} to be online`;
  await waitUntil(answers, { timeoutMs: START_TIMEOUT_MS, what, pollMs: 50 });
  enough.abort(new Error("up, and not meant to be ready"));
  await starting;
}
