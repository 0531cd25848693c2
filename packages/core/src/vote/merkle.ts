import { type Binary, concatBytes, fromBinary, hash, toBinary } from "../bytes.ts";
import { LIMITS } from "../limits.ts";
import { assert } from "../result.ts";

// Trees have the shape of RFC 6962: the left subtree's size is the largest power of two below the
// tree's size. Seen from the bottom, the leaves are level 0, each level pairs the nodes of the one
// below, and a last node without a sibling moves up unchanged. So the leaf `index` is below the
// node `index >> level` of each level.

// Leaves and inner nodes are hashed with different first bytes, so that an inner
// node can never pass for a leaf (the second-preimage trick on plain Merkle trees).
const LEAF = Uint8Array.of(0);
const INNER = Uint8Array.of(1);

const HASH_BYTES = 32;
const LEAVES_MAX = LIMITS.votesPerFrameMax;

/**
 * This many neighbouring leaves share one branch. With 16, a branch has at most 38 hashes. So a
 * frame costs 76 bytes a vote, and a vote that outlives the rest of its frame keeps 1,216 bytes.
 */
const BRANCH_LEAVES = 16;

/**
 * A reused buffer. It holds the nodes of the last tree, level by level, and then a work area in
 * which a node's input or a branch is put together.
 */
const WORK_AT = 2 * LEAVES_MAX * HASH_BYTES;
const nodes = new Uint8Array(WORK_AT + 4 * BRANCH_LEAVES * HASH_BYTES);
const pair = nodes.subarray(WORK_AT, WORK_AT + INNER.length + 2 * HASH_BYTES);

const offsetOf = (level: number, node: number): number =>
  (2 * (LEAVES_MAX - (LEAVES_MAX >> level)) + node) * HASH_BYTES;

/** The level of the root. */
const heightOf = (size: number): number => 32 - Math.clz32(size - 1);

const hasNode = (size: number, level: number, node: number): boolean => node << level < size;

/** Hash of one leaf. */
export function leafHash(leaf: Uint8Array): Uint8Array {
  return hash(LEAF, leaf);
}

/** The hashes that lead from some neighbouring leaves to the root of their tree. */
export interface Branch {
  readonly root: Binary;
  /** The number of leaves in the whole tree. */
  readonly size: number;
  readonly first: number;
  readonly last: number;
  /**
   * For each level from the bottom, the nodes above the leaves `first` to `last`, and their
   * siblings. Only those on the path of a leaf that was hashed are meaningful.
   */
  readonly hashes: Binary;
}

/** The first node that a branch holds of a level, and how many it holds. */
const startOf = (first: number, level: number): number => (first >> level) & ~1;
const widthOf = (first: number, last: number, level: number): number =>
  ((last >> level) | 1) + 1 - startOf(first, level);

/** Cuts a branch out of the tree that was hashed last. */
function cutBranch(root: Binary, size: number, first: number, last: number): Branch {
  let end = WORK_AT;
  for (let level = 0; level < heightOf(size); level++) {
    const from = offsetOf(level, startOf(first, level));
    const length = widthOf(first, last, level) * HASH_BYTES;
    nodes.copyWithin(end, from, from + length);
    end += length;
  }
  return { root, size, first, last, hashes: toBinary(nodes.subarray(WORK_AT, end)) };
}

/** The hash that a leaf's path has at a level. */
export function siblingInBranch(branch: Branch, index: number, level: number): Binary {
  const { first, last, hashes } = branch;
  let at = ((index >> level) ^ 1) - startOf(first, level);
  for (let below = 0; below < level; below++) at += widthOf(first, last, below);
  return hashes.slice(at * HASH_BYTES, (at + 1) * HASH_BYTES);
}

/** The levels at which a leaf's path has a hash, from the bottom up. */
function pathLevels(size: number, index: number): number[] {
  const levels: number[] = [];
  for (let level = 0; level < heightOf(size); level++)
    if (hasNode(size, level, (index >> level) ^ 1)) levels.push(level);
  return levels;
}

/** The same as `siblingInBranch`, from the leaf's path. It is cut short if the path is. */
export function siblingInPath(path: Binary, size: number, index: number, level: number): Binary {
  const at = pathLevels(size, index).indexOf(level);
  return path.slice(at * HASH_BYTES, (at + 1) * HASH_BYTES);
}

/** A leaf's Merkle path: its sibling hashes, concatenated from the bottom up. */
export function pathOf(branch: Branch, index: number): Binary {
  let path = "";
  for (const level of pathLevels(branch.size, index)) path += siblingInBranch(branch, index, level);
  return path;
}

/** Whether these are ascending indexes of leaves, in a tree that is no larger than a frame. */
export const arePlaces = (size: number, indexes: readonly number[]): boolean =>
  Number.isInteger(size) &&
  size <= LEAVES_MAX &&
  indexes.length > 0 &&
  indexes.every((at, i) => Number.isInteger(at) && at > (indexes[i - 1] ?? -1) && at < size);

/** Some leaves of a tree, with the multiproof that stands for all others. */
export interface PartialTree {
  readonly size: number;
  readonly indexes: readonly number[];
  readonly leafHashes: readonly Uint8Array[];
  /** The roots of the largest subtrees that contain none of the leaves, from left to right. */
  readonly others: Uint8Array;
}

