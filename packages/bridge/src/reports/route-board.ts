import type { Checked, NODE_API, NodeStatus } from "@quorate/api";
import { isoTime, type PeerId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";

export type RouteReport = Checked<typeof NODE_API.routes.reportRoutes>["body"]["routes"][number];
export type ObservedRoute = NonNullable<NodeStatus["routes"]>[number];

/** The fields that identify a route, each mapped to the observer's setting for it. */
export const SETTING_OF_TERM = {
  sourceChainId: "source.chainId",
  source: "source.address",
  topic: "source.event",
  finality: "source.finality",
  destinationChainId: "destination.chainId",
  consumer: "destination.consumer",
} as const;
export const TERMS = Object.keys(SETTING_OF_TERM) as readonly (keyof typeof SETTING_OF_TERM)[];

/**
 * Maximum routes kept per trustee, matching the limit for one report. A new route evicts the least
 * recently reported one.
 */
const ROUTES_OF_A_TRUSTEE_MAX = 32;
/**
 * An observer is silent after this long without a report. Reports come every 10 s, so three in a
 * row were missed.
 */
export const SILENT_MS = 35_000;
/** A route counts as closed when no trustee has reported it for this long. */
export const FORGET_MS = 3_600_000;
/**
 * Minimum time that an observer must be behind before it is shown as lagging. A report can take 20
 * s to arrive.
 */
const PATIENCE_MS_MIN = 60_000;

interface Entry {
  readonly report: RouteReport;
  readonly heardMs: number;
  /**
   * The block that the other trustees had reached when this trustee fell behind, and the time. Null
   * while it keeps up.
   */
  readonly behind: { readonly block: number; readonly sinceMs: number } | null;
}

export interface Trustee {
  readonly nodeId: string;
  readonly peerId: PeerId;
}

const keyOf = (report: RouteReport): string => TERMS.map((term) => report[term]).join(" ");

/**
 * The latest reports of each trustee's observers. Reports are unverified: they are only displayed,
 * and never affect a vote, a result or a ban.
 */
export class RouteBoard {
  readonly #clock: Clock;
  /** Keyed by trustee and then by route, with the least recently reported route first. */
  readonly #entries = new Map<PeerId, Map<string, Entry>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Stores reports without replacing the trustee's other routes, because it may run several
   * observers.
   */
  note(trustee: PeerId, reports: readonly RouteReport[]): void {
    const heardMs = this.#clock.monotonicMs();
    const entries = this.#entries.get(trustee) ?? new Map<string, Entry>();
    this.#entries.set(trustee, entries);
    for (const report of reports) {
      const key = keyOf(report);
      const hasEnded = report.block >= (report.endBlock ?? Infinity);
      const hasReached = (block: number): boolean =>
        hasEnded || (report.isReading && report.block >= block);
      let behind = entries.get(key)?.behind ?? null;
      if (behind === null || hasReached(behind.block)) {
        const block = this.#blockToReach(key);
        behind = hasReached(block) ? null : { block, sinceMs: heardMs };
      }
      entries.delete(key);
      entries.set(key, { report, heardMs, behind });
    }
    for (const key of [...entries.keys()].slice(0, -ROUTES_OF_A_TRUSTEE_MAX)) entries.delete(key);
  }

  /** The trustee's reports, except for those of an observer that has fallen silent. */
  reportsOf(trustee: PeerId): readonly RouteReport[] {
    const entries = [...(this.#entries.get(trustee)?.values() ?? [])];
    return entries.filter((entry) => !this.#isSilent(entry)).map(({ report }) => report);
  }

  /** Forgets closed routes, and former trustees. */
  prune(trustees: readonly Trustee[]): void {
    for (const peerId of this.#entries.keys())
      if (!trustees.some((trustee) => trustee.peerId === peerId)) this.#entries.delete(peerId);
    const open = this.#routesHeardWithin(FORGET_MS);
    for (const entries of this.#entries.values())
      for (const key of entries.keys()) if (!open.has(key)) entries.delete(key);
  }

  /**
   * Lists the routes, those with the most trustees first. An observer is lagging once it has been
   * behind for half of the deadline, and at least a minute.
   */
  view(trustees: readonly Trustee[], deadlineMs: number): readonly ObservedRoute[] {
    const patienceMs = Math.max(PATIENCE_MS_MIN, deadlineMs / 2);
    const observed = this.#routesHeardWithin(SILENT_MS);
    const routes = new Map<string, ObservedRoute>();
    for (const { nodeId, peerId } of trustees) {
      const hasObserver = this.reportsOf(peerId).length > 0;
      for (const [key, entry] of this.#entries.get(peerId) ?? []) {
        // The trustee's observer is running but has dropped this route, for example after its
        // settings were corrected.
        if (hasObserver && !observed.has(key)) continue;
        const {
          block,
          isReading: _,
          reorgedBlock,
          overlap,
          adapterFaults,
          ...settings
        } = entry.report;
        const { endBlock, where, hasWatch, ...terms } = settings;
        const state = this.#stateOf(entry, patienceMs);
        const faults = { reorgedBlock, overlap, adapterFaults };
        const own = { nodeId, block, ...state, endBlock, where, hasWatch, ...faults };
        routes.set(key, { ...terms, trustees: [...(routes.get(key)?.trustees ?? []), own] });
      }
    }
    return [...routes.values()].sort((a, b) => b.trustees.length - a.trustees.length);
  }

  #stateOf(
    entry: Entry,
    patienceMs: number,
  ): Pick<ObservedRoute["trustees"][number], "state" | "since"> {
    const nowMs = this.#clock.monotonicMs();
    const dated = (atMs: number): string =>
      isoTime(Math.round(this.#clock.nowMs() - (nowMs - atMs)));
    if (this.#isSilent(entry)) return { state: "silent", since: dated(entry.heardMs) };
    if (entry.behind === null || entry.heardMs - entry.behind.sinceMs < patienceMs)
      return { state: "current", since: null };
    return { state: "lagging", since: dated(entry.behind.sinceMs) };
  }

  /**
   * The block that an observer must reach to be current. With three or more reports it is the
   * second highest, so one false report can't make the others appear to lag.
   */
  #blockToReach(key: string): number {
    const entries = [...this.#entries.values()].flatMap((routes) => routes.get(key) ?? []);
    const blocks = entries.filter((one) => !this.#isSilent(one)).map(({ report }) => report.block);
    blocks.sort((a, b) => b - a);
    const [highest, second] = blocks;
    return (blocks.length > 2 ? second : highest) ?? -1;
  }

  #routesHeardWithin(ageMs: number): ReadonlySet<string> {
    const fromMs = this.#clock.monotonicMs() - ageMs;
    const all = [...this.#entries.values()].flatMap((entries) => [...entries]);
    return new Set(all.filter(([, { heardMs }]) => heardMs >= fromMs).map(([key]) => key));
  }

  #isSilent({ heardMs }: Entry): boolean {
    return this.#clock.monotonicMs() - heardMs > SILENT_MS;
  }
}
