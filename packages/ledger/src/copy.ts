import { assert, equalBytes, fromBase64, type Result, type TxId, toBase64 } from "@quorate/core";
import type {
  AbortOptions,
  LedgerAppend,
  LedgerFiles,
  LedgerHead,
  LedgerPosition,
  LedgerStore,
} from "@quorate/core/ports";
import { MANIFEST, manifestEntry, manifestOf, originOf, policyOf } from "./documents.ts";
import type { Claim, Place } from "./entry.ts";
import { type Admitted, type Crypto, Fold } from "./fold.ts";
import { readManifest } from "./read-manifest.ts";
import {
  headIn,
  isLonger,
  LedgerError,
  type ReadEntry,
  readText,
  replayIn,
  restoreFold,
  Shard,
  type ShardHead,
  shardsOf,
} from "./shard.ts";
import { formatCheckpoint, verifyCheckpoint } from "./tlog/checkpoint.ts";
import { formatPolicy } from "./tlog/policy.ts";
import { decodeTile, TILE_WIDTH, tileAt, tilePath } from "./tlog/tiles.ts";
import { headOf } from "./tlog/tree.ts";
import { appendEntries, EMPTY_TAIL, resumeTail } from "./tlog/writer.ts";

/** Another process has written to the same store. */
export class StaleLedgerError extends Error {
  override readonly name = "StaleLedgerError";
}

/**
 * Hooks for a trustee that has seen etcd's commits itself, and compares each fetched ledger entry
 * with the entry that it expects.
 */
interface Inspector {
  /**
   * Removes and returns the next entry that this trustee expects, if `fits` accepts its position.
   * The fetched entry at that position then needs no parsing.
   */
  takeIf(fits: (place: Place) => boolean): (Place & { readonly claim: Claim }) | null;
  /**
   * Applies extra checks to a fetched entry that `takeIf` did not match. May return the candidate
   * (`Claim`) that the entry must be derived from.
   */
  inspect(read: ReadEntry, shard: Shard): Promise<Claim | undefined>;
}

/**
 * A process's local copy of the ledger: the replayed state, the Merkle tree's right edge, and the
 * entries that wait to be stored. Not safe for concurrent callers. Load it again after a
 * LedgerError without `isDamage`.
 */
export class LedgerCopy {
  readonly fold: Fold;
  readonly #store: LedgerStore;
  #stored: LedgerHead | null = null;
  #tail = EMPTY_TAIL;
  #waiting: Admitted[] = [];
  #waitingBytes = 0;
  /**
   * The hashes and tiles that `#fetchUpTo` computed for the entries up to `last`, for `stage` to
   * reuse.
   */
  #hashed: (ReturnType<typeof appendEntries> & { last: Uint8Array | undefined }) | null = null;
  /**
   * False until the first write, which always rewrites the manifest: the stored one may describe
   * entries that were discarded.
   */
  #hasWritten = false;

  private constructor(store: LedgerStore, crypto: Crypto) {
    this.#store = store;
    this.fold = new Fold(crypto);
  }

