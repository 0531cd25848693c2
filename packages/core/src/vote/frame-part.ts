import { equalBytes, fromBase64, peekBase64, toBase64 } from "../bytes.ts";
import type { Charter } from "../charter/charter.ts";
import { LIMITS } from "../limits.ts";
import { assert } from "../result.ts";
import { leafHash, multiproofPlaces, partialTree } from "./merkle.ts";
import {
  encodeVotes,
  isVerifiedBy,
  pathText,
  rootSigningBytes,
  type SignedVote,
  type Verify,
  type Vote,
} from "./vote.ts";
import { allFitValueBits, valueBitsOf } from "./value.ts";

/**
 * Some votes of one frame under one Merkle multiproof. So either all of them are genuine, or none is.
 * Each takes two hashes, and not nine as with a proof of its own.
 */
export interface FramePart {
  /** All of one trustee and charter. */
  readonly votes: readonly [Vote, ...Vote[]];
  /** Each vote's place in the frame, ascending. */
  readonly indexes: readonly number[];
  /** Votes of the whole frame. */
  readonly size: number;
  /** The roots of the largest subtrees without any of these votes, from left to right, joined, in base64. */
  readonly path: string;
  readonly signature: Uint8Array;
}

/** What is known of a part already: its root, or the function that has verified each of its votes. */
const known = new WeakMap<FramePart, Uint8Array | Verify>();

const hashesIn = (text: string): Uint8Array[] | null => {
  const bytes = fromBase64(text);
  if (bytes === null || bytes.length % 32 !== 0) return null;
  const hashes: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += 32) hashes.push(bytes.slice(at, at + 32));
  return hashes;
};

function treeOf({ votes, indexes, size, path }: FramePart) {
  const [others, leaves] = [hashesIn(path), encodeVotes(votes)];
  if (others === null || size > LIMITS.votesPerFrameMax) return null;
  const tree = partialTree(size, indexes, leaves.map(leafHash), others);
  return tree && { ...tree, leaves };
}

const pathTexts = (paths: readonly Uint8Array[][]): string[] =>
  paths.map((path, i) => pathText(path, paths[i - 1] ?? []));

const joined = new Uint8Array(32 * LIMITS.votesPerFrameMax);

/** Null unless each vote's own path leads to the same root. @param signed of one signature, by index */
function join(signed: readonly SignedVote[], verify: Verify): FramePart | null {
  const [first, ...rest] = signed;
  assert(first !== undefined, "a part has a vote");
  const { size, signature } = first.proof;
  const indexes = signed.map(({ proof }) => proof.index);
  const places = size > LIMITS.votesPerFrameMax ? null : multiproofPlaces(size, indexes);
  if (places === null) return null;
  let own: Uint8Array = joined;
  for (const [i, { leaf, depth }] of places.entries()) {
    if (leaf !== places[i - 1]?.leaf) own = peekBase64(signed[leaf]?.proof.path ?? "");
    const at = own.length - 32 * depth;
    if (at < 0) return null;
    joined.set(own.subarray(at, at + 32), 32 * i);
  }
  const path = toBase64(joined.subarray(0, 32 * places.length));
  const votes = [first.vote, ...rest.map(({ vote }) => vote)] as const;
  const part = { votes, indexes, size, path, signature };
  if (signed.every((one) => isVerifiedBy(one, verify))) known.set(part, verify);
  else {
    const tree = treeOf(part);
    if (!tree || pathTexts(tree.paths).some((text, i) => text !== signed[i]?.proof.path))
      return null;
    known.set(part, tree.root);
  }
  return part;
}

/**
 * Votes by their frames, in the order in which each frame comes first. It needs no key, and `verify`
 * only saves work. A forged vote never shares a part with a genuine one. A vote whose path does not
 * fit its index is left out.
 */
export function framePartsOf(signed: readonly SignedVote[], verify: Verify): FramePart[] {
  // Votes that were read from etcd each have a copy of the signature. Those of one trustee mostly have the same.
  const last = new Map<string, { readonly signature: Uint8Array; readonly text: string }>();
  const frames = Map.groupBy(signed, ({ vote: { nodeId }, proof: { signature } }) => {
    const before = last.get(nodeId);
    if (before !== undefined && equalBytes(before.signature, signature)) return before.text;
    const text = toBase64(signature);
    last.set(nodeId, { signature, text });
    return text;
  });
  return [...frames.values()].flatMap((frame) => {
    const [first] = frame.sort((a, b) => a.proof.index - b.proof.index);
    const isAlike = ({ vote, proof }: SignedVote): boolean =>
      proof.size === first?.proof.size &&
      vote.nodeId === first.vote.nodeId &&
      vote.epoch === first.vote.epoch &&
      vote.charter === first.vote.charter;
    const whole = frame.every(isAlike) ? join(frame, verify) : null;
    return whole ?? frame.flatMap((one) => join([one], verify) ?? []);
  });
}

/** Whether the trustee that the votes name has signed them under this charter. */
export function isGenuinePart(part: FramePart, set: Charter, verify: Verify): boolean {
  const [first] = part.votes;
  const isUnder = first.epoch === set.epoch && first.charter === set.fingerprint;
  const key = isUnder ? set.byNodeId.get(first.nodeId)?.publicKey : undefined;
  if (key === undefined || !allFitValueBits(part.votes, valueBitsOf(set))) return false;
  const before = known.get(part);
  if (before === verify) return true;
  const root = before instanceof Uint8Array ? before : treeOf(part)?.root;
  return root !== undefined && verify(key, rootSigningBytes(part.size, root), part.signature);
}

/** Each vote with a proof of its own. None if the path does not fit. They are not verified. */
export function votesOfPart(part: FramePart): SignedVote[] {
  const { votes, indexes, size, signature } = part;
  const { paths = [], leaves = [] } = treeOf(part) ?? {};
  return pathTexts(paths).map((path, i) => {
    const [vote, index, leaf] = [votes[i], indexes[i], leaves[i]];
    assert(vote !== undefined && index !== undefined && leaf !== undefined, "each vote has a path");
    return { vote, proof: { leaf: toBase64(leaf), index, size, path, signature } };
  });
}
