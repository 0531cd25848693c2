import { readBlockTime } from "@quorate/bridge/chain";
import type { AgreedChain } from "@quorate/evm";
import { InvalidArgumentError } from "commander";

export const DAY_SECONDS = 86_400;

/**
 * A flag parser for a date.
 * @returns the start of the day in UTC, in seconds since the Unix epoch
 */
export function parseDay(text: string): number {
  const ms = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  // `Date.parse` rolls 30 February over into March, so compare the result with the input.
  if (Number.isNaN(ms) || !new Date(ms).toISOString().startsWith(text))
    throw new InvalidArgumentError("It must be a date as year-month-day, such as 2027-03-31.");
  return ms / 1_000;
}

/**
 * Binary search for the range's first block at or after a time. Returns `last + 1` if there is
 * none.
 * @throws ChainError
 */
export async function firstBlockSince(
  chain: AgreedChain,
  seconds: number,
  range: { readonly first: number; readonly last: number },
): Promise<number> {
  let low = range.first;
  let high = range.last + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((await readBlockTime(chain, middle, {})) >= seconds) high = middle;
    else low = middle + 1;
  }
  return low;
}
