import type { AbortOptions, Change, TallyFeed } from "@quorate/ports";
import { pagesOf } from "../../shared/tally/open-index.ts";
import { withLists } from "../../shared/tally/with-lists.ts";

/** Transactions read one after another between two yields: their votes are held in memory together. */
const PAGE_MAX = 100;
const VIOLATIONS_PAGE_MAX = 500;
/** More than a node tells at once; older receipts are on leases and going anyway. */
const RECEIPTS_MAX = 10_000;

/**
 * All that a store holds now, as the changes that would make it, in parts: transactions with their votes, violations,
 * bans, receipts. What changes meanwhile may be in it or not, so that a watch from a revision read
 * before must follow.
 */
export async function* presentState(
  store: TallyFeed,
  options: AbortOptions,
): AsyncGenerator<readonly Change[], void, void> {
  const { sets } = await store.readConfig(options);
  for await (const page of pagesOf(withLists(store), "listStored", options, PAGE_MAX)) {
    const changes: Change[] = [];
    for (const { txId, status, record } of page) {
      const { snapshot } = await store.read(txId, options);
      for (const vote of snapshot.votes.values()) {
        // None when the trustees of its epoch are no longer kept.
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
