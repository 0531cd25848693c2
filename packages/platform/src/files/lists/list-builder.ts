import { assert, LIST_LIMITS, type ListRow, type ListType } from "@quorate/core";
import { InputError } from "../rows/stream.ts";
import { headOf, TOO_LARGE, TOO_MANY_ROWS } from "./canonical.ts";
import { GrowingBytes } from "./growing-bytes.ts";
import { sortRows } from "./sort-rows.ts";

/** A valid list in memory. Dispose of it to free that memory at once. */
export interface CanonicalList extends Disposable {
  readonly types: readonly ListType[];
  readonly count: number;
  /** The size of the canonical form. */
  readonly sizeBytes: number;
  /** The canonical form. */
  chunks(): Iterable<Uint8Array>;
}

export interface RepeatedKey {
  readonly key: string;
  readonly line: number;
  readonly firstLine: number;
}

const CHUNK_BYTES = 65_536;
/** The lowest and the highest character of a key. */
const MINUS = 0x2d;
const LETTER_X = 0x78;

/**
 * Collects rows as their canonical lines in one buffer, and sorts them. As strings and arrays they
 * would take three times the memory.
 */
export class ListBuilder implements CanonicalList {
  readonly types: readonly ListType[];
  readonly #head: string;
  readonly #text = new GrowingBytes(LIST_LIMITS.bytesMax);
  // The system provides a page of these arrays only when it is first written.
  /** Where each row begins in `#text`, and then where the last one ends. */
  readonly #starts = new Uint32Array(LIST_LIMITS.rowsMax + 1);
  readonly #keyLengths = new Uint8Array(LIST_LIMITS.rowsMax);
  /** Each row's line in the user's file. */
  readonly #lines = new Uint32Array(LIST_LIMITS.rowsMax);
  #order: Uint32Array | null = null;
  #count = 0;

  constructor(types: readonly ListType[]) {
    this.types = types;
    this.#head = headOf(types);
  }

  get count(): number {
    return this.#count;
  }

  get sizeBytes(): number {
    return this.#head.length + this.#startOf(this.#count);
  }

  /** @throws InputError beyond a limit */
  add(row: ListRow, line: number): void {
    const text = `${row.join(",")}\n`;
    if (this.#count === LIST_LIMITS.rowsMax) throw new InputError(TOO_MANY_ROWS);
    if (this.sizeBytes + text.length > LIST_LIMITS.bytesMax) throw new InputError(TOO_LARGE);
    const start = this.#startOf(this.#count);
    this.#text.reserve(start + text.length);
    this.#text.bytes.write(text, start, "latin1");
    this.#keyLengths[this.#count] = row[0]?.length ?? 0;
    this.#lines[this.#count] = line;
    this.#starts[++this.#count] = start + text.length;
  }

  /** Sorts the rows by key, and yields those that repeat a key. Call it after the last row. */
  *sort(): Generator<RepeatedKey> {
    const order = sortRows(
      this.#count,
      (row) => this.#rankOf(row),
      (a, b) => this.#compareKeys(a, b),
    );
    this.#order = order;
    let first: number | null = null;
    for (const row of order) {
      if (first === null || this.#compareKeys(first, row) !== 0) first = row;
      else {
        const start = this.#startOf(row);
        const key = this.#text.bytes.toString("latin1", start, start + this.#keyLengthOf(row));
        yield { key, line: this.#lines[row] ?? 0, firstLine: this.#lines[first] ?? 0 };
      }
    }
  }

  *chunks(): Generator<Uint8Array> {
    assert(this.#order !== null, "a list is read after it is sorted, and before it is disposed");
    let chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    let size = chunk.write(this.#head, "latin1");
    for (const row of this.#order) {
      const start = this.#startOf(row);
      const end = this.#startOf(row + 1);
      if (size + end - start > CHUNK_BYTES) {
        yield chunk.subarray(0, size);
        chunk = Buffer.allocUnsafe(CHUNK_BYTES);
        size = 0;
      }
      size += this.#text.bytes.copy(chunk, size, start, end);
    }
    yield chunk.subarray(0, size);
  }

  [Symbol.dispose](): void {
    this.#order = null;
    this.#text[Symbol.dispose]();
  }

  #startOf(row: number): number {
    return this.#starts[row] ?? 0;
  }

  #keyLengthOf(row: number): number {
    return this.#keyLengths[row] ?? 0;
  }

  /** A key's length and its first four characters, as digits to the base of 80. */
  #rankOf(row: number): number {
    const { bytes } = this.#text;
    const start = this.#startOf(row);
    const length = this.#keyLengthOf(row);
    // Either all keys begin with 0x, or none does.
    const first = bytes[start + 1] === LETTER_X ? 2 : 0;
    let rank = length;
    for (let at = first; at < first + 4; at++)
      rank = rank * 80 + (at < length ? (bytes[start + at] ?? 0) - MINUS : 0);
    return rank;
  }

  /** The order of core's `compareKeys`, on the stored bytes. */
  #compareKeys(a: number, b: number): number {
    const length = this.#keyLengthOf(a);
    return (
      length - this.#keyLengthOf(b) ||
      this.#text.compare(this.#startOf(a), this.#startOf(b), length)
    );
  }
}
