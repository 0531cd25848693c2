import { API_LIMITS } from "../fields.ts";
import type { CastVote } from "../node-answers.ts";
import { NODE_API } from "../node-api.ts";
import { ApiError, type CallOptions } from "./request.ts";
import type { Answer } from "../route.ts";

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

interface Taken {
  readonly vote: CastVote & { readonly nodeId: string };
  readonly retryAfterMs: number | undefined;
}

interface Waiting {
  readonly ballot: Ballot;
  readonly resolve: (taken: Taken) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Maximum concurrent requests. One is too few, because a request may wait 10 s for its votes to be
 * recorded.
 */
const REQUESTS_MAX = 4;
/** Bytes reserved for the JSON that wraps a batch's votes. */
const ENVELOPE_BYTES = 16;

/**
 * Combines single votes into batches, sent over a few connections, because each request costs a
 * busy node CPU time.
 */
export class VoteBatcher {
  readonly #send: (ballots: readonly Ballot[]) => Promise<BatchAnswer>;
  /** The votes that have not been sent yet, oldest first. */
  readonly #waiting = new Set<Waiting>();
  #requests = 0;
  #isScheduled = false;

  constructor(send: (ballots: readonly Ballot[]) => Promise<BatchAnswer>) {
    this.#send = send;
  }

  /** Sends the vote once. @throws ApiError, or the reason of the signal */
  async cast(ballot: Ballot, { signal }: CallOptions): Promise<Taken> {
    signal?.throwIfAborted();
    let abort = (): void => {};
    const promise = new Promise<Taken>((resolve, reject) => {
      const waiting = { ballot, resolve, reject };
      this.#waiting.add(waiting);
      abort = () => {
        this.#waiting.delete(waiting);
        reject(signal?.reason);
      };
    });
    signal?.addEventListener("abort", abort);
    this.#flushSoon();
    return await promise.finally(() => signal?.removeEventListener("abort", abort));
  }

  /**
   * Schedules a flush for a later turn of the event loop, so that all votes cast in this turn are
   * batched together.
   */
  #flushSoon(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    setTimeout(() => {
      this.#isScheduled = false;
      while (this.#requests < REQUESTS_MAX && this.#waiting.size > 0)
        void this.#request(this.#takeBatch());
    });
  }

  /**
   * Takes the next batch. A vote that is too large for any request is sent alone, so that it can't
   * fail other votes.
   */
  #takeBatch(): readonly Waiting[] {
    const batch: Waiting[] = [];
    let bytes = ENVELOPE_BYTES;
    for (const waiting of this.#waiting) {
      if (batch.length === API_LIMITS.votesPerFrameMax) break;
      bytes += new TextEncoder().encode(`${JSON.stringify(waiting.ballot)},`).length;
      if (batch.length > 0 && bytes > NODE_API.routes.voteBatch.bodyBytesMax) break;
      this.#waiting.delete(waiting);
      batch.push(waiting);
    }
    return batch;
  }

  async #request(batch: readonly Waiting[]): Promise<void> {
    this.#requests++;
    try {
      const { nodeId, results, retryAfterMs } = await this.#send(batch.map((one) => one.ballot));
      for (const [at, { resolve, reject }] of batch.entries()) {
        const result = results[at];
        if (result === undefined) reject(partAnswered());
        else if ("error" in result) {
          const { code, message, receipt = null } = result.error;
          reject(new ApiError(code, message, { httpStatus: result.httpStatus, receipt }));
        } else {
          const { httpStatus: _, ...vote } = result;
          resolve({ vote: { ...vote, nodeId }, retryAfterMs });
        }
      }
    } catch (error) {
      for (const { reject } of batch) reject(error);
    } finally {
      this.#requests--;
      this.#flushSoon();
    }
  }
}

const partAnswered = (): ApiError =>
  new ApiError("NOT_A_NODE", "the node has answered only part of a batch of votes", {
    httpStatus: 200,
  });
