import { isUpgraded, type TxId } from "@quorate/core";
import type {
  AbortOptions,
  Chain,
  FinalityMode,
  ListedTransaction,
  RetentionStore,
  TallyFeed,
  TallyMaintenance,
  TallyRetirement,
} from "@quorate/core/ports";
import {
  agreedHead,
  readSpent,
  recentBlock,
  type TrustedCharters,
  type Uses,
} from "@quorate/engine";

export interface RetirerDependencies extends Uses<"logger"> {
  readonly store: TallyRetirement &
    Pick<TallyFeed, "revision" | "listOpen"> &
    Pick<TallyMaintenance, "drop">;
  readonly charters: Pick<TrustedCharters, "readConfig">;
  readonly retention: Pick<RetentionStore, "purgedResults" | "newestResultBlock">;
  readonly chain: Pick<Chain, "finalizedHead" | "recordsOf">;
}

const PAGE = 500;
/**
 * Maximum pages of decisions per call of `sweep`. A call stops earlier at a page with no result to
 * remove.
 */
const PAGES_MAX = 20;

/**
 * Removes confirmed results from etcd entirely, once `cluster upgrade` has run. Both must hold:
 * PostgreSQL shows the result as past its retention, and the contract has the same value. Every
 * step is idempotent, and may be interrupted at any point.
 */
export class Retirer {
  readonly #finality: FinalityMode;
  readonly #deps: RetirerDependencies;
  /** The cursor of the current scan over etcd's decisions, or null if the scan has ended. */
  #pass: { readonly after: string | null } | null = { after: null };
  #afterOpen: string | null = null;
  #sweptAtRevision = 0n;

  constructor(
    { finality }: { readonly finality: FinalityMode },
    dependencies: RetirerDependencies,
  ) {
    this.#finality = finality;
    this.#deps = dependencies;
  }

