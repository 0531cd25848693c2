import type { Connection, Stream } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import { toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";

/** A node's 32 routes fit, even with their longest values. */
const NOTICE_BYTES_MAX = 16 * 1_024;
/** How long a notice's stream may last, in ms. */
const STREAM_MS = 5_000;

interface NoticesDeps {
  readonly clock: Clock;
  /** Whether the peer is a trustee that is not banned. */
  readonly admits: (peer: PeerId) => boolean;
  /** A longer notice is dropped. By default 16 KiB. */
  readonly bytesMax?: number;
}

/**
 * Small messages that a node tells each connected trustee, and that are never passed on. The
 * connection authenticates the sender. A notice may be lost.
 *
 * Each has a stream of its own, which counts against the sender's share for services. A release
 * that lacks the protocol declines that stream, and so never sees a message that it can't read.
 */
export class Notices {
  readonly #protocol: string;
  readonly #deps: NoticesDeps;
  /** Peers to which a notice is under way. They get no second one meanwhile. */
  readonly #sending = new Set<PeerId>();
  #node: Node | null = null;
  #onNotice: (from: PeerId, data: Uint8Array) => void = () => {};

  constructor(protocol: string, deps: NoticesDeps) {
    this.#protocol = protocol;
    this.#deps = deps;
  }

  listen(onNotice: (from: PeerId, data: Uint8Array) => void): void {
    this.#onNotice = onNotice;
  }

  async attach(node: Node): Promise<void> {
    this.#node = node;
    const receive = (stream: Stream, connection: Connection): Promise<void> =>
      this.#within(stream, () => this.#receive(stream, connection));
    await node.handle(this.#protocol, receive, { maxInboundStreams: 2, maxOutboundStreams: 2 });
  }

  tellAll(data: Uint8Array): void {
    for (const connection of this.#node?.getConnections().toReversed() ?? []) {
      const peer = toPeerId(connection.remotePeer);
      if (peer === null || !this.#deps.admits(peer) || this.#sending.has(peer)) continue;
      this.#sending.add(peer);
      void this.#send(connection, data)
        .catch(() => {
          // The peer has an older release, or has gone.
        })
        .finally(() => this.#sending.delete(peer));
    }
  }

  async #send(connection: Connection, data: Uint8Array): Promise<void> {
    const stream = await connection.newStream(this.#protocol);
    await this.#within(stream, async () => {
      stream.send(data);
      await stream.close();
      // The receiver answers nothing, and ends the stream once it has read the notice.
      await stream[Symbol.asyncIterator]().next();
    });
  }

  async #receive(stream: Stream, { remotePeer }: Connection): Promise<void> {
    const peer = toPeerId(remotePeer);
    if (peer === null || !this.#deps.admits(peer)) return;
    const data = new Uint8Array(this.#deps.bytesMax ?? NOTICE_BYTES_MAX);
    let length = 0;
    for await (const chunk of stream) {
      if (length + chunk.byteLength > data.length) return;
      data.set(chunk.subarray(), length);
      length += chunk.byteLength;
    }
    this.#onNotice(peer, data.subarray(0, length));
    await stream.close();
  }

  /** Ends the stream after the work, or when its time is up. */
  async #within(stream: Stream, work: () => Promise<void>): Promise<void> {
    const end = (): void => stream.abort(new Error("the notice is over"));
    const cancel = this.#deps.clock.schedule(STREAM_MS, end);
    try {
      await work();
    } finally {
      cancel();
      end();
    }
  }
}
