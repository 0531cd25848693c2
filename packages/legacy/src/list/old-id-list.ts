import { closeSync, createReadStream, openSync, read } from "node:fs";
import { stat } from "node:fs/promises";
import { promisify } from "node:util";
import { type Bytes32, err, parseJson, recordKeyOf, type TxId, whyNewer } from "@quorate/core";
import { MigrationError, must } from "../errors.ts";
import { lineBatches } from "../lines.ts";
import { sha256OfFile } from "../sha256.ts";
import { headerJson, LINE_BYTES_MAX, type ListHeader, type OldId, parseLine } from "./format.ts";

const KEY_CHARS = 66;
const STARTS_WITH_KEY = /^0x[\da-f]{64} /;
const prefixOf = (key: string): bigint => BigInt(key.slice(0, 18));

const readAt = promisify(read);
const linesOf = (path: string) => lineBatches(path, createReadStream(path, "latin1"));

/**
 * The ids that a pre-charter cluster used. Keeps 16 bytes per id in memory, so that checking a vote
 * needs no file read.
 */
export class OldIdList {
  readonly header: ListHeader;
  readonly #path: string;
  /**
   * The list's file descriptor. It stays open, so that a running node can still read the list after
   * the file is moved or deleted.
   */
  #file = -1;
  /**
   * The first 64 bits of each key, ascending. `#offsets` has the file offset of each key's line.
   */
  readonly #prefixes: BigUint64Array;
  readonly #offsets: Float64Array;

  private constructor(path: string, header: ListHeader) {
    this.header = header;
    this.#path = path;
    this.#prefixes = new BigUint64Array(header.ids);
    this.#offsets = new Float64Array(header.ids);
  }

  /**
   * @param sha256 the list's hash according to the charter
   * @throws MigrationError unless the file has this hash and is well formed
   */
  static async open(path: string, sha256: Bytes32): Promise<OldIdList> {
    const problem = await sha256OfFile(path).then(
      (found) => (found === sha256 ? null : `${path} has ${found}`),
      (error: Error) => error.message,
    );
    if (problem !== null)
      throw new MigrationError(
        `the charter names a list of old ids with the SHA-256 ${sha256}, but ${problem}. Copy the old-ids.txt that \`quorate migrate\` wrote from any trustee, byte for byte`,
      );
    const list = new OldIdList(path, await readHeader(path));
    await list.#index();
    list.#file = openSync(path, "r");
    return list;
  }

  /**
   * Whether the old cluster used this id. Only the first 64 bits of the key are compared. With a
   * million old ids, one new id in 10^13 is a false positive, and all nodes refuse that id
   * consistently.
   */
  has(txId: TxId): boolean {
    const prefix = prefixOf(recordKeyOf(this.header.clusterId, txId));
    return this.#prefixes[this.#firstFrom(prefix)] === prefix;
  }

  async find(txId: TxId): Promise<OldId | null> {
    const key = recordKeyOf(this.header.clusterId, txId);
    const prefix = prefixOf(key);
    for (let at = this.#firstFrom(prefix); this.#prefixes[at] === prefix; at++) {
      const buffer = Buffer.alloc(LINE_BYTES_MAX);
      await readAt(this.#file, buffer, 0, LINE_BYTES_MAX, this.#offsets[at] ?? 0);
      const id = parseLine(buffer.toString("latin1", 0, buffer.indexOf("\n")));
      if (id === null || prefixOf(id.key) !== prefix)
        throw new MigrationError(`${this.#path} has changed since it was verified`);
      if (id.key === key) return { ...id, txId };
    }
    return null;
  }

  /**
   * All entries, sorted by key.
   * @throws MigrationError at a malformed line
   */
  async *entries(): AsyncGenerator<OldId> {
    let lineNumber = 0;
    for await (const lines of linesOf(this.#path))
      for (const line of lines) {
        if (++lineNumber === 1) continue;
        const id = parseLine(line);
        if (id === null) throw this.#malformed(`line ${lineNumber} can't be read`);
        if (id.txId !== null && recordKeyOf(this.header.clusterId, id.txId) !== id.key)
          throw this.#malformed(`line ${lineNumber} has the key of another id`);
        yield id;
      }
  }

  /**
   * Closes the file, after which `find` no longer works. A node keeps the list open until it exits.
   */
  close(): void {
    closeSync(this.#file);
  }

  /**
   * Builds the in-memory index, and verifies the sort order, because binary search would miss a
   * line that is out of order.
   */
  async #index(): Promise<void> {
    let count = 0;
    let nextOffset = 0;
    let previous = "";
    for await (const lines of linesOf(this.#path))
      for (const line of lines) {
        const offset = nextOffset;
        nextOffset += line.length + 1;
        if (offset === 0) continue;
        const key = line.slice(0, KEY_CHARS);
        if (!STARTS_WITH_KEY.test(line) || key <= previous)
          throw this.#malformed(`line ${count + 2} does not begin with the next key`);
        this.#prefixes[count] = prefixOf(key);
        this.#offsets[count] = offset;
        previous = key;
        count++;
      }
    if (count !== this.header.ids)
      throw this.#malformed(`it has ${count} ids, but its header says ${this.header.ids}`);
  }

  #firstFrom(prefix: bigint): number {
    let low = 0;
    let high = this.#prefixes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#prefixes[middle] ?? prefix) < prefix) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #malformed(why: string): MigrationError {
    return new MigrationError(`${this.#path} is not a list that \`quorate migrate\` wrote: ${why}`);
  }
}

async function readHeader(path: string): Promise<ListHeader> {
  for await (const [line] of linesOf(path)) {
    if (line === undefined) continue;
    const read = parseJson(line, path, (json, at) => {
      const newer = whyNewer(json, "oldIds", at);
      return newer === null ? headerJson(json, at) : err(newer);
    });
    const header = must(read);
    if (header.ids * KEY_CHARS <= (await stat(path)).size) return header;
    break;
  }
  throw new MigrationError(`${path} is too short for a list of old ids`);
}
