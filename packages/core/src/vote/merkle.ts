import { hash } from "../bytes.ts";
import { assert } from "../result.ts";

// Leaves and inner nodes are hashed with different first bytes, so that an inner
// node can never pass for a leaf (the second-preimage trick on plain Merkle trees).
const LEAF = Uint8Array.of(0);
const NODE = 1;

const inner = new Uint8Array(1 + 2 * 32).fill(NODE);

function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  assert(left.length === 32 && right.length === 32, "children are hashes");
  inner.set(left, 1);
  inner.set(right, 33);
  return hash(inner);
}

/** Hash of one leaf. */
export function leafHash(leaf: Uint8Array): Uint8Array {
  return hash(LEAF, leaf);
}

/** Root and inclusion paths, one per leaf and bottom up. Split as in RFC 6962: the left part is the largest power of two below the size. */
export function merkleTree(leafHashes: readonly Uint8Array[]): {
  root: Uint8Array;
  paths: Uint8Array[][];
} {
  assert(leafHashes.length > 0, "a Merkle tree has at least one leaf");
  const paths = leafHashes.map((): Uint8Array[] => []);
  const rootOf = (from: number, to: number): Uint8Array => {
    if (to - from === 1) return leafHashes[from] as Uint8Array;
    const split = from + splitOf(to - from);
    const left = rootOf(from, split);
    const right = rootOf(split, to);
    for (let at = from; at < to; at++) paths[at]?.push(at < split ? right : left);
    return nodeHash(left, right);
  };
  return { root: rootOf(0, leafHashes.length), paths };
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
  // Down from the root, as `merkleTree` splits. The last of the `steps` is the sibling at this level.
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
