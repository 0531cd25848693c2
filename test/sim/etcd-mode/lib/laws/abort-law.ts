import type { Accuse, Roll } from "./law.ts";
import type { TallyLaw } from "./tally-law.ts";

/**
 * The submitter stores an abort before the id's deadline only if no further vote could give the id a
 * result. Bans are no excuse, because a ban can end.
 */
export class AbortLaw {
  readonly #roll: Roll;
  readonly #tally: TallyLaw;
  readonly #accuse: Accuse;
  /** When each id's deadline started, or its first vote came if it is lone. */
  readonly #sinceMs = new Map<string, number>();
  readonly #timed = new Set<string>();

  constructor(roll: Roll, tally: TallyLaw, accuse: Accuse) {
    this.#roll = roll;
    this.#tally = tally;
    this.#accuse = accuse;
  }

  /** Call after the tally's law has seen the vote. */
  voted(txId: string, nowMs: number): void {
    const isOpen = this.#tally.fold(txId).status !== "ABORTED_BYZANTINE";
    const startsDeadline = !this.#timed.has(txId) && !this.#tally.isLoneWithAllVotes(txId);
    if (!this.#sinceMs.has(txId) || (startsDeadline && isOpen)) this.#sinceMs.set(txId, nowMs);
    if (startsDeadline) this.#timed.add(txId);
  }

  stored(txId: string, nowMs: number, deadlineMs: number): void {
    const afterMs = nowMs - (this.#sinceMs.get(txId) ?? nowMs);
    // A process's clock may run fast.
    if (afterMs >= deadlineMs / 2 || !this.#awaitsVotes(txId)) return;
    this.#accuse("early", `the abort of ${txId} is stored after ${Math.round(afterMs)} ms`);
  }

  /** Whether no value has t votes yet, but one could get them. */
  #awaitsVotes(txId: string): boolean {
    const { votes, epoch } = this.#tally.fold(txId);
    const threshold = this.#roll.thresholdOf(epoch);
    const values = [...votes.values()];
    if (values.some((value) => values.filter((one) => one === value).length >= threshold))
      return false;
    const eligible = [...(this.#roll.epochs.get(epoch)?.nodeIds ?? [])].filter(
      (name) =>
        !this.#tally.violations.has(`${txId}/${this.#roll.member(name)?.peerId}/DOUBLE_VOTING`),
    );
    return values.some(
      (value) =>
        eligible.filter((name) => (votes.get(name) ?? value) === value).length >= threshold,
    );
  }
}
