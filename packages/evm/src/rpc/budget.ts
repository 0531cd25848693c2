import { backoffMs } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";
import { DeadlineError, withDeadline } from "./deadline.ts";

/** The order in which waiting requests are served. */
const RANKS = ["pause", "transaction", "watch", "read"] as const;

export type Rank = (typeof RANKS)[number];

/** Requests per second: the rate at which throttling starts, and the minimum rate. */
const RATE = { first: 50, min: 1 } as const;
/**
 * A rate-limit error multiplies the rate by `share`, and each answer adds `step` requests per
 * second.
 */
const RATE_CHANGE = { share: 0.7, step: 0.25 } as const;
/** Maximum backoff after consecutive rate-limit errors, in ms. */
const HOLD_MS_MAX = 500;
/** If the timer fires up to this many ms late, the missed requests are made up for. */
const SLACK_MS = 50;
/** Throttling ends this many ms after the last rate-limit error. */
const LIMITED_MS = 30_000;
/**
 * Requests for a method fail once it has been rate-limited for too long: the longest rate limit
 * that the endpoint has recovered from, plus this many ms.
 */
const PATIENCE_MS = 1_500;
/**
 * Maximum wait of a request, in ms. Some providers limit requests per minute, and a command
 * (`patient`) may need several minutes.
 */
const WAIT_MS_MAX = { usual: 75_000, patient: 600_000 } as const;
/**
 * Rate-limit errors that last longer than this many ms are treated as an outage, not as a
 * rate-limit window.
 */
const WINDOW_MS_MAX = 65_000;
/**
 * Every eighth request is taken from the queue by age instead of priority, so that low priorities
 * never starve. A guard's pause still goes first.
 */
const TURNS_PER_OLDEST = 8;

export interface BudgetRequest {
  readonly rank: Rank;
  readonly method: string;
  readonly signals: readonly (AbortSignal | undefined)[];
  /**
   * The request's maximum wait in the queue, in ms. Set it if the request can't wait for a
   * rate-limit window to end.
   */
  readonly waitMs?: number | undefined;
  /**
   * Set by commands, which have no later poll to retry in. While it returns true, the request waits
   * for the rate-limit window to end.
   */
  readonly isPatient?: (() => boolean) | undefined;
  /** Whether an error is the endpoint's rate-limit error. */
  readonly isThrottled: (error: unknown) => boolean;
  /** Logs when throttling starts, and when a command starts to wait. */
  readonly logger?: Pick<Logger, "warn" | "error"> | undefined;
}

interface Waiter {
  readonly request: BudgetRequest;
  /** The request's arrival number. A retried request keeps its number. */
  readonly number: number;
  /** True if the request has not been sent yet. */
  readonly isFirst: boolean;
  readonly turn: PromiseWithResolvers<void>;
}

/**
 * The estimated state of an endpoint's rate limit. Its timestamps come from the monotonic clock.
 */
interface Limit {
  /** Requests a second. */
  rate: number;
  nextTurnMs: number;
  refusal: unknown;
  refusedMs: number;
  /** The number of slowdowns since the last answer. */
  streak: number;
  /**
   * For each method that is currently refused, the times of its first and last rate-limit error.
   */
  readonly refused: Map<string, { readonly firstMs: number; readonly lastMs: number }>;
  /**
   * The longest time for which a method was refused before it was answered again, not counting
   * outages (see `WINDOW_MS_MAX`).
   */
  windowMs: number;
  hasToldOfWait?: boolean;
}

/**
 * An adaptive rate limiter for one endpoint, shared by all its users in a process. It has two states:
 *
 * - *Open*: each request is sent at once. A rate-limit error switches to *limited*.
 * - *Limited*: requests queue by rank, and are sent at a rate that errors lower and answers raise.
 *   A rate-limited request is retried transparently, and fails only if it waits too long or the
 *   endpoint keeps refusing its method. `LIMITED_MS` without such an error switches back to *open*.
 */
export class RequestBudget {
  readonly #label: string;
  readonly #clock: Clock;
  readonly #waiters = new Set<Waiter>();
  #limit: Limit | null = null;
  #requests = 0;
  #turns = 0;
  /**
   * Counts the slowdowns. A rate-limit error of a request that was sent before the latest slowdown
   * does not lower the rate again.
   */
  #refusals = 0;
  #isTimerSet = false;
  #answers = 0;
  #crowdedOut = 0;

  constructor(label: string, clock: Clock) {
    this.#label = label;
    this.#clock = clock;
  }

