import { LIMITS } from "@quorate/core";

/** Every bound of the HTTP server, each with the reason for its number. */
export const HTTP_LIMITS = {
  /** Open connections of one token, and of all callers without one together: 16 MiB of unfinished headers. */
  httpConnectionsPerCallerMax: 1_000,
  /** Connections that wait in the kernel: Linux's own default limit. In a shorter queue a burst displaces clients. */
  httpBacklog: 4_096,
  /** Sockets that listen on the one port: so many connections are accepted in a turn of the event loop. */
  httpListeners: 32,
  /** How long a connection may outlast its time limit, or one without a token the server's stop, in ms. */
  httpGraceMs: 1_000,
  /** Nesting of a request body: a batch of votes has three levels. */
  httpBodyDepthMax: 8,
  /** Pause between two renderings of the metrics, in ms. One takes a few ms, and needs no token. */
  metricsPauseMs: 50,
  /** A summary of health serves for a second, for anyone may ask. It is made every 5 s, so that its problems get their beginning. */
  problemsMs: { fresh: 1_000, look: 5_000 },
  /** Time to receive one whole request, in ms. A client that dribbles bytes must not hold a connection. */
  httpRequestTimeoutMs: 10_000,
  /** Idle life of a kept-alive connection, in ms. */
  httpKeepAliveTimeoutMs: 5_000,
  /** A path parameter, in characters as sent: a transaction id with every character percent-encoded. */
  httpParamCharsMax: 3 * LIMITS.txIdCharsMax,
  /** Tokens of the HTTP API: people and programs that use one trustee's node. Each request with a token is compared with all. */
  apiTokensMax: 1_000,
  /** How often it is looked whether the token file has changed, in ms: so long a token that was taken away may still work. */
  tokensLookIntervalMs: 1_000,
  /** Requests a second of one caller. A client's mistake must not starve gossip; votes come up to 256 in a request. */
  apiRequestsPerSecondMax: 2_000,
  /** Requests a second of one caller that read much of etcd or write to it by a person's order. */
  apiCostlyPerSecondMax: 100,
  /** Callers whose rate is remembered: more than there can be tokens. */
  apiCallersMax: 2_000,
  /** Listeners of the event feed: web pages and programs of one trustee. */
  feedClientsMax: 50,
  /** Bytes that may wait for one listener: some seconds at full load. Beyond it, it is cut off. */
  feedBufferBytesMax: 1_048_576,
  /** Messages kept for listeners that resume, in bytes: some thousand transactions of five trustees. */
  feedKeptBytesMax: 16 * 1_048_576,
  /** How long messages are kept after the last listener left, in ms: time to restart a program. */
  feedKeptMs: 600_000,
  /** How often a listener is asked whether it is still there, in ms; one that has not answered by the next time is dropped. */
  feedPingIntervalMs: 30_000,
  /** A message of a listener, in bytes: none is expected. */
  feedRequestBytesMax: 1_024,
} as const;
