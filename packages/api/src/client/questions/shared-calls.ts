import type { QuestionView } from "../../questions/question.ts";
import { announceRetryOrThrow, pauseAfter, type RetryOptions, sleep } from "../retry.ts";
import type { GivenValue } from "./given-value.ts";

export interface CallRequest {
  readonly given: GivenValue;
  readonly options: RetryOptions & { readonly onStatus?: (question: QuestionView) => void };
}

/** A call that has not ended. Both methods end it. */
export interface OpenCall extends CallRequest {
  readonly resolve: (question: QuestionView) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Makes some requests on behalf of all open calls, and ends those that it can.
 * @param calls in the order in which they were made, and never empty at first
 * @throws an error that concerns every call
 */
export type Round = (calls: ReadonlySet<OpenCall>, signal: AbortSignal) => Promise<void>;

/**
 * Serves any number of calls over one connection, by repeating a round while a call is open. After a
 * failed round, each call retries by its own options.
 */
export class SharedCalls {
  readonly #round: Round;
  /** The callers' own promises bound it. */
  readonly #calls = new Set<OpenCall>();
  /** Thousands of calls may share a signal, so each signal gets only one listener. */
  readonly #bySignal = new Map<AbortSignal, Set<OpenCall>>();
  /** When each call's `retryMs` began, by `performance.now()`. Progress clears it. */
  readonly #failingSinceMs = new Map<OpenCall, number>();
  /** Stops the rounds. Null exactly while no call is open. */
  #serving: AbortController | null = null;

  constructor(round: Round) {
    this.#round = round;
  }

  /** @throws ApiError, or the reason of the signal */
  add({ given, options }: CallRequest): Promise<QuestionView> {
    return new Promise((resolve, reject) => {
      options.signal?.throwIfAborted();
      const call: OpenCall = {
        given,
        options,
        resolve: (question) => {
          this.#remove(call);
          // A long queue does not time out while it moves.
          this.#failingSinceMs.clear();
          resolve(question);
        },
        reject: (error) => {
          this.#remove(call);
          reject(error);
        },
      };
      this.#calls.add(call);
      if (options.signal) this.#callsOf(options.signal).add(call);
      if (this.#serving !== null) return;
      this.#serving = new AbortController();
      void this.#serve(this.#serving.signal);
    });
  }

  async #serve(signal: AbortSignal): Promise<void> {
    // The calls of this turn of the event loop share the first round.
    await sleep(0);
    while (!signal.aborted) {
      try {
        await this.#round(this.#calls, signal);
        this.#failingSinceMs.clear();
      } catch (error) {
        if (signal.aborted) return;
        this.#retryOrFail(error);
        await sleep(pauseAfter(error), signal);
      }
    }
  }

  #retryOrFail(error: unknown): void {
    const nowMs = performance.now();
    for (const call of this.#calls) {
      const sinceMs = this.#failingSinceMs.get(call) ?? nowMs;
      this.#failingSinceMs.set(call, sinceMs);
      try {
        announceRetryOrThrow(error, nowMs + pauseAfter(error) - sinceMs, call.options);
      } catch (cause) {
        call.reject(cause);
      }
    }
  }

  #callsOf(signal: AbortSignal): Set<OpenCall> {
    const calls = this.#bySignal.get(signal) ?? new Set();
    if (calls.size === 0) signal.addEventListener("abort", this.#onAbort);
    this.#bySignal.set(signal, calls);
    return calls;
  }

  readonly #onAbort = ({ target }: Event): void => {
    const signal = target as AbortSignal;
    for (const call of this.#bySignal.get(signal) ?? []) call.reject(signal.reason);
  };

  #remove(call: OpenCall): void {
    this.#calls.delete(call);
    this.#failingSinceMs.delete(call);
    if (this.#calls.size === 0) {
      this.#serving?.abort();
      this.#serving = null;
    }
    const { signal } = call.options;
    const others = signal && this.#bySignal.get(signal);
    others?.delete(call);
    if (!signal || others?.size !== 0) return;
    this.#bySignal.delete(signal);
    signal.removeEventListener("abort", this.#onAbort);
  }
}
