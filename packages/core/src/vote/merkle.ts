import { type Binary, fromBinary, hash, toBinary } from "../bytes.ts";
import { assert } from "../result.ts";

// Leaves and inner nodes are hashed with different first bytes, so that an inner
// node can never pass for a leaf (the second-preimage trick on plain Merkle trees).
const LEAF = Uint8Array.of(0);
/**
 * A reused buffer for hashing an inner node: the byte 1, then both children. It keeps the last
 * node's input, which `joinSubtrees` reads.
 */
const pair = new Uint8Array(1 + 2 * 32).fill(1);

function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  assert(left.length === 32 && right.length === 32, "children are hashes");
  pair.set(left, 1);
  pair.set(right, 1 + 32);
  return hash(pair);
}

/** Hash of one leaf. */
export function leafHash(leaf: Uint8Array): Uint8Array {
  return hash(LEAF, leaf);
}

/** A root, and an inclusion path for each leaf, bottom up. */
interface Tree {
  readonly root: Uint8Array;
  readonly paths: Uint8Array[][];
}

/**
 * Builds a Merkle tree with the shape of RFC 6962: the left subtree's size is the largest power of
 * two below the tree's size.
 */
export function merkleTree(leafHashes: readonly Uint8Array[]): Tree {
  const { root, leaves } = wholeTree(leafHashes);
  const paths = leaves.map((leaf) => {
    const path = fromBinary(pathOf(leaf));
    return Array.from({ length: path.length / 32 }, (_, i) => path.slice(32 * i, 32 * i + 32));
  });
  return { root, paths };
}

/**
 * The position of a leaf or inner node in a tree. Links point only upwards, so holding a leaf keeps
 * only its own path in memory.
 */
export interface TreePlace {
  parent: InnerNode | null;
  isLeft: boolean;
}

interface InnerNode extends TreePlace {
  /** The hashes of this node's two children, concatenated. */
  readonly children: Binary;
}

export interface LinkedTree {
  readonly root: Uint8Array;
  readonly leaves: readonly TreePlace[];
}

/** A leaf's Merkle path: its sibling hashes, concatenated from the bottom up. */
export function pathOf(leaf: TreePlace): Binary {
  let path = "";
  for (let node = leaf; node.parent !== null; node = node.parent)
    path += node.isLeft ? node.parent.children.slice(32) : node.parent.children.slice(0, 32);
  return path;
}

export function wholeTree(leafHashes: readonly Uint8Array[]): LinkedTree {
  const tree = partialTree(leafHashes.length, [...leafHashes.keys()], leafHashes, []);
  assert(tree !== null, "a Merkle tree has at least one leaf");
  return tree;
}

const arePlaces = (size: number, indexes: readonly number[]): boolean =>
  Number.isSafeInteger(size) &&
  indexes.length > 0 &&
  indexes.every((at, i) => Number.isInteger(at) && at > (indexes[i - 1] ?? -1) && at < size);

/** The first position in `indexes`, starting at `low`, whose value is at least `split`. */
function firstFrom(indexes: readonly number[], low: number, split: number): number {
  let at = low;
  while ((indexes[at] ?? split) < split) at++;
  return at;
}

/**
 * Rebuilds part of a tree from some leaves and their multiproof. Null if the two do not fit
 * together.
 * @param others the roots of the largest subtrees that contain none of the leaves, from left to
 * right
 */
export function partialTree(
  size: number,
  indexes: readonly number[],
  leafHashes: readonly Uint8Array[],
  others: readonly Uint8Array[],
): LinkedTree | null {
  if (!arePlaces(size, indexes)) return null;
  const leaves: TreePlace[] = [];
  let taken = 0;
  const subtree = (from: number, to: number, low: number, high: number): Subtree | null => {
    if (low === high || to - from === 1) {
      const top: TreePlace = { parent: null, isLeft: false };
      const root = low === high ? others[taken++] : leafHashes[low];
      if (low < high) leaves.push(top);
      return root === undefined ? null : { root, top };
    }
    const split = from + splitOf(to - from);
    const middle = firstFrom(indexes, low, split);
    const left = subtree(from, split, low, middle);
    const right = subtree(split, to, middle, high);
    return left && right && joinSubtrees(left, right);
  };
  const root = subtree(0, size, 0, indexes.length)?.root;
  return root !== undefined && taken === others.length ? { root, leaves } : null;
}

interface Subtree {
  readonly root: Uint8Array;
  readonly top: TreePlace;
}

function joinSubtrees(left: Subtree, right: Subtree): Subtree {
  const root = nodeHash(left.root, right.root);
  const top: InnerNode = { parent: null, isLeft: false, children: toBinary(pair, 1) };
  left.top.isLeft = true;
  left.top.parent = right.top.parent = top;
  return { root, top };
}

/**
 * Locates each hash of a multiproof in the leaves' individual paths, so that the multiproof can be
 * built without hashing.
 * @returns for each hash, the position in `indexes` of a leaf whose path has it, and its depth
 * below the root
 */
export function multiproofPlaces(size: number, indexes: readonly number[]) {
  if (!arePlaces(size, indexes)) return null;
  const places: { readonly leaf: number; readonly depth: number }[] = [];
  const pick = (from: number, to: number, low: number, high: number, depth: number): void => {
    if (high - low === to - from) return;
    const split = from + splitOf(to - from);
    const middle = firstFrom(indexes, low, split);
    if (middle === low) places.push({ leaf: low, depth });
    else pick(from, split, low, middle, depth + 1);
    if (middle === high) places.push({ leaf: high - 1, depth });
    else pick(split, to, middle, high, depth + 1);
  };
  pick(0, size, 0, indexes.length, 1);
  return places;
}

/** The root that a leaf and its path lead to; null when the path does not fit the index and size. */
export function rootFromPath(
  leaf: Uint8Array,
  index: number,
  size: number,
  path: readonly Uint8Array[],
): Uint8Array | null {
  if (!Number.isInteger(index) || !Number.isInteger(size) || index < 0 || index >= size)
    return null;
  // Recurse down from the root, splitting as `merkleTree` does. `path[steps - 1]` is the sibling at
  // this level.
  const rootOf = (at: number, width: number, steps: number): Uint8Array | null => {
    if (width === 1) return steps === 0 ? leafHash(leaf) : null;
    const sibling = path[steps - 1];
    if (sibling?.length !== 32) return null;
    const split = splitOf(width);
    const isLeft = at < split;
    const own = isLeft
      ? rootOf(at, split, steps - 1)
      : rootOf(at - split, width - split, steps - 1);
    return own && (isLeft ? nodeHash(own, sibling) : nodeHash(sibling, own));
  };
  return rootOf(index, size, path.length);
}

function splitOf(size: number): number {
  let split = 1;
  while (split * 2 < size) split *= 2;
  return split;
}
