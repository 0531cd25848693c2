import { type Bytes32, LIMITS, recordKeyOf } from "@quorate/core";
import type {
  AnchorReader,
  Chain,
  FinalityMode,
  LedgerDatabase,
  SendAnchor,
} from "@quorate/core/ports";
import { type Options, RecentRecords, type Uses } from "@quorate/engine";
import type { Claim, SignedAnchor } from "@quorate/ledger";

export interface ChainFactsDependencies extends Uses<"clock" | "config"> {
  readonly files: Pick<LedgerDatabase, "due">;
  readonly chain: Pick<Chain, "finalizedHead" | "blockAt" | "recordsOf" | "receipt">;
  readonly anchors: AnchorReader;
  /** Null if the submitter has no account for anchors. */
  readonly sendAnchor: SendAnchor | null;
}

const DUE_MAX = 25 * LIMITS.chainBatchMax;

/**
 * Reads results and anchors (checkpoints stored in the contract) that are final on the chain, as
 * candidate entries for the writer to insert into the ledger.
 */
export class ChainFacts {
  readonly #finality: FinalityMode;
  readonly #deps: ChainFactsDependencies;
  readonly #records: RecentRecords;
  #sent: (SignedAnchor & { readonly block: bigint }) | null = null;

  constructor(finality: FinalityMode, dependencies: ChainFactsDependencies) {
    this.#finality = finality;
    this.#deps = dependencies;
    this.#records = new RecentRecords(dependencies.chain);
  }

  get awaitsAnchor(): boolean {
    return this.#sent !== null;
  }

  /**
   * Returns candidate ledger entries for final results, grouped by chain transaction. History may
   * be forged, so it only suggests ids, which are verified in the contract.
   */
  async finals(options: Options): Promise<Claim[]> {
    const due = await this.#deps.files.due(DUE_MAX, options);
    const final = due.length === 0 ? null : await this.#finalBlock(options);
    const { clusterId } = this.#deps.config().set;
    const claims: Claim[] = [];
    for (let at = 0; final !== null && at < due.length; at += LIMITS.chainBatchMax) {
      const page = due.slice(at, at + LIMITS.chainBatchMax);
      const txIds = page.map(({ txId }) => txId);
      const records = await this.#records.recordsOf(txIds, final, options);
      const held = page.flatMap((result, i) =>
        records[i]?.value === result.value ? { ...result, seenAt: records[i].blockNumber } : [],
      );
      for (const [submission, all] of Map.groupBy(held, (one) => one.submission)) {
        const isLate = all.some(({ seenAt }) => seenAt > final.number);
        const keys = isLate ? await this.#finalKeys(submission, final.number, options) : null;
        const results = all.filter(
          ({ txId, seenAt }) => seenAt <= final.number || keys?.has(recordKeyOf(clusterId, txId)),
        );
        if (results.length > 0) claims.push({ type: "final", submission, results });
      }
    }
    return claims;
  }

  /**
   * The keys that a transaction recorded, if it is final. The final block's state may be pruned,
   * and the receipt avoids waiting for a recent block to become final.
   */
  async #finalKeys(hash: Bytes32 | null, final: bigint, options: Options): Promise<Set<string>> {
    const receipt = hash && (await this.#deps.chain.receipt(hash, options));
    return new Set(
      receipt && receipt.blockNumber <= final ? receipt.events.map(({ key }) => key) : [],
    );
  }

  async send(anchor: SignedAnchor, options: Options): Promise<void> {
    const block = await this.#deps.sendAnchor?.(anchor, options);
    if (block !== undefined) this.#sent = { ...anchor, block };
  }

  /**
   * Returns a candidate ledger entry for the sent anchor (a checkpoint stored in the contract) once
   * it is final. If a reorg removed it, it is forgotten, and the next checkpoint is anchored.
   */
  async anchors(options: Options): Promise<Claim[]> {
    const sent = this.#sent;
    if (sent === null || ((await this.#finalBlock(options))?.number ?? -1n) < sent.block) return [];
    const { size, root } = await this.#deps.anchors.anchored(options);
    this.#sent = null;
    const timeMs = Math.floor(this.#deps.clock.nowMs());
    return size === sent.size && root === sent.root ? [{ type: "anchor", size, root, timeMs }] : [];
  }

  #finalBlock(options: Options) {
    return this.#deps.chain.finalizedHead(this.#finality, { ...options, agreed: true });
  }
}
