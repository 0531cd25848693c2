import type { Bytes32, PeerId, TxId } from "@quorate/core";
import { PAYLOAD_CHARS_MAX } from "../../consensus/messages.ts";
import type { LocalLog } from "../peers/local-log.ts";
import { CLOCKS, type Clock, laterMarks, type Marks, NO_MARKS } from "../replicated/clocks.ts";
import type { Confirmation, SignedReports, TimerReport } from "../replicated/signed-reports.ts";

/**
 * A block's confirmations may take this many characters, so that votes always have room. The first
 * confirmation is included in any case.
 */
const CONFIRMATIONS_CHARS_MAX = PAYLOAD_CHARS_MAX / 2;
/** Upper bounds of the characters that the parts of a confirmation take in a block. */
const CHARS = { confirmation: 210, delivery: 130, position: 6, quotes: 3 } as const;

/**
 * The signed reports that this node will put into its next block: the newest of each kind from each
 * trustee, including its own.
 */
export class ReportPool {
  readonly #self: PeerId;
  readonly #log: Pick<LocalLog, "state" | "tally">;
  readonly #timers = new Map<PeerId, TimerReport>();
  readonly #confirmations = new Map<PeerId, Confirmation>();
  /** The charter under which the reports are signed. */
  #charter: Bytes32;

  constructor(self: PeerId, log: Pick<LocalLog, "state" | "tally">) {
    this.#self = self;
    this.#log = log;
    this.#charter = log.tally.charter.fingerprint;
  }

  /** This node's reports that no block has yet. */
  get own(): { readonly timers: TimerReport | null; readonly confirmation: Confirmation | null } {
    return {
      timers: this.#timers.get(this.#self) ?? null,
      confirmation: this.#confirmations.get(this.#self) ?? null,
    };
  }

  /** Keeps the reports that the log still needs. The caller has verified them. */
  add({ timers = [], confirmations = [] }: Partial<SignedReports>): void {
    const { tally } = this.#log;
    for (const one of timers) if (this.needsMarks(one)) this.#timers.set(one.signer, one);
    for (const one of confirmations)
      if (tally.awaitsAll(one)) this.#confirmations.set(one.signer, one);
  }

  /** Drops the reports that the log needs no more. Call it whenever the state has changed. */
  review(): void {
    const { fingerprint } = this.#log.tally.charter;
    const isValid = fingerprint === this.#charter;
    this.#charter = fingerprint;
    for (const [signer, one] of this.#timers)
      if (!isValid || !this.needsMarks(one)) this.#timers.delete(signer);
    for (const [signer, one] of this.#confirmations)
      if (!isValid || !this.#log.tally.awaitsAll(one)) this.#confirmations.delete(signer);
  }

  /** Whether the marks cover a running timer that the signer has not reported to the log yet. */
  needsMarks({ signer, marks }: Pick<TimerReport, "signer" | "marks">): boolean {
    const { tally, state } = this.#log;
    if (CLOCKS.some((clock) => marks[clock] > tally.head.height)) return false;
    const said = tally.marksOf(signer);
    return CLOCKS.some((clock) => state.running(clock, said[clock], marks[clock], 1).length > 0);
  }

  /** Whether a block with these reports would end a timer of this kind. */
  endsTimer(clock: Clock): boolean {
    const { tally, state } = this.#log;
    const marksOf = (signer: PeerId): Marks =>
      laterMarks(tally.marksOf(signer), this.#timers.get(signer)?.marks ?? NO_MARKS);
    return state.running(clock, 0, tally.agreedMark(clock, marksOf), 1).length > 0;
  }

  /** Whether enough trustees have sent confirmations to confirm a result. */
  get mayConfirm(): boolean {
    return this.#confirmations.size >= this.#log.tally.witnesses;
  }

  /** The reports for this node's next block. */
  forBlock(): SignedReports {
    return { timers: [...this.#timers.values()], confirmations: this.#chooseConfirmations() };
  }

  /**
   * Chooses no more confirmations than their results need. This node's own comes first, so that
   * faulty trustees cannot crowd out the honest ones.
   */
  #chooseConfirmations(): Confirmation[] {
    const { tally } = this.#log;
    const isOwn = ({ signer }: Confirmation): number => Number(signer === this.#self);
    const all = [...this.#confirmations.values()].sort((a, b) => isOwn(b) - isOwn(a));
    const chosen: Confirmation[] = [];
    /** For each id of the chosen confirmations, how many more it needs. */
    const missing = new Map<TxId, number>();
    let chars = 0;
    for (const one of all) {
      const isNeeded = (txId: TxId): boolean => (missing.get(txId) ?? 1) > 0;
      if (!one.confirmed.some(isNeeded)) continue;
      const withIt = chars + charsOf(one, missing);
      if (chosen.length > 0 && withIt > CONFIRMATIONS_CHARS_MAX) continue;
      chars = withIt;
      chosen.push(one);
      for (const txId of one.confirmed)
        missing.set(txId, (missing.get(txId) ?? tally.confirmationsNeeded(txId)) - 1);
    }
    return chosen;
  }
}

/** @param listed the ids that the block lists already */
function charsOf(
  { confirmed, deliveries }: Confirmation,
  listed: ReadonlyMap<TxId, unknown>,
): number {
  let chars = CHARS.confirmation + deliveries.length * CHARS.delivery;
  for (const txId of confirmed)
    chars += CHARS.position + (listed.has(txId) ? 0 : txId.length + CHARS.quotes);
  return chars;
}
