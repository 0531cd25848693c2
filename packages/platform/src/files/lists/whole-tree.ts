import {
  keccak256,
  type ListRow,
  type ListSummary,
  leafOfRow,
  type ProvenRow,
  parentOf,
  parseListRow,
} from "@quorate/core";
import { entryOffsetOf, nodeOffsetOf } from "./list-index.ts";
import { NODE_BYTES, proofNodesOf } from "./merkle-tree.ts";
import { DamagedListError, type StoredList } from "./stored-list.ts";

/**
 * A stored list's index in memory, to prove all of its rows. Verifying the tree once takes three
 * hashes for each row, where verifying each proof would take up to 22.
 */
export class WholeTree {
  readonly #index: Buffer;
  readonly #summary: ListSummary;

  /** @throws DamagedListError */
  constructor(list: StoredList, summary: ListSummary) {
    const { count, root } = summary;
    this.#summary = summary;
    this.#index = list.readIndex();
    if (list.count !== count || this.#hexOf(2 * count - 2) !== root) throw this.damage();
    for (let pair = 0; pair < count - 1; pair++) {
      const parent = parentOf(this.#hashOf(2 * pair), this.#hashOf(2 * pair + 1), keccak256);
      if (!this.#hashOf(count + pair).equals(parent)) throw this.damage();
    }
  }

  /** @throws DamagedListError if the list has another row at this position */
  prove(row: ListRow, position: number): ProvenRow {
    const { count, types } = this.#summary;
    if (position >= count || !parseListRow(types, row, keccak256).ok) throw this.damage();
    const leaf = this.#index.readUInt32BE(entryOffsetOf(position) + 4);
    if (!this.#hashOf(leaf).equals(leafOfRow(types, row, keccak256))) throw this.damage();
    return { row, proof: proofNodesOf(leaf, count).map((node) => this.#hexOf(node)) };
  }

  damage(): DamagedListError {
    return new DamagedListError(`the list ${this.#summary.root}, or its index, is damaged`);
  }

  #hashOf(node: number): Buffer {
    const at = nodeOffsetOf(node, this.#summary.count);
    return this.#index.subarray(at, at + NODE_BYTES);
  }

  #hexOf(node: number): `0x${string}` {
    const at = nodeOffsetOf(node, this.#summary.count);
    return `0x${this.#index.toString("hex", at, at + NODE_BYTES)}`;
  }
}
