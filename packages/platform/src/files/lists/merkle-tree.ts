// The tree of OpenZeppelin's `StandardMerkleTree`, with its nodes numbered in the order in which
// they are built: first the n leaves in ascending order, then the parents. The children of node
// n + i are 2i and 2i + 1, and the root is the last node. The library's array is this one reversed.

import { assert, keccak256, LIST_LIMITS, parentOf } from "@quorate/core";
import { GrowingBytes } from "./growing-bytes.ts";
import { sortRows } from "./sort-rows.ts";

export const NODE_BYTES = 32;
const NODES_PER_CHUNK = 2_048;

/** The nodes whose hashes prove a leaf, from the leaf upwards. */
export function proofNodesOf(leaf: number, leafCount: number): number[] {
  const nodes: number[] = [];
  for (let node = leaf; node < 2 * leafCount - 2; node = leafCount + (node >> 1))
    nodes.push(node ^ 1);
  return nodes;
}

/** Builds a tree in the memory of its leaves. Add the rows' leaves, then `sort`, then `build`. */
export class TreeBuilder implements Disposable {
  readonly #hashes = new GrowingBytes(LIST_LIMITS.rowsMax * NODE_BYTES);
  #count = 0;

  add(leaf: Uint8Array): void {
    this.#hashes.reserve((this.#count + 1) * NODE_BYTES);
    this.#hashes.bytes.set(leaf, this.#count++ * NODE_BYTES);
  }

  /** @returns for each leaf, in ascending order, the number of its row */
  sort(): Uint32Array {
    return sortRows(
      this.#count,
      (row) => this.#hashes.bytes.readUInt32BE(row * NODE_BYTES),
      (a, b) => this.#hashes.compare(a * NODE_BYTES, b * NODE_BYTES, NODE_BYTES),
    );
  }

  /**
   * Yields the hashes of all nodes in their order, in chunks. A parent takes the memory of its first
   * child, which has been yielded by then.
   * @param slots the result of `sort`. It is used up as a ring: node i is in the slot at i % n
   */
  *build(slots: Uint32Array): Generator<Buffer> {
    const count = this.#count;
    assert(count > 0, "a tree has a leaf");
    const { bytes } = this.#hashes;
    const startOf = (node: number): number => (slots[node % count] ?? 0) * NODE_BYTES;
    const nodeCount = 2 * count - 1;
    for (let first = 0; first < nodeCount; first += NODES_PER_CHUNK) {
      const end = Math.min(first + NODES_PER_CHUNK, nodeCount);
      const chunk = Buffer.allocUnsafe((end - first) * NODE_BYTES);
      for (let node = first; node < end; node++) {
        const at = (node - first) * NODE_BYTES;
        bytes.copy(chunk, at, startOf(node), startOf(node) + NODE_BYTES);
        if (node % 2 === 0) continue;
        const left = chunk.subarray(at - NODE_BYTES, at);
        const right = chunk.subarray(at, at + NODE_BYTES);
        bytes.set(parentOf(left, right, keccak256), startOf(node - 1));
        slots[(node >> 1) % count] = startOf(node - 1) / NODE_BYTES;
      }
      yield chunk;
    }
  }

  [Symbol.dispose](): void {
    this.#hashes[Symbol.dispose]();
  }
}
