import { quorumSizeOf } from "@quorate/consensus";
import { type Epoch, LIMITS, type PeerId, type ResultItem, type TxId } from "@quorate/core";
import type { Chain, Clock, Logger, NodeCharters } from "@quorate/ports";
import { Job, type Options, type Problems } from "@quorate/runtime";
import { awaitsExpiry } from "../replicated/expiry.ts";
import type { Exchange } from "../delivery/exchange.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { Tx } from "../replicated/state.ts";

export interface StrandedClaimsDependencies {
  readonly problems: Problems;
  readonly self: PeerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly store: Pick<LocalLog, "tally" | "state" | "isOnline">;
  readonly chain: Pick<Chain, "recordsOf">;
  readonly exchange: Pick<Exchange, "certify">;
  readonly charters: NodeCharters;
  readonly attest: (txId: TxId) => void;
  /** How long after its charter has closed a claim may still be signed anew. Default: an hour. */
  readonly expiryPatienceMs?: number | undefined;
}

const PATIENCE_MS = 3_600_000;
const LOOKS_PER_PATIENCE = 6;

/**
 * Finds claims that can't be paid any more, and attests that to the log: the contract lacks the
 * result, takes nothing under its charter, and today's trustees don't sign it either.
 */
export class StrandedClaims {
  readonly #deps: StrandedClaimsDependencies;
  readonly #patienceMs: number;
  /** When each charter was first found closed, by the monotonic clock. */
  readonly #closedSinceMs = new Map<Epoch, number>();

  constructor(dependencies: StrandedClaimsDependencies) {
    this.#deps = dependencies;
    this.#patienceMs = dependencies.expiryPatienceMs ?? PATIENCE_MS;
  }

  run(options: Options): Promise<void> {
    const plan = {
      name: "looking for expired claims",
      everyMs: (): number => Math.ceil(this.#patienceMs / LOOKS_PER_PATIENCE),
      work: (call: Options): Promise<void> => this.#scan(call),
    };
    return new Job(plan, this.#deps).run(options);
  }

  async #scan(options: Options): Promise<void> {
    const { store, clock } = this.#deps;
    const { epoch, rules } = store.tally.charter;
    if (epoch === 1 || rules.version < 2) return;
    let last: Tx | undefined;
    do {
      const day = last?.clocks.day ?? 0;
      const page = store.state.pageAfter(
        "open",
        day,
        last?.snapshot.txId ?? "",
        LIMITS.chainBatchMax,
      );
      for (const tx of page) await this.#review(tx, options);
      last = page.at(-1);
      await clock.sleep(0, options);
    } while (last !== undefined);
  }

  async #review(tx: Tx, options: Options): Promise<void> {
    const { self, store, chain, logger, attest } = this.#deps;
    const { txId, claim: value, record } = tx.snapshot;
    if (value === null || record === null || !awaitsExpiry(tx, self, store.tally.charter)) return;
    if (this.#closedForMs(record.epoch) < this.#patienceMs) return;
    if (await this.#canBeSigned({ txId, value }, options)) return;
    // Silence proves nothing while this node is cut off.
    const { committee, charter } = store.tally;
    const online = committee.filter((peer) => store.isOnline(peer)).length;
    if (online < Math.max(charter.threshold, quorumSizeOf(committee.length))) return;
    const [recorded] = await chain.recordsOf([txId], "latest", { ...options, agreed: true });
    if (recorded !== null) return;
    logger.error(
      "a claim expires: its charter counts no more, and too few trustees sign the result. Once the abort is final, vote again under another id",
      { txId, epoch: record.epoch },
    );
    attest(txId);
  }

  /** Negative while the contract takes results under that charter. */
  #closedForMs(epoch: Epoch): number {
    const { charters, clock } = this.#deps;
    if (charters.closedAt(epoch) === null) return -1;
    const sinceMs = this.#closedSinceMs.get(epoch) ?? clock.monotonicMs();
    this.#closedSinceMs.set(epoch, sinceMs);
    return clock.monotonicMs() - sinceMs;
  }

  /** Trustees that have signed a result sign it again under a later charter. It may only wait for lower fees. */
  async #canBeSigned(item: ResultItem, options: Options): Promise<boolean> {
    const { charters, exchange } = this.#deps;
    for (const { fingerprint: charter } of charters.counting()) {
      const certificate = await exchange.certify(
        { kind: "results", charter, items: [item] },
        options,
      );
      options.signal.throwIfAborted();
      if (certificate !== null) return true;
    }
    return false;
  }
}
