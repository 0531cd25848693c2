import type { Batch, Certificate, FinalDecision, TxId } from "@quorate/core";
import type { Change, OpenOutcomes } from "@quorate/core/ports";
import { type Options, untilAborted } from "@quorate/core/runtime";
import type { LocalLog } from "../peers/local-log.ts";
import type { Tx } from "../replicated/state.ts";
import type { Exchange } from "./exchange.ts";
import { Turns, type TurnsDependencies } from "./turns.ts";
import { UnverifiedResults } from "./unverified-results.ts";

export interface DelivererDependencies extends TurnsDependencies {
  readonly exchange: Exchange;
  readonly store: LocalLog;
}

/** How many open ids are read per page at start-up. */
const PAGE = 200;
/**
 * The pause after reading a page, as a multiple of the time that the read took. Without it, every
 * step of processing a vote would wait behind a page read.
 */
const REST = { factor: 9, msMax: 1_000 } as const;

/**
 * Tracks the consensus log's decided results and aborts until they are delivered, and offers each
 * one when it is this trustee's turn.
 */
export class Deliverer {
  readonly #deps: DelivererDependencies;
  readonly #turns: Turns;
  readonly #unverified: UnverifiedResults;
  #onDecided = (): void => {};

  constructor(dependencies: DelivererDependencies) {
    this.#deps = dependencies;
    this.#turns = new Turns(dependencies);
    this.#unverified = new UnverifiedResults(dependencies.store.blocks);
  }

  get outcomes(): OpenOutcomes {
    return this.#turns;
  }

  /**
   * Sets the listener that is called when `outcomes` gains an entry. It replaces any earlier
   * listener.
   */
  onDecided(listener: () => void): void {
    this.#onDecided = listener;
  }

  /**
   * Loads the undelivered results and aborts from the state, and runs until the signal aborts.
   * @param onFound called for each undelivered result that is found
   */
  async run(options: Options, onFound?: (txId: TxId) => void): Promise<void> {
    const { state } = this.#deps.store;
    for (const txId of this.#unverified.all) this.#turns.add("results", txId);
    await this.#readClaims(options, onFound);
    if (options.signal.aborted) return;
    // This query reads the row of every unarchived id, so it runs last to avoid delaying a start
    // with a backlog.
    for (const txId of state.withStatus("ABORTED_BYZANTINE")) this.#turns.add("aborts", txId);
    this.#onDecided();
    await untilAborted(options);
  }

  /**
   * Loads the results that await delivery, page by page. The first page is read at once, and the
   * node keeps working between later pages.
   */
  async #readClaims({ signal }: Options, onFound?: (txId: TxId) => void): Promise<void> {
    const { store, clock } = this.#deps;
    let last: Tx | undefined;
    while (!signal.aborted) {
      const beganMs = clock.monotonicMs();
      const day = last?.clocks.day ?? 0;
      const page = store.state.pageAfter("open", day, last?.snapshot.txId ?? "", PAGE);
      for (const { snapshot } of page) {
        if (snapshot.status !== "SUBMITTED") continue;
        this.#turns.add("results", snapshot.txId);
        onFound?.(snapshot.txId);
      }
      last = page[PAGE - 1];
      if (last === undefined) return;
      this.#onDecided();
      const restMs = Math.min(REST.factor * (clock.monotonicMs() - beganMs), REST.msMax);
      // If the signal aborts, the sleep ends early, and so does the loop.
      await clock.sleep(restMs, { signal }).catch(() => {});
    }
  }

  get undelivered(): number {
    return this.#turns.openResults;
  }

  get oldestClaimMs(): number {
    return this.#turns.oldestResultMs;
  }

  onChanges(changes: readonly Change[]): void {
    for (const change of changes)
      if (change.kind === "decision" && change.decision !== null)
        this.#onDecision(change.txId, change.decision);
      else if (change.kind === "status" && change.status === "CONFIRMED")
        this.#onAttested(change.txId);
      else if (change.kind === "claim" && change.value === null)
        this.#turns.removeResult(change.txId);
      // An archived id has lost its votes, so no trustee would sign its result.
      else if (change.kind === "archived") this.release([change.txId]);
    if (changes.some(({ kind }) => kind === "decision")) this.#onDecided();
  }

  #onDecision(txId: TxId, { kind }: FinalDecision): void {
    this.#turns.add(kind === "SUBMIT" ? "results" : "aborts", txId);
    // An abort cancels any pending delivery of the id's result. After a snapshot is installed, the
    // abort is the only sign that the result has expired.
    if (kind === "ABORT") this.#turns.removeResult(txId);
  }

  /**
   * Handles a result that the consensus log marks CONFIRMED. Its delivery continues until this node
   * has seen it in the contract itself, unless too many such results are pending.
   */
  #onAttested(txId: TxId): void {
    if (this.#deps.isDone(txId) || !this.#unverified.add(txId)) this.#turns.removeResult(txId);
  }

  /** Stops delivering those of these ids that the consensus log has already marked CONFIRMED. */
  release(txIds: Iterable<TxId>): void {
    for (const txId of txIds) if (this.#unverified.delete(txId)) this.#turns.removeResult(txId);
  }

  /**
   * Stores the list of unverified results, which is not part of the consensus log's state. Call it
   * before that state is committed.
   */
  save(): void {
    this.#unverified.save();
  }

  /**
   * Collects fresh signatures for the id's result or abort.
   * @returns null if the id is undecided, or too few trustees sign
   */
  async certificateOf(txId: TxId, options: Options): Promise<Certificate | null> {
    const { store, exchange } = this.#deps;
    const { decision, record } = store.tally.peek(txId).snapshot;
    if (decision === null) return null;
    const charter = store.tally.charter.fingerprint;
    if (decision.kind === "ABORT")
      return exchange.certify({ kind: "aborts", charter, txIds: [txId] }, options);
    const batch: Batch = { kind: "results", charter, items: [{ txId, value: decision.value }] };
    const certificate = await exchange.certify(batch, options);
    // New trustees do not sign results that were voted before they joined, so fall back to the
    // previous charter, which does not need them.
    const previous = store.tally.head.charters.at(-2)?.charter;
    if (certificate !== null || previous === undefined) return certificate;
    if (record?.epoch !== previous.epoch) return null;
    return exchange.certify({ ...batch, charter: previous.fingerprint }, options);
  }

  /** Collects signatures for these aborts without waiting for this trustee's turn. */
  async certifyAborts(txIds: readonly TxId[], options: Options): Promise<void> {
    const charter = this.#deps.store.tally.charter.fingerprint;
    await this.#deps.exchange.certify({ kind: "aborts", charter, txIds }, options);
  }
}
