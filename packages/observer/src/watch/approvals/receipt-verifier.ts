import { logHashOf, type Route } from "@quorate/chain-evm";
import {
  type AgreedSource,
  type AgreedSourceDependencies,
  type Claim,
  composeSource,
  Doubt,
  evidenceOn,
  type FinalTransaction,
  findTransaction,
  withIds,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import type { ObserverSettings } from "@quorate/settings";

export interface VerifierDependencies extends AgreedSourceDependencies {
  readonly route: Route;
  readonly firstSourceBlock: number;
  /** Where the watch's scanner has found a transaction. Endpoints may not find an old one by hash. */
  readonly sourceBlockOf: (transactionHash: Hex) => number | undefined;
}

/**
 * Decides whether a hold may be approved, from the final receipts of a quorum and nothing else.
 *
 * It does not reuse the watch's verdicts or clients. Those take `eth_getLogs` in place of an
 * oversized receipt, and a listing that omits a log gives the following logs wrong ordinals.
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

  /** Why the hold must not be approved at present. Null if the source confirms its log. */
  async objectionTo(hold: Claim, signal: AbortSignal): Promise<string | null> {
    const { startBlock, endBlock } = this.#settings;
    let transaction: FinalTransaction;
    try {
      transaction = await this.#readTransaction(hold.transactionHash, signal);
    } catch (error) {
      if (error instanceof Doubt) return error.message;
      throw error;
    }
    const evidence = evidenceOn(hold, transaction, this.#deps.firstSourceBlock, endBlock);
    if (evidence.kind !== "verified") return "why" in evidence ? evidence.why : evidence.kind;
    if (transaction.block >= startBlock) return null;
    return `its block ${transaction.block} is before source.startBlock, so it may have been paid in another way`;
  }

  /** @throws Doubt */
  async #readTransaction(transactionHash: Hex, signal: AbortSignal): Promise<FinalTransaction> {
    const { route, sourceBlockOf } = this.#deps;
    const block = sourceBlockOf(transactionHash);
    if (block !== undefined && block <= (await this.#source.finalBlock(signal))) {
      const lead = { block, transactionHash, listings: {} };
      const rulings = await this.#source.verify([lead], "all", signal);
      const verdict = rulings.find((ruling) => ruling.lead === lead)?.verdict;
      if (verdict?.kind === "included")
        return { block, logHashes: withIds(route, verdict.logs).map(({ hash }) => hash) };
    }
    const found = await findTransaction(this.#source, transactionHash, signal);
    if (found.kind !== "final")
      throw new Doubt("no quorum of source.rpcUrls has its receipt in a final block");
    return { block: found.block, logHashes: found.logs.map((log) => logHashOf(route, log)) };
  }
}
