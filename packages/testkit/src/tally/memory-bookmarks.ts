import { type ChangeSet, StoreError } from "@quorate/core/ports";
import type { SharedTally } from "./memory-tally-shared.ts";

/** A revision, the serial number that stands for its content, and the beacon's revision. */
type Bookmark = readonly [revision: bigint, serial: bigint, beacon: bigint];

function contradiction(shared: SharedTally, [revision, serial, beacon]: Bookmark): string | null {
  if (shared.revision < revision)
    return `it ends at revision ${shared.revision}, and had reached ${revision}`;
  const isLost =
    revision < shared.compacted
      ? shared.beacon.revision < beacon
      : shared.serialAt(revision) !== serial;
  return isLost ? `its revision ${revision} is not what it was` : null;
}

export function findRollback(shared: SharedTally, bookmark: string): string | null {
  if (!/^\d+ \d+ \d+$/.test(bookmark)) return null;
  const [revision = 0n, serial = 0n, beacon = 0n] = bookmark.split(" ").map(BigInt);
  return contradiction(shared, [revision, serial, beacon]);
}

/** What one client's watches have delivered. */
export class MemoryBookmarks {
  readonly #shared: SharedTally;
  #newest: Bookmark | null = null;

  constructor(shared: SharedTally) {
    this.#shared = shared;
  }

  get text(): string | null {
    return this.#newest?.join(" ") ?? null;
  }

  /** Like the server's `changesAfter`, but it also throws if the server has lost delivered revisions. */
  changesAfter(after: bigint): ChangeSet | null {
    const shared = this.#shared;
    const evidence = this.#newest && contradiction(shared, this.#newest);
    if (evidence !== null) {
      const message = `etcd went back to an older copy of its data: ${evidence}`;
      throw new StoreError("CORRUPT", message, { retryable: false });
    }
    const set = shared.changesAfter(after);
    if (set !== null && set.revision > (this.#newest?.[0] ?? 0n))
      this.#newest = [set.revision, shared.serialAt(set.revision), shared.beacon.revision];
    return set;
  }
}
