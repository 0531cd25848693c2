/** Where one node listens and how the others reach it. */
export interface NodeAddresses {
  /** Multiaddr to listen on. */
  readonly listen: string;
  /** The multiaddr at which other nodes dial this node, without its peer id. */
  readonly reachable: string;
  readonly api: { readonly host: string; readonly port: number };
}

/** The addresses of a cluster's nodes and submitter. */
export interface AddressPlan {
  /** The nodes' addresses, in the order of the trustees. */
  readonly nodes: readonly NodeAddresses[];
  readonly submitterApi: { readonly host: string; readonly port: number };
}

/**
 * The default base port. The submitter's API uses the base port itself. Trustee i uses base + i for
 * gossip and base + 100 + i for its API, so up to 100 trustees do not collide.
 */
export const BASE_PORT_DEFAULT = 7_600;
const API_PORT_OFFSET = 100;

const CONTAINER_NETWORK_PORT = 4_001;
const CONTAINER_API_PORT = 7_701;

/** The addresses of a cluster that runs on 127.0.0.1, with the given ports. */
export function loopbackAddresses(ports: {
  readonly submitterApi: number;
  readonly nodes: readonly { readonly network: number; readonly api: number }[];
}): AddressPlan {
  return {
    submitterApi: { host: "127.0.0.1", port: ports.submitterApi },
    nodes: ports.nodes.map(({ network, api }) => ({
      listen: `/ip4/127.0.0.1/tcp/${network}`,
      reachable: `/ip4/127.0.0.1/tcp/${network}`,
      api: { host: "127.0.0.1", port: api },
    })),
  };
}

/** All ports of a cluster, derived from its base port. */
export function portsFrom(
  basePort: number,
  trustees: number,
): Parameters<typeof loopbackAddresses>[0] {
  return {
    submitterApi: basePort,
    nodes: Array.from({ length: trustees }, (_, i) => ({
      network: basePort + i + 1,
      api: basePort + API_PORT_OFFSET + i + 1,
    })),
  };
}

/** Addresses for one container per node, each reachable under its node id as a DNS name. */
export function containerAddresses(nodeIds: readonly string[]): AddressPlan {
  const api = { host: "0.0.0.0", port: CONTAINER_API_PORT };
  return {
    submitterApi: api,
    nodes: nodeIds.map((nodeId) => ({
      listen: `/ip4/0.0.0.0/tcp/${CONTAINER_NETWORK_PORT}`,
      reachable: `/dns4/${nodeId}/tcp/${CONTAINER_NETWORK_PORT}`,
      api,
    })),
  };
}
