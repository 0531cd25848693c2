import { type Binary, binaryOfBase64, binaryToBase64, toBase64 } from "../bytes.ts";
import { pathOf, type TreePlace } from "./merkle.ts";
import { encodeVote, type SignedVote, type Vote, type VoteProof } from "./vote.ts";

/**
 * A vote's proof that refers to its frame's Merkle tree. `leaf` and `path` are rarely read, so they
 * are computed on demand. It behaves as a plain object with five own fields: it can be spread,
 * cloned and compared with `deepStrictEqual`.
 */
export class TreeProof implements VoteProof {
  declare readonly leaf: string;
  declare readonly index: number;
  declare readonly size: number;
  declare readonly path: string;
  declare readonly signature: Uint8Array;
  readonly #vote: Vote;
  // This field and `#isLeft` are copied from the leaf's `TreePlace`. That saves one object per
  // proof, and a node keeps 100,000 proofs.
  readonly #parent: TreePlace["parent"];
  readonly #isLeft: boolean;
  readonly #root: Uint8Array;

  constructor(vote: Vote, place: TreePlace, index: number, frame: SignedRoot) {
    Object.setPrototypeOf(this, Object.prototype);
    this.#vote = vote;
    this.#parent = place.parent;
    this.#isLeft = place.isLeft;
    this.#root = frame.root;
    Object.defineProperty(this, "leaf", TreeProof.#LEAF);
    this.index = index;
    this.size = frame.size;
    Object.defineProperty(this, "path", TreeProof.#PATH);
    this.signature = frame.signature;
  }

  static readonly #LEAF = {
    enumerable: true,
    get(this: TreeProof): string {
      return toBase64(encodeVote(this.#vote));
    },
  };

  static readonly #PATH = {
    enumerable: true,
    get(this: TreeProof): string {
      return binaryToBase64(TreeProof.pathOf(this));
    },
  };

  static readonly rootOf = ({ vote, proof }: SignedVote): Uint8Array | null =>
    #vote in proof && proof.#vote === vote ? proof.#root : null;

  static readonly pathOf = (proof: VoteProof): Binary =>
    #parent in proof
      ? pathOf({ parent: proof.#parent, isLeft: proof.#isLeft })
      : binaryOfBase64(proof.path);
}

/**
 * The Merkle root that was computed for this vote object when its frame or part was decoded or
 * signed, or else null. Votes decoded together share the same array. It does not imply that the
 * signature is valid.
 */
export const knownRootOf = TreeProof.rootOf;

/** A proof's Merkle path: its sibling hashes, concatenated from the bottom up. */
export const binaryPathOf = TreeProof.pathOf;

interface SignedRoot {
  readonly root: Uint8Array;
  readonly size: number;
  readonly signature: Uint8Array;
}
