import {
  anchorDocument,
  type Bytes32,
  type Charter,
  quorumOf,
  type Recover,
  recordKeyOf,
  signingDigest,
  type TxId,
} from "@quorate/core";
import {
  type Anchor,
  type AnchorReader,
  ChainError,
  type FindRecords,
  type ReadAnchorAt,
  type RecordPlace,
  type SendAnchor,
} from "@quorate/core/ports";
import type { MemoryChain } from "./memory-chain.ts";

const NONE: Anchor = { size: 0, root: `0x${"00".repeat(32)}` as Bytes32 };

/** Reads a contract that has never been sent an anchor. */
export const NO_ANCHORS: AnchorReader = { anchored: async () => NONE };

interface MemoryReportsDependencies {
  readonly chain: MemoryChain;
  readonly recover: Recover;
  readonly charterInForce: () => Charter;
  /** Called for an anchor with too few valid signatures, which a node must never send. */
  readonly onTooFewSignatures: (count: number) => void;
}

/** What the chain in memory lacks: the contract's anchors, and the search for a result's transaction. */
export class MemoryReports {
  /** Oldest first, each with its block. */
  readonly anchors: (Anchor & { readonly block: bigint })[] = [];
  readonly #deps: MemoryReportsDependencies;

  constructor(dependencies: MemoryReportsDependencies) {
    this.#deps = dependencies;
  }

  findRecords: FindRecords = async (txIds) => {
    const { chain, charterInForce } = this.#deps;
    const { clusterId } = charterInForce();
    const events = await chain.recordedEvents(0n, chain.tip.number);
    const places = new Map(
      events.map(({ key, txHash, blockNumber }) => [key, { txHash, blockNumber }]),
    );
    const found = new Map<TxId, RecordPlace>();
    for (const txId of txIds) {
      const place = places.get(recordKeyOf(clusterId, txId));
      if (place !== undefined) found.set(txId, place);
    }
    return found;
  };

  readAnchorAt: ReadAnchorAt = async (number) => {
    await this.#deps.chain.head();
    const { size, root } = this.anchors.findLast(({ block }) => block <= number) ?? NONE;
    return { size, root };
  };

  /** As the contract: a longer ledger, signed by q trustees of the charter in force. */
  sendAnchor: SendAnchor = async ({ size, root, charter, signatures }) => {
    const { chain, recover, charterInForce, onTooFewSignatures } = this.#deps;
    const block = (await chain.head()).number + 1n;
    const last = this.anchors.at(-1) ?? NONE;
    if (charter.fingerprint !== charterInForce().fingerprint || size <= last.size)
      throw new ChainError("RPC_UNREACHABLE", "the anchor reverts", { retryable: false });
    const digest = signingDigest(anchorDocument(charter.fingerprint, size, root).id, chain.domain);
    const signers = new Set(signatures.map((signature) => recover(digest, signature)));
    const signed = charter.trustees.filter(({ evmAddress }) => signers.has(evmAddress));
    if (signed.length < quorumOf(charter)) onTooFewSignatures(signed.length);
    this.anchors.push({ size, root, block });
    return block;
  };
}
