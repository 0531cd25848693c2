import { RELAY_V2_HOP_CODEC, RELAY_V2_STOP_CODEC } from "@libp2p/circuit-relay-v2";
import type { Connection, Stream, StreamMiddleware } from "@libp2p/interface";
import type { Clock } from "@quorate/core/ports";
import { COST_MS, GOSSIP_LIMITS, SHARES } from "../options.ts";
import { meter, widenWindow } from "../streams.ts";
import { WorkBudget } from "../work-budget.ts";

/**
 * The two protocols of a relayed connection (a circuit): HOP from the dialer to the relay, and STOP
 * from the relay to the target.
 */
export const CIRCUIT_PROTOCOLS: ReadonlySet<string> = new Set([
  RELAY_V2_HOP_CODEC,
  RELAY_V2_STOP_CODEC,
]);

const { backlogBytesMax } = GOSSIP_LIMITS.relay;

/** Bounds the work and the memory that a trustee's circuits cost their relay. */
export function boundCircuitStreams(clock: Clock): StreamMiddleware {
  const budget = new WorkBudget(SHARES.relayed, clock);
  return (stream, connection, next) => {
    widenWindow(stream);
    stream.maxWriteBufferLength = backlogBytesMax;
    const relaysBy = stream.direction === "inbound" ? RELAY_V2_HOP_CODEC : RELAY_V2_STOP_CODEC;
    if (stream.protocol === relaysBy) {
      paceReading(stream, connection.remotePeer.toString(), budget, clock);
      boundBacklog(stream, connection);
    }
    next(stream, connection);
  };
}

/** Pauses the stream while its sender exceeds its rate limit. */
function paceReading(stream: Stream, peer: string, budget: WorkBudget, clock: Clock): void {
  let isResuming = false;
  const resume = (): void => {
    if (stream.status !== "open" || stream.readStatus !== "paused") return;
    isResuming = true;
    try {
      stream.resume();
    } catch (cause) {
      stream.abort(new Error("the relayed connection can't be resumed", { cause }));
    }
    isResuming = false;
  };
  meter(stream, (bytes) => {
    // The circuit's other stream has ended, and libp2p would queue these bytes for ever.
    if (stream.writeStatus !== "writable") return false;
    budget.charge(peer, COST_MS.relayedChunk + bytes * COST_MS.dataByte);
    const waitMs = budget.waitMs(peer);
    // yamux ignores a pause that is requested during `resume`, so leave that pause to the next
    // chunk.
    if (waitMs > 0 && !isResuming && stream.readStatus === "readable") {
      stream.pause();
      clock.schedule(waitMs, resume);
    }
    return true;
  });
}

/**
 * Aborts a circuit whose receiver falls too far behind. libp2p's relay queues without limit while
 * it waits for a stream to drain. So `send` never asks it to wait, which keeps the backlog in the
 * write buffers where it can be measured.
 */
function boundBacklog(stream: Stream, connection: Connection): void {
  const send = stream.send.bind(stream);
  stream.send = (data) => {
    if (send(data)) return true;
    const backlogBytes = connection.streams.reduce((sum, one) => sum + one.writeBufferLength, 0);
    if (backlogBytes > backlogBytesMax)
      stream.abort(new Error("the relayed connection is read too slowly"));
    return true;
  };
}