  get isLimited(): boolean {
    if (this.#limit === null) return false;
    return this.#waiters.size > 0 || this.#clock.monotonicMs() - this.#limit.refusedMs < LIMITED_MS;
  }

  /**
   * How many requests timed out in the queue without ever being sent, while the endpoint answered
   * others.
   */
  get crowdedOut(): number {
    return this.#crowdedOut;
  }

  /**
   * Runs `ask` when the rate limit allows, and retries it after a rate-limit error. Rejects as
   * `ask` does, or with the endpoint's last rate-limit error.
   */
  async spend<T>(request: BudgetRequest, ask: () => Promise<T>): Promise<T> {
    const number = this.#requests++;
    const { waitMs = WAIT_MS_MAX[request.isPatient ? "patient" : "usual"] } = request;
    const untilMs = this.#clock.monotonicMs() + waitMs;
    for (let isFirst = true; ; isFirst = false) {
      if (!this.isLimited) this.#limit = null;
      if (this.#limit !== null)
        await this.#awaitTurn(this.#limit, { request, number, isFirst }, untilMs);
      const refusals = this.#refusals;
      try {
        const answer = await ask();
        this.#noteAnswer(request.method);
        return answer;
      } catch (error) {
        if (!request.isThrottled(error)) {
          if (!request.signals.some((signal) => signal?.aborted)) this.#noteAnswer(request.method);
          throw error;
        }
        const limit = this.#slowDown(request, error, refusals === this.#refusals);
        this.#failIfHopeless(limit, request);
      }
    }
  }

  async #awaitTurn(limit: Limit, place: Omit<Waiter, "turn">, untilMs: number): Promise<void> {
    const waiter = { ...place, turn: Promise.withResolvers<void>() };
    const timeoutMs = untilMs - this.#clock.monotonicMs();
    if (timeoutMs <= 0) throw limit.refusal;
    const answers = this.#answers;
    const wait = (signal: AbortSignal): Promise<void> => {
      signal.addEventListener("abort", () => waiter.turn.reject(signal.reason));
      this.#waiters.add(waiter);
      this.#giveTurns();
      return waiter.turn.promise;
    };
    try {
      await withDeadline(wait, { clock: this.#clock, timeoutMs, signals: place.request.signals });
    } catch (error) {
      if (!(error instanceof DeadlineError)) throw error;
      if (place.isFirst && this.#answers > answers) this.#crowdedOut++;
      throw limit.refusal;
    } finally {
      this.#waiters.delete(waiter);
    }
  }

  #giveTurns(): void {
    const limit = this.#limit;
    if (limit === null || this.#isTimerSet) return;
    const nowMs = this.#clock.monotonicMs();
    while (this.#waiters.size > 0 && limit.nextTurnMs <= nowMs) {
      const waiter = this.#nextWaiter();
      this.#waiters.delete(waiter);
      waiter.turn.resolve();
      limit.nextTurnMs = Math.max(limit.nextTurnMs, nowMs - SLACK_MS) + 1_000 / limit.rate;
    }
    if (this.#waiters.size === 0) return;
    this.#isTimerSet = true;
    this.#clock.schedule(Math.ceil(limit.nextTurnMs - nowMs), () => {
      this.#isTimerSet = false;
      this.#giveTurns();
    });
  }

  #nextWaiter(): Waiter {
    const ranks = ++this.#turns % TURNS_PER_OLDEST === 0 ? 1 : RANKS.length;
    const rankOf = ({ request }: Waiter): number => Math.min(RANKS.indexOf(request.rank), ranks);
    return this.#waiters
      .values()
      .reduce((a, b) => ((rankOf(a) - rankOf(b) || a.number - b.number) < 0 ? a : b));
  }

  #noteAnswer(method: string): void {
    const limit = this.#limit;
    if (limit === null) return;
    this.#answers++;
    limit.streak = 0;
    limit.rate += RATE_CHANGE.step;
    const { firstMs = 0, lastMs = 0 } = limit.refused.get(method) ?? {};
    if (lastMs - firstMs <= WINDOW_MS_MAX)
      limit.windowMs = Math.max(limit.windowMs, lastMs - firstMs);
    limit.refused.delete(method);
  }

  #slowDown({ method, logger }: BudgetRequest, refusal: unknown, isNews: boolean): Limit {
    const nowMs = this.#clock.monotonicMs();
    if (this.#limit === null)
      logger?.warn("an endpoint limits the rate of requests, so work is slower", {
        endpoint: this.#label,
      });
    const times = { nextTurnMs: nowMs, refusedMs: nowMs, windowMs: 0 };
    this.#limit ??= { ...times, rate: RATE.first, refusal, streak: 0, refused: new Map() };
    const limit = this.#limit;
    limit.refusal = refusal;
    limit.refusedMs = nowMs;
    limit.refused.set(method, { firstMs: nowMs, ...limit.refused.get(method), lastMs: nowMs });
    if (!isNews) return limit;
    this.#refusals++;
    // Consecutive errors lower the rate only once, so that an outage does not leave it at the
    // minimum.
    if (limit.streak === 0) limit.rate = Math.max(RATE.min, limit.rate * RATE_CHANGE.share);
    const holdMs = backoffMs(limit.streak++, 1_000 / limit.rate, HOLD_MS_MAX);
    limit.nextTurnMs = Math.max(limit.nextTurnMs, nowMs + holdMs);
    return limit;
  }

  /**
   * Fails a method's requests if it has been refused for too long. An endpoint whose quota is used
   * up must not block its callers, who may have another endpoint.
   */
  #failIfHopeless(limit: Limit, { method, isPatient, logger }: BudgetRequest): void {
    const { refused, refusal, windowMs } = limit;
    const { firstMs = 0, lastMs = 0 } = refused.get(method) ?? {};
    if (lastMs - firstMs < windowMs + PATIENCE_MS) return;
    if (lastMs - firstMs <= WINDOW_MS_MAX && isPatient?.() === true) {
      // A command logs only errors, and a silent minute looks like a hang.
      if (!limit.hasToldOfWait)
        logger?.error(
          "an endpoint refuses requests because of its rate limit: waiting up to a minute",
          {
            endpoint: this.#label,
          },
        );
      limit.hasToldOfWait = true;
      return;
    }
    for (const { request, turn } of this.#waiters)
      if (request.method === method) turn.reject(refusal);
    throw refusal;
  }
}

/**
 * The budgets by clock and URL. A process has one clock, and each simulation has its own, so
 * simulations share no budgets.
 */
const budgets = new WeakMap<Clock, Map<string, RequestBudget>>();

/**
 * The process-wide request budget of an endpoint.
 * @param label is logged instead of the URL
 */
export function budgetOf(
  { url, label }: { readonly url: string; readonly label: string },
  clock: Clock,
): RequestBudget {
  const byUrl = budgets.getOrInsertComputed(clock, () => new Map());
  return byUrl.getOrInsertComputed(url, () => new RequestBudget(label, clock));
}
