import {
  type AbortOptions,
  type ChangeSet,
  type Clock,
  CompactedError,
  type TallyFeed,
} from "@quorate/core/ports";

/** Changes per page, which is stored in one PostgreSQL transaction. */
const CHANGES_MAX = 6_000;
/**
 * How long to wait for the next revision, in ms. The last revisions may belong to another user of
 * this etcd, and then never arrive.
 */
const QUIET_MS = 10_000;

/**
 * Passes on, in pages, the revisions that a compacted etcd still holds. They may have votes that
 * were deleted since. It ends early if etcd is compacted further.
 */
export async function readRetained(
  { store, clock }: { readonly store: Pick<TallyFeed, "watch">; readonly clock: Clock },
  { after, through }: { readonly after: bigint; readonly through: bigint },
  onPage: (sets: readonly ChangeSet[]) => Promise<void>,
  options: AbortOptions,
): Promise<void> {
  if (after >= through) return;
  const done = new AbortController();
  const signal = AbortSignal.any([done.signal, options.signal ?? done.signal]);
  const stopWhenQuiet = () => clock.schedule(QUIET_MS, () => done.abort());
  let cancel = stopWhenQuiet();
  const page: ChangeSet[] = [];
  let changes = 0;
  const take = async (set: ChangeSet): Promise<void> => {
    if (signal.aborted) return;
    cancel();
    if (set.revision <= through) page.push(set);
    changes += set.changes.length;
    if (set.revision >= through) return done.abort();
    if (changes >= CHANGES_MAX) {
      changes = 0;
      await onPage(page.splice(0));
    }
    cancel = stopWhenQuiet();
  };
  try {
    await store.watch(after, take, { signal });
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error;
  } finally {
    cancel();
  }
  options.signal?.throwIfAborted();
  await onPage(page);
}
