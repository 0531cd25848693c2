import type { Logger } from "@quorate/ports";
import type { FastifyInstance } from "fastify";
import { TELEMETRY_LIMITS } from "../limits.ts";

/** One listener, as much of a WebSocket as is used. */
export interface FeedSocket {
  readonly readyState: number;
  /** Bytes that wait for the other side to take them. */
  readonly bufferedAmount: number;
  send(text: string): void;
  ping(): void;
  close(code: number, reason: string): void;
  terminate(): void;
  on(event: "close" | "error" | "pong" | "message", listener: () => void): unknown;
}

export type EventFeed = ReturnType<typeof createEventFeed>;

export interface EventFeedOptions {
  /** What a new listener is told first: where the feed begins. */
  readonly hello: () => object;
  readonly logger: Logger;
}

const OPEN = 1;
/** WebSocket close codes (RFC 6455): going away, not acceptable, try again later. */
const GOING_AWAY = 1001;
const POLICY = 1008;
const TRY_LATER = 1013;

/** Events for many listeners at once. */
export function createEventFeed({ hello, logger }: EventFeedOptions) {
  const answered = new Map<FeedSocket, boolean>();
  const drop = (socket: FeedSocket, code: number, reason: string): void => {
    answered.delete(socket);
    socket.close(code, reason);
  };
  const send = (socket: FeedSocket, text: string): void => {
    if (socket.readyState !== OPEN) return;
    if (socket.bufferedAmount + text.length > TELEMETRY_LIMITS.feedBufferBytesMax) {
      logger.warn("an event listener is too slow and is cut off", {
        waitingBytes: socket.bufferedAmount,
      });
      drop(socket, TRY_LATER, "too slow: read the present state and connect again");
    } else socket.send(text);
  };
  const timer = setInterval(() => {
    for (const [socket, isAlive] of answered) {
      if (isAlive) {
        answered.set(socket, false);
        socket.ping();
      } else {
        answered.delete(socket);
        socket.terminate();
      }
    }
  }, TELEMETRY_LIMITS.feedPingIntervalMs);
  timer.unref();
  return {
    /** Whether anybody listens: without, nothing need be made into text. */
    get listening() {
      return answered.size > 0;
    },
    /** Sends to all. A listener that does not read is disconnected, so that it slows no other and fills no memory. */
    publish: (message: object) => {
      if (answered.size === 0) return;
      const text = JSON.stringify(message);
      for (const socket of answered.keys()) send(socket, text);
    },
    /** Takes a listener in, and sends it `hello`. */
    add: (socket: FeedSocket) => {
      socket.on("error", () => undefined);
      if (answered.size >= TELEMETRY_LIMITS.feedClientsMax) {
        socket.close(TRY_LATER, "too many listeners");
        return;
      }
      socket.on("close", () => answered.delete(socket));
      socket.on("pong", () => {
        if (answered.has(socket)) answered.set(socket, true);
      });
      socket.on("message", () => drop(socket, POLICY, "nothing is heard here"));
      answered.set(socket, true);
      send(socket, JSON.stringify(hello()));
    },
    /** Idempotent. */
    close: () => {
      clearInterval(timer);
      for (const socket of answered.keys()) drop(socket, GOING_AWAY, "the server stops");
    },
  };
}

/** `GET /v1/events`: the feed as a WebSocket. Needs the role `read`. */
export function addEventRoute(app: FastifyInstance, feed: EventFeed): void {
  app.get("/v1/events", { websocket: true }, (socket) => feed.add(socket));
}
