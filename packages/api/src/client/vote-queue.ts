import { API_LIMITS } from "../fields.ts";
import { NODE_API } from "../node-api.ts";
import { type Ballot, type BatchAnswer, refuseBigints } from "./ballots.ts";
import { type CastResult, castBatch, type RecordedVote } from "./cast-batch.ts";
import { ApiError } from "./request.ts";
import { announceRetryOrThrow, PAUSE_MS, pauseAfter, type RetryOptions } from "./retry.ts";

type SendBatch = (ballots: readonly Ballot[], signal: AbortSignal) => Promise<BatchAnswer>;

/**
 * What a vote waits for. It begins `unanswered`, and each answer of the node sets the next state.
 * An outage leaves the state as it is.
 * - `unanswered`: for its turn in this queue.
 * - `overloaded`: for room at the node, which has parked or refused it.
 * - `failing`: for the end of a problem of its own, such as QUOTA.
 *
 * Only a `failing` vote uses up `retryMs` while the node records other votes.
 */
type State = "unanswered" | "overloaded" | "failing";

/** One call of `cast` that has not ended. All times are by `performance.now()`. */
interface Vote {
  readonly ballot: Ballot;
  readonly sizeBytes: number;
  readonly options: RetryOptions;
  readonly resolve: (vote: RecordedVote) => void;
  readonly reject: (error: unknown) => void;
  state: State;
  /** Whether a request carries it now. */
  isInFlight: boolean;
  /** When it may be sent next. */
  dueMs: number;
  /** When its `retryMs` began. */
  sinceMs: number;
  /** If true, the node may cast it even after the call has given up. */
  wasParked: boolean;
}

interface Request {
  readonly batch: readonly Vote[];
  /** When it stops counting towards `FRESH_REQUESTS_MAX`. */
  readonly slowAtMs: number;
}

/**
 * Maximum concurrent requests that are younger than `SLOW_MS`. One is too few, because a request
 * waits until its votes are recorded.
 */
const FRESH_REQUESTS_MAX = 4;
/** An older request may be stalled, and must not hold later votes until their deadlines. */
const SLOW_MS = 2_000;
/** Maximum of all concurrent requests. Stalled ones time out before there are that many. */
const REQUESTS_MAX = 32;
/**
 * Only this many of the oldest votes are sent. A node parks up to 20,000, and should know as many as
 * possible, because it casts a parked vote as soon as another trustee opens its id.
 */
const WINDOW = 16_384;
/**
 * How long a partial batch waits for more votes after the node has said that it is overloaded, in
 * ms. Such a node answers at once, so each vote would otherwise cost it a request.
 */
const GATHER_MS = 100;
/** A parked vote's pause is not shortened below this many ms, because each repeat loads the node. */
const SHORTENED_PAUSE_MS_MIN = 10_000;
/** Bytes reserved for the JSON that wraps a batch's votes. */
const ENVELOPE_BYTES = 16;

const MAY_BE_CAST = "may still be cast, so repeat it until it is recorded";

/**
 * Sends votes in batches over a few connections, and repeats each until it is recorded. Votes are
 * idempotent by their id and value.
 *
 * The oldest vote that is due always goes first, also after an outage. Trustees whose backends vote
 * in the same order then open the same ids, and no deadline runs out for lack of votes.
 */
export class VoteQueue {
  readonly #send: SendBatch;
  /** In the order of the calls. The caller's own promises bound it. */
  readonly #votes = new Set<Vote>();
  readonly #requests = new Map<AbortController, Request>();
  /** Thousands of calls may share a signal, so each signal gets only one listener. */
  readonly #bySignal = new Map<AbortSignal, Set<Vote>>();
  /** The latest failure of a whole request. Nothing is sent before `untilMs`. */
  #outage: { readonly error: unknown; readonly untilMs: number } = { error: null, untilMs: 0 };
  #lastRecordedMs = 0;
  /** No partial batch is sent before this time. */
  #gatherUntilMs = 0;
  #wake: { readonly atMs: number; readonly timer: ReturnType<typeof setTimeout> } | null = null;

  constructor(send: SendBatch) {
    this.#send = send;
  }

