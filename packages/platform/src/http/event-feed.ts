import { randomBytes } from "node:crypto";
import type { ServerResponse } from "node:http";
import { EVENT_STREAM, NODE_API, refuse } from "@quorate/api";
import type { Logger } from "@quorate/core/ports";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/** One listener's connection: the subset of a WebSocket that the feed uses. */
interface FeedSocket {
  /** Bytes that are queued but not yet sent. */
  readonly bufferedAmount: number;
  send(text: string): void;
  ping(): void;
  close(code: number, reason: string): void;
  terminate(): void;
  on(event: "close" | "error" | "pong" | "message", listener: () => void): unknown;
}

/** A program may supply its own feed, which need not have `interrupt`. */
export type EventFeed = Omit<ReturnType<typeof createEventFeed>, "interrupt">;

/** WebSocket close codes (RFC 6455): going away, not acceptable, try again later. */
const GOING_AWAY = 1001;
const POLICY = 1008;
const TRY_LATER = 1013;
const LEAVE_MS = 2_000;

/**
 * Broadcasts events to many listeners. Each message has a position, after which a listener can
 * resume.
 */
export function createEventFeed({ hello, logger }: { hello: () => object; logger: Logger }) {
  const answered = new Map<FeedSocket, boolean>();
  /**
   * A random prefix for message positions, so that a position from an earlier run of this process
   * is never valid.
   */
  const run = randomBytes(6).toString("hex");
  let count = 0;
  /**
   * The most recent messages, without gaps, for listeners that resume. Cleared after `feedKeptMs`
   * without a listener.
   */
  let kept: { readonly position: string; readonly text: string }[] = [];
  let keptBytes = 0;
  let idleMs = 0;
  /** Listeners that are being disconnected, and whose send buffers may still be full. */
  const leaving = new Set<FeedSocket>();
  const drop = (socket: FeedSocket, code: number, reason: string): void => {
    if (!answered.delete(socket)) return;
    leaving.add(socket);
    socket.close(code, reason);
    setTimeout(() => leaving.delete(socket) && socket.terminate(), LEAVE_MS).unref();
  };
  const send = (socket: FeedSocket, text: string): void => {
    if (!answered.has(socket)) return;
    if (socket.bufferedAmount <= HTTP_LIMITS.feedBufferBytesMax) return socket.send(text);
    logger.warn("an event listener is too slow, and is disconnected");
    drop(socket, TRY_LATER, "too slow: connect again with the last position");
  };
  /**
   * Sends a message to all listeners. A listener that does not keep up is disconnected, so that it
   * can't slow the others or exhaust memory.
   */
  const publish = (message: object): void => {
    const position = `${run}-${count++}`;
    const text = JSON.stringify({ position, ...message });
    keptBytes = text.length + (kept.length === 0 ? 0 : keptBytes);
    kept.push({ position, text });
    if (keptBytes > HTTP_LIMITS.feedKeptBytesMax)
      for (const old of kept.splice(0, Math.floor(kept.length / 2))) keptBytes -= old.text.length;
    for (const socket of answered.keys()) send(socket, text);
  };
  const timer = setInterval(() => {
    idleMs = answered.size > 0 ? 0 : idleMs + HTTP_LIMITS.feedPingIntervalMs;
    if (idleMs > HTTP_LIMITS.feedKeptMs) kept = [];
    for (const [socket, isAlive] of answered) {
      answered.set(socket, false);
      if (isAlive) socket.ping();
      else if (answered.delete(socket)) socket.terminate();
    }
  }, HTTP_LIMITS.feedPingIntervalMs).unref();
  return {
    /** Whether a listener is connected or may still resume. If not, callers can skip publishing. */
    isWanted: () => kept.length > 0,
    isFull: () => answered.size + leaving.size >= HTTP_LIMITS.feedClientsMax,
    publish,
    /**
     * Adds a listener, and sends it `hello`. If the position `after` is still buffered, also
     * replays all later messages.
     */
    add: (socket: FeedSocket, after?: unknown) => {
      // Publish an empty placeholder, so that the first listener gets a position too. The
      // placeholder is never sent.
      if (kept.length === 0) publish({});
      socket.on("error", () => undefined);
      socket.on("close", () => answered.delete(socket) || leaving.delete(socket));
      socket.on("pong", () => answered.has(socket) && answered.set(socket, true));
      socket.on("message", () =>
        drop(socket, POLICY, "this stream accepts no messages from clients"),
      );
      answered.set(socket, true);
      idleMs = 0;
      const at = kept.findIndex(({ position }) => position === after);
      const [last, ...missed] = kept.slice(at);
      send(socket, JSON.stringify({ position: last?.position, ...hello(), resumed: at >= 0 }));
      for (const { text } of missed) send(socket, text);
    },
    /**
     * Call when messages are missing. All listeners are disconnected and none can resume, so each
     * learns that it must read the current state.
     */
    interrupt: () => {
      kept = [];
      for (const socket of answered.keys())
        drop(socket, TRY_LATER, "events were missed: connect again");
    },
    /** Closes the feed and all its listeners. Idempotent. */
    close: () => {
      clearInterval(timer);
      for (const socket of answered.keys()) drop(socket, GOING_AWAY, "the server stops");
    },
  };
}

/** `GET /v1/events`: the feed as a WebSocket, or else as server-sent events. Needs the role `read`. */
export function addEventRoute(app: FastifyInstance, feed: EventFeed): void {
  app.route<{ Querystring: { after?: string } }>({
    method: "GET",
    url: NODE_API.routes.events.path,
    exposeHeadRoute: false,
    preHandler: async (request, reply) => {
      // Also refuse a pipelined request: its response has no socket yet, so the feed would never
      // learn that it has closed.
      if (feed.isFull() || (!request.ws && reply.raw.socket === null))
        throw refuse("TOO_MANY_LISTENERS");
    },
    wsHandler: (socket, { query }) => feed.add(socket, query.after),
    // An EventSource reconnects with its original URL, and sends its last position in this header.
    handler: ({ headers, query }, reply) =>
      feed.add(streamOf(reply.hijack().raw), headers["last-event-id"] ?? query.after),
  });
}

function streamOf(response: ServerResponse): FeedSocket {
  // Without `x-accel-buffering`, nginx would buffer the events.
  const live = { "cache-control": "no-store", connection: "close", "x-accel-buffering": "no" };
  response.writeHead(200, { "content-type": EVENT_STREAM, ...live });
  return {
    get bufferedAmount() {
      return response.writableLength;
    },
    send: (text) =>
      response.write(`id: ${/"position":"(.*?)"/.exec(text)?.[1]}\ndata: ${text}\n\n`),
    // Server-sent events have no pong, so a completed write counts as one.
    ping: () => response.write(":\n\n", () => response.emit("pong")),
    close: (_code, why) => response.end(`: ${why}\n\n`),
    terminate: () => response.destroy(),
    on: (event, listener) => response.on(event, listener),
  };
}
