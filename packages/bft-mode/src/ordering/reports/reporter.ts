import type { PeerId, TxId } from "@quorate/core";
import type { Check, FindRecords } from "@quorate/core/ports";
import { type Options, runTogether, untilAborted } from "@quorate/core/runtime";
import type { Mempool } from "../mempool/mempool.ts";
import type { NoteOf } from "../peers/notes.ts";
import { Anchorer, type AnchorerDependencies, type Anchoring } from "./anchorer.ts";
import { PlaceSearch } from "./place-search.ts";

/**
 * Optional chain access for the ledger. Without `findRecords` the node reports no transaction
 * hashes, and without `anchoring` no anchors.
 */
export interface ReportSources {
  readonly findRecords?: FindRecords | undefined;
  readonly anchoring?: Anchoring | undefined;
}

export type ReporterDependencies = ReportSources & Omit<AnchorerDependencies, "reports">;

/** Reads transaction hashes and anchors from the chain, and hands them to the mempool. */
export class Reporter {
  readonly #mempool: Mempool;
  readonly #search: PlaceSearch | undefined;
  readonly #anchorer: Anchorer | undefined;

  constructor(mempool: Mempool, dependencies: ReporterDependencies) {
    const { findRecords, anchoring, store, self } = dependencies;
    const { reports } = mempool;
    this.#mempool = mempool;
    this.#anchorer = anchoring && new Anchorer(anchoring, { ...dependencies, reports });
    this.#search =
      findRecords &&
      new PlaceSearch({
        ...dependencies,
        findRecords,
        isAwaited: (txId) => store.tally.awaitsWordOf(self, txId),
        onSearched: (txIds, found) => {
          reports.addPlaces(found);
          mempool.attest(txIds);
        },
      });
  }

  run(options: Options): Promise<void> {
    const parts = [this.#search, this.#anchorer].filter((part) => part !== undefined);
    return parts.length === 0 ? untilAborted(options) : runTogether(parts, options);
  }

  /**
   * Reports results that this node has seen in the contract at a final block, after looking up
   * their transactions if possible.
   */
  attest(txIds: readonly TxId[]): void {
    if (this.#search !== undefined && this.#mempool.reports.isOn) this.#search.add(txIds);
    else this.#mempool.attest(txIds);
  }

  onNote(from: PeerId, note: NoteOf<"anchor"> | NoteOf<"anchorSignature">): void {
    if (note.kind === "anchor") this.#anchorer?.onAsk(from, note.anchor);
    else this.#anchorer?.onSignature(from, note.signature);
  }

  /** Makes the ledger's health check fail while anchoring has a problem. */
  withAnchors(ledger: Check): Check {
    const detail = this.#anchorer?.problem ?? null;
    return ledger.ok && detail !== null ? { ...ledger, ok: false, detail } : ledger;
  }
}
