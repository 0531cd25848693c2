import type { Checked, NODE_API, NodeStatus } from "@quorate/api";
import { isoTime, type PeerId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { FORGET_MS, type ObservedRoute, SILENT_MS, type Trustee } from "./route-board.ts";
import { lapsesInWords, statementsOf } from "./watch-words.ts";

export type WatchReport = Checked<typeof NODE_API.routes.reportWatch>["body"];
type FundsReport = Checked<typeof NODE_API.routes.reportFunds>["body"];
export type ObservedGuard = NonNullable<NodeStatus["guards"]>[number];
export type ObservedWatch = ObservedGuard["watches"][number];

/** Whether this trustee or two others name the guard. One other trustee alone may have invented it. */
export const isKnownGuard = ({ namedBy = [] }: ObservedGuard, self: string | undefined): boolean =>
  namedBy.length > 1 || namedBy.some((nodeId) => nodeId === self);

/**
 * Maximum watches kept per trustee, matching the limit on routes. A new watch evicts the least
 * recently reported one.
 */
export const WATCHES_OF_A_TRUSTEE_MAX = 32;
/**
 * Maximum age of a report that is forwarded, because the other nodes treat every forwarded report
 * as new.
 */
const PASSED_ON_MS = 15_000;
const STALE = { state: "stale", detail: "it has stopped reporting" } as const;

interface Entry {
  readonly report: WatchReport;
  readonly heardMs: number;
}

type Place = Pick<ObservedGuard, "chainId" | "address">;

const keyOf = ({ chainId, address }: Place): string => `${chainId} ${address}`;
const guardOf = ({ chainId, guard }: WatchReport | FundsReport): Place => ({
  chainId,
  address: guard,
});
const consumerOf = (route: ObservedRoute): Place => ({
  chainId: route.destinationChainId,
  address: route.consumer,
});

/**
 * The latest reports of each trustee's watches. Reports are unverified: they are only displayed,
 * and never affect a vote, a ban or a pause.
 */
export class WatchBoard {
  readonly #clock: Clock;
  /** Keyed by trustee and then by guard, with the least recently reported watch first. */
  readonly #entries = new Map<PeerId, Map<string, Entry>>();
  /**
   * The funds reports of this node's own observers, keyed by guard, with the least recently
   * reported first.
   */
  readonly #funds = new Map<string, { readonly report: FundsReport; readonly heardMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @returns whether the report differs from that watch's last one */
  note(trustee: PeerId, report: WatchReport): boolean {
    const entries = this.#entries.get(trustee) ?? new Map<string, Entry>();
    this.#entries.set(trustee, entries);
    const key = keyOf(guardOf(report));
    const before = entries.get(key);
    entries.delete(key);
    entries.set(key, { report, heardMs: this.#clock.monotonicMs() });
    for (const old of [...entries.keys()].slice(0, -WATCHES_OF_A_TRUSTEE_MAX)) entries.delete(old);
    return JSON.stringify(before?.report) !== JSON.stringify(report);
  }

  noteFunds(report: FundsReport): void {
    const funds = this.#funds;
    const key = keyOf(guardOf(report));
    funds.delete(key);
    funds.set(key, { report, heardMs: this.#clock.monotonicMs() });
    for (const old of [...funds.keys()].slice(0, -WATCHES_OF_A_TRUSTEE_MAX)) funds.delete(old);
  }

  /** The trustee's watch reports that are recent enough to be forwarded to other nodes. */
  latestOf(trustee: PeerId): readonly WatchReport[] {
    const entries = [...(this.#entries.get(trustee)?.values() ?? [])];
    return entries.filter((one) => this.#ageMs(one) <= PASSED_ON_MS).map(({ report }) => report);
  }

  /** Forgets former trustees, and watches that have long been silent. */
  prune(trustees: readonly Trustee[]): void {
    for (const [peerId, entries] of this.#entries) {
      if (!trustees.some((trustee) => trustee.peerId === peerId)) this.#entries.delete(peerId);
      for (const [key, entry] of entries) if (this.#ageMs(entry) > FORGET_MS) entries.delete(key);
    }
    for (const [key, entry] of this.#funds)
      if (this.#ageMs(entry) > FORGET_MS) this.#funds.delete(key);
  }

  /**
   * Lists each guard that a watch reports or that a route leads to. The guards of the most widely
   * observed routes come first.
   */
  view(trustees: readonly Trustee[], routes: readonly ObservedRoute[]): readonly ObservedGuard[] {
    const entries = trustees.flatMap(({ peerId }) => [
      ...(this.#entries.get(peerId)?.values() ?? []),
    ]);
    const watched = new Set(entries.map(({ report }) => keyOf(guardOf(report))));
    const isGuarded = (route: ObservedRoute): boolean =>
      watched.has(keyOf(consumerOf(route))) ||
      route.trustees.some(({ hasWatch }) => hasWatch !== undefined);
    // Include guards that only a watch reports, because a watch keeps running while its route is
    // stopped.
    const fresh = entries.filter((entry) => this.#ageMs(entry) <= SILENT_MS);
    const places = [
      ...routes.filter(isGuarded).map(consumerOf),
      ...fresh.map(({ report }) => guardOf(report)),
    ];
    const routesTo = Map.groupBy(routes, (route) => keyOf(consumerOf(route)));
    return [...new Map(places.map((place) => [keyOf(place), place]))].map(([key, place]) => {
      const observers = (routesTo.get(key) ?? []).flatMap((route) => route.trustees);
      const watches = trustees.map(({ nodeId, peerId }): ObservedWatch => {
        const own = observers.filter((observer) => observer.nodeId === nodeId);
        return { nodeId, ...this.#watchOf(this.#entries.get(peerId)?.get(key), own) };
      });
      const funds = this.#funds.get(key)?.report;
      const reporting = watches.filter(({ report }) => report !== null);
      const namedBy = [...new Set([...observers, ...reporting].map(({ nodeId }) => nodeId))];
      return { ...place, watches, namedBy, statements: statementsOf(watches, funds), funds };
    });
  }

  /**
   * The state of one trustee's watch on a guard.
   * @param observers the trustee's reports of the routes to that guard
   */
  #watchOf(
    entry: Entry | undefined,
    observers: ObservedRoute["trustees"],
  ): Omit<ObservedWatch, "nodeId"> {
    const unheard = { heardAt: null, report: null };
    const hasNone = observers.length > 0 && observers.every(({ hasWatch }) => hasWatch === false);
    const isFresh = entry !== undefined && this.#ageMs(entry) <= SILENT_MS;
    if (hasNone && !isFresh) return { state: "no watch", detail: "", ...unheard };
    if (entry === undefined) {
      // The watch's old report was pruned, but the route's report still shows that the watch is
      // down.
      const down = observers.find(({ hasWatch, state }) => hasWatch === true && state === "silent");
      if (down !== undefined) return { ...STALE, heardAt: down.since, report: null };
      return { state: "no report", detail: "it may be down", ...unheard };
    }
    const { report } = entry;
    const heardAt = isoTime(Math.round(this.#clock.nowMs() - this.#ageMs(entry)));
    if (!isFresh) return { ...STALE, heardAt, report };
    const lapsed = report.lapses.length > 0 ? "does not count" : "counts";
    const state = report.isBlind ? "blind" : lapsed;
    return { state, detail: lapsesInWords(report.lapses), heardAt, report };
  }

  #ageMs({ heardMs }: { readonly heardMs: number }): number {
    return this.#clock.monotonicMs() - heardMs;
  }
}
