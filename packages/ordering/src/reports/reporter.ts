import type { PeerId, TxId } from "@quorate/core";
import type { Check, FindRecords } from "@quorate/ports";
import { type Options, runTogether } from "@quorate/runtime";
import { untilAborted } from "@quorate/runtime/internal";
import type { Mempool } from "../mempool/mempool.ts";
import type { NoteOf } from "../peers/notes.ts";
import { Anchorer, type AnchorerDependencies, type Anchoring } from "./anchorer.ts";
import { PlaceSearch } from "./place-search.ts";

/** A node's ways to the chain for its ledger. Without one, it reports no hashes or no anchors. */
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

  /** This node has seen these results in the contract, at a final block. */
  attest(txIds: readonly TxId[]): void {
    if (this.#search !== undefined && this.#mempool.reports.isOn) this.#search.add(txIds);
    else this.#mempool.attest(txIds);
  }

  onNote(from: PeerId, note: NoteOf<"anchor"> | NoteOf<"anchorSignature">): void {
    if (note.kind === "anchor") this.#anchorer?.onAsk(from, note.anchor);
    else this.#anchorer?.onSignature(from, note.signature);
  }

  /** The ledger's check, which also fails while anchors do. */
  withAnchors(ledger: Check): Check {
    const detail = this.#anchorer?.problem ?? null;
    return ledger.ok && detail !== null ? { ...ledger, ok: false, detail } : ledger;
  }
}
