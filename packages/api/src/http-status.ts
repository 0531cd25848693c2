// The one rule by which all of Quorate's HTTP clients decide what to retry. This file imports
// nothing, so that the web page and the chain's clients can load it alone.

/** The header that marks an answer as Quorate's own, as opposed to a proxy's. Its value is 1. */
export const OWN_ANSWER_HEADER = "quorate-answer";

/**
 * Whether a request that got this HTTP status may succeed later. Proxies invent statuses of their
 * own, such as Cloudflare's 521, so every 5xx counts.
 */
export const isTransientStatus = (status: number): boolean =>
  status === 408 || status === 429 || status >= 500;

/** An answer from a node's or a submitter's URL that the client can't use. */
export interface FailedAnswer {
  readonly status: number;
  /** Whether it comes from Quorate itself. */
  readonly isOwn: boolean;
  /** Whether Quorate has answered at this URL before, which proves that the URL is right. */
  readonly hasAnswered?: boolean;
}

/** Whether the same request may succeed later. */
export function isTransientAnswer({ status, isOwn, hasAnswered = false }: FailedAnswer): boolean {
  // Quorate's own 500 means a bug or damage.
  if (isOwn) return isTransientStatus(status) && status !== 500;
  // While its upstream server restarts, a proxy may also answer 404, or show a maintenance page.
  const isPlaceholder = status === 404 || status === 200;
  return isTransientStatus(status) || (isPlaceholder && hasAnswered);
}

/**
 * Caps Retry-After, in ms. A vote that an overloaded node has parked expires unless it is repeated
 * within a minute.
 */
const RETRY_AFTER_MS_MAX = 30_000;
/**
 * The cap in an outage, in ms. A maintenance page only guesses when the node returns, and a long
 * pause would make votes miss their deadlines.
 */
const OUTAGE_RETRY_AFTER_MS_MAX = 5_000;

/**
 * How long an answer asks its client to wait, in ms, or null if it does not say.
 * @param header its Retry-After: seconds, or a date
 */
export function retryAfterMsOf(status: number, header: string | null | undefined): number | null {
  const seconds = Number(header ?? 0);
  const askedMs = Number.isNaN(seconds) ? Date.parse(header ?? "") - Date.now() : 1_000 * seconds;
  const isOutage = status >= 400 && status !== 429;
  const maxMs = isOutage ? OUTAGE_RETRY_AFTER_MS_MAX : RETRY_AFTER_MS_MAX;
  return askedMs > 0 ? Math.min(askedMs, maxMs) : null;
}
