// The block from which observers and relays must read after a move.

import type { Hex } from "@quorate/ports";

interface Page {
  readonly through: number;
  readonly logs: readonly { readonly key: Hex; readonly hash: Hex; readonly block: number }[];
}

/** Requests at once: enough to hide their latency, and within a free provider's rate. */
const READS_AT_ONCE = 8;

/**
 * Yields ever later blocks before which each deposit is paid with its own hash. So each is a safe
 * `source.startBlock`, and a reader may stop early. The last is the oldest unpaid deposit's, or
 * the block after the pages. A held or displaced deposit is unpaid: the new cluster must record it.
 * Endpoints that list no deposit at all may have no index, so empty pages alone yield nothing.
 * @param pages of the deposits from the guard's first source block on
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