  /** Resolves when the vote is recorded. @throws ApiError, or the reason of the signal */
  cast(ballot: Ballot, options: RetryOptions): Promise<RecordedVote> {
    return new Promise((resolve, reject) => {
      options.signal?.throwIfAborted();
      refuseBigints(ballot);
      const vote: Vote = {
        ballot,
        sizeBytes: new TextEncoder().encode(`${JSON.stringify(ballot)},`).length,
        options,
        resolve,
        reject,
        state: "unanswered",
        isInFlight: false,
        dueMs: 0,
        sinceMs: performance.now(),
        wasParked: false,
      };
      this.#votes.add(vote);
      if (options.signal) this.#votesOf(options.signal).add(vote);
      // A long pause counts towards this call's `retryMs` too, and its `onRetry` hears of it.
      const { error, untilMs } = this.#outage;
      if (untilMs - vote.sinceMs > PAUSE_MS) this.#retryOrFail(vote, error, untilMs);
      // A later turn of the event loop, so that all votes of this turn are batched together.
      this.#wakeAt(this.#gatherUntilMs);
    });
  }

  #votesOf(signal: AbortSignal): Set<Vote> {
    const votes = this.#bySignal.get(signal) ?? new Set();
    if (votes.size === 0) signal.addEventListener("abort", this.#onAbort);
    this.#bySignal.set(signal, votes);
    return votes;
  }

