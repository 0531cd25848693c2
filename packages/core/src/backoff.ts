/** The pause after so many failures, in ms: the first one, doubled with each, up to the longest. */
export function backoffMs(failures: number, firstMs: number, longestMs: number): number {
  return Math.min(longestMs, firstMs * 2 ** Math.min(failures, 30));
}
