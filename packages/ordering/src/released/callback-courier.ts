import { type Batch, type Charter, LIMITS, type ResultCertificate, type TxId } from "@quorate/core";
import type { Chain, Clock, Courier, CourierCheck, OpenOutcomes, OpenResult } from "@quorate/ports";
import { Job, type Problems, runTogether, type Options } from "@quorate/runtime";
import type { Exchange } from "../delivery/exchange.ts";
import type { LocalLog } from "../peers/local-log.ts";

type Send = (certificate: ResultCertificate, charter: Charter, call: Options) => Promise<unknown>;

export interface CallbackCourierDependencies {
  readonly clock: Clock;
  readonly store: Pick<LocalLog, "tally">;
  readonly exchange: Exchange;
  readonly chain: Pick<Chain, "recordsOf">;
  /**
   * Sends a delivery to the chain, and resolves when it is mined. If null, delivery is left to
   * other trustees, or to an attached courier.
   */
  readonly send: Send | null;
}

interface Attempt {
  readonly txIds: readonly TxId[];
  readonly isSigned: boolean;
}

const POLL_MS = 250;

/**
 * Delivers results for a program that builds a `TrusteesLog` with its own `send` callback. The node
 * does not use it.
 */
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

  /**
   * Delivers everything that is due. A batch that the trustees do not sign is halved repeatedly, to
   * isolate the refused id.
   */
  async #deliverDue(kind: Batch["kind"], options: Options): Promise<void> {
    let limit: number = LIMITS.chainBatchMax;
    while (!options.signal.aborted) {
      const { txIds, isSigned } = await (kind === "aborts"
        ? this.#certifyAborts(limit, options)
        : this.#deliverResults(limit, options));
      if (txIds.length === 0) return;
      if (!isSigned && txIds.length > 1) {
        limit = Math.ceil(txIds.length / 2);
        continue;
      }
      limit = Math.min(2 * limit, LIMITS.chainBatchMax);
      // A result is retried until it is final, because a reorg may remove it.
      if (isSigned && kind === "aborts") this.#outcomes.markHandled(txIds);
      else this.#outcomes.postpone(txIds);
    }
  }

  async #certifyAborts(limit: number, options: Options): Promise<Attempt> {
    const { store, exchange } = this.#deps;
    const txIds = this.#outcomes.dueAborts(limit);
    if (txIds.length === 0) return { txIds, isSigned: false };
    const charter = store.tally.charter.fingerprint;
    const signed = await exchange.certify({ kind: "aborts", charter, txIds }, options);
    return { txIds, isSigned: signed !== null };
  }

  /**
   * Collects signatures for the due results, and sends them. New trustees do not sign results that
   * were voted before they joined, so a result of the previous charter is tried under that charter
   * first. Its trustees refuse once the contract no longer accepts it.
   */
  async #deliverResults(limit: number, options: Options): Promise<Attempt> {
    const { store, exchange, send } = this.#deps;
    const due = await this.#unrecorded(limit, options);
    const epoch = due[0]?.epoch;
    const items = due
      .filter((one) => one.epoch === epoch)
      .map(({ txId, value }) => ({ txId, value }));
    const txIds = items.map(({ txId }) => txId);
    if (txIds.length === 0) return { txIds, isSigned: false };
    const { charter: current, head } = store.tally;
    const previous = head.charters.at(-2)?.charter;
    const isOfPrevious = previous !== undefined && previous.epoch === epoch;
    for (const charter of isOfPrevious ? [previous, current] : [current]) {
      const batch = { kind: "results", charter: charter.fingerprint, items } as const;
      const signed = await exchange.certify(batch, options);
      if (signed === null) continue;
      await send?.({ ...signed, batch }, charter, options);
      return { txIds, isSigned: true };
    }
    return { txIds, isSigned: false };
  }

  /** The due results that the contract lacks. */
  async #unrecorded(limit: number, options: Options): Promise<readonly OpenResult[]> {
    const due = this.#outcomes.dueResults(limit);
    const txIds = due.map(({ txId }) => txId);
    const records = await this.#deps.chain.recordsOf(txIds, "latest", options);
    this.#outcomes.postpone(txIds.filter((_, i) => records[i]));
    return due.filter((_, i) => !records[i]);
  }
}
