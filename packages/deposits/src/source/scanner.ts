import type { SourceLog } from "@quorate/chain-evm/source";
import { backoffMs } from "@quorate/core";
import type { Clock, Hex, Logger } from "@quorate/ports";
import { Doubt } from "../errors.ts";
import type { Health } from "../health.ts";
import { SCAN_LIMITS } from "../limits.ts";
import { type AgreedSource, describeDoubt } from "./agreed-source.ts";
import { Auditor } from "./auditor.ts";
import { type Lead, queueOf, witnessesOf } from "./lead.ts";
import { logsOf, type Ruling, type Verdict } from "./receipts.ts";
import type { RouteScope } from "./route-scope.ts";
import { type Cursor, type OpenLead, type ScanState, URGENT } from "./scan-state.ts";

export interface ScannerOptions {
  /** A receipt that names an earlier block is not followed there. */
  readonly startBlock: number;
  /** The least time between a block's two readings, in ms. With 0 there is no second one. */
  readonly recheckMs: number;
  /** The name of the setting that paces the polls, if it is not `source.pollMs`. */
  readonly pollSetting?: string;
  /**
   * Closes a lead that a quorum's block lacks, although another endpoint has its receipt. A watch sets
   * this, because thieves may own that endpoint. Other readers leave such a lead in doubt.
   */
  readonly closesDeniedLeads?: boolean;
}

/** What the receipts of a quorum say of a transaction at a final block. */
export interface VerifiedTransaction {
  readonly block: number;
  readonly transactionHash: Hex;
  /** All its logs of the event, by ordinal. Empty if the lead was false. */
  readonly logs: readonly SourceLog[];
  /** The first reading of its block had missed it. */
  readonly isRecovered: boolean;
}

/** Where a scanner delivers. */
export interface TransactionSink {
  /** Whether it has this transaction's logs, so that no receipt need be read. */
  has(transactionHash: Hex): boolean;
  /** Stores a transaction before it returns. The same one may come again. */
  accept(transaction: VerifiedTransaction): void;
}

export interface ScannerDependencies {
  readonly source: AgreedSource;
  readonly state: ScanState;
  /** The cursor stops at its end. A reader that judges claims has none: it must see later logs. */
  readonly scope?: RouteScope;
  readonly sink: TransactionSink;
  readonly health: Health;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What is left of the due leads. `refused`: a whole page is in doubt, as under a rate limit, so pause. */
export type Backlog = "done" | "more" | "refused";

const PROGRESS_MS = 10_000;

/**
 * Delivers each transaction with the event, as the receipts of a quorum have it. Three searches find
 * leads, and only `verify` believes anything. A lead in doubt is stored, and holds up nothing else.
 *
 *     scan      eth_getLogs of the new final blocks     ─┐
 *     recheck   the same later, for an index that lags  ─┼─► leads ─► verify ─► sink
 *     audit     each block's bloom and receipts         ─┘     ▲─ doubt ─┘
 */
export class Scanner {
  readonly #options: ScannerOptions;
  readonly #deps: ScannerDependencies;
  readonly #auditor: Auditor;
  /** For each queue of a minority of the endpoints, the false leads in the present backlog. */
  readonly #falseLeads = new Map<string, number>();
  #lowestFinal = Infinity;
  #caughtUpMs: number;
  #answeredMs: number;
  #progressLoggedMs: number;
  /** Where the cursor stood at some moment. `recheckMs` later, the second reading goes that far. */
  #mark: { readonly block: number; readonly atMs: number };

  constructor(options: ScannerOptions, dependencies: ScannerDependencies) {
    const { state, clock } = dependencies;
    this.#options = options;
    this.#deps = dependencies;
    this.#auditor = new Auditor({
      ...dependencies,
      pollSetting: options.pollSetting ?? "source.pollMs",
      onLeads: (leads) => state.addLeads(this.#open(leads, { isRecovered: true })),
    });
    const nowMs = clock.monotonicMs();
    this.#caughtUpMs = nowMs;
    this.#answeredMs = nowMs;
    this.#progressLoggedMs = nowMs;
    this.#mark = { block: state.cursor().block, atMs: nowMs };
  }

