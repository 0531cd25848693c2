import type { Connection, Stream } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import type { Clock, PeerLink } from "@quorate/ports";
import { toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";
import { RpcReader } from "./router/rpc-reader.ts";

/** Less than a stream may buffer. */
const MESSAGE_BYTES_MAX = 768 * 1_024;
/** Messages that wait while their stream opens. */
const OPENING_MAX = 16;

/** @see PeerLink. Each side writes to one stream of its own on a connection. */
export class DirectLink implements PeerLink {
  peers: ReadonlySet<PeerId> = new Set();
  readonly #protocol: string;
  readonly #reader: RpcReader;
  readonly #onPeers: () => void;
  /** The open ones of each peer, oldest first. */
  readonly #connections = new Map<PeerId, readonly Connection[]>();
  readonly #streams = new WeakMap<Connection, Stream | Uint8Array[]>();
  #listener: Parameters<PeerLink["listen"]> | null = null;

  constructor(protocol: string, clock: Clock, onPeers: () => void) {
    this.#protocol = protocol;
    this.#reader = new RpcReader(clock, () => {}, MESSAGE_BYTES_MAX);
    this.#onPeers = onPeers;
  }

  setPeers(peers: readonly PeerId[]): void {
    this.peers = new Set(peers);
    this.#onPeers();
  }

  /** Before gossip starts. Without it the node does not offer the protocol. */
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
    const read = async (stream: Stream, { remotePeer }: Connection): Promise<void> => {
      const peer = toPeerId(remotePeer);
      if (peer === null) return;
      for await (const data of this.#reader.read(peer, stream))
        this.#reader.budget.charge(peer, await onMessage(peer, data));
    };
    await node.handle(this.#protocol, read, { maxInboundStreams: 2, maxOutboundStreams: 2 });
  }

  #openTo(peer: PeerId): readonly Connection[] {
    return this.#connections.get(peer)?.filter(({ status }) => status === "open") ?? [];
  }

  isConnected(peer: PeerId): boolean {
    return this.#openTo(peer).length > 0;
  }

  send(peer: PeerId, data: Uint8Array, everywhere = false): void {
    const length: number[] = [];
    for (let rest = data.length; rest > 0; rest >>>= 7)
      length.push((rest & 127) | (rest > 127 ? 128 : 0));
    const frame = Buffer.concat([Uint8Array.from(length), data]);
    for (const connection of this.#openTo(peer).slice(everywhere ? 0 : -1))
      this.#write(connection, frame);
  }

  #write(connection: Connection, frame: Uint8Array): void {
    const stream = this.#streams.get(connection);
    if (Array.isArray(stream)) {
      if (stream.length < OPENING_MAX) stream.push(frame);
    } else if (stream?.writeStatus === "writable")
      try {
        stream.send(frame);
      } catch {
        // A slow reader has let the buffer overflow. The next message opens another stream.
      }
    else {
      const waiting = [frame];
      this.#streams.set(connection, waiting);
      const onOpen = (opened: Stream): void => {
        this.#streams.set(connection, opened);
        if (opened.writeStatus === "writable")
          for (const one of waiting) this.#write(connection, one);
      };
      connection.newStream(this.#protocol).then(onOpen, () => this.#streams.delete(connection));
    }
  }
}
