import { deflateRawSync, inflateRawSync } from "node:zlib";

/**
 * Keeps what `--json` prints about each row of a file until the command ends. A million questions as
 * objects would take a gigabyte. Compressed in batches, they take little more than their values.
 */
export class PackedBatches<Item extends { readonly name: string }> {
  readonly #batches: (Uint8Array | undefined)[] = [];

  /** Adds items to a batch. Each replaces an earlier one of its name. */
  put(batch: number, items: readonly Item[]): void {
    if (items.length === 0) return;
    const byName = new Map([...this.#read(batch), ...items].map((item) => [item.name, item]));
    // The copy frees the rest of zlib's larger buffer.
    this.#batches[batch] = new Uint8Array(deflateRawSync(JSON.stringify([...byName.values()])));
  }

  *values(): Generator<Item> {
    for (const batch of this.#batches.keys()) yield* this.#read(batch);
  }

  #read(batch: number): readonly Item[] {
    const packed = this.#batches[batch];
    return packed === undefined ? [] : JSON.parse(inflateRawSync(packed).toString());
  }
}
