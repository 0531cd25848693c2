import { type Binary, binaryToBase64, toBase64 } from "../bytes.ts";
import type { PeerId, TxId, Value } from "../ids.ts";
import { assert } from "../result.ts";
import { type Branch, pathOf } from "./merkle.ts";
import { peekLeaf, type SignedVote, type Verify, type Vote, type VoteProof } from "./vote.ts";

/** Votes of one frame that are hashed up to the same Merkle root. The signature is unchecked. */
export interface HashedVotes {
  readonly read: readonly Vote[];
  /** Each vote's index in the frame. */
  readonly indexes: readonly number[];
  /** Each vote's branch of the frame's tree. */
  readonly branches: readonly [Branch, ...Branch[]];
  readonly signature: Uint8Array;
}

/** Whose signature was verified, and with which function. */
interface Verification {
  readonly peerId: PeerId;
  readonly verify: Verify;
}

/** What consecutive votes of a frame have in common. For an honest trustee, that is all of them. */
interface Common extends Omit<Vote, "txId" | "value"> {
  readonly signature: Uint8Array;
  readonly verify: Verify | null;
}

/**
 * A vote of a hashed frame. A process holds up to a million votes, and the garbage collector pays
 * for each object, so this is the only object that a vote has to itself. The rest is shared with
 * its neighbours, in pieces so small that a lone vote does not keep its whole frame in memory.
 *
 * `vote` and `proof` are built on each read. They are own properties, so that a vote can be spread,
 * cloned and compared like a plain object. A copy does not count as hashed or verified.
 */
class FrameVote implements SignedVote {
  declare readonly vote: Vote;
  declare readonly proof: VoteProof;
  declare readonly peerId?: PeerId;
  readonly #txId: TxId;
  readonly #value: Value;
  readonly #index: number;
  readonly #common: Common;
  readonly #branch: Branch;

  constructor(vote: Vote, index: number, common: Common, branch: Branch, peerId?: PeerId) {
    this.#txId = vote.txId;
    this.#value = vote.value;
    this.#index = index;
    this.#common = common;
    this.#branch = branch;
    Object.defineProperty(this, "vote", FrameVote.#VOTE);
    Object.defineProperty(this, "proof", FrameVote.#PROOF);
    if (peerId !== undefined) this.peerId = peerId;
  }

  static readonly #VOTE = {
    enumerable: true,
    get(this: FrameVote): Vote {
      const { charter, epoch, nodeId, issuedAtMs } = this.#common;
      return { charter, epoch, txId: this.#txId, value: this.#value, nodeId, issuedAtMs };
    },
  };

  static readonly #PROOF = {
    enumerable: true,
    get(this: FrameVote): VoteProof {
      return {
        leaf: toBase64(peekLeaf(this.vote)),
        index: this.#index,
        size: this.#branch.size,
        path: binaryToBase64(pathOf(this.#branch, this.#index)),
        signature: this.#common.signature,
      };
    },
  };

  static readonly indexOf = (one: SignedVote): number =>
    #index in one ? one.#index : one.proof.index;

  static readonly signatureOf = (one: SignedVote): Uint8Array =>
    #common in one ? one.#common.signature : one.proof.signature;

  static readonly branchOf = (one: SignedVote): Branch | null =>
    #branch in one ? one.#branch : null;

  static readonly verifierOf = (one: SignedVote): Verify | null =>
    #common in one ? one.#common.verify : null;
}

/** The same as `proof.index`, without building the proof. */
export const indexOfVote = FrameVote.indexOf;

/** The same as `proof.signature`, without building the proof. */
export const signatureOfVote = FrameVote.signatureOf;

/** The branch that leads from this vote to its root. Null unless this process has hashed it. */
export const branchOfVote = FrameVote.branchOf;

/** The function that verified this exact object. Null if none has. */
export const verifierOfVote = FrameVote.verifierOf;

/** The same as `proof.size`, without building the proof. */
export const frameSizeOfVote = (one: SignedVote): number => (branchOfVote(one) ?? one.proof).size;

/** The Merkle root that was computed for a vote, or null. Its signature may still be invalid. */
export const knownRootOf = (one: SignedVote): Binary | null => branchOfVote(one)?.root ?? null;

/** Whether two votes differ at most in their id and value. */
export const haveSameOrigin = (one: Omit<Vote, "txId" | "value">, other: Vote): boolean =>
  one.issuedAtMs === other.issuedAtMs &&
  one.nodeId === other.nodeId &&
  one.epoch === other.epoch &&
  one.charter === other.charter;

/** @param verification only `verify.ts` passes it, after it has checked the signature */
export function frameVotesOf(hashed: HashedVotes, verification?: Verification): SignedVote[] {
  const { read, indexes, branches, signature } = hashed;
  const verify = verification?.verify ?? null;
  let common: Common | undefined;
  return branches.map((branch, at) => {
    const vote = read[at];
    const index = indexes[at];
    assert(vote !== undefined && index !== undefined, "each leaf was read");
    if (common === undefined || !haveSameOrigin(common, vote)) {
      const { charter, epoch, nodeId, issuedAtMs } = vote;
      common = { charter, epoch, nodeId, issuedAtMs, signature, verify };
    }
    return new FrameVote(vote, index, common, branch, verification?.peerId);
  });
}

/**
 * The inverse of `frameVotesOf`. Null unless all votes are hashed, and lead to the same root.
 * @param signed votes with the same signature and frame size
 */
export function hashedVotesOf(signed: readonly SignedVote[]): HashedVotes | null {
  const [first] = signed;
  const root = first === undefined ? null : knownRootOf(first);
  if (first === undefined || root === null || signed.some((one) => knownRootOf(one) !== root))
    return null;
  return {
    read: signed.map(({ vote }) => vote),
    indexes: signed.map(indexOfVote),
    branches: signed.map(branchOfVote) as [Branch, ...Branch[]],
    signature: signatureOfVote(first),
  };
}
