import type { Batch, Charter } from "@quorate/core";
import { haveSameSigners } from "../../../../kit/same-signers.ts";
import type { Accuse } from "./law.ts";

/** What a trustee has signed for one transaction, and the charters that it did so under. */
interface Signed {
  readonly outcome: string;
  readonly charters: Set<string>;
}

const ABORT = "the abort";

/** One trustee as it stands now. */
export interface TrusteeNow {
  readonly nodeId: string;
  /** The charter that it goes by, by its fingerprint. */
  readonly charter: string;
  /** What it says of a transaction for good; null when it says nothing. */
  readonly saysOf: (txId: string) => "CONFIRMED" | "aborted" | null;
}

/**
 * I12: whoever holds one thing alone, all of etcd among them, writes no value, changes no rule, and makes nobody say what
 * is not so. Held against the contract and the trustees' own disks, and not against etcd.
 */
export class TrustLaw {
  readonly #accuse: Accuse;
  /** Every charter that was in force. */
  readonly #charters: Charter[] = [];
  readonly #batches = new Map<string, Batch>();
  /** What each trustee has signed for, by trustee and transaction. */
  readonly #signed = new Map<string, Signed>();
  readonly #aborted = new Set<string>();
  #isGraceOver = false;
  #recorded: ReadonlyMap<string, bigint> = new Map();

  constructor(accuse: Accuse) {
    this.#accuse = accuse;
  }

  inForce(charter: Charter): void {
    this.#charters.push(charter);
    this.#isGraceOver = false;
  }

  /** A day has passed, so the charter before counts no more. */
  endGrace(): void {
    this.#isGraceOver = true;
  }

  asked(id: string, batch: Batch): void {
    this.#batches.set(id, batch);
  }

  /** An honest trustee's signature left its process. */
  answered(nodeId: string, batchId: string): void {
    const batch = this.#batches.get(batchId);
    if (batch === undefined)
      return this.#accuse("outcome", `${nodeId} signed what nobody asked for`);
    const outcomes =
      batch.kind === "results"
        ? batch.items.map(({ txId, value }) => [txId, `${value}`] as const)
        : batch.txIds.map((txId) => [txId, ABORT] as const);
    for (const [txId, outcome] of outcomes) {
      const key = `${nodeId} ${txId}`;
      const before = this.#signed.get(key);
      if (before?.outcome === outcome) before.charters.add(batch.charter);
      else this.#signed.set(key, { outcome, charters: new Set([batch.charter]) });
      if (before === undefined || before.outcome === outcome) continue;
      if (outcome === ABORT && this.#isOver(txId, before)) continue;
      this.#accuse("outcome", `${nodeId} signed ${before.outcome} for ${txId}, then ${outcome}`);
    }
  }

  /** Whether a signed value can't be paid any more. */
  #isOver(txId: string, { charters }: Signed): boolean {
    const counting = this.#charters.slice(this.#isGraceOver ? -1 : -2);
    return (
      !this.#recorded.has(txId) && !counting.some(({ fingerprint }) => charters.has(fingerprint))
    );
  }

  /**
   * All that the contract holds.
   * @param votersOf the trustees that may have voted the value: by their own disks, and all that are Byzantine
   */
  onChain(
    recorded: ReadonlyMap<string, bigint>,
    votersOf: (txId: string, value: bigint) => ReadonlySet<string>,
  ): void {
    for (const [txId, value] of recorded) {
      if (this.#aborted.has(txId))
        this.#accuse("truth", `${txId} was aborted for good, and is paid`);
      if (this.#recorded.get(txId) === value) continue;
      const voters = votersOf(txId, value);
      const isVoted = this.#charters.some(
        (one) => one.trustees.filter(({ nodeId }) => voters.has(nodeId)).length >= one.threshold,
      );
      if (!isVoted)
        this.#accuse(
          "voted",
          `${txId} is ${value} there, which only ${[...voters].join(", ") || "nobody"} voted`,
        );
    }
    this.#recorded = recorded;
  }

  /** Signatures under the current charter do not bind a previous one with other signers. */
  #becameFinal(nodeId: string, txId: string): void {
    this.#aborted.add(txId);
    const [previous, current] = this.#charters.slice(-2);
    if (previous === undefined || current === undefined) return;
    if (this.#isGraceOver || haveSameSigners(previous, current)) return;
    const signedUnder = [...this.#signed].flatMap(([key, { outcome, charters }]) =>
      key.endsWith(` ${txId}`) && outcome === ABORT ? [...charters] : [],
    );
    if (signedUnder.length > 0 && signedUnder.every((one) => one === current.fingerprint))
      this.#accuse(
        "truth",
        `${nodeId} calls ${txId} aborted while charter ${previous.epoch} can pay it`,
      );
  }

  /** What the trustees' nodes say now. */
  look(trustees: readonly TrusteeNow[], txIds: readonly string[]): void {
    for (const { nodeId, charter, saysOf } of trustees) {
      if (!this.#charters.some(({ fingerprint }) => fingerprint === charter))
        this.#accuse("charters", `${nodeId} goes by charter ${charter}`);
      for (const txId of txIds) {
        const says = saysOf(txId);
        if (says === "aborted" && !this.#aborted.has(txId)) this.#becameFinal(nodeId, txId);
        if (says !== null && (says === "CONFIRMED") !== this.#recorded.has(txId))
          this.#accuse("truth", `${nodeId} calls ${txId} ${says}, and the contract says otherwise`);
      }
    }
  }
}
