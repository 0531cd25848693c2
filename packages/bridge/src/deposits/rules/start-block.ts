// Finds the source block from which observers and relays must read after a guard has moved to
// another recorder.

import type { Hex } from "@quorate/core/ports";

interface Page {
  readonly through: number;
  readonly logs: readonly { readonly key: Hex; readonly hash: Hex; readonly block: number }[];
}

/** Maximum concurrent requests: enough to hide latency, and within a free provider's rate limit. */
const READS_AT_ONCE = 8;

/**
 * Yields increasingly high values that are safe for `source.startBlock`, because every earlier
 * deposit has been paid with its correct hash. The caller may stop early. The last value is the
 * block of the oldest unpaid deposit, or the block after the last page.
 *
 * A deposit that is held, or whose key was used by a forged payment, counts as unpaid, because the
 * new cluster must record it. Nothing is yielded until a page lists a deposit, because endpoints
 * that list none may have no index of event logs.
 * @param pages the deposits from the guard's first source block on
 */
export async function* safeStartBlocks(
  pages: AsyncIterable<Page>,
  paidHashOf: (key: Hex) => Promise<Hex | null>,
): AsyncGenerator<number> {
  let hasListed = false;
  for await (const { through, logs } of pages) {
    hasListed ||= logs.length > 0;
    for (let from = 0; from < logs.length; from += READS_AT_ONCE) {
      const some = logs.slice(from, from + READS_AT_ONCE);
      const paid = await Promise.all(some.map(({ key }) => paidHashOf(key)));
      const unpaid = some.find(({ hash }, i) => paid[i] !== hash);
      if (unpaid === undefined) continue;
      yield unpaid.block;
      return;
    }
    if (hasListed) yield through + 1;
  }
}
