/**
 * Whether a request that got this HTTP status may succeed later. `@quorate/api` repeats this rule,
 * because it is installed on its own, and a test compares the two.
 */
export const isTransientStatus = (status: number): boolean =>
  status === 408 || status === 429 || status >= 500;
