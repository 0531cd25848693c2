import type { Batch, Certificate, FinalDecision, TxId } from "@quorate/core";
import type { Change, OpenOutcomes } from "@quorate/ports";
import type { Options } from "@quorate/runtime";
import { untilAborted } from "@quorate/runtime/internal";
import type { Tx } from "../replicated/state.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { Exchange } from "./exchange.ts";
import { Turns, type TurnsDependencies } from "./turns.ts";
import { UnverifiedResults } from "./unverified-results.ts";

export interface DelivererDependencies extends TurnsDependencies {
  readonly exchange: Exchange;
  readonly store: LocalLog;
}

/** Open ids that a start reads in one turn. */
const PAGE = 200;
/** The pause after a page, as a multiple of the time that it took. Else each step of a vote would wait for a page. */
const REST = { factor: 9, msMax: 1_000 } as const;

/** Keeps the log's outcomes until they are delivered, and offers each when this trustee's turn comes. */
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

  /** Replaces the listener, which is called when `outcomes` has a new one. */
  onDecided(listener: () => void): void {
    this.#onDecided = listener;
  }

  /** @param onFound told of each undelivered result that the state held at the start */
  async run(options: Options, onFound?: (txId: TxId) => void): Promise<void> {
    const { state } = this.#deps.store;
    for (const txId of this.#unverified.all) this.#turns.add("results", txId);
    await this.#readClaims(options, onFound);
    if (options.signal.aborted) return;
    // It reads the row of each id that is not archived, so a start with a backlog does not wait for it.
    for (const txId of state.withStatus("ABORTED_BYZANTINE")) this.#turns.add("aborts", txId);
    this.#onDecided();
    await untilAborted(options);
  }

  /** The first page comes before any pause. The node works while the rest is read. */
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
      // An abort ends the sleep early, and then the loop.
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
      // Without its votes no trustee would sign it.
      else if (change.kind === "archived") this.release([change.txId]);
    if (changes.some(({ kind }) => kind === "decision")) this.#onDecided();
  }

  #onDecision(txId: TxId, { kind }: FinalDecision): void {
    this.#turns.add(kind === "SUBMIT" ? "results" : "aborts", txId);
    // A snapshot tells of an expired claim only by its abort.
    if (kind === "ABORT") this.#turns.removeResult(txId);
  }

  /** The log's word does not end a delivery. This node's own reading of the contract does. */
  #onAttested(txId: TxId): void {
    if (this.#deps.isDone(txId) || !this.#unverified.add(txId)) this.#turns.removeResult(txId);
  }

  /** Ends the delivery of those that the log has confirmed. */
  release(txIds: Iterable<TxId>): void {
    for (const txId of txIds) if (this.#unverified.delete(txId)) this.#turns.removeResult(txId);
  }

  /** Stores what the log's state does not show. Call it before that is committed. */
  save(): void {
    this.#unverified.save();
  }

  /** Asks the trustees anew. @returns null if the id has no outcome, or too few sign */
  async certificateOf(txId: TxId, options: Options): Promise<Certificate | null> {
    const { store, exchange } = this.#deps;
    const { decision, record } = store.tally.peek(txId).snapshot;
    if (decision === null) return null;
    const charter = store.tally.charter.fingerprint;
    if (decision.kind === "ABORT")
      return exchange.certify({ kind: "aborts", charter, txIds: [txId] }, options);
    const batch: Batch = { kind: "results", charter, items: [{ txId, value: decision.value }] };
    const certificate = await exchange.certify(batch, options);
    // Newcomers don't sign what was voted before their time. The previous charter needs none of them.
    const previous = store.tally.head.charters.at(-2)?.charter;
    if (certificate !== null || previous === undefined) return certificate;
    if (record?.epoch !== previous.epoch) return null;
    return exchange.certify({ ...batch, charter: previous.fingerprint }, options);
  }

  /** Has these aborts signed without waiting for this trustee's turn. */
  async certifyAborts(txIds: readonly TxId[], options: Options): Promise<void> {
    const charter = this.#deps.store.tally.charter.fingerprint;
    await this.#deps.exchange.certify({ kind: "aborts", charter, txIds }, options);
  }
}
