import { NODE_API } from "../node-api.ts";
import { OUTCOME_PAGE, type OutcomeEntry, type OutcomePage } from "../outcomes.ts";
import { ApiError, type CallOptions, type connect } from "./request.ts";
import { RETRY_MS, sleep } from "./retry.ts";

type Server = ReturnType<typeof connect>;

export interface OutcomeOptions extends CallOptions {
  /** The `cursor` of the last outcome that you have stored. Without it, the feed is read from its start. */
  readonly after?: string | null | undefined;
  /** Whether to wait for new outcomes for ever, which is the default. With false, reading ends once the node has caught up, and rejects with FEED_INCOMPLETE if the feed may lack outcomes. */
  readonly follow?: boolean | undefined;
  /**
   * How long the node may be unreachable, or its feed stalled, before the iterator rejects, in ms.
   * Default 120,000. With `Infinity`, report the errors in `onRetry`.
   */
  readonly retryMs?: number | undefined;
  /** Called before each pause between retries. A stalled feed has the code FEED_STALLED. */
  readonly onRetry?: ((error: ApiError) => void) | undefined;
  /** Called after the entries of each page, with what the node is waiting for and what its feed may lack. */
  readonly onStatus?: ((status: Pick<OutcomePage, "waiting" | "lacking">) => void) | undefined;
}

/** How long a request waits for news, in ms. It bounds how late a stall is reported. */
const WAIT_MS = 20_000;
/** The same for a reader that ends, which must notice soon that the node has caught up. */
const CATCH_UP_WAIT_MS = 1_000;
/** The pause before a retry doubles from the minimum to the maximum. */
const PAUSE_MS = { min: 250, max: 5_000 } as const;

/**
 * Yields a node's outcomes in order. It requests the next page only when the caller has taken the
 * last, so it holds one page at most. A request is idempotent, because it names its cursor.
 * @throws ApiError, or the reason of the signal
 */
export async function* readOutcomes(
  server: Server,
  options: OutcomeOptions,
): AsyncGenerator<OutcomeEntry, void> {
  const { follow = true, signal } = options;
  const backOff = new BackOff(options);
  let after = options.after ?? undefined;
  // The first request and each retry do not wait, so that a stall or its end shows at once.
  let waitMs = 0;
  for (;;) {
    let page: OutcomePage;
    try {
      page = await askPage(server, { after, waitMs, signal });
    } catch (error) {
      await backOff.pauseOrThrow(error);
      waitMs = 0;
      continue;
    }
    for (const outcome of page.outcomes) {
      signal?.throwIfAborted();
      yield outcome;
    }
    after = page.next;
    options.onStatus?.({ waiting: page.waiting ?? null, lacking: page.lacking });

    if (page.problem !== null) {
      // A stalled feed's earlier entries are valid, so the stall counts only after the last one.
      const mayHaveMore = page.outcomes.length === OUTCOME_PAGE.max;
      if (!mayHaveMore) await backOff.pauseOrThrow(stalled(server.url, page.problem));
      waitMs = 0;
      continue;
    }
    if (page.caughtUp && !follow) {
      if (page.lacking === null) return;
      throw incomplete(server.url, page.lacking);
    }
    backOff.reset();
    // A node that is stopping ends each wait early.
    if (page.outcomes.length === 0 && waitMs > 0) await sleep(PAUSE_MS.min, signal);
    waitMs = follow ? WAIT_MS : CATCH_UP_WAIT_MS;
  }
}

interface PageRequest extends CallOptions {
  readonly after: string | undefined;
  readonly waitMs: number;
}

async function askPage(
  server: Server,
  { after, waitMs, signal }: PageRequest,
): Promise<OutcomePage> {
  const query = { after, limit: OUTCOME_PAGE.max, waitMs };
  try {
    return await server.ask(NODE_API.routes.outcomes, { query, waitMs, signal });
  } catch (cause) {
    const lacksRoute = cause instanceof ApiError && cause.httpStatus === 404;
    if (!lacksRoute) throw cause;
    // This call fails too, unless a node answers at the URL.
    const { version } = await server.ask(NODE_API.routes.status, { signal });
    throw new ApiError(
      "NO_OUTCOME_FEED",
      `the node at ${server.url} runs Quorate ${version}, and serves no outcome feed. It needs 0.6.0 or later, and a proxy in front of it must forward /v1/outcomes`,
      { httpStatus: 404, cause },
    );
  }
}

function stalled(url: string, problem: string): ApiError {
  return new ApiError("FEED_STALLED", `the outcome feed of ${url} is stalled: ${problem}`);
}

function incomplete(url: string, lacking: string): ApiError {
  return new ApiError(
    "FEED_INCOMPLETE",
    `the outcome feed of ${url} is incomplete, so read it again once that is fixed, or read another node's: ${lacking}`,
  );
}

/** Paces the retries of one uninterrupted failure, and ends them after `retryMs`. */
class BackOff {
  readonly #options: OutcomeOptions;
  #failure: { readonly sinceMs: number; pauseMs: number } | null = null;

  constructor(options: OutcomeOptions) {
    this.#options = options;
  }

  /** @throws the error, if it is permanent or the time for retries is over */
  async pauseOrThrow(error: unknown): Promise<void> {
    if (!(error instanceof ApiError && error.retryable)) throw error;
    const { retryMs = RETRY_MS, onRetry, signal } = this.#options;
    const failure = (this.#failure ??= { sinceMs: performance.now(), pauseMs: PAUSE_MS.min });
    const pauseMs = failure.pauseMs * (1 + Math.random() / 2);
    if (performance.now() + pauseMs > failure.sinceMs + retryMs) throw error;
    failure.pauseMs = Math.min(2 * failure.pauseMs, PAUSE_MS.max);
    onRetry?.(error);
    await sleep(pauseMs, signal);
  }

  reset(): void {
    this.#failure = null;
  }
}
