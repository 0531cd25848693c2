import { type PeerId, parseBytes32, type Receipt, type TxId, unwrap } from "@quorate/core";
import {
  type Anchor,
  type Change,
  type Clock,
  type RecordPlace,
  StoreError,
} from "@quorate/core/ports";
import {
  type Delivery,
  isSameAnchor,
  leadingRun,
  REPORTS_MAX,
  type Reports,
} from "../replicated/reports.ts";
import type { ReplicatedTally } from "../replicated/tally.ts";
import type { BlockLog } from "../storage/log-storage.ts";

export type Notes = Pick<BlockLog, "note" | "notes">;

export interface OwnReportsDependencies {
  readonly self: PeerId;
  readonly store: { readonly tally: ReplicatedTally; readonly blocks: Notes };
  readonly clock: Clock;
  readonly onWork: () => void;
}

/**
 * Maximum refusal receipts that wait for a block. Further ones stay in the node's receipt book,
 * which aggregates them.
 */
const WAITING_RECEIPTS_MAX = 200;
/**
 * Minimum interval between blocks that are requested only for a few refusal receipts, in ms. Third
 * parties can cause receipts, and must not keep an idle log busy.
 */
const RECEIPTS_PAUSE_MS = 10_000;

/**
 * The reports that this trustee will put in its next blocks: chain transaction hashes, its refusal
 * receipts, and the ledger checkpoint that is anchored in the contract.
 */
export class OwnReports {
  readonly #deps: OwnReportsDependencies;
  readonly #places = new Map<TxId, RecordPlace>();
  /**
   * The refusal receipts that wait for a block, oldest first. They are stored on disk, so a
   * stopping node need not wait for its turn to propose.
   */
  #receipts: readonly Receipt[];
  #receiptsDueMs = 0;
  #anchor: Anchor | null = null;

  constructor(dependencies: OwnReportsDependencies) {
    const { store, self } = dependencies;
    this.#deps = dependencies;
    this.#receipts = store.blocks.notes<Receipt[]>("receipts", self).flat();
  }

  /** Whether this node makes reports. It must be a trustee, under rules version 2 or later. */
  get isOn(): boolean {
    const { charter } = this.#deps.store.tally;
    return charter.rules.version >= 2 && charter.byPeerId.has(this.#deps.self);
  }

  get hasWork(): boolean {
    const isDue = this.#deps.clock.monotonicMs() >= this.#receiptsDueMs;
    const hasReceipts = this.#receipts.length >= (isDue ? 1 : REPORTS_MAX.receipts);
    return this.isOn && (hasReceipts || this.#unsaidAnchor !== undefined);
  }

  addPlaces(found: ReadonlyMap<TxId, RecordPlace>): void {
    for (const [txId, place] of found) this.#places.set(txId, place);
  }

  dropPlaces(txIds: readonly TxId[]): void {
    for (const txId of txIds) this.#places.delete(txId);
  }

  /**
   * Queues refusal receipts for this node's next blocks.
   * @throws StoreError if too many receipts are already waiting
   */
  addReceipts(receipts: readonly Receipt[]): void {
    const { store, self, onWork } = this.#deps;
    if (this.#receipts.length >= WAITING_RECEIPTS_MAX)
      throw new StoreError(
        "UNAVAILABLE",
        "earlier receipts still wait for a block, so no more are accepted yet",
        {
          retryable: true,
        },
      );
    // Drop refusal receipts with a wrong `nodeId`, which would make all of this trustee's blocks
    // invalid.
    const valid = receipts.filter(({ nodeId }) => nodeId === store.tally.nameOf(self));
    this.#keepReceipts([...this.#receipts, ...valid]);
    onWork();
  }

  /**
   * Sets the ledger anchor to report.
   * @param anchor a checkpoint that is final in the contract, matches this node's ledger, and has
   * no ledger entry yet
   */
  setAnchor(anchor: Anchor | null): void {
    this.#anchor = anchor;
    if (this.#unsaidAnchor !== undefined) this.#deps.onWork();
  }

  /**
   * Adds the chain transactions to these results. Ids whose chain transactions exceed
   * `REPORTS_MAX.deliveries` wait for a later report.
   */
  confirming(confirmable: readonly TxId[]): Reports {
    if (!this.isOn) return { confirmed: confirmable };
    const byHash = Map.groupBy(confirmable, (txId) => this.#places.get(txId)?.txHash);
    const placed: TxId[] = [];
    const deliveries: Delivery[] = [];
    for (const txIds of byHash.values()) {
      const place = txIds[0] && this.#places.get(txIds[0]);
      if (!place || deliveries.length === REPORTS_MAX.deliveries) continue;
      const txHash = unwrap(parseBytes32(place.txHash));
      deliveries.push({ txHash, blockNumber: place.blockNumber.toString(), count: txIds.length });
      placed.push(...txIds);
    }
    return {
      confirmed: [...placed, ...(byHash.get(undefined) ?? [])],
      deliveries: deliveries.length > 0 ? deliveries : undefined,
    };
  }

  /** The receipts and the anchor for the next payload. */
  forLedger(): Pick<Reports, "receipts" | "anchor"> {
    if (!this.isOn) return {};
    const receipts = leadingRun(this.#receipts.slice(0, REPORTS_MAX.receipts));
    return { receipts: receipts.length > 0 ? receipts : undefined, anchor: this.#unsaidAnchor };
  }

  onExecuted(changes: readonly Change[]): void {
    const { self } = this.#deps;
    for (const change of changes) {
      if (change.kind !== "receipts" || change.receipts[0]?.peerId !== self) continue;
      this.#receiptsDueMs = this.#deps.clock.monotonicMs() + RECEIPTS_PAUSE_MS;
      const done = new Set(change.receipts.map(({ signature }) => signature));
      this.#keepReceipts(this.#receipts.filter(({ signature }) => !done.has(signature)));
    }
  }

  get #unsaidAnchor(): Anchor | undefined {
    const said = this.#deps.store.tally.head.said.get(this.#deps.self)?.anchor;
    return this.#anchor === null || isSameAnchor(this.#anchor, said) ? undefined : this.#anchor;
  }

  #keepReceipts(receipts: readonly Receipt[]): void {
    this.#deps.store.blocks.note("receipts", this.#deps.self, receipts);
    this.#receipts = receipts;
  }
}
