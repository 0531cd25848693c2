import { assert, equalBytes, sha256 } from "@quorate/core";

// Sizes go up to 2^53 − 1. JavaScript's bit operators stop at 2^32, so this package uses none on them.

export const HASH_BYTES = 32;
const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);

/** What a checkpoint says of a log: the number of entries, and the root over them. */
export interface TreeHead {
  readonly size: number;
  readonly root: Uint8Array;
}

/** The entries from `start` up to, and without, `end`. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

/** All that is needed to append to a tree: the roots of its complete subtrees, largest first. At most 53 hashes. */
export interface Frontier {
  readonly size: number;
  readonly hashes: readonly Uint8Array[];
}

export const EMPTY_FRONTIER: Frontier = { size: 0, hashes: [] };

export const isSize = (size: number): boolean => Number.isSafeInteger(size) && size >= 0;

/** @see RFC 6962 §2.1 */
export function leafHash(entry: Uint8Array): Uint8Array {
  return sha256(LEAF, entry);
}

function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  assert(left.length === HASH_BYTES && right.length === HASH_BYTES, "children are hashes");
  return sha256(NODE, left, right);
}

/** The frontier after more leaves. Each costs one hash on average. */
export function appendLeaves(frontier: Frontier, leafHashes: readonly Uint8Array[]): Frontier {
  const hashes = [...frontier.hashes];
  let { size } = frontier;
  for (let hash of leafHashes) {
    // As in binary addition: each subtree of the new one's size merges with it.
    for (let carry = size++; carry % 2 === 1; carry = (carry - 1) / 2) {
      const left = hashes.pop();
      assert(left !== undefined, "a frontier has a hash for each binary one of its size");
      hash = nodeHash(left, hash);
    }
    hashes.push(hash);
  }
  return { size, hashes };
}

export function headOf({ size, hashes }: Frontier): TreeHead {
  return { size, root: joinSubtrees(hashes) };
}

/** The root over complete subtrees that stand side by side, largest first. */
export function joinSubtrees(hashes: readonly Uint8Array[]): Uint8Array {
  if (hashes.length === 0) return sha256(new Uint8Array());
  return hashes.reduceRight((right, left) => nodeHash(left, right));
}

/** The root over hashes of one level. */
export function rootOf(hashes: readonly Uint8Array[]): Uint8Array {
  return joinSubtrees(appendLeaves(EMPTY_FRONTIER, hashes).hashes);
}

function powerOfTwoUpTo(count: number): number {
  let power = 1;
  while (power * 2 <= count) power *= 2;
  return power;
}

/** The complete subtrees that make up a node of a tree, largest first. */
export function subtreesOf({ start, end }: Range): readonly Range[] {
  if (start === end) return [];
  const split = start + powerOfTwoUpTo(end - start);
  return [{ start, end: split }, ...subtreesOf({ start: split, end })];
}

/** A node of a tree, and the siblings on its way to the root, from the bottom up. */
export interface Path {
  readonly node: Range;
  readonly siblings: readonly (Range & { readonly isLeft: boolean })[];
}

/**
 * Walks from the root towards the entry `index`, and stops at the first node that `isGoal`.
 * Provers and verifiers share this walk, so the shape of a proof is decided here alone.
 */
function descend(size: number, index: number, isGoal: (node: Range) => boolean): Path {
  assert(isSize(size) && isSize(index) && index < size, "the entry is in the tree");
  const siblings: Path["siblings"][number][] = [];
  let node: Range = { start: 0, end: size };
  while (!isGoal(node)) {
    assert(node.end - node.start > 1, "the goal lies above the leaves");
    const split = node.start + powerOfTwoUpTo(node.end - node.start - 1);
    const left = { start: node.start, end: split };
    const right = { start: split, end: node.end };
    siblings.unshift(index < split ? { ...right, isLeft: false } : { ...left, isLeft: true });
    node = index < split ? left : right;
  }
  return { node, siblings };
}

/** The root that a node's hash and those of its siblings lead to. Null if the hashes do not fit the siblings. */
function climb(
  { siblings }: Path,
  hash: Uint8Array,
  proof: readonly Uint8Array[],
): Uint8Array | null {
  if (proof.length !== siblings.length) return null;
  if ([hash, ...proof].some(({ length }) => length !== HASH_BYTES)) return null;
  return proof.reduce(
    (own, other, i) => (siblings[i]?.isLeft ? nodeHash(other, own) : nodeHash(own, other)),
    hash,
  );
}

const leadsTo = (root: Uint8Array | null, head: TreeHead): boolean =>
  root !== null && equalBytes(root, head.root);

/** The way to one entry. @see RFC 6962 §2.1.1 */
export const inclusionPath = (index: number, size: number): Path =>
  descend(size, index, ({ start, end }) => end - start === 1);

/** The way to the last complete subtree of an older tree that is not empty. @see RFC 6962 §2.1.2 */
export const consistencyPath = (oldSize: number, size: number): Path =>
  descend(size, oldSize - 1, ({ end }) => end === oldSize);

/** Whether the tree has this leaf hash at `index`. Never throws. */
export function verifyInclusion(
  head: TreeHead,
  index: number,
  leaf: Uint8Array,
  proof: readonly Uint8Array[],
): boolean {
  if (!isSize(head.size) || !isSize(index) || index >= head.size) return false;
  return leadsTo(climb(inclusionPath(index, head.size), leaf, proof), head);
}

/**
 * Whether `head` begins with the entries of `old`. Never throws.
 * Every tree begins with the empty one, and the proof of that is empty, as in c2sp.org/tlog-witness.
 */
export function verifyConsistency(
  old: TreeHead,
  head: TreeHead,
  proof: readonly Uint8Array[],
): boolean {
  if (!isSize(old.size) || !isSize(head.size) || old.size > head.size) return false;
  if (old.size === head.size && !equalBytes(old.root, head.root)) return false;
  if (old.size === 0) return proof.length === 0 && leadsTo(rootOf([]), old);
  const path = consistencyPath(old.size, head.size);
  // A proof leaves out the first hash where that is the old root.
  const [first, ...rest] = path.node.start === 0 ? [old.root, ...proof] : proof;
  if (first === undefined || !leadsTo(climb(path, first, rest), head)) return false;
  const before = rest.filter((_, i) => path.siblings[i]?.isLeft);
  return leadsTo(joinSubtrees([...before.reverse(), first]), old);
}
