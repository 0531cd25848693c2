import type { FeedMessage } from "../node-answers.ts";
import { NODE_API } from "../node-api.ts";
import { ApiError, type connect } from "./request.ts";
import { pauseOrThrow, type RetryOptions, sleep } from "./retry.ts";

/** `retryMs` limits each uninterrupted failure. */
export interface EventOptions extends RetryOptions {
  /**
   * Resumes the stream after this point: the `position` of the last message that the caller
   * handled.
   */
  readonly after?: string | undefined;
}

/**
 * An event stream is reopened after this many ms, because a dead connection is indistinguishable
 * from a quiet one.
 */
const LISTEN_MS = 45_000;
/** The pause before a stream that has worked is reopened, in ms. */
const REOPEN_MS = 100;

/**
 * Yields a node's events, and reconnects as needed. A node begins each stream with `hello`, so a
 * stream without a message is a failure.
 * @throws ApiError, or the reason of the signal
 */
export async function* readEvents(
  server: ReturnType<typeof connect>,
  { after, ...options }: EventOptions,
): AsyncGenerator<FeedMessage, void> {
  const { signal } = options;
  let sinceMs = performance.now();
  for (;;) {
    let hasMessage = false;
    try {
      const call = { signal, query: { after }, waitMs: LISTEN_MS };
      for await (const data of dataOf(await server.open(NODE_API.routes.events, call))) {
        const message: FeedMessage = JSON.parse(data);
        hasMessage = true;
        after = message.position;
        if (message.type !== "hello" || !message.resumed) yield message;
      }
      signal?.throwIfAborted();
      if (!hasMessage) throw emptyStream(server.url);
      await sleep(REOPEN_MS, signal);
      sinceMs = performance.now();
    } catch (error) {
      await pauseOrThrow(error, sinceMs, options);
    }
  }
}

function emptyStream(url: string): ApiError {
  return new ApiError(
    "UNREACHABLE",
    `the event stream of ${url} has ended without a message. A proxy in front of the node must not buffer it`,
  );
}

/** The data of server-sent events, until the stream ends or breaks. */
async function* dataOf({ body }: Response): AsyncGenerator<string> {
  let rest = "";
  try {
    for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) if (line.startsWith("data:")) yield line.slice("data:".length);
    }
  } catch {
    // Ignore the error. If the problem persists, the next connection attempt reports it.
  }
}