  get lagSeconds(): number {
    return (this.#deps.clock.monotonicMs() - this.#caughtUpMs) / 1_000;
  }

  /** The time since a quorum last named its final block, or since the start. */
  get silentMs(): number {
    return this.#deps.clock.monotonicMs() - this.#answeredMs;
  }

  /** Whether the cursor has reached the final block that it saw at its start, or a lower one seen since. */
  get hasReachedFirstHead(): boolean {
    return this.#deps.state.cursor().block >= this.#lowestFinal;
  }

  /** Finds the leads of one range of new blocks. @returns whether more blocks wait @throws Doubt */
  async scan(signal: AbortSignal): Promise<boolean> {
    const { source, state, scope, clock } = this.#deps;
    const cursor = state.cursor();
    if (cursor.isReorged) throw reorgDoubt(cursor);
    const final = Math.min(await source.finalBlock(signal), scope?.endBlock ?? Infinity);
    this.#answeredMs = clock.monotonicMs();
    this.#lowestFinal = Math.min(this.#lowestFinal, final);
    // One call of the audit for each endpoint's poll, so that it never doubles the calls.
    this.#auditor.grant(source.panel.endpoints.length);
    if (final > cursor.block) {
      if (state.dueLeads(URGENT, 1).length > 0) return true;
      const range = { from: cursor.block + 1, last: final };
      const { block, hash, timeMs, parentHash, leads } = await source.survey(
        range,
        "prompt",
        signal,
      );
      if (cursor.hash !== null && parentHash !== cursor.hash) {
        state.setCursor({ ...cursor, isReorged: true });
        throw reorgDoubt(cursor);
      }
      state.advance({ ...cursor, block, hash, timeMs }, this.#open(leads, { isRecovered: false }));
      scope?.notePassedEnd();
      if (block < final) {
        this.#logProgress(block, final);
        return true;
      }
    }
    // A cursor beyond the final block counts as lag: the endpoints are behind, or the start block is wrong.
    if (final >= cursor.block) this.#caughtUpMs = clock.monotonicMs();
    return false;
  }

  /** Reads one range for the second time, if one is due. Call it after `scan`. @returns whether more are due */
  async recheck(signal: AbortSignal): Promise<boolean> {
    const { state, clock } = this.#deps;
    const { recheckMs } = this.#options;
    if (recheckMs === 0 || clock.monotonicMs() < this.#mark.atMs + recheckMs) return false;
    const cursor = state.cursor();
    if (cursor.rechecked >= this.#mark.block) {
      this.#mark = { block: cursor.block, atMs: clock.monotonicMs() };
      return false;
    }
    const rechecked = await this.relist(cursor.rechecked + 1, this.#mark.block, signal);
    state.setCursor({ ...cursor, rechecked });
    return true;
  }

  /**
   * Lists one range of blocks that the cursor has passed. Call it after `scan`.
   * @returns the last block that it has listed @throws Doubt
   */
  async relist(from: number, last: number, signal: AbortSignal): Promise<number> {
    const { source, state } = this.#deps;
    const { block, leads } = await source.survey({ from, last }, "all", signal);
    state.advance(state.cursor(), this.#open(leads, { isRecovered: true }));
    return block;
  }

  /**
   * Audits as many blocks as the polls of `scan` have paid for. It may run beside the other methods.
   * @param recentFrom the blocks from this one on are audited first, however many calls that takes
   */
  async audit(signal: AbortSignal, recentFrom?: number): Promise<void> {
    if (this.#deps.state.cursor().isReorged) return;
    if (recentFrom !== undefined) await this.#auditor.catchUp(recentFrom, signal);
    await this.#auditor.run(signal);
  }

  /** Reads the receipts of some due leads. Call it after `scan`. */
  async verify(signal: AbortSignal): Promise<Backlog> {
    const { state, health, clock } = this.#deps;
    state.clampLeadTimes(clock.nowMs());
    let backlog: Backlog = state.cursor().isReorged ? "done" : "more";
    for (let pages = 0; backlog === "more" && pages < SCAN_LIMITS.leadPagesMax; pages++)
      backlog = await this.#verifyPage(signal);
    if (backlog === "done") this.#falseLeads.clear();
    const { count, first } = state.doubts();
    health.report(
      "receipts",
      first ? `${count} transactions wait: ${describeDoubt(first, first.problem ?? "")}` : null,
    );
    return backlog;
  }

  async #verifyPage(signal: AbortSignal): Promise<Backlog> {
    const { source, state, clock } = this.#deps;
    const due = state.dueLeads(clock.monotonicMs(), SCAN_LIMITS.leadsAtOnce);
    const audience = due.some(({ failures }) => failures > 0) ? "all" : "prompt";
    const rulings = await source.verify(due, audience, signal);
    for (const ruling of rulings)
      this.#carryOut(
        ruling,
        due.find((one) => one === ruling.lead),
      );
    this.#dropFloods(rulings);
    if (due.length < SCAN_LIMITS.leadsAtOnce) return "done";
    return rulings.some(({ verdict }) => verdict.kind !== "doubt") ? "more" : "refused";
  }

  /** @param open undefined for a transaction that the receipts of its block have revealed */
  #carryOut({ lead, verdict }: Ruling, open: OpenLead | undefined): void {
    const { state, sink, clock } = this.#deps;
    const isRecovered = open?.isRecovered ?? false;
    const { block, transactionHash } = lead;
    if (this.#isDenied(verdict)) {
      this.#blameFinders(
        lead,
        `it names ${transactionHash}, which a quorum's block ${block} lacks`,
      );
      return state.closeLead(lead);
    }
    if (verdict.kind === "doubt") {
      const { min, max } = SCAN_LIMITS.doubtRetryMs;
      if (open === undefined) state.addLeads(this.#open([lead], { isRecovered }));
      else
        state.postponeLead(
          lead,
          verdict.problem,
          clock.monotonicMs() + backoffMs(open.failures, min, max),
        );
      return;
    }
    const movedTo = verdict.kind === "absent" ? verdict.movedTo : null;
    if (movedTo === null)
      sink.accept({ block, transactionHash, logs: logsOf(verdict), isRecovered });
    else if (movedTo >= this.#options.startBlock)
      state.addLeads(this.#open([{ ...lead, block: movedTo, listings: {} }], { isRecovered }));
    state.closeLead(lead);
  }

  #isDenied(verdict: Verdict): boolean {
    const { closesDeniedLeads = false } = this.#options;
    return closesDeniedLeads && verdict.kind === "doubt" && verdict.isDenied === true;
  }

  /**
   * An endpoint can invent leads faster than they can be disproved, so its queue is dropped after many
   * false ones. A lead that another endpoint has found too is in another queue.
   */
  #dropFloods(rulings: readonly Ruling[]): void {
    const { source, state } = this.#deps;
    for (const { lead, verdict } of rulings) {
      const finders = lead.finders?.length ?? 0;
      const isOfMinority = finders > 0 && finders < source.panel.quorum;
      const isFalse = isDisproved({ lead, verdict }) || this.#isDenied(verdict);
      if (!isOfMinority || !isFalse) continue;
      const queue = queueOf(lead);
      const count = (this.#falseLeads.get(queue) ?? 0) + 1;
      this.#falseLeads.set(queue, count);
      const dropped = count < SCAN_LIMITS.falseLeadsMax ? 0 : state.dropQueue(queue);
      if (dropped > 0)
        this.#blameFinders(
          lead,
          `it has named ${count} events that the chain lacks, so ${dropped} more are ignored. Replace it`,
        );
    }
  }

  #blameFinders({ finders = [] }: Lead, problem: string): void {
    const { panel } = this.#deps.source;
    for (const endpoint of panel.endpoints)
      if (finders.includes(panel.nameOf(endpoint))) panel.blame(endpoint, "contradicted", problem);
  }

  /** Leads that a quorum has listed are urgent. So one endpoint's inventions delay no true log. */
  #open(leads: readonly Lead[], origin: { readonly isRecovered: boolean }): readonly OpenLead[] {
    const { source, sink, scope, clock } = this.#deps;
    const last = scope?.endBlock ?? Number.MAX_SAFE_INTEGER;
    return leads
      .filter(({ block }) => block <= last)
      .filter(({ transactionHash }) => !sink.has(transactionHash))
      .map((lead) => ({
        ...lead,
        ...origin,
        seenMs: Math.floor(clock.nowMs()),
        dueMs: witnessesOf(lead) >= source.panel.quorum ? URGENT : clock.monotonicMs(),
        failures: 0,
        problem: null,
      }));
  }

  #logProgress(block: number, final: number): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#progressLoggedMs < PROGRESS_MS) return;
    this.#progressLoggedMs = nowMs;
    this.#deps.logger.info("catching up", { block, final });
  }
}

/** Each transaction of a block that can't be listed is a lead, so only a listed one is expected to have logs. */
function isDisproved({ lead, verdict }: Ruling): boolean {
  if (verdict.kind === "included") return verdict.logs.length === 0 && witnessesOf(lead) > 0;
  return verdict.kind === "absent";
}

function reorgDoubt({ block }: Cursor): Doubt {
  return new Doubt(
    `the source has replaced block ${block}, which counted as final, so voting has stopped. ` +
      "Reading the new blocks may pay a deposit twice. Raise source.finality, agree with the other trustees " +
      "on a source.startBlock after the reorg, and restart once with that block as --from-block",
  );
}
