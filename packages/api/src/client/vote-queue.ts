import { API_LIMITS } from "../fields.ts";
import type { CastVote } from "../node-answers.ts";
import { NODE_API } from "../node-api.ts";
import type { Answer } from "../route.ts";
import { ApiError } from "./request.ts";
import { allowRetry, PAUSE_MS, type RetryOptions } from "./retry.ts";

export interface Ballot {
  readonly txId: string;
  readonly value: string;
}

export type BatchAnswer = Answer<typeof NODE_API.routes.voteBatch> & {
  /**
   * How long to wait, in ms, before resending votes that an overloaded node has queued or
   * temporarily refused.
   */
  readonly retryAfterMs?: number;
};

type SendBatch = (ballots: readonly Ballot[], signal: AbortSignal) => Promise<BatchAnswer>;
type RecordedVote = Answer<typeof NODE_API.routes.vote>;

/** One call of `cast` that has not ended. All times are by `performance.now()`. */
interface Vote {
  readonly ballot: Ballot;
  readonly sizeBytes: number;
  readonly options: RetryOptions;
  readonly resolve: (vote: RecordedVote) => void;
  readonly reject: (error: unknown) => void;
  /** When it may be sent next. Infinity while a request carries it. */
  dueMs: number;
  /** When its `retryMs` began. */
  sinceMs: number;
  /** True while it waits for its turn: in this queue before its first answer, or parked. */
  isInLine: boolean;
  wasParked: boolean;
}

/**
 * Maximum concurrent requests. One is too few, because a request may wait 10 s for its votes to be
 * recorded.
 */
const REQUESTS_MAX = 4;
/**
 * Only this many of the oldest votes are sent. A node parks up to 20,000, and should know as many as
 * possible, because it casts a parked vote as soon as another trustee opens its id.
 */
export const WINDOW = 16_384;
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
  readonly #requests = new Map<AbortController, readonly Vote[]>();
  /** Thousands of calls may share a signal, so each signal gets only one listener. */
  readonly #bySignal = new Map<AbortSignal, Set<Vote>>();
  #pausedUntilMs = 0;
  #lastRecordedMs = 0;
  #wake: { readonly atMs: number; readonly timer: ReturnType<typeof setTimeout> } | null = null;

  constructor(send: SendBatch) {
    this.#send = send;
  }

  /** Resolves when the vote is recorded. @throws ApiError, or the reason of the signal */
  cast(ballot: Ballot, options: RetryOptions): Promise<RecordedVote> {
    return new Promise((resolve, reject) => {
      options.signal?.throwIfAborted();
      const vote: Vote = {
        ballot,
        sizeBytes: new TextEncoder().encode(`${JSON.stringify(ballot)},`).length,
        options,
        resolve,
        reject,
        dueMs: 0,
        sinceMs: performance.now(),
        isInLine: true,
        wasParked: false,
      };
      this.#votes.add(vote);
      if (options.signal) this.#votesOf(options.signal).add(vote);
      // A later turn of the event loop, so that all votes of this turn are batched together.
      this.#wakeAt(0);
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
    for (const [request, batch] of this.#requests)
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
      const dueMs = Math.max(vote.dueMs, this.#pausedUntilMs);
      if (dueMs <= nowMs) due.push(vote);
      else nextMs = Math.min(nextMs, dueMs);
    }
    while (due.length > 0 && this.#requests.size < REQUESTS_MAX) void this.#request(takeBatch(due));
    this.#wakeAt(nextMs);
  }

  async #request(batch: readonly Vote[]): Promise<void> {
    const request = new AbortController();
    this.#requests.set(request, batch);
    for (const vote of batch) vote.dueMs = Infinity;
    try {
      const ballots = batch.map(({ ballot }) => ballot);
      this.#onAnswer(batch, await this.#send(ballots, request.signal));
    } catch (error) {
      this.#onFailure(batch, error);
    }
    this.#requests.delete(request);
    this.#wakeAt(0);
  }

  #onAnswer(batch: readonly Vote[], answer: BatchAnswer): void {
    const { nodeId, results, retryAfterMs = PAUSE_MS } = answer;
    const nowMs = performance.now();
    for (const [at, vote] of batch.entries()) {
      const result = results[at];
      if (result === undefined) this.#fail(vote, partAnswered());
      else if ("error" in result) {
        const { code, message, receipt = null } = result.error;
        const refusal = new ApiError(code, message, { httpStatus: result.httpStatus, receipt });
        this.#retryOrFail(vote, refusal, nowMs + PAUSE_MS);
        vote.isInLine = false;
      } else if (result.outcome === "RECORDED") {
        const { httpStatus: _, ...recorded } = result;
        this.#lastRecordedMs = nowMs;
        this.#remove(vote);
        vote.resolve({ ...recorded, nodeId });
      } else {
        const isParked = result.parked === true;
        vote.wasParked ||= isParked;
        vote.isInLine ||= isParked;
        this.#retryOrFail(vote, pending(result), nowMs + (isParked ? retryAfterMs : PAUSE_MS));
        vote.isInLine = isParked;
      }
    }
  }

  /**
   * An outage would fail every other batch too, so the whole queue pauses, and keeps its order. An
   * overloaded node still takes votes on open ids, so the other batches go on.
   */
  #onFailure(batch: readonly Vote[], error: unknown): void {
    const nowMs = performance.now();
    const isOutage = error instanceof ApiError && error.retryable && error.code !== "OVERLOADED";
    if (isOutage) this.#pausedUntilMs = nowMs + PAUSE_MS;
    const waiting = isOutage ? [...this.#votes].filter(({ dueMs }) => dueMs <= nowMs) : [];
    for (const vote of [...batch, ...waiting]) this.#retryOrFail(vote, error, nowMs + PAUSE_MS);
  }

  #retryOrFail(vote: Vote, error: unknown, dueMs: number): void {
    if (!this.#votes.has(vote)) return;
    // A long line must not use up `retryMs` while it moves.
    if (vote.isInLine) vote.sinceMs = Math.max(vote.sinceMs, this.#lastRecordedMs);
    vote.dueMs = dueMs;
    try {
      allowRetry(error, dueMs - vote.sinceMs, vote.options);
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

function pending({ txId, parked }: CastVote): ApiError {
  const why = parked
    ? `the node is overloaded, and has parked the vote on ${txId}. It ${MAY_BE_CAST}`
    : `the vote on ${txId} is signed, but it is not recorded yet; repeat it`;
  return new ApiError("PENDING", `${why}. If this continues, "quorate status" says why`, {
    httpStatus: 202,
  });
}

/** Adds to a transient error that the node may still hold the vote. */
function withParkingNote(cause: unknown): unknown {
  if (!(cause instanceof ApiError && cause.retryable) || cause.code === "PENDING") return cause;
  const { code, httpStatus, receipt, retryable } = cause;
  const message = `${cause.message}. The vote was parked earlier, and ${MAY_BE_CAST}`;
  return new ApiError(code, message, { httpStatus, receipt, retryable, cause });
}

const partAnswered = (): ApiError =>
  new ApiError("NOT_A_NODE", "the node has answered only part of a batch of votes", {
    httpStatus: 200,
  });
