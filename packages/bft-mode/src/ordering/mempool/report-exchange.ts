import { fieldsOfPart, framePartsOf, type PeerId, toBase64, type Verify } from "@quorate/core";
import type { Clock, VoteSigner } from "@quorate/core/ports";
import type { Options } from "@quorate/core/runtime";
import { leaderOf } from "../../consensus/transition.ts";
import { COST_MS } from "../peers/costs.ts";
import type { LocalLog } from "../peers/local-log.ts";
import { type NoteOf, type Tell, WAITING_VOTES_MAX } from "../peers/notes.ts";
import { CLOCKS, DECIDING_CLOCKS } from "../replicated/clocks.ts";
import {
  areGenuine,
  confirmationBytes,
  signsReports,
  timerReportBytes,
} from "../replicated/signed-reports.ts";
import type { Mempool } from "./mempool.ts";

export interface ReportExchangeDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly signer: VoteSigner;
  readonly verify: Verify;
  readonly tell: Tell;
  readonly store: Pick<LocalLog, "tally">;
  readonly mempool: Mempool;
  readonly isConnected: (peer: PeerId) => boolean;
  /** The state is incomplete while a snapshot is installed, and does not show the running timers. */
  readonly snapshots: { readonly isInstalling: boolean };
}

/**
 * How many of the next leaders get a report. The first may have proposed already, and the second
 * also leads if the first fails. Sending to all would double the packets of a block.
 */
const LEADERS = 2;

/** What a leader has been sent: the reports' signatures, and the log's height at that time. */
interface Sent {
  readonly timers: string | undefined;
  readonly confirmation: string | undefined;
  readonly height: number;
}

/**
 * Signs this node's reports under rules version 3, and sends them to the next leaders until a block
 * has them. It also receives the reports for this node's own blocks.
 */
export class ReportExchange {
  readonly #deps: ReportExchangeDependencies;
  readonly #sent = new Map<PeerId, Sent>();
  /** The log's height when this node last forwarded votes. */
  #forwardedAt = 0;

  constructor(dependencies: ReportExchangeDependencies) {
    this.#deps = dependencies;
  }

  async run(options: Options): Promise<void> {
    const { clock, mempool } = this.#deps;
    while (!options.signal.aborted) {
      // Read the time first, or a timer that ends during the review would never wake this loop.
      const nowMs = clock.monotonicMs();
      this.review();
      const waitMs = Math.ceil(mempool.timers.dueAfter(nowMs) - nowMs);
      const wake = (): void => mempool.toReport.tell();
      const cancel = waitMs < Infinity ? clock.schedule(waitMs, wake) : null;
      await mempool.toReport.next(options);
      cancel?.();
    }
  }

  /** Signs what this node can report now, and sends what the next leaders lack. */
  review(): void {
    if (!this.#isOn) return;
    this.#signTimers();
    this.#signConfirmation();
    this.#send();
  }

  /** @returns the estimated CPU cost, in ms */
  onReports(from: PeerId, { timers, confirmation }: NoteOf<"reports">): number {
    const { store, verify, mempool } = this.#deps;
    if (!this.#isOn) return COST_MS.note;
    const isAwaited = confirmation?.signer === from && store.tally.awaitsAll(confirmation);
    const reports = {
      timers: timers?.signer === from ? [timers] : [],
      confirmations: isAwaited ? [confirmation] : [],
    };
    // This node may lack a block or a charter, so a report that does not verify proves no fault.
    if (areGenuine(reports, store.tally, verify)) mempool.addReports(reports);
    return COST_MS.note + (confirmation?.confirmed.length ?? 0) * COST_MS.confirmedId;
  }

  get #isOn(): boolean {
    const { self, store, snapshots } = this.#deps;
    const { rules, byPeerId } = store.tally.charter;
    return signsReports(rules) && byPeerId.has(self) && !snapshots.isInstalling;
  }

  #signTimers(): void {
    const { self, store, clock, mempool } = this.#deps;
    const ended = mempool.timers.endedAt(clock.monotonicMs());
    // A restart begins this node's timers again. If f + 1 trustees have reported a timer, it has
    // ended for an honest one, so frequent restarts cannot keep this node's report from the quorum.
    for (const one of DECIDING_CLOCKS)
      mempool.timerReports.clear(one, Math.max(ended[one], store.tally.witnessedMark(one)));
    const marks = mempool.timerReports.signableMarks();
    if (DECIDING_CLOCKS.some((one) => marks[one] < ended[one])) this.#forwardVotes();
    const signed = mempool.pool.own.timers?.marks;
    if (CLOCKS.every((one) => marks[one] === signed?.[one])) return;
    if (!mempool.pool.needsMarks({ signer: self, marks })) return;
    const signature = this.#sign(timerReportBytes(marks, store.tally));
    mempool.addReports({ timers: [{ signer: self, marks, signature }] });
  }

  /**
   * Sends the next leaders the votes that may hold back this node's report. Otherwise a faulty trustee
   * could give a vote to this node alone, and so delay all timers until this node's turn.
   */
  #forwardVotes(): void {
    const { self, store, mempool, verify, tell } = this.#deps;
    const { height } = store.tally.head;
    const votes = height === this.#forwardedAt ? [] : mempool.overlookedVotes(WAITING_VOTES_MAX);
    if (votes.length === 0) return;
    this.#forwardedAt = height;
    const parts = framePartsOf(votes, verify).map(fieldsOfPart);
    const note = { kind: "waiting", marks: { settle: 0, deadline: 0 }, parts };
    for (const leader of this.#nextLeaders()) if (leader !== self) tell(leader, note);
  }

  #signConfirmation(): void {
    const { self, store, mempool } = this.#deps;
    const { confirmed, deliveries = [] } = mempool.nextConfirmations();
    const signed = mempool.pool.own.confirmation?.confirmed ?? [];
    const isSigned = confirmed.every((txId, i) => txId === signed[i]);
    const bytes = isSigned ? null : confirmationBytes({ confirmed, deliveries }, store.tally);
    if (bytes === null) return;
    const confirmation = { signer: self, confirmed, deliveries, signature: this.#sign(bytes) };
    mempool.addReports({ confirmations: [confirmation] });
  }

  #sign(bytes: Uint8Array): string {
    return toBase64(this.#deps.signer.sign(bytes));
  }

  #send(): void {
    const { self, store, mempool, tell } = this.#deps;
    const { timers, confirmation } = mempool.pool.own;
    if (timers === null && confirmation === null) return;
    const { height } = store.tally.head;
    // A message may have been lost, so a leader gets the reports again at its next turn.
    for (const [leader, sent] of this.#sent)
      if (height >= sent.height + LEADERS) this.#sent.delete(leader);
    for (const leader of this.#nextLeaders()) {
      const sent = this.#sent.get(leader);
      const news = {
        timers: timers?.signature === sent?.timers ? null : timers,
        confirmation: confirmation?.signature === sent?.confirmation ? null : confirmation,
      };
      if (leader === self || (news.timers === null && news.confirmation === null)) continue;
      const signatures = { timers: timers?.signature, confirmation: confirmation?.signature };
      this.#sent.set(leader, { ...signatures, height });
      tell(leader, { kind: "reports", ...news });
    }
  }

  #nextLeaders(): PeerId[] {
    const { self, store, isConnected } = this.#deps;
    const { committee, head } = store.tally;
    return committee
      .keys()
      .map((turn) => leaderOf(committee, head.height + 1, turn + 1) ?? self)
      .filter((leader) => leader === self || isConnected(leader))
      .take(LEADERS)
      .toArray();
  }
}
