import type { Slot } from "@quorate/core/ports";
import type { Accuse } from "./law.ts";
import type { TallyLaw } from "./tally-law.ts";

/** Calls that only a leader may make, each with its lease first. */
const LEADERS_CALLS: ReadonlySet<string> = new Set([
  "assign",
  "reserve",
  "addAttempt",
  "markIncluded",
  "markReorged",
  "markFinalized",
  "markAlreadyRecorded",
  "quarantine",
  "abort",
  "certify",
  "uncertify",
  "raiseFloor",
  "reopen",
]);

/** Holds what PostgreSQL committed, and what reached the chain, against the laws of exactly once. */
export class SubmissionLaw {
  readonly #accuse: Accuse;
  readonly #tally: TallyLaw;
  #leaderEpoch = 0n;
  /** The ids that each live nonce carries. */
  readonly #open = new Map<bigint, readonly string[]>();
  /** Every transaction that a committed row holds, as text. */
  readonly #stored = new Set<string>();

  constructor(tally: TallyLaw, accuse: Accuse) {
    this.#tally = tally;
    this.#accuse = accuse;
  }

  /** A call to the tables has committed. */
  committed(operation: string, args: readonly unknown[], result: unknown): void {
    const [first, second, third] = args;
    if (operation === "becomeLeader") {
      const { leaderEpoch } = result as { readonly leaderEpoch: bigint };
      if (leaderEpoch <= this.#leaderEpoch)
        this.#accuse("fenced", `epoch ${leaderEpoch} was given twice`);
      this.#leaderEpoch = leaderEpoch;
      return;
    }
    if (operation === "enqueue")
      for (const { txId, value } of first as readonly { txId: string; value: bigint }[])
        if (!this.#isClaimed(txId, value))
          this.#accuse("I11", `${txId} was queued, and etcd does not say to submit ${value}`);
    if (!LEADERS_CALLS.has(operation)) return;
    const { leaderEpoch } = first as { readonly leaderEpoch: bigint };
    const kind = typeof result === "string" ? result : (result as { kind: string }).kind;
    if (leaderEpoch !== this.#leaderEpoch && kind !== "fenced")
      this.#accuse(
        "fenced",
        `${operation} of the leader of epoch ${leaderEpoch} was ${kind} in epoch ${this.#leaderEpoch}`,
      );
    if (kind === "assigned" || kind === "reserved") this.#opened(result as { slot: Slot });
    if (operation === "addAttempt" && kind === "done")
      this.#store((third as { readonly raw: Uint8Array }).raw, second as bigint);
    if (operation === "markFinalized" && kind === "done") this.#open.delete(second as bigint);
  }

  #isClaimed(txId: string, value: bigint): boolean {
    const decision = this.#tally.transactions.get(txId)?.decision;
    return decision?.kind === "SUBMIT" && decision.value === value;
  }

  #opened({ slot }: { slot: Slot }): void {
    const txIds = slot.items.map(({ txId }) => txId);
    for (const [nonce, other] of this.#open)
      for (const txId of txIds)
        if (other.includes(txId))
          this.#accuse("nonce", `${txId} has nonces ${nonce} and ${slot.nonce} at once`);
    if (this.#open.has(slot.nonce)) this.#accuse("nonce", `nonce ${slot.nonce} was taken twice`);
    for (const { raw } of slot.attempts) this.#store(raw, slot.nonce);
    this.#open.set(slot.nonce, txIds);
    for (const txId of txIds)
      if (this.#tally.transactions.get(txId)?.decision?.kind !== "SUBMIT")
        this.#accuse("I3", `${txId} got a nonce without a decision`);
  }

  /** Bytes were committed for a nonce. The simulated chain's transactions are JSON. */
  #store(raw: Uint8Array, nonce: bigint): void {
    this.#stored.add(text(raw));
    const { nonce: signed } = JSON.parse(Buffer.from(raw).toString("utf8")) as { nonce?: unknown };
    if (String(signed) !== nonce.toString())
      this.#accuse("nonce", `nonce ${nonce} holds a transaction of nonce ${String(signed)}`);
  }

  /** Bytes arrived at the chain. */
  sent(raw: Uint8Array): void {
    if (!this.#stored.has(text(raw)))
      this.#accuse("stored", "a transaction was sent that no committed row holds");
  }

  /**
   * The contract's canonical events, all of them.
   * @param refused keys that came a second time, and that only the contract stopped
   */
  onChain(
    recorded: readonly { readonly txId: string | null; readonly value: bigint }[],
    refused: readonly string[],
  ): void {
    const seen = new Set<string>();
    for (const { txId, value } of recorded) {
      if (txId === null) {
        this.#accuse("I2", "the contract holds a key of nobody's");
        continue;
      }
      if (seen.has(txId)) this.#accuse("I1", `${txId} was recorded twice`);
      seen.add(txId);
      if (!this.#isClaimed(txId, value))
        this.#accuse("I3", `${txId} is on the chain with ${value}, and etcd does not say so`);
    }
    for (const txId of refused)
      this.#accuse("I1", `${txId} was sent again, and only the contract refused it`);
  }
}

const text = (raw: Uint8Array): string => Buffer.from(raw).toString("latin1");
