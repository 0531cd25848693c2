import { type Connection, type Stream, UnsupportedProtocolError } from "@libp2p/interface";
import type { ClusterId, PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/core/ports";
import { toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";
import { RpcReader } from "./router/rpc-reader.ts";

/** Maximum size of one message. It is smaller than a stream's buffer. */
const MESSAGE_BYTES_MAX = 768 * 1_024;
/** Maximum messages that are queued while their stream opens. Further ones are dropped. */
const OPENING_MAX = 16;

/** @returns the processing time that the message cost, in ms */
type OnMessage = (from: PeerId, data: Uint8Array) => Promise<number> | number;

/**
 * Point-to-point messages between trustees, in etcd mode only for signatures. Consensus has its own
 * stream and rate limit, so other messages cannot delay a block. @see PeerLink
 */
export class DirectLink implements PeerLink {
  peers: ReadonlySet<PeerId> = new Set();
  readonly #general: Lane;
  readonly #consensus: Lane;
  readonly #onPeers: () => void;
  /** Each peer's open connections, oldest first. */
  readonly #connections = new Map<PeerId, readonly Connection[]>();
  #listener: Parameters<PeerLink["listen"]> | null = null;

  constructor(clusterId: ClusterId, clock: Clock, onPeers: () => void) {
    this.#general = new Lane(`/quorate/${clusterId}/log/1`, clock);
    this.#consensus = new Lane(`/quorate/${clusterId}/consensus/1`, clock);
    this.#onPeers = onPeers;
  }

  setPeers(peers: readonly PeerId[]): void {
    this.peers = new Set(peers);
    this.#onPeers();
  }

  /**
   * Registers the message listener. Call it before gossip starts, or the node will not offer the
   * link's protocols.
   */
  listen(...listener: Parameters<PeerLink["listen"]>): void {
    this.#listener = listener;
  }

  async attach(node: Node): Promise<void> {
    if (this.#listener === null) return;
    const [onMessage, onConnect] = this.#listener;
    node.addEventListener("connection:open", ({ detail }) => {
      const peer = toPeerId(detail.remotePeer);
      if (peer === null) return;
      this.#connections.set(peer, [...this.#openTo(peer), detail]);
      onConnect(peer);
    });
    await this.#consensus.offer(node, onMessage);
    await this.#general.offer(node, onMessage);
  }

  #openTo(peer: PeerId): readonly Connection[] {
    return this.#connections.get(peer)?.filter(({ status }) => status === "open") ?? [];
  }

  isConnected(peer: PeerId): boolean {
    return this.#openTo(peer).length > 0;
  }

  send(peer: PeerId, data: Uint8Array, everywhere = false): void {
    const frame = frameOf(data);
    for (const connection of this.#openTo(peer).slice(everywhere ? 0 : -1))
      this.#general.write(connection, frame);
  }

  sendConsensus(peer: PeerId, data: Uint8Array): void {
    const newest = this.#openTo(peer).at(-1);
    if (newest !== undefined) this.#consensus.write(newest, frameOf(data));
  }
}

/**
 * One libp2p protocol with its own rate limit per peer. Each side writes to one stream per
 * connection.
 */
export class Lane {
  readonly #protocol: string;
  readonly #reader: RpcReader;
  /** For each connection: the open stream, or the frames queued while it opens. */
  readonly #outbound = new WeakMap<Connection, Stream | Uint8Array[]>();
  /** The connections to peers that lack the protocol, such as nodes of an older release. */
  readonly #unsupported = new WeakSet<Connection>();

  constructor(protocol: string, clock: Clock) {
    this.#protocol = protocol;
    this.#reader = new RpcReader(clock, () => {}, MESSAGE_BYTES_MAX);
  }

  offer(node: Node, onMessage: OnMessage): Promise<void> {
    const read = async (stream: Stream, { remotePeer }: Connection): Promise<void> => {
      const peer = toPeerId(remotePeer);
      if (peer === null) return;
      for await (const data of this.#reader.read(peer, stream))
        this.#reader.budget.charge(peer, await onMessage(peer, data));
    };
    return node.handle(this.#protocol, read, { maxInboundStreams: 2, maxOutboundStreams: 2 });
  }

  write(connection: Connection, frame: Uint8Array): void {
    const outbound = this.#outbound.get(connection);
    if (Array.isArray(outbound)) {
      if (outbound.length < OPENING_MAX) outbound.push(frame);
    } else if (outbound?.writeStatus === "writable")
      try {
        outbound.send(frame);
      } catch {
        // The peer reads too slowly, and the write buffer overflowed. The next message opens a new
        // stream.
      }
    else if (!this.#unsupported.has(connection)) this.#open(connection, [frame]);
  }

  #open(connection: Connection, waiting: Uint8Array[]): void {
    const flushTo = (outbound: Stream): void => {
      this.#outbound.set(connection, outbound);
      if (outbound.writeStatus === "writable")
        for (const frame of waiting) this.write(connection, frame);
    };
    this.#outbound.set(connection, waiting);
    connection.newStream(this.#protocol).then(flushTo, (error: Error) => {
      this.#outbound.delete(connection);
      if (error.name === UnsupportedProtocolError.name) this.#unsupported.add(connection);
    });
  }
}

/** A block goes to every trustee, and is copied only once for all of them. */
const frames = new WeakMap<Uint8Array, Uint8Array>();

/** Prefixes the data with its length as a varint. */
export function frameOf(data: Uint8Array): Uint8Array {
  const known = frames.get(data);
  if (known !== undefined) return known;
  const length: number[] = [];
  for (let rest = data.length; rest > 0; rest >>>= 7)
    length.push((rest & 127) | (rest > 127 ? 128 : 0));
  const frame = Buffer.concat([Uint8Array.from(length), data]);
  frames.set(data, frame);
  return frame;
}