function wholeTree(leafHashes: readonly Uint8Array[]): PartialTree {
  const indexes = leafHashes.map((_, index) => index);
  return { size: indexes.length, indexes, leafHashes, others: new Uint8Array() };
}

/** Hashes a tree up to its root. Null if its leaves and its multiproof do not fit together. */
export function rootOf({ size, indexes, leafHashes, others }: PartialTree): Binary | null {
  if (!arePlaces(size, indexes) || leafHashes.length !== indexes.length) return null;
  let leaf = 0;
  let taken = 0;
  const fill = (level: number, node: number): void => {
    const at = offsetOf(level, node);
    const next = leafHashes[leaf];
    if (next === undefined || (indexes[leaf] ?? -1) >> level !== node) {
      nodes.set(others.subarray(taken, (taken += HASH_BYTES)), at);
    } else if (level === 0) {
      nodes.set(next, at);
      leaf++;
    } else {
      const left = offsetOf(level - 1, 2 * node);
      fill(level - 1, 2 * node);
      if (hasNode(size, level - 1, 2 * node + 1)) {
        fill(level - 1, 2 * node + 1);
        pair.set(INNER);
        nodes.copyWithin(WORK_AT + INNER.length, left, left + 2 * HASH_BYTES);
        nodes.set(hash(pair), at);
      } else nodes.copyWithin(at, left, left + HASH_BYTES);
    }
  };
  fill(heightOf(size), 0);
  const top = offsetOf(heightOf(size), 0);
  return taken === others.length ? toBinary(nodes.subarray(top, top + HASH_BYTES)) : null;
}

/** Like `rootOf`, but returns each leaf's branch. */
export function branchesOf(tree: PartialTree): [Branch, ...Branch[]] | null {
  const root = rootOf(tree);
  if (root === null) return null;
  const { size, indexes } = tree;
  const branches: Branch[] = [];
  let branch: Branch | undefined;
  for (const index of indexes) {
    if (branch === undefined || index > branch.last) {
      const bound = index | (BRANCH_LEAVES - 1);
      let end = branches.length;
      while ((indexes[end + 1] ?? Infinity) <= bound) end++;
      branch = cutBranch(root, size, index, indexes[end] ?? index);
    }
    branches.push(branch);
  }
  return branches as [Branch, ...Branch[]];
}

/** Hashes all leaves of a tree, and returns each one's branch. */
export function branchesOfAll(leafHashes: readonly Uint8Array[]): [Branch, ...Branch[]] {
  const branches = branchesOf(wholeTree(leafHashes));
  assert(branches !== null, "a Merkle tree has 1 to 256 leaves");
  return branches;
}

/** A tree's root, and an inclusion path for each leaf, bottom up. */
export function merkleTree(leafHashes: readonly Uint8Array[]): {
  readonly root: Uint8Array;
  readonly paths: Uint8Array[][];
} {
  const branches = branchesOfAll(leafHashes);
  const paths = branches.map((branch, index) =>
    pathLevels(branch.size, index).map((level) =>
      fromBinary(siblingInBranch(branch, index, level)),
    ),
  );
  return { root: fromBinary(branches[0].root), paths };
}

/**
 * Assembles the multiproof of some leaves from their individual paths, without hashing.
 * @param indexes they must satisfy `arePlaces`
 * @param siblingOf the hash at a level, in the path of the leaf at a position of `indexes`
 */
export function multiproofOf(
  size: number,
  indexes: readonly number[],
  siblingOf: (position: number, level: number) => Binary,
): Binary {
  let others = "";
  let leaf = 0;
  const visit = (level: number, node: number): void => {
    // The sibling of an empty subtree holds the next leaf if it is on the right, or else the last.
    if ((indexes[leaf] ?? -1) >> level !== node) others += siblingOf(leaf - (node & 1), level);
    else if (level === 0) leaf++;
    else {
      visit(level - 1, 2 * node);
      if (hasNode(size, level - 1, 2 * node + 1)) visit(level - 1, 2 * node + 1);
    }
  };
  visit(heightOf(size), 0);
  return others;
}

/** Hashes one leaf up its path. Null if the path does not fit the index and size. */
export function branchOfPath(
  leaf: Uint8Array,
  index: number,
  size: number,
  path: Uint8Array,
): Branch | null {
  const indexes = [index];
  if (!arePlaces(size, indexes) || path.length !== pathLevels(size, index).length * HASH_BYTES)
    return null;
  const own = toBinary(path);
  const others = multiproofOf(size, indexes, (_, level) => siblingInPath(own, size, index, level));
  const tree = { size, indexes, leafHashes: [leafHash(leaf)], others: fromBinary(others) };
  return branchesOf(tree)?.[0] ?? null;
}

/** The root that a leaf and its path lead to; null when the path does not fit the index and size. */
export function rootFromPath(
  leaf: Uint8Array,
  index: number,
  size: number,
  path: readonly Uint8Array[],
): Uint8Array | null {
  if (path.some(({ length }) => length !== HASH_BYTES)) return null;
  const branch = branchOfPath(leaf, index, size, concatBytes(...path));
  return branch && fromBinary(branch.root);
}
