import type { Connection, MessageStream } from "@libp2p/interface";
import type { AbortOptions } from "@quorate/core/ports";
import { GOSSIP_LIMITS } from "./options.ts";

// Tunes the layers of a connection: yamux (multiplexing) over Noise (encryption) over TCP or a
// relayed circuit. libp2p has no options for these changes, so this file uses private members of
// the layers.

/** Called with the size of each chunk that a socket has read or is given to write. */
export type OnBytes = (direction: "in" | "out", bytes: number) => void;

interface Muxer {
  ping(options: AbortOptions): Promise<number>;
  readonly maConn: NoiseStream;
}

interface NoiseStream {
  maxWriteBufferLength: number;
  /** The raw TCP or relayed connection that Noise encrypts. */
  readonly stream: MessageStream;
}

export const muxerOf = (connection: Connection): Muxer => Reflect.get(connection, "muxer");

/**
 * Limits a connection's write buffer, counts its bytes, and merges its small writes. Call it once
 * for each connection, after the handshake.
 */
export function tuneConnection(connection: Connection, onBytes: OnBytes): void {
  const noise = muxerOf(connection).maConn;
  // Limit the write buffer, or a peer that pings but never reads would fill memory with replies.
  noise.maxWriteBufferLength = 2 * GOSSIP_LIMITS.windowBytes;
  // A circuit's bytes are counted on the direct connection that carries them.
  const count: OnBytes = connection.direct ? onBytes : () => {};
  const { stream } = noise;
  const send = stream.send.bind(stream);
  stream.send = (chunks) => {
    count("out", chunks.byteLength);
    // Noise passes a message's length and its content as two chunks, and each would become a TCP
    // packet, because Nagle's algorithm is off. `subarray` joins them.
    return send(chunks.subarray());
  };
  stream.addEventListener("message", ({ data }) => count("in", data.byteLength));
}
