import { anchorDocument, quorumOf, recordKeyOf, signingDigest } from "@quorate/core";
import { ChainError } from "@quorate/ports";

const NONE = { size: 0, root: `0x${"00".repeat(32)}` };

/** What the chain in memory lacks: the contract's anchors, and the search for a result's transaction. */
export class ChainReports {
  /** Oldest first, each with its block. */
  readonly anchors = [];
  readonly #world;

  constructor(world) {
    this.#world = world;
  }

  findRecords = async (txIds) => {
    const { chain, first } = this.#world;
    const events = await chain.recordedEvents(0n, chain.tip.number);
    const places = new Map(
      events.map(({ key, txHash, blockNumber }) => [key, { txHash, blockNumber }]),
    );
    const found = txIds.map((txId) => [txId, places.get(recordKeyOf(first.clusterId, txId))]);
    return new Map(found.filter(([, place]) => place !== undefined));
  };

  readAnchorAt = async (number: bigint) => {
    await this.#world.chain.head();
    const { size, root } = this.anchors.findLast(({ block }) => block <= number) ?? NONE;
    return { size, root };
  };

  /** As the contract: a longer ledger, signed by q trustees of the charter in force. */
  sendAnchor = async ({ size, root, charter, signatures }) => {
    const world = this.#world;
    const { chain, keys } = world;
    const block = (await chain.head()).number + 1n;
    if (charter.fingerprint !== world.charter.fingerprint || size <= this.anchors.at(-1)?.size)
      throw new ChainError("RPC_UNREACHABLE", "the anchor reverts", { retryable: false });
    const digest = signingDigest(anchorDocument(charter.fingerprint, size, root).id, chain.domain);
    const signers = new Set(signatures.map((signature) => keys.recover(digest, signature)));
    const signed = charter.trustees.filter(({ evmAddress }) => signers.has(evmAddress));
    if (signed.length < quorumOf(charter))
      world.laws.accuse("contract", `an anchor is sent with ${signed.length} signatures`);
    this.anchors.push({ size, root, block });
    return block;
  };
}
