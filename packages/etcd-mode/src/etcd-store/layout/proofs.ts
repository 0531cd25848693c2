import {
  formatPart,
  isRecord,
  type NodeId,
  ok,
  PART_VOTES_MIN,
  parseJson,
  parseTxId,
  partsOfVerified,
  readPart,
  type SignedVote,
  type TxId,
  votesOfPart,
} from "@quorate/core";
import type { WatchOptions } from "@quorate/core/ports";

// A vote's own Merkle path is most of its bytes. So the votes that one Txn writes may share a key
// `proofs/NAME`, with one JSON line for each group of votes that were signed together. A vote then
// stores that name instead of its proof. The vote and the proofs must be written in the same
// revision, so that a watch and a read see the same votes.

/**
 * Maximum ids whose votes share one key `proofs/NAME`, because reading one id means reading that
 * whole key.
 */
export const IDS_PER_PROOFS = 16;
/**
 * Maximum size of the value of a key `proofs/NAME`, which bounds the cost of reading a forged one.
 * Votes that would exceed it keep their individual Merkle proofs.
 */
const VALUE_MAX = { bytes: 256 * 1_024, lines: 256 } as const;

export const PROOFS_NAME = /^[0-9a-f]{24}$/;

const linesOf = (votes: readonly SignedVote[]): string[] | undefined =>
  partsOfVerified(votes)?.map(formatPart);

/**
 * Serializes these votes' shared Merkle proofs, as the value of a key `proofs/NAME`. Null if the
 * votes should keep individual proofs.
 */
export function writeProofs(votes: readonly SignedVote[]): string | null {
  const lines = linesOf(votes) ?? [];
  const isShorter = lines.length > 0 && votes.length >= PART_VOTES_MIN * lines.length;
  const value = lines.join("\n");
  return isShorter && lines.length <= VALUE_MAX.lines && value.length <= VALUE_MAX.bytes
    ? value
    : null;
}

interface Line {
  readonly text: string;
  readonly json: unknown;
  readonly txIds: readonly unknown[];
  /** The line's votes, decoded lazily at the first lookup. */
  votes: readonly SignedVote[] | undefined;
}

/**
 * A parsed value of a key `proofs/NAME`. Parsing never throws, because any writer may have forged
 * the value. Only the lines that are looked up are hashed.
 */
export class Proofs {
  readonly #byNode = new Map<unknown, Line[]>();
  readonly #options: WatchOptions;

  constructor(value: Buffer, options: WatchOptions = {}) {
    this.#options = options;
    if (value.length > VALUE_MAX.bytes) return;
    for (const text of value.toString().split("\n", VALUE_MAX.lines)) {
      const parsed = parseJson(text, "a part", ok);
      const json = parsed.ok && isRecord(parsed.value) ? parsed.value : {};
      const { nodeId, txIds } = json;
      if (!Array.isArray(txIds) || txIds.length > IDS_PER_PROOFS) return;
      const own = this.#byNode.get(nodeId) ?? [];
      if (own.length < IDS_PER_PROOFS)
        this.#byNode.set(nodeId, [...own, { text, json, txIds, votes: undefined }]);
    }
  }

  /** All transaction ids that these proofs cover. */
  get txIds(): TxId[] {
    const named = [...this.#byNode.values()].flat().flatMap(({ txIds }) => txIds);
    return [...new Set(named)].flatMap((one) => {
      const txId = parseTxId(one);
      return txId.ok ? txId.value : [];
    });
  }

  /**
   * Returns a vote with its individual proof. The vote is unverified, unless it came from
   * `expected` or `verifyPart`.
   */
  find(txId: TxId, nodeId: NodeId): SignedVote | undefined {
    for (const line of this.#byNode.get(nodeId) ?? []) {
      const at = line.txIds.indexOf(txId);
      if (at < 0) continue;
      line.votes ??= this.#asExpected(line, nodeId) ?? this.#open(line);
      return line.votes[at];
    }
    return undefined;
  }

  /**
   * Fast path: a node has usually verified these votes already, and can reuse them without hashing.
   */
  #asExpected({ text, txIds }: Line, nodeId: NodeId): readonly SignedVote[] | undefined {
    const heard: SignedVote[] = [];
    for (const txId of txIds) {
      // The cast is safe, because an invalid id matches no expected vote.
      const vote = this.#options.expected?.(txId as TxId, nodeId);
      if (vote === undefined) return undefined;
      heard.push(vote);
    }
    return linesOf(heard)?.join() === text ? heard : undefined;
  }

  #open({ json }: Line): readonly SignedVote[] {
    const read = readPart(json, "a part");
    if (!read.ok) return [];
    return this.#options.verifyPart?.(read.value.part) ?? votesOfPart(read.value.part);
  }
}
