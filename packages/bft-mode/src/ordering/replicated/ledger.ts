import { hash, LIMITS, parseBytes32, type ResultItem, toBase64, utf8 } from "@quorate/core";
import type { VoteSigner } from "@quorate/core/ports";
import {
  banClaims,
  type Claim,
  charterClaims,
  claimsOf,
  LedgerCopy,
  type Place,
  shardClaim,
  voteClaims,
} from "@quorate/ledger";
import type { Executed } from "./block-execution.ts";
import type { StateTables } from "./state-tables.ts";
import type { TallyDependencies, TallyState } from "./tally-state.ts";

export interface ReplicatedLedgerDependencies extends TallyDependencies {
  readonly store: { readonly state: StateTables; readonly tally: TallyState };
  readonly signerOf: (seed: Uint8Array) => VoteSigner;
}

/**
 * The ledger in BFT mode, which has no single writer. Its entries are derived from the final blocks
 * alone, with heights as revisions, so all trustees build the same tree.
 */
export class ReplicatedLedger {
  protected copy: LedgerCopy;
  /**
   * The checkpoint format requires a log key. Anyone can derive this one, so only the trustees'
   * cosignatures prove anything.
   */
  protected readonly logSigner: VoteSigner;
  readonly #deps: ReplicatedLedgerDependencies;

  protected constructor(copy: LedgerCopy, dependencies: ReplicatedLedgerDependencies) {
    this.#deps = dependencies;
    this.copy = copy;
    const first = dependencies.store.tally.head.charters[0]?.charter.fingerprint;
    this.logSigner = dependencies.signerOf(hash(utf8(`quorate/log-key/v1 ${first}`)));
  }

  /** Reloads the ledger from its files. Call it after a snapshot has replaced them. */
  async reload(): Promise<void> {
    this.copy = await LedgerCopy.load(this.#deps.store.state.ledger, this.#deps);
  }

  get isFull(): boolean {
    return this.copy.isFull;
  }

  /**
   * Appends the ledger entries for an executed block.
   * @returns the new entries
   */
  apply({ height: revision, timeMs, changes, confirmed, anchored }: Executed): Uint8Array[] {
    const { copy } = this;
    const { store, verify } = this.#deps;
    let step = 0;
    const entries: Uint8Array[] = [];
    const offer = (claim: Claim, at: Place): void => {
      const admitted = copy.offer(claim, at);
      if (admitted.ok) entries.push(admitted.value.bytes);
    };
    const place = (claim: Claim): void => offer(claim, { revision, step, placed: true });
    if (copy.fold.isEmpty || new Date(timeMs).getUTCFullYear() > copy.fold.state.shard.year)
      this.#beginShard(timeMs, place);
    for (const claim of claimsOf(changes, verify)) {
      // The ledger's in-memory state may have dropped the votes of a slow id, so add them again
      // before its decision.
      for (const one of claim.type === "decisions" ? claim.decisions : [])
        if (!copy.fold.judgeDecision(one).ok)
          voteClaims([...store.tally.tx(one.txId).snapshot.votes.values()], verify).forEach(place);
      offer(claim, { revision, step: step++, placed: false });
    }
    this.#placeFinals(confirmed, place);
    if (anchored !== null) place({ type: "anchor", ...anchored, timeMs });
    this.#placeCharters(place);
    return entries;
  }

  /**
   * Adds the entries for confirmed results, grouped by chain transaction. Under rules version 1
   * they name no transaction.
   */
  #placeFinals(confirmed: readonly ResultItem[], place: (claim: Claim) => void): void {
    const bySubmission = Map.groupBy(confirmed, ({ txId }) => {
      const named = parseBytes32(this.#deps.store.tally.tx(txId).snapshot.record?.chain?.txHash);
      return named.ok ? named.value : null;
    });
    for (const [submission, all] of bySubmission)
      for (let at = 0; at < all.length; at += LIMITS.chainBatchMax)
        place({ type: "final", submission, results: all.slice(at, at + LIMITS.chainBatchMax) });
  }

  /**
   * The size and time of the last anchor (a checkpoint stored in the contract) that has an entry in
   * the ledger's current shard (one year), or else of the shard's beginning. Null while the ledger
   * is empty.
   */
  get anchored(): { readonly size: number; readonly timeMs: number } | null {
    const { fold } = this.copy;
    if (fold.isEmpty) return null;
    const { anchor, shard } = fold.state;
    return anchor ?? { size: shard.before, timeMs: shard.timeMs };
  }

  #beginShard(timeMs: number, place: (claim: Claim) => void): void {
    const { store, domain, verify } = this.#deps;
    this.save();
    const { head } = this.copy;
    const { charters, bans } = store.tally.head;
    const first = charters[0]?.charter ?? store.tally.charter;
    place(shardClaim(this.copy, { first, domain, lineage: "trustees", timeMs }));
    place({ type: "writer", key: toBase64(this.logSigner.publicKey) });
    this.#placeCharters(place);
    if (head !== null) banClaims(bans, verify).forEach(place);
  }

  #placeCharters(place: (claim: Claim) => void): void {
    const { charters } = this.#deps.store.tally.head;
    charterClaims(this.copy, charters).forEach(place);
  }

  /** Writes the pending ledger entries into the state's open transaction. */
  save(): void {
    if (this.copy.waiting === 0) return;
    const { append, stored } = this.copy.stage();
    this.#deps.store.state.appendLedger(append);
    stored();
  }
}
