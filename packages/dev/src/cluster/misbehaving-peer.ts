import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  encodeFrame,
  hexToBytes,
  type NodeId,
  signFrame,
  type TxId,
  type Value,
} from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { toolDependencies } from "@quorate/founding";
import { createVoteSigner } from "@quorate/platform/crypto";
import { LocalClusterError } from "./errors.ts";
import type { LocalCluster } from "./local-cluster.ts";

export type MisbehavingPeer = Awaited<ReturnType<typeof startMisbehavingPeer>>;

const JOIN_TIMEOUT_MS = 30_000;

/**
 * Joins the gossip network with a trustee's real key, but without a node's safety checks, so that
 * it can publish invalid votes. That trustee's own node must be stopped. Resolves once all running
 * nodes can receive its messages.
 */
export async function startMisbehavingPeer(
  { clusterId, nodes, set }: LocalCluster,
  nodeId: NodeId,
  { signal }: AbortOptions = {},
) {
  const node = nodes.find((candidate) => candidate.nodeId === nodeId);
  if (node === undefined) throw new LocalClusterError(`${nodeId} is not in ${clusterId}`);
  if (node.running)
    throw new LocalClusterError(`${nodeId} runs, and two peers can't share a key: stop it first`);
  const key = await readFile(join(dirname(node.configFile), "node.key"), "utf8");
  const privateKeySeed = hexToBytes(key.trim());
  const signer = createVoteSigner(privateKeySeed);
  // Import libp2p lazily, because loading it takes a second and few commands need it.
  const { createGossip } = await import("@quorate/node/network");
  const listen = ["/ip4/127.0.0.1/tcp/0"];
  const gossip = createGossip({ clusterId, privateKeySeed, listen }, toolDependencies());
  gossip.setAuthors(nodes.map(({ peerId }) => peerId));
  for (const { peerId, address } of nodes) gossip.setAddresses(peerId, [address]);
  gossip.setValidator(() => "ACCEPT");
  await gossip.start();
  const joining = AbortSignal.any([
    AbortSignal.timeout(JOIN_TIMEOUT_MS),
    ...(signal ? [signal] : []),
  ]);
  try {
    await gossip.waitForPeers(nodes.filter(({ running }) => running).length, { signal: joining });
  } catch (cause) {
    await gossip.stop();
    throw new LocalClusterError(`the misbehaving ${nodeId} did not reach all nodes`, { cause });
  }
  return {
    nodeId,
    /**
     * Signs and publishes a vote, even if it contradicts an earlier vote.
     * @returns the number of peers that it was sent to
     */
    publish: async (txId: TxId, value: Value, { tampered = false } = {}): Promise<number> => {
      const { fingerprint: charter, epoch } = set;
      const vote = { charter, epoch, txId, value, nodeId, issuedAtMs: Date.now() };
      const frame = signFrame([vote], (message) => signer.sign(message));
      const signature = Uint8Array.from(frame.signature);
      // Flip one bit of the frame's signature. The gossip envelope is signed afterwards, so it
      // stays valid and identifies the author.
      if (tampered) signature[0] = (signature[0] ?? 0) ^ 1;
      return (await gossip.publish(encodeFrame({ ...frame, signature }))).recipients;
    },
    stop: () => gossip.stop(),
  };
}
