import { assert, equalBytes, sha256 } from "@quorate/core";

// Tree sizes go up to 2^53 − 1, but JavaScript's bitwise operators work on 32 bits, so this package
// never applies them to sizes.

export const HASH_BYTES = 32;
const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);

/** The state of a log: its number of entries, and their Merkle root. */
export interface TreeHead {
  readonly size: number;
  readonly root: Uint8Array;
}

/** The entries from `start` (inclusive) to `end` (exclusive). */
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

/** The Merkle leaf hash of a log entry. @see RFC 6962 §2.1 */
export function leafHash(entry: Uint8Array): Uint8Array {
  return sha256(LEAF, entry);
}

function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  assert(left.length === HASH_BYTES && right.length === HASH_BYTES, "children are hashes");
  return sha256(NODE, left, right);
}

/**
 * Appends leaves to a tree, and returns its new subtree roots. Each leaf costs one hash on average.
 */
export function appendLeaves(frontier: Frontier, leafHashes: readonly Uint8Array[]): Frontier {
  const hashes = [...frontier.hashes];
  let { size } = frontier;
  for (let hash of leafHashes) {
    // Merge subtrees of equal size, like the carry in binary addition.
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

/** Combines the roots of adjacent complete subtrees, given largest first, into one root. */
export function joinSubtrees(hashes: readonly Uint8Array[]): Uint8Array {
  if (hashes.length === 0) return sha256(new Uint8Array());
  return hashes.reduceRight((right, left) => nodeHash(left, right));
}

/** The Merkle root of a list of hashes that are all on the same level of the tree. */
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

/** A node of a Merkle tree, and the siblings on its path to the root, from the bottom up. */
export interface Path {
  readonly node: Range;
  readonly siblings: readonly (Range & { readonly isLeft: boolean })[];
}

/**
 * Walks from the root towards the entry at `index`, and stops at the first node for which `isGoal`
 * is true. Provers and verifiers both use this function, so they always agree on a proof's shape.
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

/**
 * Computes the root from a node's hash and its siblings' hashes. Null unless `proof` has one hash
 * for each sibling, and all hashes have the right length.
 */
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

/** The Merkle path of an inclusion proof for the entry at `index`. @see RFC 6962 §2.1.1 */
export const inclusionPath = (index: number, size: number): Path =>
  descend(size, index, ({ start, end }) => end - start === 1);

/**
 * The Merkle path of a consistency proof. It leads to the last complete subtree of the older tree,
 * which must not be empty. @see RFC 6962 §2.1.2
 */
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
 * Verifies that the tree `head` extends the tree `old`. Never throws. If `old` is empty, the proof
 * must be empty too, as in c2sp.org/tlog-witness.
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
  // If the old tree is itself a node of the new tree, the proof omits its first hash, because that
  // hash is the old root.
  const [first, ...rest] = path.node.start === 0 ? [old.root, ...proof] : proof;
  if (first === undefined || !leadsTo(climb(path, first, rest), head)) return false;
  const before = rest.filter((_, i) => path.siblings[i]?.isLeft);
  return leadsTo(joinSubtrees([...before.reverse(), first]), old);
}
