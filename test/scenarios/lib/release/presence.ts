import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import type { AdditionSteps } from "./addition.ts";
import type { OldCluster } from "./old-cluster.ts";

/** A node shows a peer as offline after 10 s of silence, and checks that every 2 s. */
export const OFFLINE_AFTER_MS = 12_000;
const POLL_MS = 250;

/** Nodes of two releases show each other as online. */
export async function presence(drill: OldCluster): Promise<AdditionSteps> {
  return { whileMixed: () => expectAllOnline(drill, OFFLINE_AFTER_MS + 3_000) };
}

/** What these nodes say about the running trustees that they show as offline. */
export async function shownOffline(
  { nodes }: OldCluster,
  asked: readonly LocalNode[] = nodes,
): Promise<string[]> {
  const shownBy = async (node: LocalNode): Promise<string[]> => {
    const { trustees } = await createNodeClient(node).status();
    const isOnline = ({ peerId }) => trustees.some((one) => one.peerId === peerId && one.online);
    const offline = nodes.filter((other) => !isOnline(other));
    return offline.map(({ name }) => `${node.name} shows ${name} as offline`);
  };
  return (await Promise.all(asked.map(shownBy))).flat();
}

/** Waits until each node shows all as online, and expects that to last. */
export async function expectAllOnline(drill: OldCluster, forMs: number): Promise<void> {
  const { stage, until } = drill;
  await until("all trustees online", async () => (await shownOffline(drill)).length === 0);
  const untrue = new Set<string>();
  for (const endMs = performance.now() + forMs; performance.now() < endMs;) {
    await stage.rest(POLL_MS);
    for (const text of await shownOffline(drill)) untrue.add(text);
  }
  stage.expect(untrue.size === 0, [...untrue].join(", "));
}
