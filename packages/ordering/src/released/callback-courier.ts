import { type Batch, type Charter, LIMITS, type ResultCertificate, txIdsOf } from "@quorate/core";
import type { Chain, Clock, Courier, CourierCheck, OpenOutcomes } from "@quorate/ports";
import { Job, type Problems, runTogether, type Options } from "@quorate/runtime";
import type { Exchange } from "../delivery/exchange.ts";
import type { LocalLog } from "../peers/local-log.ts";

type Send = (certificate: ResultCertificate, charter: Charter, call: Options) => Promise<unknown>;

export interface CallbackCourierDependencies {
  readonly clock: Clock;
  readonly store: Pick<LocalLog, "tally">;
  readonly exchange: Exchange;
  readonly chain: Pick<Chain, "recordsOf">;
  /** Pays for a delivery, and resolves when it is in a block. Null leaves that to other trustees, or to an attached courier. */
  readonly send: Send | null;
}

const POLL_MS = 250;

/** The courier of a program that builds a `TrusteesLog` with its own `send`. The node does not use it. */
export class CallbackCourier implements Courier {
  readonly #outcomes: OpenOutcomes;
  readonly #problems: Problems;
  readonly #deps: CallbackCourierDependencies;
  readonly #jobs: readonly Job[];

  constructor(outcomes: OpenOutcomes, problems: Problems, deps: CallbackCourierDependencies) {
    this.#outcomes = outcomes;
    this.#problems = problems;
    this.#deps = deps;
    const kinds: Batch["kind"][] = deps.send === null ? ["aborts"] : ["aborts", "results"];
    const everyMs = (): number | null => (outcomes.isEmpty ? null : POLL_MS);
    this.#jobs = kinds.map((kind) => {
      const work = (options: Options): Promise<void> => this.#deliverDue(kind, options);
      return new Job({ name: `delivering ${kind}`, everyMs, work }, { ...deps, problems });
    });
  }

  run(options: Options): Promise<void> {
    return runTogether(this.#jobs, options);
  }

  wake(): void {
    for (const job of this.#jobs) job.wake();
  }

  checks(): readonly CourierCheck[] {
    const failing = this.#problems.all[0]?.text;
    return [{ name: "delivery", ok: !failing, detail: failing ?? "nothing fails", advisory: true }];
  }

  /** A batch that is not signed is halved, until the refused id is alone. */
  async #deliverDue(kind: Batch["kind"], options: Options): Promise<void> {
    const { store, exchange, send } = this.#deps;
    let limit: number = LIMITS.chainBatchMax;
    while (!options.signal.aborted) {
      const { charter } = store.tally;
      const batch = await this.#nextBatch(kind, charter, limit, options);
      const txIds = txIdsOf(batch);
      if (txIds.length === 0) return;
      const signed = await exchange.certify(batch, options);
      if (signed === null && txIds.length > 1) {
        limit = Math.ceil(txIds.length / 2);
        continue;
      }
      limit = Math.min(2 * limit, LIMITS.chainBatchMax);
      if (signed && batch.kind === "results") await send?.({ ...signed, batch }, charter, options);
      // A result comes back until it is final, because a reorg may remove it.
      if (signed && kind === "aborts") this.#outcomes.markHandled(txIds);
      else this.#outcomes.postpone(txIds);
    }
  }

  async #nextBatch(
    kind: Batch["kind"],
    { fingerprint: charter }: Charter,
    limit: number,
    options: Options,
  ): Promise<Batch> {
    if (kind === "aborts") return { kind, charter, txIds: this.#outcomes.dueAborts(limit) };
    const due = this.#outcomes.dueResults(limit).map(({ txId, value }) => ({ txId, value }));
    const txIds = due.map(({ txId }) => txId);
    const records = await this.#deps.chain.recordsOf(txIds, "latest", options);
    this.#outcomes.postpone(txIds.filter((_, i) => records[i]));
    return { kind, charter, items: due.filter((_, i) => !records[i]) };
  }
}
