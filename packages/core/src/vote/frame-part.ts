import { equalBytes, fromBase64, peekBase64, toBase64 } from "../bytes.ts";
import type { Charter, Charters } from "../charter/charter.ts";
import { LIMITS } from "../limits.ts";
import { assert } from "../result.ts";
import { leafHash, multiproofPlaces, partialTree } from "./merkle.ts";
import { isSameVote } from "./stored-votes.ts";
import {
  encodeVotes,
  isVerified,
  isVerifiedBy,
  type OpenedFrame,
  pathText,
  rootSigningBytes,
  type SignedVote,
  type VerifiedVote,
  type Verify,
  verifyUnderRoot,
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

/**
 * What `votesOfPart` has hashed lately, by the signature's array. `verifyByFrame` need not hash that
 * again. It is no WeakMap, for then one vote that is kept would keep all others of its part.
 */
const openedWith = new Map<Uint8Array, OpenedFrame>();
let openedVotes = 0;
/** More than one commit holds. */
const OPENED_VOTES_MAX = 2_048;

function noteOpened(opened: OpenedFrame): void {
  openedVotes += opened.votes.length - (openedWith.get(opened.signature)?.votes.length ?? 0);
  openedWith.set(opened.signature, opened);
  for (const [signature, oldest] of openedWith) {
    if (openedVotes <= OPENED_VOTES_MAX) return;
    openedWith.delete(signature);
    openedVotes -= oldest.votes.length;
  }
}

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

/** Picks a multiproof from the votes' own paths, unchecked. @param signed of one signature, by index */
function partOf(signed: readonly SignedVote[]): FramePart | null {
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
  return { votes, indexes, size, path, signature };
}

/** Null unless each vote's own path leads to the same root. */
function join(signed: readonly SignedVote[], verify: Verify): FramePart | null {
  const part = partOf(signed);
  if (part === null) return null;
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
  return groupByFrame(signed).flatMap((frame) => {
    const whole = areAlike(frame) ? join(frame, verify) : null;
    return whole ?? frame.flatMap((one) => join([one], verify) ?? []);
  });
}

/** Like `framePartsOf`, and it never hashes. Null unless all are verified, and no two are the same. */
export function partsOfVerified(signed: readonly SignedVote[]): FramePart[] | null {
  if (!signed.every(isVerified)) return null;
  const parts = groupByFrame(signed).map((frame) => (areAlike(frame) ? partOf(frame) : null));
  return parts.every((part) => part !== null) ? parts : null;
}

/** The votes of each signature, by index. */
function groupByFrame(signed: readonly SignedVote[]): SignedVote[][] {
  // Votes that were read from etcd each have a copy of the signature. Those of one trustee mostly have the same.
  const last = new Map<string, { readonly signature: Uint8Array; readonly text: string }>();
  const frames = Map.groupBy(signed, ({ vote: { nodeId }, proof: { signature } }) => {
    const before = last.get(nodeId);
    if (before !== undefined && equalBytes(before.signature, signature)) return before.text;
    const text = toBase64(signature);
    last.set(nodeId, { signature, text });
    return text;
  });
  return [...frames.values()].map((frame) => frame.sort((a, b) => a.proof.index - b.proof.index));
}

function areAlike(frame: readonly SignedVote[]): boolean {
  const [first] = frame;
  return frame.every(
    ({ vote, proof }) =>
      proof.size === first?.proof.size &&
      vote.nodeId === first.vote.nodeId &&
      vote.epoch === first.vote.epoch &&
      vote.charter === first.vote.charter,
  );
}

/**
 * Verifies stored votes with one tree and one signature for each frame.
 * @returns what `verifyVote` would. A forged vote may keep its whole frame out, so absence proves nothing.
 */
export function verifyByFrame(
  signed: readonly SignedVote[],
  charters: Charters,
  verify: Verify,
): ReadonlyMap<SignedVote, VerifiedVote> {
  const verified = new Map<SignedVote, VerifiedVote>();
  const take = (frame: readonly SignedVote[], opened: OpenedFrame | null): void => {
    const [first] = frame;
    const set = first && charters.get(first.vote.epoch);
    const genuine = opened && set && verifyUnderRoot(opened, first.proof.size, set, verify);
    for (const [i, vote] of genuine?.ok ? genuine.value.entries() : []) {
      const stored = frame[i];
      if (stored !== undefined && isSameVote(stored, vote)) verified.set(stored, vote);
    }
  };
  const unopened: SignedVote[] = [];
  for (const [opened, votes] of Map.groupBy(signed, ({ proof }) => openedWith.get(proof.signature)))
    if (opened?.votes.length === votes.length && votes.every((one) => opened.votes.includes(one)))
      take(opened.votes, areAlike(opened.votes) ? opened : null);
    else for (const vote of votes) unopened.push(vote);
  for (const frame of groupByFrame(unopened)) {
    const part = areAlike(frame) ? partOf(frame) : null;
    take(frame, part && openPart(part));
  }
  return verified;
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
  const opened = openPart(part);
  if (opened !== null) noteOpened(opened);
  return [...(opened?.votes ?? [])];
}

/** The same votes, verified together. Null unless all are genuine under this charter. */
export function verifyPart(
  part: FramePart,
  set: Charter,
  verify: Verify,
): readonly VerifiedVote[] | null {
  const opened = openPart(part);
  if (opened === null || !areAlike(opened.votes)) return null;
  const verified = verifyUnderRoot(opened, part.size, set, verify);
  return verified.ok ? verified.value : null;
}

function openPart(part: FramePart): (OpenedFrame & { readonly votes: SignedVote[] }) | null {
  const { indexes, size, signature } = part;
  const tree = treeOf(part);
  if (tree === null) return null;
  const votes = pathTexts(tree.paths).map((path, i) => {
    const [vote, index, leaf] = [part.votes[i], indexes[i], tree.leaves[i]];
    assert(vote !== undefined && index !== undefined && leaf !== undefined, "each vote has a path");
    return { vote, proof: { leaf: toBase64(leaf), index, size, path, signature } };
  });
  return { signature, root: tree.root, votes };
}
