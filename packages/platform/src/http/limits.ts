import { LIMITS } from "@quorate/core";

/** The HTTP server's limits. The default limit on a request body's size is in `LIMITS`. */
export const HTTP_LIMITS = {
  /**
   * Maximum open connections per token, for all callers without a token together, and of those that
   * have yet to send a request. Bounds unfinished headers to 16 MiB for each of these groups.
   */
  httpConnectionsPerCallerMax: 1_000,
  /** Maximum size of a request's URL and headers together, in bytes. Equal to Node's default. */
  httpHeadBytesMax: 16_384,
  /**
   * Length of the kernel's accept queue, equal to Linux's default maximum. With a shorter queue, a
   * burst of connections crowds out other clients.
   */
  httpBacklog: 4_096,
  /**
   * The number of listening sockets that share the server's port. Node accepts only one connection
   * per socket in each turn of the event loop.
   */
  httpListeners: 32,
  /**
   * Grace period in ms: how long a connection may outlive its timeout, and how long one without a
   * token stays open at shutdown.
   */
  httpGraceMs: 1_000,
  /** Maximum nesting depth of a request body. A batch of votes has three levels. */
  httpBodyDepthMax: 8,
  /**
   * Minimum time between two renderings of the metrics, in ms. Each takes a few ms of CPU, and
   * `/metrics` needs no token.
   */
  metricsPauseMs: 50,
  /**
   * The health summary is cached for `fresh` ms, because `/ready` needs no token. It is also
   * recomputed every `look` ms, to record when each problem began.
   */
  problemsMs: { fresh: 1_000, look: 5_000 },
  /**
   * Timeout for receiving a whole request, in ms, so that a client can't hold a connection by
   * trickling bytes.
   */
  httpRequestTimeoutMs: 10_000,
  /**
   * Idle timeout of a keep-alive connection, in ms. It exceeds the 60 s after which most load
   * balancers close theirs. If the server closed first, a request on its way would get 502.
   */
  httpKeepAliveTimeoutMs: 75_000,
  /**
   * Maximum length of a path parameter as sent: a transaction id with every character
   * percent-encoded.
   */
  httpParamCharsMax: 3 * LIMITS.txIdCharsMax,
  /** Maximum tokens in a token file. Each request's token is compared with all of them. */
  apiTokensMax: 1_000,
  /**
   * How often the token file is checked for changes, in ms. A revoked token's open stream may last
   * twice this long.
   */
  tokensPollMs: 500,
  /**
   * How long the previous tokens stay valid while their file is unusable, in ms. An editor or a
   * secret manager may take a moment to replace it.
   */
  tokensGraceMs: 5_000,
  /** How often an HTTPS server checks its files for a renewed certificate, in ms. */
  certificatePollMs: 5_000,
  /**
   * Maximum requests per second per caller, so that a faulty client can't starve gossip. One
   * request can carry 256 votes.
   */
  apiRequestsPerSecondMax: 2_000,
  /**
   * Maximum requests per second per caller on costly routes, such as large reads or an operator's
   * commands.
   */
  apiCostlyPerSecondMax: 100,
  /**
   * The number of callers that the rate limiter tracks. It exceeds `apiTokensMax`, so none is
   * evicted.
   */
  apiCallersMax: 2_000,
  /** Maximum listeners on the event feed, which serves one trustee's web pages and programs. */
  feedClientsMax: 50,
  /**
   * Maximum bytes queued for one listener: a few seconds at full load. A listener that falls
   * further behind is disconnected.
   */
  feedBufferBytesMax: 1_048_576,
  /**
   * Maximum bytes of messages kept for listeners that resume: a few thousand transactions with five
   * trustees.
   */
  feedKeptBytesMax: 16 * 1_048_576,
  /**
   * How long messages are kept after the last listener left, in ms. Long enough to restart a
   * client.
   */
  feedKeptMs: 600_000,
  /** Ping interval, in ms. A listener that has not answered by the next ping is dropped. */
  feedPingIntervalMs: 30_000,
  /**
   * Maximum size of a message from a listener, in bytes. Listeners are not expected to send any.
   */
  feedRequestBytesMax: 1_024,
} as const;
