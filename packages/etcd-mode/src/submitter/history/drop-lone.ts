import { hasClock, LIMITS, type TxId, type Verify, withoutExcluded } from "@quorate/core";
import type {
  AbortOptions,
  AuditLog,
  RetentionStore,
  TallyFeed,
  TallyMaintenance,
} from "@quorate/core/ports";
import { eachAlone } from "@quorate/core/runtime";
import { openCharters, type TrustedCharters } from "@quorate/engine";

export interface DropDependencies {
  readonly store: Pick<TallyMaintenance, "drop"> & Pick<TallyFeed, "read">;
  readonly charters: Pick<TrustedCharters, "readConfig" | "closedAt">;
  readonly retention: RetentionStore;
  readonly audit: Pick<AuditLog, "position">;
  readonly verify: Verify;
}

const PAGE = 300;

/**
 * Removes from etcd the ids that never got enough votes to start a deadline: after a day by
 * PostgreSQL's clock, or as soon as their charter has expired. No decision is left, so such an id
 * may open again. Idempotent.
 * @returns how many ids were removed
 */
export async function dropLone(
  { store, charters, retention, audit, verify }: DropDependencies,
  options: AbortOptions,
): Promise<number> {
  const config = await charters.readConfig(options);
  const epochs = openCharters({ config: () => config, charters }).map(({ epoch }) => epoch);
  const due = { waitingForMs: LIMITS.loneTransactionMs, beforeEpoch: Math.min(...epochs) };
  // Read the last revision copied to PostgreSQL before listing the ids. PostgreSQL can't tell the
  // age of anything written after that revision.
  const position = (await audit.position(options)) ?? 0n;
  let dropped = 0;
  let after: TxId | null = null;
  do {
    const page: readonly TxId[] = await retention.overdue({ ...due, after, limit: PAGE }, options);
    const gone: TxId[] = [];
    await eachAlone(page, async (txId) => {
      const { snapshot, version } = await store.read(txId, options);
      const charter = snapshot.record === null ? undefined : config.sets.get(snapshot.record.epoch);
      // The record's exclusions are not verified, because their forger could as well delete the id.
      const isTimed = charter && hasClock(withoutExcluded(snapshot, charter), charter, verify);
      if (version > position || isTimed) return;
      const isDropped = version > 0n && (await store.drop(txId, version, options));
      if (isDropped) dropped++;
      if (isDropped || version === 0n) gone.push(txId);
    });
    if (gone.length > 0) await retention.noteDropped(gone, due, options);
    after = page[PAGE - 1] ?? null;
  } while (after !== null);
  return dropped;
}
