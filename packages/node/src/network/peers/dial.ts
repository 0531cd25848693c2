import { lookup } from "node:dns/promises";
import { multiaddr } from "@multiformats/multiaddr";
import type { PeerId } from "@quorate/core";
import type { FrontDoor } from "./front-door.ts";
import { toLibp2pPeerId } from "../identity.ts";
import type { Node } from "../libp2p-node.ts";
import { GOSSIP_LIMITS } from "../options.ts";

const TCP = /^(\/(?:ip4|ip6|dns|dns4|dns6)\/[\w.:-]{1,253}\/tcp\/\d{1,5})(?:\/p2p\/\w+)?$/;

/**
 * Keeps the first `addressesMax` of a peer's claimed addresses that are plain TCP, and strips their
 * peer id suffix.
 */
export function parseAddresses(claimed: readonly string[]): readonly string[] {
  const addresses = new Set(claimed.flatMap((address) => TCP.exec(address)?.[1] ?? []));
  return [...addresses].slice(0, GOSSIP_LIMITS.addressesMax);
}

interface DialOptions {
  /**
   * The inbound connection filter. It is given the peer's resolved IP addresses, because the peer
   * may also connect from them.
   */
  readonly door?: FrontDoor;
  /** Dials even if the peer has a direct connection. */
  readonly force?: boolean;
}

/**
 * Dials the addresses in turn, each with its own timeout. Noise verifies the identity of the node
 * that answers.
 * @throws AggregateError if no address leads to the peer
 */
export async function dialPeer(
  node: Node,
  peer: PeerId,
  addresses: readonly string[],
  { door, force = false }: DialOptions = {},
): Promise<void> {
  const errors: unknown[] = [];
  for (const address of addresses) {
    try {
      const hosts = await lookup(address.split("/")[2] ?? "", { all: true });
      for (const host of hosts) door?.expect(peer, host.address);
      await node.dial(multiaddr(`${address}/p2p/${peer}`), { force });
      return;
    } catch (error) {
      errors.push(error);
    }
  }
  throw new AggregateError(errors, errors.join("; ") || "no address is known for the peer");
}

/**
 * Looks up a peer's addresses in the DHT.
 * @throws if no connected trustee knows the peer
 */
export async function findAddresses(node: Node, peer: PeerId): Promise<readonly string[]> {
  const signal = AbortSignal.timeout(GOSSIP_LIMITS.handshakeMs);
  const found = await node.peerRouting.findPeer(toLibp2pPeerId(peer), { signal, useCache: false });
  return parseAddresses(found.multiaddrs.map(String));
}
