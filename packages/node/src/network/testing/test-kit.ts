import type { PeerId } from "@quorate/core";
import type { Clock, MetricsFactory } from "@quorate/core/ports";
import { GossipListener, memoryLogger, realClock, testClusterId } from "@quorate/testkit";
import { expect, onTestFinished } from "vitest";
import { peerIdFromSeed } from "../identity.ts";
import { createGossip, type Libp2pGossip } from "../libp2p-gossip.ts";

/** Helpers for this package's tests, on real sockets and the real clock. */

export const CLUSTER = testClusterId("test-cluster");

/** A signal that fails the test when what it waits for does not come. */
export const deadline = (ms = 20_000): AbortSignal => AbortSignal.timeout(ms);

export const seedOf = (number: number): Uint8Array => new Uint8Array(32).fill(number);

/** The trustees of every test node: the peers numbered 1 to 12. */
export const TRUSTEES: readonly PeerId[] = Array.from({ length: 12 }, (_, i) =>
  peerIdFromSeed(seedOf(i + 1)),
);

export const addressOf = (gossip: Libp2pGossip): string =>
  gossip.status().listening[0] ?? expect.fail("the node listens nowhere");

export type TestNode = ReturnType<typeof testNode>;

interface TestNodeOptions {
  readonly listen?: readonly string[];
  readonly announce?: readonly string[];
  readonly relay?: boolean;
  readonly dials?: readonly Libp2pGossip[];
  readonly clock?: Clock;
  readonly metrics?: MetricsFactory;
}

/** A node on a free port of the loopback, which accepts all messages. It stops when the test ends. */
export function testNode(number: number, options: TestNodeOptions = {}) {
  const { dials = [], clock = realClock, metrics, listen = ["/ip4/127.0.0.1/tcp/0"] } = options;
  const logger = memoryLogger();
  const { announce = [], relay = true } = options;
  const own = { clusterId: CLUSTER, privateKeySeed: seedOf(number), listen, announce, relay };
  const gossip = createGossip(own, { logger, clock, metrics });
  gossip.setAuthors(TRUSTEES);
  for (const other of dials) gossip.setAddresses(other.localPeerId, other.status().listening);
  onTestFinished(() => gossip.stop());
  return { gossip, received: new GossipListener(gossip), lines: logger.records };
}

export async function startedNode(...given: Parameters<typeof testNode>): Promise<TestNode> {
  const node = testNode(...given);
  await node.gossip.start();
  return node;
}

/** Two trustees, connected. @param options of the first */
export async function pair(options?: TestNodeOptions): Promise<readonly [TestNode, TestNode]> {
  const a = await startedNode(1, options);
  const b = await startedNode(2, { dials: [a.gossip] });
  await Promise.all([a, b].map(({ gossip }) => gossip.waitForPeers(1, { signal: deadline() })));
  return [a, b];
}

/** Waits for a condition that has no event of its own. */
export const eventually = (message: string, condition: () => boolean): Promise<void> =>
  expect.poll(condition, { message, interval: 20 }).toBe(true);
