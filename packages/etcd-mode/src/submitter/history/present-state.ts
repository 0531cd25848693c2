import type { AbortOptions, Change, TallyFeed } from "@quorate/core/ports";
import { pagesOf } from "@quorate/engine";

/** Ids per yielded page. All their votes are held in memory at once. */
const PAGE_MAX = 100;
const VIOLATIONS_PAGE_MAX = 500;
/**
 * Maximum refusal receipts (nodes' signed notes of refused messages) to read. That is more than a
 * node reports at once, and older receipts expire with their leases anyway.
 */
const RECEIPTS_MAX = 10_000;

/**
 * Yields a store's entire current state, in pages, as the changes that would create it: ids with
 * their votes, violations, bans and refusal receipts. Concurrent changes may or may not be
 * included, so follow it with a watch from a revision that was read beforehand.
 */
export async function* presentState(
  store: TallyFeed,
  options: AbortOptions,
): AsyncGenerator<readonly Change[], void, void> {
  const { sets } = await store.readConfig(options);
  for await (const page of pagesOf(store, "listStored", options, PAGE_MAX)) {
    const changes: Change[] = [];
    for (const { txId, status, record } of page) {
      const { snapshot } = await store.read(txId, options);
      for (const vote of snapshot.votes.values()) {
        // Undefined if the charter of the vote's epoch is no longer kept.
        const peerId = sets.get(vote.vote.epoch)?.byNodeId.get(vote.vote.nodeId)?.peerId;
        if (peerId !== undefined) changes.push({ kind: "vote", txId, vote, peerId });
      }
      changes.push({ kind: "status", txId, status, created: false });
      changes.push({ kind: "record", txId, record });
    }
    yield changes;
  }
  let after: string | null = null;
  do {
    const page = await store.listViolations({ after, limit: VIOLATIONS_PAGE_MAX }, options);
    yield page.violations.map((violation) => ({ kind: "violation", violation }));
    after = page.next;
  } while (after !== null);
  const { bans } = await store.readBans(options);
  yield [...bans].map(([peerId, ban]) => ({ kind: "ban", peerId, ban }));
  yield [{ kind: "receipts", receipts: await store.readReceipts(RECEIPTS_MAX, options) }];
}
