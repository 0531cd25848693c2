import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { votersForClock } from "@quorate/core";
import type { LocalApp } from "@quorate/dev/cluster";
import { envelop } from "../../../kit/envelope.ts";
import { frameBytes, stolenIdentity } from "../attack/identity.ts";
import { RawPeer } from "../attack/raw-peer.ts";
import { within } from "../within.ts";
import type { Clients } from "./clients.ts";
import type { DilatedCluster } from "./dilated-cluster.ts";

const POLL_MS = 10;
const WAIT_MS_MAX = 10_000;

/**
 * Lets a trustee without a node sign two values for one id.
 * @returns the time from its second vote until the first honest node shows the abort, or Infinity
 */
export async function voteTwice(
  dilated: DilatedCluster,
  clients: Clients,
  name: string,
): Promise<number> {
  const { cluster, nodes, slowdown } = dilated;
  const key = stolenIdentity(cluster, name);
  const topic = `quorate/${cluster.clusterId}/votes/1`;
  const txId = `double-vote-of-${name}`;
  const { fingerprint: charter, epoch } = cluster.set;
  const witness = createNodeClient(nodes[0]);
  const shows = (holds: (view: { status: string; votes: readonly unknown[] }) => boolean) =>
    within(WAIT_MS_MAX * slowdown, () => witness.transaction(txId).then(holds, () => false), {
      pollMs: POLL_MS * slowdown,
    });
  const peer = await RawPeer.open(key, topic);
  const publish = (value: string): Promise<number> => {
    const frame = frameBytes(key, [{ txId, value, charter, epoch, issuedAtMs: dilated.wallMs() }]);
    return peer.publish([envelop(key, topic, frame)]);
  };
  try {
    await peer.join(cluster.nodes.slice(0, nodes.length).map(({ address }) => address));
    // A double vote on a lone id only excludes its trustee, so the id's deadline must have started.
    const voters = nodes.slice(0, votersForClock(cluster.set));
    await Promise.all(voters.map((node) => clients.vote(node, [{ txId, value: "1" }])));
    await publish("1");
    await shows(({ votes }) => votes.length > voters.length);
    const sinceMs = dilated.nowMs();
    await publish("2");
    const isAborted = await shows(({ status }) => status === "ABORTED_BYZANTINE");
    return isAborted ? dilated.nowMs() - sinceMs : Infinity;
  } finally {
    await peer.close();
  }
}

/** The trustees that every running node has banned, and those that any has. */
export async function readBans({ nodes, slowdown }: DilatedCluster) {
  const running = nodes.filter((node) => node.running);
  const lists = await Promise.all(running.map((node) => bansAt(node, slowdown)));
  const names = lists.map(({ bans }) => new Set<string>(bans.map(({ nodeId }) => nodeId)));
  return {
    byAll: names.reduce((all, one) => all.intersection(one)),
    byAny: names.reduce((all, one) => all.union(one)),
  };
}

/** Repeats the request, because the client's timeout is in real time, and the node may be overloaded. */
async function bansAt(node: LocalApp, slowdown: number) {
  const untilMs = performance.now() + WAIT_MS_MAX * slowdown;
  for (;;)
    try {
      return await createNodeClient(node).bans();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
      await sleep(POLL_MS * slowdown);
    }
}
