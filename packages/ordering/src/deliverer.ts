import type { Batch, Certificate, Charter, PeerId, ResultCertificate, TxId } from "@quorate/core";
import { backoffMs, LIMITS } from "@quorate/core";
import { Job, Problems, runTogether } from "@quorate/engine";
import type { Chain, Change, Clock, Logger } from "@quorate/ports";
import type { Exchange, Options } from "./exchange.ts";
import type { LogStore } from "./log-store.ts";

type Send = (certificate: ResultCertificate, charter: Charter, call: Options) => Promise<unknown>;

export interface DelivererDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly store: LogStore;
  readonly exchange: Exchange;
  readonly chain: Pick<Chain, "recordsOf">;
  /** Whether this node has seen the value at a final block, or enough signatures for the abort. */
  readonly isDone: (txId: TxId) => boolean;
  /** Pays for a delivery, and resolves when it is in a block. Null if this trustee leaves that to others. */
  readonly send: Send | null;
  /** How long each further trustee waits for the one before it, in ms. */
  readonly turnMs: number;
}

interface Owed {
  readonly sinceMs: number;
  /** It is left alone until then. */
  restsUntilMs: number;
  /** How often its batch was not signed. Each time halves the next one, until the refused id is alone. */
  refusals: number;
}

const LOOK_MS = 250;

/**
 * Brings results to the contract, and has aborts signed. The first trustee that is online does it at
 * once. Each next one steps in a turn later. Two at once only waste gas: the contract takes the first.
 */
export class Deliverer {
  readonly problems: Problems;
  readonly #deps: DelivererDependencies;
  readonly #owed = { results: new Map<TxId, Owed>(), aborts: new Map<TxId, Owed>() };
  readonly #jobs: Readonly<Record<Batch["kind"], Job>>;

  constructor(dependencies: DelivererDependencies) {
    this.#deps = dependencies;
    this.problems = new Problems(dependencies);
    const job = (kind: Batch["kind"]): Job => {
      const everyMs = () => (this.#owed[kind].size > 0 ? LOOK_MS : null);
      const work = (call: Options) => this.#work(kind, call);
      const plan = { name: `delivering ${kind}`, everyMs, work };
      return new Job(plan, { ...dependencies, problems: this.problems });
    };
    this.#jobs = { results: job("results"), aborts: job("aborts") };
  }

  run(options: Options): Promise<void> {
    const { state } = this.#deps.store;
    for (const txId of state.withStatus("SUBMITTED")) this.#owe("results", txId);
    for (const txId of state.withStatus("ABORTED_BYZANTINE")) this.#owe("aborts", txId);
    return runTogether(Object.values(this.#jobs), options);
  }

  checks(): readonly { name: string; ok: boolean; detail: string; advisory: boolean }[] {
    const failing = this.problems.all[0]?.text;
    return [{ name: "delivery", ok: !failing, detail: failing ?? "nothing fails", advisory: true }];
  }

  onChanges(changes: readonly Change[]): void {
    for (const change of changes)
      if (change.kind === "decision" && change.decision !== null)
        this.#owe(change.decision.kind === "SUBMIT" ? "results" : "aborts", change.txId);
      else if (change.kind === "status" && change.status === "CONFIRMED")
        this.#owed.results.delete(change.txId);
  }

  #owe(kind: Batch["kind"], txId: TxId): void {
    const { clock, send } = this.#deps;
    if (kind === "results" && send === null) return;
    if (this.#owed[kind].size === 0) this.#jobs[kind].wake();
    this.#owed[kind].set(txId, { sinceMs: clock.monotonicMs(), restsUntilMs: 0, refusals: 0 });
  }

  /** Asks the trustees anew. @returns null if the id has no outcome, or too few sign */
  async certificateOf(txId: TxId, options: Options): Promise<Certificate | null> {
    const { decision } = this.#deps.store.tally.tx(txId).snapshot;
    const batch =
      decision && this.#batchOf(decision.kind === "SUBMIT" ? "results" : "aborts", [txId]);
    return batch && (await this.#deps.exchange.certify(batch, options));
  }

  /** Has these aborts signed without waiting for this trustee's turn. */
  async certifyAborts(txIds: readonly TxId[], options: Options): Promise<void> {
    await this.#deps.exchange.certify(this.#batchOf("aborts", txIds), options);
  }

  #batchOf(kind: Batch["kind"], txIds: readonly TxId[]): Batch {
    const { tally } = this.#deps.store;
    const charter = tally.charter.fingerprint;
    if (kind === "aborts") return { kind, charter, txIds };
    const items = txIds.flatMap((txId) => {
      const { claim: value } = tally.tx(txId).snapshot;
      return value === null ? [] : { txId, value };
    });
    return { kind, charter, items };
  }

  async #work(kind: Batch["kind"], options: Options): Promise<void> {
    for (let due = this.#due(kind); due.size > 0 && !options.signal.aborted; due = this.#due(kind))
      await this.#deliver(kind, due, options);
  }

  #due(kind: Batch["kind"]): Map<TxId, Owed> {
    const { store, self, clock, turnMs, isDone } = this.#deps;
    const { trustees, threshold } = store.tally.charter;
    const [nowMs, owed] = [clock.monotonicMs(), this.#owed[kind]];
    const online = trustees.filter(({ peerId }) => store.isOnline(peerId));
    const rank = online.findIndex(({ peerId }) => peerId === self);
    const due: [TxId, Owed][] = [];
    for (const [txId, one] of rank < 0 || online.length < threshold ? [] : owed) {
      if (one.sinceMs + rank * turnMs > nowMs) break;
      if (one.restsUntilMs > nowMs) continue;
      if (isDone(txId)) owed.delete(txId);
      else due.push([txId, one]);
    }
    const least = due.reduce((n, [, { refusals }]) => Math.min(n, refusals), Infinity);
    const alike = due.filter(([, { refusals }]) => refusals === least);
    return new Map(alike.slice(0, Math.ceil(LIMITS.chainBatchMax / 2 ** Math.min(least, 8))));
  }

  async #deliver(kind: Batch["kind"], due: Map<TxId, Owed>, options: Options): Promise<void> {
    const { chain, exchange, clock, send, store, turnMs, logger } = this.#deps;
    const all = [...due.keys()];
    const records = kind === "results" ? await chain.recordsOf(all, "latest", options) : [];
    const [txIds, { charter }] = [all.filter((_, i) => !records[i]), store.tally];
    const batch = this.#batchOf(kind, txIds);
    const certificate = txIds.length === 0 ? null : await exchange.certify(batch, options);
    if (certificate && batch.kind === "results")
      await send?.({ ...certificate, batch }, charter, options);
    const unsigned = new Set(certificate === null ? txIds : []);
    if (unsigned.size > 0)
      logger.warn("too few trustees sign a batch, it is halved", { kind, first: txIds[0] });
    for (const [txId, one] of due) {
      // A result is looked at again until it is final, for a reorg may take it away.
      const restMs = unsigned.has(txId) ? backoffMs(one.refusals++, 500, 60_000) : turnMs;
      one.restsUntilMs = clock.monotonicMs() + restMs;
      if (kind === "aborts" && certificate) this.#owed.aborts.delete(txId);
    }
  }
}
