import type {
  BridgeExchange,
  BridgeReport,
  DepositPage,
  DepositQuery,
  TrackedBridge,
  TrackedDeposit,
} from "@quorate/api/internal";
import { isoTime } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { overdueOf } from "./overdue-deposits.ts";
import { FORGET_MS, SILENT_MS } from "./route-board.ts";

/** Limits and timeouts for tracking bridges. Times are in ms. */
const LIMITS = {
  /**
   * Maximum bridges, matching the limit on a trustee's routes. A new bridge evicts the least
   * recently reported one.
   */
  bridges: 32,
  /**
   * How long the response to a report is held open for searches (long polling). An observer's
   * client times out after 15 s.
   */
  holdMs: 10_000,
  /** How long a search waits for an observer. */
  answerMs: 3_000,
  /**
   * Maximum searches that may wait for one observer. `atOnce` is the maximum sent to it in one
   * response.
   */
  waiting: 64,
  atOnce: 8,
  /**
   * A relay checks each deposit at least this often, so a deposit that stays payable for longer
   * is late.
   */
  lateMs: 300_000,
} as const;

type Query = DepositQuery & { readonly id: number };

interface Entry {
  report: BridgeReport;
  heardMs: number;
  /** The searches that have not been sent to the observer yet. */
  readonly unsent: Query[];
  /** The resolver of each unanswered search, by the search's id. */
  readonly waiting: Map<number, (deposits: readonly TrackedDeposit[] | null) => void>;
  /** Sends the response to the report that is being held open. */
  release: (() => void) | null;
}

/**
 * The deposits of this trustee's own observers. The node keeps only their counts. A search goes to
 * each observer in the answer to its report, and the result comes with the next report.
 */
export class BridgeBoard {
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  #lastQueryId = 0;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Stores an observer's report and search results.
   * @returns the next searches, as soon as there is one or `holdMs` has passed
   */
  async exchange({ bridge, answers }: BridgeExchange): Promise<readonly Query[]> {
    const entry = this.#note(bridge);
    for (const { id, deposits } of answers) entry.waiting.get(id)?.(deposits);
    entry.release?.();
    if (entry.unsent.length === 0 && !this.#isClosed) {
      const released = Promise.withResolvers<void>();
      const cancel = this.#clock.schedule(LIMITS.holdMs, released.resolve);
      entry.release = released.resolve;
      await released.promise;
      cancel();
    }
    return entry.unsent.splice(0, LIMITS.atOnce);
  }

  async search(query: DepositQuery): Promise<DepositPage> {
    const results = await Promise.all(
      this.#current().map(async (entry) => ({
        id: entry.report.id,
        deposits: await this.#ask(entry, query),
      })),
    );
    const all = results.flatMap(({ deposits }) => deposits ?? []).sort(newestFirst);
    const last = all.length > query.limit ? all[query.limit - 1] : undefined;
    return {
      deposits: all.slice(0, query.limit),
      next: last === undefined ? null : `${Date.parse(last.seenAt)}:${last.key}`,
      unanswered: results.filter(({ deposits }) => deposits === null).map(({ id }) => id),
    };
  }

  /** The tracked bridges, sorted by name. */
  view(): readonly TrackedBridge[] {
    const nowMs = this.#clock.nowMs();
    const bridges = this.#current().map((entry): TrackedBridge => {
      const { report } = entry;
      const ageMs = this.#ageMs(entry);
      const silentSince = ageMs > SILENT_MS ? isoTime(Math.round(nowMs - ageMs)) : null;
      // Counts from a silent or failing observer may be outdated, because a relay may have paid the
      // deposits since.
      const isCurrent = silentSince === null && report.failingSince === null;
      const hasLasted = (since: string | null): boolean =>
        isCurrent && since !== null && nowMs - Date.parse(since) >= LIMITS.lateMs;
      const isReverting = hasLasted(report.reverting?.since ?? null);
      const isLate = hasLasted(report.payableSince);
      const isOverdue = isCurrent && overdueOf(report, nowMs) !== null;
      return { ...report, silentSince, isLate, isReverting, isOverdue };
    });
    return bridges.sort((a, b) => (a.name ?? a.id).localeCompare(b.name ?? b.id));
  }

  /** Responds to all reports that are held open, so that the server can stop. */
  close(): void {
    this.#isClosed = true;
    for (const entry of this.#entries.values()) entry.release?.();
  }

  #note(report: BridgeReport): Entry {
    const entries = this.#entries;
    const heardMs = this.#clock.monotonicMs();
    const fresh: Entry = { report, heardMs, unsent: [], waiting: new Map(), release: null };
    const entry = Object.assign(entries.get(report.id) ?? fresh, { report, heardMs });
    entries.delete(report.id);
    entries.set(report.id, entry);
    for (const id of [...entries.keys()].slice(0, -LIMITS.bridges)) entries.delete(id);
    return entry;
  }

  /**
   * The bridges to show. A silent bridge is left out if one with the same name has reported since,
   * because it has merely changed its settings.
   */
  #current(): readonly Entry[] {
    const all = [...this.#entries.values()].filter((entry) => this.#ageMs(entry) <= FORGET_MS);
    const isReplaced = (entry: Entry): boolean =>
      this.#ageMs(entry) > SILENT_MS &&
      all.some((other) => other.report.name === entry.report.name && other.heardMs > entry.heardMs);
    return all.filter((entry) => !isReplaced(entry));
  }

  /**
   * Sends a deposit search to one observer. Null if the observer is silent, has too many searches
   * waiting, or does not answer in time.
   */
  async #ask(entry: Entry, query: DepositQuery): Promise<readonly TrackedDeposit[] | null> {
    if (this.#ageMs(entry) > SILENT_MS || entry.waiting.size >= LIMITS.waiting) return null;
    const sent = { ...query, id: ++this.#lastQueryId };
    const answer = Promise.withResolvers<readonly TrackedDeposit[] | null>();
    const cancel = this.#clock.schedule(LIMITS.answerMs, () => answer.resolve(null));
    entry.waiting.set(sent.id, answer.resolve);
    entry.unsent.push(sent);
    entry.release?.();
    const deposits = await answer.promise;
    cancel();
    entry.waiting.delete(sent.id);
    if (entry.unsent.includes(sent)) entry.unsent.splice(entry.unsent.indexOf(sent), 1);
    return deposits;
  }

  #ageMs({ heardMs }: Entry): number {
    return this.#clock.monotonicMs() - heardMs;
  }
}

const newestFirst = (a: TrackedDeposit, b: TrackedDeposit): number =>
  Date.parse(b.seenAt) - Date.parse(a.seenAt) || (a.key < b.key ? 1 : -1);
