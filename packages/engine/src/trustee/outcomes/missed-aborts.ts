import type { TxId } from "@quorate/core";
import { ABORT_REQUEST_IDS_MAX, type OutcomeJournal } from "@quorate/core/ports";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options } from "../../shared/uses.ts";
import { forgetOldest } from "../../shared/util/lru.ts";
import type { NodeUses } from "../uses.ts";

/**
 * Requests the trustees' signatures on these aborts. The signatures reach this node's `Cosigner` in
 * the usual way, not as the return value.
 */
export type RequestAborts = (txIds: readonly TxId[], options: Options) => Promise<unknown>;

export interface MissedAbortsDependencies extends NodeUses<"clock" | "logger" | "problems"> {
  readonly journal: Pick<OutcomeJournal, "get">;
  readonly request: RequestAborts;
}

/** The pause before each request, in ms. A fresh abort is usually certified meanwhile. */
const PAUSE_MS = 2_000;
/**
 * Maximum requests per id, because a forged abort never gets a certificate. A client's query resets
 * the count.
 */
const TRIES = 5;

/**
 * Requests the abort certificates that this node has missed. Aborts never reach the contract, so a
 * node treats one as final only after seeing its signatures, and those are available only briefly.
 */
export class MissedAborts implements Running {
  readonly #deps: MissedAbortsDependencies;
  /** The tries left for each id, in the order in which the ids are requested. */
  readonly #queues = { client: new Map<TxId, number>(), listing: new Map<TxId, number>() };
  readonly #job: Job;

  constructor(dependencies: MissedAbortsDependencies) {
    this.#deps = dependencies;
    const plan = {
      name: "requesting missed abort certificates",
      everyMs: (): number | null => (this.#isIdle() ? null : 0),
      work: (options: Options): Promise<void> => this.#requestNext(options),
    };
    this.#job = new Job(plan, dependencies);
  }

  /** Notes an id that the tally calls aborted. Ids that a client asks about go first. */
  note(txId: TxId, source: "client" | "listing"): void {
    if (this.#isCertified(txId)) return;
    this.#queues[source].set(txId, TRIES);
    forgetOldest(this.#queues[source]);
    this.#job.wake();
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  #isIdle(): boolean {
    return this.#queues.client.size === 0 && this.#queues.listing.size === 0;
  }

  #isCertified(txId: TxId): boolean {
    const outcome = this.#deps.journal.get(txId);
    return outcome?.kind === "abort" && (outcome.final || outcome.certifiedUnder !== undefined);
  }

  async #requestNext(options: Options): Promise<void> {
    if (this.#isIdle()) return;
    await this.#deps.clock.sleep(PAUSE_MS, options);
    const txIds = new Set<TxId>();
    for (const queue of [this.#queues.client, this.#queues.listing])
      for (const [txId, tries] of Array.from(queue)) {
        if (txIds.size === ABORT_REQUEST_IDS_MAX) break;
        queue.delete(txId);
        if (this.#isCertified(txId)) continue;
        txIds.add(txId);
        if (tries > 1) queue.set(txId, tries - 1);
      }
    if (txIds.size > 0) await this.#deps.request([...txIds], options);
  }
}
