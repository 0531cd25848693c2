import { NODE_API } from "../node-api.ts";
import { OUTCOME_PAGE, type OutcomeEntry, type OutcomePage } from "../outcomes.ts";
import { ApiError, type connect } from "./request.ts";
import { pauseOrThrow, type RetryOptions, sleep } from "./retry.ts";

type Server = ReturnType<typeof connect>;

/** `retryMs` limits each uninterrupted failure. A stalled feed is one, with the code FEED_STALLED. */
export interface OutcomeOptions extends RetryOptions {
  /** The `cursor` of the last outcome that you have stored. Without it, the feed is read from its start. */
  readonly after?: string | null | undefined;
  /** Whether to wait for new outcomes for ever, which is the default. With false, reading ends once the node has caught up, and rejects with FEED_INCOMPLETE if the feed may lack outcomes. */
  readonly follow?: boolean | undefined;
  /** Called after the entries of each page, with what the node is waiting for and what its feed may lack. */
  readonly onStatus?: ((status: Pick<OutcomePage, "waiting" | "lacking">) => void) | undefined;
}

/** How long a request waits for news, in ms. It bounds how late a stall is reported. */
const WAIT_MS = 20_000;
/** The same for a reader that ends, which must notice soon that the node has caught up. */
const CATCH_UP_WAIT_MS = 1_000;
/** The pause after an empty page, in ms, because a node that is stopping ends each wait early. */
const EMPTY_PAUSE_MS = 250;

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
  let failingSinceMs: number | null = null;
  const retryLater = (error: unknown): Promise<void> =>
    pauseOrThrow(error, (failingSinceMs ??= performance.now()), options);
  let after = options.after ?? undefined;
  // The first request and each retry do not wait, so that a stall or its end shows at once.
  let waitMs = 0;
  for (;;) {
    let page: OutcomePage;
    try {
      const query = { after, limit: OUTCOME_PAGE.max, waitMs };
      page = await server.ask(NODE_API.routes.outcomes, { query, waitMs, signal });
    } catch (error) {
      await retryLater(error);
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
      if (!mayHaveMore) await retryLater(stalled(server.url, page.problem));
      waitMs = 0;
      continue;
    }
    if (page.caughtUp && !follow) {
      if (page.lacking === null) return;
      throw incomplete(server.url, page.lacking);
    }
    failingSinceMs = null;
    if (page.outcomes.length === 0 && waitMs > 0) await sleep(EMPTY_PAUSE_MS, signal);
    waitMs = follow ? WAIT_MS : CATCH_UP_WAIT_MS;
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