  readonly #onAbort = ({ target }: Event): void => {
    const signal = target as AbortSignal;
    for (const vote of this.#bySignal.get(signal) ?? []) this.#fail(vote, signal.reason);
    for (const [request, { batch }] of this.#requests)
      if (!batch.some((vote) => this.#votes.has(vote))) request.abort();
    this.#wakeAt(0);
  };

  #remove(vote: Vote): void {
    this.#votes.delete(vote);
    const { signal } = vote.options;
    const others = signal && this.#bySignal.get(signal);
    others?.delete(vote);
    if (!signal || others?.size !== 0) return;
    this.#bySignal.delete(signal);
    signal.removeEventListener("abort", this.#onAbort);
  }

  #fail(vote: Vote, error: unknown): void {
    this.#remove(vote);
    vote.reject(error);
  }

  #wakeAt(atMs: number): void {
    if (atMs >= (this.#wake?.atMs ?? Infinity)) return;
    clearTimeout(this.#wake?.timer);
    const timer = setTimeout(() => this.#sendDue(), Math.max(0, atMs - performance.now()));
    this.#wake = { atMs, timer };
  }

  #sendDue(): void {
    this.#wake = null;
    const nowMs = performance.now();
    const due: Vote[] = [];
    let nextMs = Infinity;
    let place = 0;
    for (const vote of this.#votes) {
      if (++place > WINDOW) break;
      if (vote.isInFlight) continue;
      const dueMs = Math.max(vote.dueMs, this.#outage.untilMs);
      if (dueMs <= nowMs) due.push(vote);
      else nextMs = Math.min(nextMs, dueMs);
    }
    while (due.length > 0 && this.#sendAtMs(due) <= nowMs) void this.#request(takeBatch(due));
    this.#wakeAt(due.length > 0 ? this.#sendAtMs(due) : nextMs);
  }

  #sendAtMs(due: readonly Vote[]): number {
    const isPartial = due.length < API_LIMITS.votesPerFrameMax;
    return Math.max(this.#roomAtMs(), isPartial ? this.#gatherUntilMs : 0);
  }

  /** When the next request may start, unless another one ends before. */
  #roomAtMs(): number {
    if (this.#requests.size >= REQUESTS_MAX) return Infinity;
    return [...this.#requests.values()].at(-FRESH_REQUESTS_MAX)?.slowAtMs ?? 0;
  }

  async #request(batch: readonly Vote[]): Promise<void> {
    const request = new AbortController();
    this.#requests.set(request, { batch, slowAtMs: performance.now() + SLOW_MS });
    for (const vote of batch) vote.isInFlight = true;
    try {
      const send = (ballots: readonly Ballot[]) => this.#send(ballots, request.signal);
      const results = await castBatch(batch, ({ ballot }) => ballot, send);
      const nowMs = performance.now();
      for (const [vote, result] of results) this.#onResult(vote, result, nowMs);
    } catch (error) {
      this.#onFailure(batch, error);
    }
    for (const vote of batch) vote.isInFlight = false;
    this.#requests.delete(request);
    this.#wakeAt(0);
  }

  #onResult(vote: Vote, result: CastResult, nowMs: number): void {
    if (result.kind === "recorded") {
      this.#lastRecordedMs = nowMs;
      this.#remove(vote);
      vote.resolve(result.vote);
    } else if (result.kind === "parked") {
      vote.wasParked = true;
      this.#enter(vote, "overloaded");
      const pauseMs = parkedPauseMs(result.retryAfterMs, vote.options);
      this.#retryOrFail(vote, pending(vote.ballot.txId, "parked"), nowMs + pauseMs);
    } else {
      const error = result.kind === "refused" ? result.error : pending(vote.ballot.txId, "pending");
      this.#enter(vote, error.code === "OVERLOADED" ? "overloaded" : "failing");
      this.#retryOrFail(vote, error, nowMs + pauseAfter(error));
    }
  }

  #enter(vote: Vote, state: State): void {
    vote.sinceMs = this.#retriesSinceMs(vote);
    vote.state = state;
    if (state === "overloaded") this.#gatherUntilMs = performance.now() + GATHER_MS;
  }

  /** When a vote's `retryMs` began. While it waits for its turn, each recorded vote restarts it. */
  #retriesSinceMs({ state, sinceMs }: Vote): number {
    return state === "failing" ? sinceMs : Math.max(sinceMs, this.#lastRecordedMs);
  }

  /** An outage would fail every other batch too, so the whole queue pauses, and keeps its order. */
  #onFailure(batch: readonly Vote[], error: unknown): void {
    const nowMs = performance.now();
    const untilMs = nowMs + pauseAfter(error);
    const isOutage = error instanceof ApiError && error.retryable;
    if (isOutage && untilMs > this.#outage.untilMs) this.#outage = { error, untilMs };
    const isDue = ({ isInFlight, dueMs }: Vote): boolean => !isInFlight && dueMs <= nowMs;
    const waiting = isOutage ? [...this.#votes].filter(isDue) : [];
    for (const vote of [...batch, ...waiting]) this.#retryOrFail(vote, error, untilMs);
  }

  #retryOrFail(vote: Vote, error: unknown, dueMs: number): void {
    if (!this.#votes.has(vote)) return;
    vote.dueMs = dueMs;
    try {
      announceRetryOrThrow(error, dueMs - this.#retriesSinceMs(vote), vote.options);
    } catch (cause) {
      this.#fail(vote, vote.wasParked ? withParkingNote(cause) : cause);
    }
  }
}

/**
 * Removes the next batch from `due`. A vote that is too large for any request is sent alone, so that
 * it can't fail other votes.
 */
function takeBatch(due: Vote[]): Vote[] {
  let count = 0;
  let bytes = ENVELOPE_BYTES;
  for (const { sizeBytes } of due) {
    bytes += sizeBytes;
    const isFull =
      count === API_LIMITS.votesPerFrameMax || bytes > NODE_API.routes.voteBatch.bodyBytesMax;
    if (isFull) break;
    count++;
  }
  return due.splice(0, Math.max(1, count));
}

/** A long queue must not use up a short `retryMs` in one pause, since the node may be making progress. */
function parkedPauseMs(retryAfterMs: number, { retryMs = Infinity }: RetryOptions): number {
  return Math.min(retryAfterMs, Math.max(SHORTENED_PAUSE_MS_MIN, retryMs / 2));
}

function pending(txId: string, kind: "parked" | "pending"): ApiError {
  const why =
    kind === "parked"
      ? `the node is overloaded, and has parked the vote on ${txId}. It ${MAY_BE_CAST}`
      : `the vote on ${txId} is signed, but it is not recorded yet; repeat it`;
  return new ApiError("PENDING", `${why}. If this continues, "quorate status" says why`, {
    httpStatus: 202,
  });
}

/** Adds to a transient error that the node may still hold the vote. */
function withParkingNote(cause: unknown): unknown {
  if (!(cause instanceof ApiError && cause.retryable) || cause.code === "PENDING") return cause;
  const { code, httpStatus, receipt, retryable, retryAfterMs } = cause;
  const message = `${cause.message}. The vote was parked earlier, and ${MAY_BE_CAST}`;
  return new ApiError(code, message, { httpStatus, receipt, retryable, retryAfterMs, cause });
}
