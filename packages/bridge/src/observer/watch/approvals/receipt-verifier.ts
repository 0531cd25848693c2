import type { Hex } from "@quorate/core/ports";
import type { ObserverSettings } from "@quorate/platform/settings";
import {
  logHashOf,
  numberLogs,
  type ObservedLog,
  type Route,
} from "../../../chain/consumer/ids.ts";
import { isKept } from "../../../chain/source/argument-filter.ts";
import { Doubt, SourceSettingError } from "../../../deposits/errors.ts";
import { evidenceOn } from "../../../deposits/rules/judge.ts";
import type { Claim, FinalTransaction } from "../../../deposits/rules/verdict.ts";
import type {
  AgreedSource,
  AgreedSourceDependencies,
} from "../../../deposits/source/agreed-source.ts";
import { composeSource, filterOf } from "../../../deposits/source/compose-source.ts";
import { findTransaction } from "../../../deposits/source/find-transaction.ts";

export interface VerifierDependencies extends AgreedSourceDependencies {
  readonly route: Route;
  readonly firstSourceBlock: number;
  /**
   * The block in which the watch's scanner found a transaction. Endpoints may fail to find an old
   * transaction by its hash.
   */
  readonly sourceBlockOf: (transactionHash: Hex) => number | undefined;
  /**
   * Called when the source's receipts show that a hold is forged. The watch may have accepted that
   * hold earlier, based only on `eth_getLogs`.
   */
  readonly onRefuted: (hold: Hold, transaction: FinalTransaction) => void;
}

export interface Hold extends Claim {
  /** The block of the hold's newest `Held` event. */
  readonly block: number;
}

interface FinalReceipt {
  readonly block: number;
  /** The transaction's logs of the route's event, in order. */
  readonly logs: readonly ObservedLog[];
}

/**
 * Decides whether a hold may be approved, using only final receipts on which a quorum of endpoints
 * agrees.
 *
 * It does not reuse the watch's results or clients, because they fall back to `eth_getLogs` for an
 * oversized receipt. If that list omits a log, the following logs get wrong positions (ordinals).
 */
export class ReceiptVerifier {
  readonly #settings: ObserverSettings["source"];
  readonly #deps: VerifierDependencies;
  readonly #source: AgreedSource;

  constructor(settings: ObserverSettings["source"], dependencies: VerifierDependencies) {
    this.#settings = settings;
    this.#deps = dependencies;
    this.#source = composeSource(settings, dependencies).source;
  }

  /** Why the hold must not be approved at present. Null if the source confirms its deposit. */
  async objectionTo(hold: Hold, signal: AbortSignal): Promise<string | null> {
    try {
      return this.#judge(hold, await this.#readTransaction(hold.transactionHash, signal));
    } catch (error) {
      // An invalid filter stops approvals, but must not stop the watch from pausing.
      if (error instanceof Doubt || error instanceof SourceSettingError) return error.message;
      throw error;
    }
  }

  /**
   * Accepts only an event log that this route's observer would vote for. @throws SourceSettingError
   */
  #judge(hold: Hold, { block, logs }: FinalReceipt): string | null {
    const { startBlock, endBlock } = this.#settings;
    const { route, firstSourceBlock } = this.#deps;
    const logHashes = logs.map((log) => logHashOf(route, log));
    const evidence = evidenceOn(hold, { block, logHashes }, firstSourceBlock, endBlock);
    if (evidence.kind === "refuted") this.#deps.onRefuted(hold, { block, logHashes });
    if (evidence.kind !== "verified") return "why" in evidence ? evidence.why : evidence.kind;
    if (block < startBlock)
      return `its block ${block} is before source.startBlock, so it may have been paid in another way`;
    const log = logs[hold.ordinal];
    if (log === undefined || !isKept(log, filterOf(this.#settings)))
      return "source.where excludes its log, so it is not a deposit of this route";
    return null;
  }

  /**
   * Reads a source transaction's event logs from its final receipt.
   * @throws Doubt if the read is inconclusive
   */
  async #readTransaction(transactionHash: Hex, signal: AbortSignal): Promise<FinalReceipt> {
    const block = this.#deps.sourceBlockOf(transactionHash);
    if (block !== undefined && block <= (await this.#source.finalBlock(signal))) {
      const lead = { block, transactionHash, listings: {} };
      const rulings = await this.#source.verify([lead], "all", signal);
      const verdict = rulings.find((ruling) => ruling.lead === lead)?.verdict;
      if (verdict?.kind === "included") return { block, logs: numberLogs(verdict.logs) };
    }
    const found = await findTransaction(this.#source, transactionHash, signal);
    if (found.kind !== "final")
      throw new Doubt("no quorum of source.rpcUrls has the deposit's receipt in a final block");
    return found;
  }
}
