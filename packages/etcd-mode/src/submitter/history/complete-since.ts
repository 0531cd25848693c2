import { fromBase64 } from "@quorate/core";
import type { AbortOptions, LedgerStore } from "@quorate/core/ports";
import { Shard } from "@quorate/ledger";

/**
 * The time since which the ledger has missed no commit, in ms since the Unix epoch. That is the
 * start of its newest shard, because the head says nothing about gaps in earlier ones.
 * @returns null if the ledger is empty, or if that shard has a gap
 */
export async function completeSinceMs(
  ledger: Pick<LedgerStore, "head" | "name" | "read">,
  options: AbortOptions,
): Promise<number | null> {
  const head = await ledger.head(options);
  if (head === null) return null;
  const root = fromBase64(head.root) ?? new Uint8Array();
  const shard = new Shard(ledger, { ...head, root }, options);
  // The head keeps the index of the shard's last gap.
  for (const index of head.kept)
    if ((await shard.entry(index)).entry.claim.type === "gap") return null;
  const { claim } = (await shard.entry(0)).entry;
  return claim.type === "shard" ? claim.timeMs : null;
}
