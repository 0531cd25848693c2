import { err, type NodeId, ok, type Result } from "@quorate/core";
import type { Logger } from "@quorate/core/ports";
import {
  type DocumentStore,
  type DocumentUse,
  diskBytesOf,
  type StoredDocument,
} from "@quorate/platform/journals";
import type { Fetched, Fetcher } from "./peers/fetcher.ts";
import type { Progress } from "./thread/tasks.ts";

/** Maximum compared documents that one other may displace. It bounds the time on the main thread. */
const DISPLACED_MAX = 1_000;

export interface ShelfDependencies {
  readonly logger: Logger;
  readonly store: DocumentStore;
  readonly fetcher: Fetcher;
}

interface Fetch {
  readonly outcome: Promise<Result<StoredDocument, string>>;
  readonly listeners: Set<Progress>;
}

/** Keeps the store within its quota, and fills it from the peers. */
export class Shelf {
  readonly #deps: ShelfDependencies;
  /** The running fetches. Requests for the same document share one. */
  readonly #fetches = new Map<string, Fetch>();

  constructor(dependencies: ShelfDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Moves a draft into the store, durably. If the quota is reached, compared documents give way.
   * @returns why there is no room, in which case nothing is stored
   */
  async keep(use: DocumentUse, fetched: Fetched): Promise<Result<StoredDocument, string>> {
    const { store } = this.#deps;
    const bytes = diskBytesOf(fetched.facts);
    const fits = (): boolean =>
      store.get(use) !== null || store.usedBytes + bytes <= store.bytesMax;
    const mustDisplace = !fits() && this.#couldFit(bytes);
    const compared = mustDisplace ? store.listUses({ only: "compared", limit: DISPLACED_MAX }) : [];
    for (const other of compared.toSorted((a, b) => a.atMs - b.atMs))
      if (!fits()) store.dropUse(other);
    if (!fits())
      return err(
        `the store of documents is full, with ${store.usedBytes} of ${store.bytesMax} bytes: raise documents.bytesMax, or see "quorate documents list"`,
      );
    const kept = store.keep(this.#merged(use), fetched.draft, fetched.facts);
    await store.sync();
    return ok(kept);
  }

  /** Notes that a question needs a document. It never costs a given file, or a result's. */
  note(use: DocumentUse): void {
    const { store } = this.#deps;
    const before = store.useOf(use.name, use.value);
    const hasFile = before !== null && before.role !== "compared" && !before.isMissing;
    if (!hasFile || store.get(use) !== null) store.putUse(this.#merged(use));
  }

  /**
   * Gets a document from the store, or else from a peer.
   * @param how `verify` reads all of a stored copy first, and replaces it if it is damaged
   * @returns why no peer has sent it
   */
  async obtain(
    use: DocumentUse,
    how: {
      readonly verify: boolean;
      readonly sources: readonly NodeId[];
      readonly progress: Progress;
    },
  ): Promise<Result<StoredDocument, string>> {
    const { store, logger } = this.#deps;
    const stored = store.get(use);
    if (stored !== null && (!how.verify || (await store.verify(stored)))) {
      this.#noteIfNew(use);
      return ok(stored);
    }
    if (stored !== null)
      logger.warn("a stored document is damaged, and is fetched again", { question: use.name });
    const id = `${use.value} ${use.form}`;
    const fetch = this.#fetches.getOrInsertComputed(id, () => {
      const listeners = new Set<Progress>();
      const progress = (text: string): void => listeners.forEach((listener) => listener(text));
      const outcome = this.#fetch(use, how.sources, progress);
      return { listeners, outcome: outcome.finally(() => this.#fetches.delete(id)) };
    });
    fetch.listeners.add(how.progress);
    const outcome = await fetch.outcome;
    // A result that is noted without its file is reported, and fetched again later.
    if (outcome.ok || use.role === "result") this.#noteIfNew(use);
    return outcome;
  }

  async #fetch(
    use: DocumentUse,
    sources: readonly NodeId[],
    progress: Progress,
  ): Promise<Result<StoredDocument, string>> {
    const { store, fetcher } = this.#deps;
    const mayKeep = (bytes: number): boolean => this.#couldFit(bytes);
    const fetched = await fetcher.fetch(use, { sources, mayKeep, progress });
    if (!fetched.ok) return fetched;
    try {
      return await this.keep(use, fetched.value);
    } finally {
      await store.discard(fetched.value.draft);
    }
  }

  /** Whether the quota has room for these bytes, if all compared documents give way. */
  #couldFit(bytes: number): boolean {
    const { usedBytes, comparedBytes, bytesMax } = this.#deps.store;
    return usedBytes - comparedBytes + bytes <= bytesMax;
  }

  /** Most reads write nothing. */
  #noteIfNew(use: DocumentUse): void {
    const before = this.#deps.store.useOf(use.name, use.value);
    if (before?.role !== this.#merged(use).role || before.form !== use.form) this.note(use);
  }

  /** A use never takes a role under which its document would be deleted sooner. */
  #merged(use: DocumentUse): DocumentUse {
    const before = this.#deps.store.useOf(use.name, use.value);
    const keepsRole = before !== null && (before.role === "result" || use.role === "compared");
    return keepsRole ? { ...use, role: before.role } : use;
  }
}
