/**
 * Whether a request that got this HTTP status may succeed later. Proxies invent statuses of their
 * own, such as Cloudflare's 521, so every 5xx counts.
 */
export const isTransientStatus = (status: number): boolean =>
  status === 408 || status === 429 || status >= 500;

/** The same for a refusal by Quorate itself, whose 500 means a bug or damage. */
export const isTransientRefusal = (status: number): boolean =>
  isTransientStatus(status) && status !== 500;