  /**
   * Removes from etcd those of the ids that are results and whose votes are already purged.
   * @returns how many ids were removed
   */
  async retire(txIds: readonly TxId[], options: AbortOptions): Promise<number> {
    return (await this.#isAllowed(options)) ? await this.#retire(txIds, options) : 0;
  }

  /**
   * Returns those of the ids that PostgreSQL lists as purged results. If such an id is open in
   * etcd, it was reopened.
   */
  async purgedAmong(txIds: readonly TxId[], options: AbortOptions): Promise<ReadonlySet<TxId>> {
    const purged =
      txIds.length === 0 ? [] : await this.#deps.retention.purgedResults(txIds, options);
    const isSwept = purged.length > 0 && (await this.#isAllowed(options));
    return new Set(isSwept ? purged.map(({ txId }) => txId) : []);
  }

  /**
   * Starts a new scan over all decisions in etcd, unless one is under way. `sweep` carries it out
   * in steps.
   */
  beginPass(): void {
    this.#pass ??= { after: null };
  }

  /**
   * Does one bounded step of a scan over etcd. It finds results that were purged before the upgrade
   * or during a chain outage, and those that a restore or a forger has brought back.
   * @returns how many ids it removed
   */
  async sweep(options: AbortOptions): Promise<number> {
    const { store } = this.#deps;
    if (!(await this.#isAllowed(options))) return 0;
    await this.#repairMark(options);
    let removed = await this.#sweepOpen(options);
    for (let pages = 0; this.#pass !== null && pages < PAGES_MAX; pages++) {
      const { txIds, next } = await store.listDecided({ ...this.#pass, limit: PAGE }, options);
      const retired = await this.#retire(txIds, options);
      this.#pass = next === null ? null : { after: next };
      removed += retired;
      if (retired === 0) break;
    }
    return removed;
  }

  async #isAllowed(options: AbortOptions): Promise<boolean> {
    return isUpgraded(await this.#deps.charters.readConfig(options));
  }

  async #retire(txIds: readonly TxId[], options: AbortOptions): Promise<number> {
    const { retention, store, logger } = this.#deps;
    const purged = txIds.length === 0 ? [] : await retention.purgedResults(txIds, options);
    const held = await this.#readContract(purged, options);
    if (held === null) return 0;
    const due = purged
      .map((one) => ({ ...one, blockNumber: one.blockNumber ?? held.final }))
      .filter(({ blockNumber }) => blockNumber <= held.final);
    const verified = due.filter(({ txId, value }) => held.values.get(txId) === value);
    if (verified.length < due.length)
      logger.error(
        "PostgreSQL lists results as final that the contract does not hold, so they stay in etcd: run quorate doctor",
        {
          txId: due.find((one) => !verified.includes(one))?.txId,
          results: due.length - verified.length,
        },
      );
    if (verified.length === 0) return 0;
    // Before removing anything, raise the retirement mark: the block up to which results may be
    // missing from etcd. Keep it as low as possible, because a node whose index is behind the mark
    // must read the chain.
    const blocks = verified.map(({ blockNumber }) => blockNumber);
    await this.#raiseMark(
      blocks.reduce((a, b) => (a > b ? a : b)),
      options,
    );
    await store.retire(
      verified.map(({ txId }) => txId),
      options,
    );
    return verified.length;
  }

  /** Reads the ids' values from the contract. Null if there are no ids, or no final block. */
  async #readContract(ids: readonly { readonly txId: TxId }[], options: AbortOptions) {
    const { chain } = this.#deps;
    if (ids.length === 0) return null;
    const final = await chain.finalizedHead(this.#finality, { ...options, agreed: true });
    if (final === null) return null;
    const block = await recentBlock(chain, final, options);
    const txIds = ids.map(({ txId }) => txId);
    return { final: final.number, values: await readSpent(chain, txIds, block.number, options) };
  }

  async #raiseMark(block: bigint, options: AbortOptions): Promise<void> {
    const { store } = this.#deps;
    for (;;) {
      const mark = await store.readRetiredThrough(options);
      if (mark !== null && mark >= block) return;
      if (await store.moveRetiredThrough(mark, block, options)) return;
    }
  }

  /**
   * Lowers etcd's marker of the block up to which results were removed, if it lies beyond the
   * chain's head. Such a forged marker would make every node refuse votes.
   */
  async #repairMark(options: AbortOptions): Promise<void> {
    const { store, chain, retention, logger } = this.#deps;
    const mark = await store.readRetiredThrough(options);
    if (mark === null) return;
    const head = await agreedHead(chain, options);
    if (mark <= head) return;
    // If PostgreSQL has a result beyond this head, the submitter's own endpoints are lagging, and
    // the marker may be correct.
    if (head < (await retention.newestResultBlock(options))) return;
    if (await store.moveRetiredThrough(mark, head, options))
      logger.error(
        "the retirement mark in etcd was beyond the chain's newest block, and is corrected. The mark is the block up to which confirmed ids were removed from etcd",
        {
          mark: mark.toString(),
          head: head.toString(),
        },
      );
  }

  async #sweepOpen(options: AbortOptions): Promise<number> {
    const { store } = this.#deps;
    const revision = await store.revision(options);
    const page = await store.listOpen({ after: this.#afterOpen, limit: PAGE }, options);
    const idle = page.transactions.filter(
      ({ status, version }) => status === "COLLECTING" && version <= this.#sweptAtRevision,
    );
    const retired = await this.#retire(
      page.transactions.map(({ txId }) => txId),
      options,
    );
    const dropped = await this.#dropSpent(idle, options);
    this.#afterOpen = page.next;
    this.#sweptAtRevision = revision;
    return retired + dropped;
  }

  /**
   * Drops open ids that the contract already holds. A restore can reopen a result before its
   * retention ends, and nodes do not abort it, so nothing else would end it.
   */
  async #dropSpent(idle: readonly ListedTransaction[], options: AbortOptions): Promise<number> {
    const held = await this.#readContract(idle, options);
    let dropped = 0;
    for (const { txId, version } of idle)
      if (held?.values.has(txId) && (await this.#deps.store.drop(txId, version, options)))
        dropped++;
    return dropped;
  }
}
