import type { Roll } from "./law.ts";
import type { TallyLaw } from "./tally-law.ts";

/**
 * I4: who signed two values for one transaction, and was heard to by one honest process that took both, or that took
 * one while the tally has the other, ends with a PROOF ban.
 */
export class ConflictLaw {
  readonly #roll: Roll;
  readonly #tally: TallyLaw;
  /** What each process has taken: values by peer and transaction. */
  readonly #heard = new Map<string, Map<string, Set<bigint>>>();
  /** The peers that must end with a PROOF ban, and why. */
  readonly #owed = new Map<string, string>();

  constructor(roll: Roll, tally: TallyLaw) {
    this.#roll = roll;
    this.#tally = tally;
  }

  /** A frame that an honest process accepted. */
  accepted(processName: string, data: Uint8Array): void {
    const frame = this.#roll.frame(data);
    if (frame.kind !== "genuine") return;
    const heard = this.#heard.get(processName) ?? new Map<string, Set<bigint>>();
    this.#heard.set(processName, heard);
    for (const { txId, nodeId, value } of frame.votes) {
      const key = `${frame.named.peerId} ${txId}`;
      const values = (heard.get(key) ?? new Set<bigint>()).add(value);
      heard.set(key, values.add(this.#tally.transactions.get(txId)?.votes.get(nodeId) ?? value));
      if (values.size > 1) this.#owed.set(frame.named.peerId, twice(txId, processName));
    }
  }

  /**
   * A frame that an honest process rejected. If it is a trustee's, reads well and is signed by nobody it names, its author
   * owes a ban for that: whoever hears it has it on disk before anything else.
   */
  rejected(processName: string, author: string, data: Uint8Array): void {
    const frame = this.#roll.frame(data);
    if (frame.kind === "forged" && this.#roll.member(author) !== undefined)
      this.#owed.set(author, `published a bad signature, rejected by ${processName}`);
  }

  /** What a dead process alone had heard of dies with it, unless it had heard both: then it is on its disk. */
  ended(processName: string): void {
    this.#heard.delete(processName);
  }

  /** Recorded meanwhile: a live process that had heard another value knows both now. */
  recorded(txId: string, nodeId: string, value: bigint): void {
    const peerId = this.#roll.member(nodeId)?.peerId;
    if (peerId === undefined) return;
    for (const [processName, heard] of this.#heard)
      for (const other of heard.get(`${peerId} ${txId}`) ?? [])
        if (other !== value) this.#owed.set(peerId, twice(txId, processName));
  }

  get open(): readonly string[] {
    return [...this.#owed]
      .filter(([peerId]) => this.#tally.bans.get(peerId)?.grade !== "PROOF")
      .map(([peerId, why]) => `${this.#roll.nameOf(peerId)} ${why}, and is not banned for it`);
  }
}

const twice = (txId: string, by: string): string => `signed two values for ${txId}, heard by ${by}`;
