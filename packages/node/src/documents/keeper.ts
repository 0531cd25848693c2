import { setImmediate } from "node:timers/promises";
import { backoffMs } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";
import type { Options } from "@quorate/core/runtime";
import type { DocumentStore, DocumentUse, ListedUse } from "@quorate/platform/journals";
import { type Cluster, trusteesWith, type QuestionValues } from "./cluster.ts";
import type { Shelf } from "./shelf.ts";

const DAY_MS = 86_400_000;
/** How long a document that no result uses stays, in ms. */
const KEPT_MS = { given: 30 * DAY_MS, compared: DAY_MS };
/** The pause between two rounds of fetching missing files, in ms. It doubles while they fail. */
const REFETCH_MS = { first: 10_000, most: 3_600_000 };
/** A backend gives its value just after its file. It has this long for that, in ms. */
const GIVING_MS = 600_000;
/** How many uses are read without yielding to the event loop. */
const PAGE = 100;

export interface KeeperDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: Cluster;
  readonly store: DocumentStore;
  readonly shelf: Shelf;
}

const keyOf = ({ name, value }: DocumentUse): string => `${name} ${value}`;

/** Deletes the documents that are no longer needed, and fetches the missing ones again. */
export class Keeper {
  readonly #deps: KeeperDependencies;
  /** The uses that the last sweep found expired. */
  #expired = new Set<string>();
  #refetch = { failures: 0, atMs: 0, missing: 0 };

  constructor(dependencies: KeeperDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Marks the results' documents, which no later sweep reads. A document is deleted only if two
   * sweeps in a row find it expired, so that one wrong reading of the clock deletes nothing.
   */
  async sweep(options: Options): Promise<void> {
    const { clock, cluster, store } = this.#deps;
    const expired = new Set<string>();
    for (const only of ["given", "compared"] as const)
      for await (const use of this.#uses(only, options)) {
        const facts = cluster.factsOf(use.name);
        // A compared document's form is unconfirmed, so only a read of the result can promote it.
        if (use.role === "given" && facts.result === use.value)
          store.putUse({ ...use, role: "result" });
        else if (clock.nowMs() >= expiryOf(use, facts)) {
          if (this.#expired.has(keyOf(use))) store.dropUse(use);
          else expired.add(keyOf(use));
        }
      }
    this.#expired = expired;
  }

  /** Tries to fetch each missing file, unless that has just failed for all of them. */
  async refetch(options: Options): Promise<void> {
    const { clock, store } = this.#deps;
    const before = this.#refetch;
    if (store.missing <= before.missing && clock.monotonicMs() < before.atMs) return;
    for await (const use of this.#uses("missing", options)) await this.#refetchOne(use);
    const { missing } = store;
    const failures = missing === 0 ? 0 : before.failures + 1;
    const pauseMs = missing === 0 ? 0 : backoffMs(failures, REFETCH_MS.first, REFETCH_MS.most);
    this.#refetch = { failures, missing, atMs: clock.monotonicMs() + pauseMs };
  }

  async #refetchOne(use: ListedUse): Promise<void> {
    const { clock, cluster, logger, shelf, store } = this.#deps;
    const facts = cluster.factsOf(use.name);
    if (use.role === "result" || use.value === facts.own || use.value === facts.result) {
      const how = { verify: false, sources: trusteesWith(facts, use.value), progress: () => {} };
      if ((await shelf.obtain(use, how)).ok)
        logger.info("a missing document was fetched from a peer", { question: use.name });
    } else if (use.role === "compared" || clock.nowMs() - use.atMs > GIVING_MS) store.dropUse(use);
  }

  /** Reads each use just before it is yielded, because requests change the store meanwhile. */
  async *#uses(
    only: "given" | "compared" | "missing",
    { signal }: Options,
  ): AsyncGenerator<ListedUse> {
    const { store } = this.#deps;
    for (let page = store.listUses({ only, limit: PAGE }); page.length > 0;) {
      for (const { name, value } of page) {
        signal.throwIfAborted();
        const use = store.useOf(name, value);
        if (use !== null && (only === "missing" ? use.isMissing : use.role === only)) yield use;
      }
      await setImmediate();
      page = store.listUses({ only, after: page.at(-1), limit: PAGE });
    }
  }
}

/** When a document that no result uses may go, in ms since the Unix epoch. */
function expiryOf(use: DocumentUse, facts: QuestionValues): number {
  if (use.role === "compared") return use.atMs + KEPT_MS.compared;
  if (facts.isOpen) return Number.POSITIVE_INFINITY;
  return Math.max(use.atMs, facts.changedAtMs) + KEPT_MS.given;
}