  /**
   * Loads a stored ledger. It replays only the entries that its state still depends on, and
   * verifies each against the stored root.
   * @throws LedgerError, NewerFormatError
   */
  static async load(store: LedgerStore, crypto: Crypto, options: AbortOptions = {}) {
    await readManifest(store, options);
    const copy = new LedgerCopy(store, crypto);
    copy.#stored = await store.head(options);
    if (copy.#stored === null || copy.head === null) return copy;
    const { size } = copy.#stored;
    const shard = new Shard(store, copy.head, options);
    await restoreFold(copy.fold, shard, copy.#stored);
    copy.#tail = await shard.read(size - 1, resumeTail);
    return copy;
  }

  /** The tree head of the stored entries. Null while there are none. */
  get head(): ShardHead | null {
    if (this.#stored === null) return null;
    const { year, size, root } = this.#stored;
    return { year, size, root: fromBase64(root) ?? new Uint8Array() };
  }

  /** The first position in commit order that the stored entries do not cover yet. */
  get next(): LedgerPosition {
    return this.#stored?.next ?? this.fold.cursor;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Whether enough entries are waiting to fill one write. */
  get isFull(): boolean {
    return this.#waitingBytes >= WRITE_BYTES;
  }

  /**
   * The text of a checkpoint for the stored entries, ready for signing. Entries that still wait to
   * be stored are excluded.
   */
  checkpoint(): string {
    const { head } = this;
    assert(head !== null, "only stored entries are signed");
    const origin = originOf({ ...this.fold.state.shard, year: head.year });
    return formatCheckpoint({ origin, ...head });
  }

  /** Whether `other` is a prefix of the stored tree. Always false for a head of another shard. */
  async includes(other: ShardHead, options: AbortOptions = {}): Promise<boolean> {
    const { head } = this;
    if (head?.year !== other.year || other.size > head.size) return false;
    const shard = new Shard(this.#store, head, options);
    const root = other.size === head.size ? head.root : await shard.rootAt(other.size);
    return equalBytes(root, other.root);
  }

  /**
   * Searches the whole ledger for the ids in `txIds` that have both a decision and a final result,
   * since they may be too old to be in memory. The search is slow, so it yields the matches after
   * each file of entries.
   */
  async *searchFinal(txIds: readonly TxId[], options: AbortOptions = {}): AsyncGenerator<TxId[]> {
    const lacking = { decisions: new Set(txIds), final: new Set(txIds) };
    const completedBy = (claim: Claim): TxId[] => {
      if (claim.type !== "decisions" && claim.type !== "final") return [];
      const results = claim.type === "final" ? claim.results : claim.decisions;
      return results
        .filter(({ txId, value }) => value !== null && lacking[claim.type].delete(txId))
        .map(({ txId }) => txId)
        .filter((txId) => !lacking.decisions.has(txId) && !lacking.final.has(txId));
    };
    const { head } = this;
    yield this.#waiting.flatMap(({ claim }) => completedBy(claim));
    const shards = head === null ? [] : await shardsOf(this.#store, head, options);
    for (const shard of shards.toReversed())
      for await (const [first, run] of shard.runs(0)) {
        if (lacking.decisions.size + lacking.final.size === 0) return;
        yield run.flatMap((bytes, i) =>
          namesResults(bytes) ? completedBy(shard.parse(bytes, first + i).entry.claim) : [],
        );
      }
  }

  /**
   * Stores a checkpoint for serving, if it is newer than the one being served, matches the stored
   * entries, and is cosigned by a quorum of trustees.
   */
  async publish(note: string | null, options: AbortOptions = {}): Promise<void> {
    const [policy, head] = [this.fold.isEmpty ? null : policyOf(this.fold), headIn(note ?? "")];
    if (note === null || policy === null || head === null) return;
    if (!isLonger(head, headIn((await readText(this.#store, "checkpoint", options)) ?? ""))) return;
    const isCertified = verifyCheckpoint(note, policy, this.fold.crypto.verify).ok;
    if (isCertified && (await this.includes(head, options)))
      await this.#store.put("checkpoint", note, options);
  }

  /**
   * Checks a candidate entry against the ledger's rules, and queues it for storing if it is
   * accepted.
   */
  offer(claim: Claim, place: Place): Result<Admitted, string> {
    assert(claim.type !== "shard" || this.waiting === 0, "a shard is stored before the next");
    const admitted = this.fold.admit(claim, place);
    if (admitted.ok) this.#keep(admitted.value);
    return admitted;
  }

  /**
   * Prepares the queued entries as one write. Call `stored` once the write is durable, and do not
   * call `offer` until then.
   */
  stage(next = this.fold.cursor): { readonly append: LedgerAppend; readonly stored: () => void } {
    const { fold } = this;
    const [{ year }, { oldest }] = [fold.state.shard, fold.state];
    const entries = this.#waiting.map(({ bytes }) => bytes);
    const before = year === this.#stored?.year ? this.#tail : EMPTY_TAIL;
    const isHashed = this.#hashed?.last === entries.at(-1);
    const { tail, files: tiles } = (isHashed && this.#hashed) || appendEntries(before, entries);
    const { size, root } = headOf(tail.frontier);
    assert(size === fold.size, "the tree has the entries of the fold");
    const head = { year, size, root: toBase64(root), kept: fold.kept, oldest, next };
    const isDue = !this.#hasWritten || manifestEntry(fold) >= before.frontier.size;
    const policy = isDue ? policyOf(fold) : null;
    const documents = new Map<string, string>();
    if (policy) documents.set("policy", formatPolicy(policy)).set(MANIFEST, manifestOf(fold));
    const decided = new Map<TxId, LedgerAppend["decided"][number]>();
    const finalized: TxId[] = [];
    for (const { claim } of this.#waiting)
      if (claim.type === "final") finalized.push(...claim.results.map(({ txId }) => txId));
      else if (claim.type === "decisions")
        for (const { txId, value } of claim.decisions)
          if (value !== null) decided.set(txId, { txId, value });
    const expected = this.#stored;
    return {
      append: { expected, head, tiles, documents, decided: [...decided.values()], finalized },
      stored: () => {
        [this.#hasWritten, this.#hashed] = [true, null];
        [this.#stored, this.#tail, this.#waiting, this.#waitingBytes] = [head, tail, [], 0];
      },
    };
  }

  /**
   * Stores the waiting entries. Safe to retry after a failure.
   * @throws StaleLedgerError
   */
  async flush(options: AbortOptions = {}): Promise<void> {
    if (this.waiting === 0) return;
    const { append, stored } = this.stage();
    if ((await this.#store.append(append, options)) === "stale")
      throw new StaleLedgerError(`another process writes the ledger in ${this.#store.name}`);
    stored();
  }

  /**
   * Fetches, replays and stores all entries up to `target`. A retry after a failure resumes where
   * it stopped.
   * @throws LedgerError if the target tree does not extend the local one, or has an invalid entry
   */
  async follow(source: LedgerFiles, target: ShardHead, options: AbortOptions, own?: Inspector) {
    await this.flush(options);
    const { head } = this;
    const shards = await shardsOf(source, target, { ...options, fromYear: head?.year });
    const [first] = shards;
    const isSameShard = first !== undefined && first.head.year === head?.year;
    const isExtended = isSameShard && (await this.#extend(source, first, options, own));
    if (head !== null && !isExtended && !(await beginsWith(first, head))) {
      const message = `the checkpoint does not extend the ${head.size} entries of shard ${head.year} that are stored here`;
      throw new LedgerError({ invariant: "S1", message }, null);
    }
    for (const shard of shards) {
      const start = shard === first ? (this.head?.size ?? 0) : 0;
      for await (const [from, run] of shard.runs(start)) {
        await this.#replay(shard, from, run, own);
        if (this.isFull) await this.flush(options);
      }
      await this.flush(options);
    }
  }

  /**
   * Stores the new entries of the current shard, a few files at a time. It appends them to the local
   * tree and compares the root, which needs few hash tiles, and hashes nothing twice.
   * @returns false if it stopped at files that are too large, or that do not lead to the shard's root
   */
  async #extend(source: LedgerFiles, shard: Shard, options: AbortOptions, own?: Inspector) {
    do {
      const { size } = this.#tail.frontier;
      const end = Math.min(shard.head.size, size - (size % TILE_WIDTH) + STEP_ENTRIES);
      const entries = await this.#fetchUpTo(end, source, shard, options);
      if (entries === null) return false;
      await this.#replay(shard, size, entries, own);
      await this.flush(options);
    } while (this.#tail.frontier.size < shard.head.size);
    return true;
  }

  /** @param from the index of the first of these entries */
  async #replay(shard: Shard, from: number, entries: readonly Uint8Array[], own?: Inspector) {
    for (const [i, bytes] of entries.entries()) {
      const index = from + i;
      const taken = index > 0 ? own?.takeIf((place) => standsAt(bytes, index, place)) : null;
      const read = taken
        ? { entry: { ...taken, seq: index, json: {} }, bytes, index }
        : shard.parse(bytes, index);
      const claim = taken?.claim ?? (await own?.inspect(read, shard)) ?? read.entry.claim;
      replayIn(shard, read, (entry) => this.fold.replay({ ...entry, claim }, bytes, this.#keep));
    }
  }

  /** The entries between the stored ones and `end`. Null unless the shard's tree begins with both. */
  async #fetchUpTo(end: number, source: LedgerFiles, shard: Shard, options: AbortOptions) {
    const [before, { size }] = [this.#tail, this.#tail.frontier];
    const target = shard.head;
    const starts: number[] = [];
    for (let from = size; from < end; from += TILE_WIDTH - (from % TILE_WIDTH)) starts.push(from);
    const bundles = await Promise.all(
      starts.map(async (from) => {
        const tile = tileAt("entries", from, target.size);
        const bytes = tile && (await source.read(`${target.year}/${tilePath(tile)}`, options));
        return { from, tile, bytes };
      }),
    );
    const entries: Uint8Array[] = [];
    let room = 4 * WRITE_BYTES;
    for (const { from, tile, bytes } of bundles) {
      const items = tile && bytes ? decodeTile(tile, bytes).items : [];
      room -= bytes?.length ?? 0;
      if (items.length !== tile?.width || room < 0) return null;
      // Copy each entry, because a view would keep its whole bundle in memory.
      for (const item of items.slice(from % TILE_WIDTH)) entries.push(new Uint8Array(item));
    }
    const expected = end === target.size ? target.root : await shard.rootAt(end);
    const appended = appendEntries(before, entries);
    const { root, size: reached } = headOf(appended.tail.frontier);
    if (reached !== end || !equalBytes(root, expected)) return null;
    this.#hashed = { ...appended, last: entries.at(-1) };
    return entries;
  }

  readonly #keep = (admitted: Admitted): void => {
    this.#waiting.push(admitted);
    this.#waitingBytes += admitted.bytes.length;
  };
}

/**
 * Whether an entry's bytes start with the header that is expected for this sequence number and
 * commit position.
 */
function standsAt(bytes: Uint8Array, seq: number, { revision, step }: Place): boolean {
  const start = `{"seq":${seq},"revision":${revision},"step":${step},"placed":false,`;
  for (let i = 0; i < start.length; i++) if (bytes[i] !== start.charCodeAt(i)) return false;
  return true;
}

/**
 * Tests for a `decisions` or `final` entry without parsing it. The type follows four short fields,
 * so it is within the first 128 bytes.
 */
export const namesResults = (bytes: Uint8Array): boolean =>
  /,"type":"(decisions|final)",/.test(String.fromCharCode(...bytes.subarray(0, 128)));

/**
 * Maximum entries that `#extend` holds in memory at once. With fifty trustees they take 2.5 MB.
 */
const STEP_ENTRIES = 4 * TILE_WIDTH;
const WRITE_BYTES = 2_000_000;

export async function beginsWith(shard: Shard | undefined, old: ShardHead): Promise<boolean> {
  if (shard?.head.year !== old.year || shard.head.size < old.size) return false;
  return equalBytes(await shard.rootAt(old.size), old.root);
}
