import { addAbortListener } from "node:events";
import type { Connection, Stream } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import {
  type AbortOptions,
  type Clock,
  PEER_REQUEST_BYTES_MAX,
  type PeerAnswer,
  type PeerRequests,
} from "@quorate/core/ports";
import { toLibp2pPeerId, toPeerId } from "./identity.ts";
import type { Node } from "./libp2p-node.ts";
import { chunksOf } from "./streams.ts";

/** Timeout for one request and its answer, in ms. */
const STREAM_MS = 10_000;
/**
 * The minimum time between two requests to one peer, and between two answers to one peer, in ms. It
 * allows 10 MiB a second, a sixth of what a peer reads of a connection before it pauses it.
 */
const PEER_INTERVAL_MS = 25;
/** The minimum time between two answers to any peers, in ms: 25 MiB a second in all. */
const ANSWER_INTERVAL_MS = 10;

interface RequestsDeps {
  readonly clock: Clock;
  /** Whether the peer is a trustee that is not banned. */
  readonly admits: (peer: PeerId) => boolean;
}

/**
 * One stream for each request. A vote or a block on the same connection therefore waits behind at
 * most one answer. A release that lacks the protocol declines the stream. @see PeerRequests
 */
export class PacedRequests implements PeerRequests {
  readonly #protocol: string;
  readonly #deps: RequestsDeps;
  /** For each peer that is being asked: resolves when the next request may begin. */
  readonly #turns = new Map<PeerId, Promise<unknown>>();
  /** For each peer: the requests that are being answered, and when the next answer may begin. */
  readonly #askers = new Map<PeerId, { open: number; nextAtMs: number }>();
  readonly #answers = { nextAtMs: 0 };
  #node: Node | null = null;
  #answer: Parameters<PeerRequests["listen"]>[0] | null = null;

  constructor(protocol: string, deps: RequestsDeps) {
    this.#protocol = protocol;
    this.#deps = deps;
  }

  listen(answer: Parameters<PeerRequests["listen"]>[0]): void {
    this.#answer = answer;
  }

  async attach(node: Node): Promise<void> {
    this.#node = node;
    const serve = (stream: Stream, connection: Connection) => this.#serve(stream, connection);
    await node.handle(this.#protocol, serve, { maxInboundStreams: 4, maxOutboundStreams: 4 });
  }

  ask(peer: PeerId, request: Uint8Array, options: AbortOptions = {}): Promise<PeerAnswer> {
    const rest = Promise.withResolvers<void>();
    const answer = Promise.resolve(this.#turns.get(peer)).then(() => {
      this.#deps.clock.schedule(PEER_INTERVAL_MS, rest.resolve);
      return this.#exchange(peer, request, options);
    });
    const turn: Promise<unknown> = Promise.allSettled([answer, rest.promise]).then(
      () => this.#turns.get(peer) === turn && this.#turns.delete(peer),
    );
    this.#turns.set(peer, turn);
    return answer;
  }

  async #exchange(peer: PeerId, request: Uint8Array, options: AbortOptions): Promise<PeerAnswer> {
    const { clock, admits } = this.#deps;
    options.signal?.throwIfAborted();
    const connections = this.#node?.getConnections(toLibp2pPeerId(peer)) ?? [];
    const connection = connections.findLast(({ status }) => status === "open");
    if (connection === undefined || !admits(peer)) return { kind: "unreachable" };
    const startMs = clock.monotonicMs();
    using timeout = this.#timeout();
    const signal = AbortSignal.any([timeout.signal, options.signal ?? []].flat());
    try {
      const stream = await connection.newStream(this.#protocol, { signal });
      using _end = endOnAbort(stream, signal);
      send(stream, request);
      const data = await receive(stream, PEER_REQUEST_BYTES_MAX.answer);
      if (data === null) return { kind: "oversized" };
      return { kind: "answered", data, tookMs: clock.monotonicMs() - startMs };
    } catch {
      options.signal?.throwIfAborted();
      return { kind: timeout.signal.aborted ? "timeout" : "unreachable" };
    }
  }

  async #serve(stream: Stream, { remotePeer }: Connection): Promise<void> {
    const { clock, admits } = this.#deps;
    using timeout = this.#timeout();
    using _end = endOnAbort(stream, timeout.signal);
    const peer = toPeerId(remotePeer);
    if (peer === null || !admits(peer) || this.#answer === null) return;
    const asker = this.#askers.getOrInsert(peer, { open: 0, nextAtMs: 0 });
    // An honest peer's next request may overtake the end of its last stream, but no more do.
    if (asker.open >= 2) return;
    asker.open++;
    try {
      const request = await receive(stream, PEER_REQUEST_BYTES_MAX.request);
      if (request === null) return;
      await clock.sleep(this.#reserve(asker, PEER_INTERVAL_MS), timeout);
      await clock.sleep(this.#reserve(this.#answers, ANSWER_INTERVAL_MS), timeout);
      const answer = await this.#answer(peer, request);
      if (!admits(peer)) return;
      send(stream, answer);
      // The asker resets the stream once it has the answer. A reset from here would drop its end.
      if (stream.status === "open")
        await new Promise((resolve) => stream.addEventListener("close", resolve));
    } catch {
      // The asker has gone, or there is no answer. Either way the stream ends.
    } finally {
      asker.open--;
    }
  }

  /** Reserves the next moment of a schedule. @returns how long to wait for it, in ms */
  #reserve(schedule: { nextAtMs: number }, intervalMs: number): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const atMs = Math.max(nowMs, schedule.nextAtMs);
    schedule.nextAtMs = atMs + intervalMs;
    return atMs - nowMs;
  }

  #timeout(): Disposable & { readonly signal: AbortSignal } {
    const late = new AbortController();
    const cancel = this.#deps.clock.schedule(STREAM_MS, () => late.abort());
    return { signal: late.signal, [Symbol.dispose]: cancel };
  }
}

/** Resets the stream when the signal aborts, or else when the result is disposed. */
function endOnAbort(stream: Stream, signal: AbortSignal): Disposable {
  const end = (): void => stream.abort(new Error("the request has ended or timed out"));
  const listener = addAbortListener(signal, end);
  return {
    [Symbol.dispose]: () => {
      listener[Symbol.dispose]();
      end();
    },
  };
}

/** Sends a message: its length in four bytes, big-endian, and then the data. */
function send(stream: Stream, data: Uint8Array): void {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(data.length);
  stream.send(Buffer.concat([length, data]));
}

/**
 * Reads a stream's one message.
 * @returns null if it is longer than `bytesMax`, or than it says
 * @throws if the stream ends first
 */
async function receive(stream: Stream, bytesMax: number): Promise<Uint8Array | null> {
  const buffer = Buffer.allocUnsafe(4 + bytesMax);
  let filled = 0;
  for await (const chunk of chunksOf(stream)) {
    if (filled + chunk.length > buffer.length) return null;
    buffer.set(chunk, filled);
    filled += chunk.length;
    if (filled < 4) continue;
    const end = 4 + buffer.readUInt32BE();
    if (end > buffer.length || filled > end) return null;
    if (filled === end) return buffer.subarray(4, end);
  }
  throw new Error("the stream has ended before its message");
}
