import { closeSync, createReadStream, openSync, readSync } from "node:fs";
import {
  compareKeys,
  FORMATS,
  LIST_LIMITS,
  type ListType,
  markedVersion,
  NewerFormatError,
  type ProvenRow,
  parseListTypes,
  whyUnreadable,
} from "@quorate/core";
import { headOf, keyOfLine, LINE_BYTES_MAX, linesOf } from "./canonical.ts";
import {
  COUNT_AT,
  ENTRY_BYTES,
  entryOffsetOf,
  INDEX_HEAD_BYTES,
  nodeOffsetOf,
} from "./list-index.ts";
import { NODE_BYTES, proofNodesOf } from "./merkle-tree.ts";

export interface ListFiles {
  /** The canonical form. */
  readonly listPath: string;
  /** The index that `hashList` has written for it. */
  readonly indexPath: string;
}

/** A list's file is missing or damaged. `hashList` shows whether the index alone is to blame. */
export class DamagedListError extends Error {
  override readonly name = "DamagedListError";
}

/**
 * Reads a list's rows by their position in the order of keys, and verifies none. Reads are
 * synchronous: a proof takes about 60 small ones, and the thread pool would cost more than each.
 */
export class StoredList implements Disposable {
  readonly types: readonly ListType[];
  readonly count: number;
  readonly #list: OpenFile;
  readonly #index: OpenFile;

  /** @throws DamagedListError, NewerFormatError */
  constructor({ listPath, indexPath }: ListFiles) {
    using opened = new DisposableStack();
    this.#list = opened.use(new OpenFile(listPath));
    this.#index = opened.use(new OpenFile(indexPath));
    this.#list.checkMark("list");
    this.#index.checkMark("listIndex");
    const types = parseListTypes(this.#list.lineAt(this.#list.lineAt(0).length + 1));
    if (!types.ok) throw this.#list.damage();
    this.types = types.value;
    this.count = this.#index.bytesAt(0, INDEX_HEAD_BYTES).readUInt32BE(COUNT_AT);
    if (this.count === 0 || this.count > LIST_LIMITS.rowsMax) throw this.#index.damage();
    opened.move();
  }

  /** The position of the first row whose key is not below this one. `count` if there is none. */
  positionOf(key: string): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      const line = this.#list.lineAt(this.#entryOf(middle).offset);
      if (compareKeys(keyOfLine(line), key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  provenRowAt(position: number): ProvenRow {
    const { offset, leaf } = this.#entryOf(position);
    const proof = proofNodesOf(leaf, this.count).map((node) => this.#hashOf(node));
    return { row: this.#list.lineAt(offset).split(","), proof };
  }

  /** The lines of the rows from a position on, in batches. */
  async *linesFrom(position: number): AsyncGenerator<string[]> {
    if (position >= this.count) return;
    const start = position === 0 ? headOf(this.types).length : this.#entryOf(position).offset;
    yield* linesOf(createReadStream(this.#list.path, { start }));
  }

  /** Reads the whole index, 72 MB for a million rows, for a caller that needs every proof. */
  readIndex(): Buffer {
    const index = Buffer.allocUnsafe(nodeOffsetOf(2 * this.count - 1, this.count));
    this.#index.fill(index, 0);
    return index;
  }

  [Symbol.dispose](): void {
    this.#list[Symbol.dispose]();
    this.#index[Symbol.dispose]();
  }

  #entryOf(position: number): { readonly offset: number; readonly leaf: number } {
    const entry = this.#index.bytesAt(entryOffsetOf(position), ENTRY_BYTES);
    return { offset: entry.readUInt32BE(0), leaf: entry.readUInt32BE(4) };
  }

  #hashOf(node: number): `0x${string}` {
    return `0x${this.#index.bytesAt(nodeOffsetOf(node, this.count), NODE_BYTES).toString("hex")}`;
  }
}

class OpenFile implements Disposable {
  readonly path: string;
  readonly #descriptor: number;
  readonly #scratch = Buffer.allocUnsafe(LINE_BYTES_MAX);

  constructor(path: string) {
    this.path = path;
    try {
      this.#descriptor = openSync(path, "r");
    } catch (cause) {
      throw new DamagedListError(`${path} ${whyUnreadable(cause, process.getuid?.())}`, { cause });
    }
  }

  checkMark(format: "list" | "listIndex"): void {
    const version = markedVersion({ format: this.lineAt(0) }, format);
    if (version === null) throw this.damage();
    if (version > FORMATS[format]) throw new NewerFormatError(this.path, version, FORMATS[format]);
  }

  fill(buffer: Buffer, offset: number): void {
    if (readSync(this.#descriptor, buffer, 0, buffer.length, offset) < buffer.length)
      throw this.damage();
  }

  /** The next read overwrites the result. */
  bytesAt(offset: number, length: number): Buffer {
    const bytes = this.#scratch.subarray(0, length);
    this.fill(bytes, offset);
    return bytes;
  }

  lineAt(offset: number): string {
    const length = readSync(this.#descriptor, this.#scratch, 0, LINE_BYTES_MAX, offset);
    const end = this.#scratch.indexOf(0x0a);
    if (end === -1 || end >= length) throw this.damage();
    return this.#scratch.toString("latin1", 0, end);
  }

  damage(): DamagedListError {
    return new DamagedListError(`${this.path} is damaged`);
  }

  [Symbol.dispose](): void {
    closeSync(this.#descriptor);
  }
}
