import type { Connection, Stream } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";

/**
 * The default maximum size of a notice. It fits a node's 32 routes, even with the longest values.
 */
const NOTICE_BYTES_MAX = 16 * 1_024;
/** Timeout for sending or receiving one notice, in ms. */
const STREAM_MS = 5_000;

interface NoticesDeps {
  readonly clock: Clock;
  /** Whether the peer is a trustee that is not banned. */
  readonly admits: (peer: PeerId) => boolean;
  /** Maximum size of a notice, 16 KiB by default. Longer notices are dropped. */
  readonly bytesMax?: number;
}

/**
 * Small messages that a node sends directly to each connected trustee. They are never forwarded,
 * and may be lost. The connection authenticates the sender.
 *
 * Each notice uses its own stream, which counts against the sender's rate limit for services. A
 * release that lacks the protocol declines the stream, so it never sees a message that it cannot
 * parse.
 */
export class Notices {
  readonly #protocol: string;
  readonly #deps: NoticesDeps;
  /** Peers with a notice in flight. New notices to them are dropped until it is done. */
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
          // A failure is ignored: the peer has disconnected, or does not know this notice.
        })
        .finally(() => this.#sending.delete(peer));
    }
  }

  async #send(connection: Connection, data: Uint8Array): Promise<void> {
    const stream = await connection.newStream(this.#protocol);
    await this.#within(stream, async () => {
      stream.send(data);
      await stream.close();
      // Wait for the receiver to close the stream, which it does without a reply once it has read
      // the notice.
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

  /** Runs the work, and aborts the stream when the work ends or times out. */
  async #within(stream: Stream, work: () => Promise<void>): Promise<void> {
    const end = (): void => stream.abort(new Error("the notice's stream has ended or timed out"));
    const cancel = this.#deps.clock.schedule(STREAM_MS, end);
    try {
      await work();
    } finally {
      cancel();
      end();
    }
  }
}
