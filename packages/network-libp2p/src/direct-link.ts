import type { Connection, Stream } from "@libp2p/interface";
import type { ClusterId, PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/ports";
import { toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";
import { RpcReader } from "./router/rpc-reader.ts";

/** Less than a stream may buffer. */
const MESSAGE_BYTES_MAX = 768 * 1_024;
/** Messages that wait while their stream opens. */
const OPENING_MAX = 16;

type OnMessage = Parameters<PeerLink["listen"]>[0];

/**
 * Consensus has a stream and a budget of its own, so no other message can delay a block. Release
 * 0.2.0 lacks that protocol, and gets all messages on the other one. @see PeerLink
 */
export class DirectLink implements PeerLink {
  peers: ReadonlySet<PeerId> = new Set();
  readonly #general: Lane;
  readonly #consensus: Lane;
  readonly #onPeers: () => void;
  /** The open ones of each peer, oldest first. */
  readonly #connections = new Map<PeerId, readonly Connection[]>();
  #listener: Parameters<PeerLink["listen"]> | null = null;

  constructor(clusterId: ClusterId, clock: Clock, onPeers: () => void) {
    this.#general = new Lane(`/quorate/${clusterId}/log/1`, clock, null);
    this.#consensus = new Lane(`/quorate/${clusterId}/consensus/1`, clock, this.#general);
    this.#onPeers = onPeers;
  }

  setPeers(peers: readonly PeerId[]): void {
    this.peers = new Set(peers);
    this.#onPeers();
  }

  /** Before gossip starts. Without it the node does not offer the protocols. */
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

/** One protocol, with its own budget for each peer. Each side writes to one stream on a connection. */
class Lane {
  readonly #protocol: string;
  readonly #reader: RpcReader;
  /** Takes the frames for a peer that lacks this protocol. */
  readonly #fallback: Lane | null;
  /** The open stream, the frames that wait for it, or the lane that stands in for it. */
  readonly #outbound = new WeakMap<Connection, Stream | Uint8Array[] | Lane>();

  constructor(protocol: string, clock: Clock, fallback: Lane | null) {
    this.#protocol = protocol;
    this.#reader = new RpcReader(clock, () => {}, MESSAGE_BYTES_MAX);
    this.#fallback = fallback;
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
    if (outbound instanceof Lane) outbound.write(connection, frame);
    else if (Array.isArray(outbound)) {
      if (outbound.length < OPENING_MAX) outbound.push(frame);
    } else if (outbound?.writeStatus === "writable")
      try {
        outbound.send(frame);
      } catch {
        // A slow reader has let the buffer overflow. The next message opens another stream.
      }
    else this.#open(connection, [frame]);
  }

  #open(connection: Connection, waiting: Uint8Array[]): void {
    const flushTo = (outbound: Stream | Lane): void => {
      this.#outbound.set(connection, outbound);
      if (outbound instanceof Lane || outbound.writeStatus === "writable")
        for (const frame of waiting) this.write(connection, frame);
    };
    const onFailure = (error: unknown): void => {
      const isUnsupported = error instanceof Error && error.name === "UnsupportedProtocolError";
      if (isUnsupported && this.#fallback !== null) flushTo(this.#fallback);
      else this.#outbound.delete(connection);
    };
    this.#outbound.set(connection, waiting);
    connection.newStream(this.#protocol).then(flushTo, onFailure);
  }
}

/** The data behind its length as a varint. */
function frameOf(data: Uint8Array): Uint8Array {
  const length: number[] = [];
  for (let rest = data.length; rest > 0; rest >>>= 7)
    length.push((rest & 127) | (rest > 127 ? 128 : 0));
  return Buffer.concat([Uint8Array.from(length), data]);
}
