import type { Clock, Logger } from "@quorate/ports";
import { DeadlineError, withDeadline } from "./deadline.ts";

/** The order in which waiting requests are served. */
const RANKS = ["pause", "transaction", "watch", "read"] as const;

export type Rank = (typeof RANKS)[number];

/** Requests a second: after the first refusal, and at least. */
const RATE = { first: 50, min: 1 } as const;
/** A refusal keeps this share of the rate, and each answer adds so many requests a second. */
const RATE_CHANGE = { share: 0.7, step: 0.25 } as const;
/** The longest pause after several refusals in a row, in ms. */
const HOLD_MS_MAX = 500;
/** A timer that is late by so many ms costs no turns. */
const SLACK_MS = 50;
/** Pacing ends so many ms after the last refusal. */
const LIMITED_MS = 30_000;
/** A method that is refused for so many ms longer than it was before is not served at all. */
const PATIENCE_MS = 1_500;
/** The longest wait of a request, in ms. Some providers count by the minute, and a command may need several. */
const WAIT_MS_MAX = { usual: 75_000, patient: 600_000 } as const;
/** Refusals that last longer, in ms, are an outage and no window of a rate limit. */
const WINDOW_MS_MAX = 65_000;
/** One turn of so many goes to the oldest request, so that no rank starves. A pause still comes first. */
const TURNS_PER_OLDEST = 8;

export interface BudgetRequest {
  readonly rank: Rank;
  readonly method: string;
  readonly signals: readonly (AbortSignal | undefined)[];
  /** Its longest wait for turns, in ms, if it can't wait out a window. */
  readonly waitMs?: number | undefined;
  /** Given by a command, which has no next round. While this holds, it waits for a window to end. */
  readonly isPatient?: (() => boolean) | undefined;
  /** Whether an error is the endpoint's refusal of too many requests. */
  readonly isThrottled: (error: unknown) => boolean;
  /** Told when pacing begins, and when a command begins to wait. */
  readonly logger?: Pick<Logger, "warn" | "error"> | undefined;
}

interface Waiter {
  readonly request: BudgetRequest;
  /** Requests are numbered as they come. A repeated one keeps its number. */
  readonly number: number;
  /** The endpoint has not seen it yet. */
  readonly isFirst: boolean;
  readonly turn: PromiseWithResolvers<void>;
}

/** What is known of an endpoint's limit. Its times are of the monotonic clock. */
interface Limit {
  /** Requests a second. */
  rate: number;
  nextTurnMs: number;
  refusal: unknown;
  refusedMs: number;
  /** Refusals since the last answer. */
  streak: number;
  /** The first and last refusal of each method that was not answered since. */
  readonly refused: Map<string, { readonly firstMs: number; readonly lastMs: number }>;
  /** The longest time for which a method was refused, and then answered. */
  windowMs: number;
  hasToldOfWait?: boolean;
}

/**
 * Shares one endpoint among all its users in a process.
 *
 * - *Open*: each request goes out at once. A refusal for its rate leads to *limited*.
 * - *Limited*: requests take turns by rank, at a rate that refusals lower and answers raise. A
 *   refused request is repeated, so its caller goes on where it stood. It fails only if the endpoint
 *   refuses its method for good. Some time without a refusal leads to *open*.
 */
export class RequestBudget {
  readonly #label: string;
  readonly #clock: Clock;
  readonly #waiters = new Set<Waiter>();
  #limit: Limit | null = null;
  #requests = 0;
  #turns = 0;
  /** Counts the refusals that were acted on. Those of requests that were under way then tell nothing new. */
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

  /** How many requests have given up before their first turn, while the endpoint answered others. */
  get crowdedOut(): number {
    return this.#crowdedOut;
  }

  /** Asks in the request's turn. Rejects as `ask` does, or with the endpoint's last refusal. */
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
    // An outage lowers the rate only once, so that work is not slow after it.
    if (limit.streak === 0) limit.rate = Math.max(RATE.min, limit.rate * RATE_CHANGE.share);
    const holdMs = Math.min(HOLD_MS_MAX, (2 ** limit.streak++ * 1_000) / limit.rate);
    limit.nextTurnMs = Math.max(limit.nextTurnMs, nowMs + holdMs);
    return limit;
  }

  /** An endpoint whose quota is used up must not hold its callers: they may have another one. */
  #failIfHopeless(limit: Limit, { method, isPatient, logger }: BudgetRequest): void {
    const { refused, refusal, windowMs } = limit;
    const { firstMs = 0, lastMs = 0 } = refused.get(method) ?? {};
    if (lastMs - firstMs < windowMs + PATIENCE_MS) return;
    if (lastMs - firstMs <= WINDOW_MS_MAX && isPatient?.() === true) {
      // A command logs only errors, and a silent minute looks like a hang.
      if (!limit.hasToldOfWait)
        logger?.error("an endpoint refuses requests for their rate: waiting up to a minute", {
          endpoint: this.#label,
        });
      limit.hasToldOfWait = true;
      return;
    }
    for (const { request, turn } of this.#waiters)
      if (request.method === method) turn.reject(refusal);
    throw refusal;
  }
}

/** By clock, because a process has one, and each simulation has its own. */
const budgets = new WeakMap<Clock, Map<string, RequestBudget>>();

/** The one budget of an endpoint in this process. @param label is shown in place of the URL */
export function budgetOf(
  { url, label }: { readonly url: string; readonly label: string },
  clock: Clock,
): RequestBudget {
  const byUrl = budgets.get(clock) ?? new Map<string, RequestBudget>();
  const budget = byUrl.get(url) ?? new RequestBudget(label, clock);
  budgets.set(clock, byUrl.set(url, budget));
  return budget;
}
