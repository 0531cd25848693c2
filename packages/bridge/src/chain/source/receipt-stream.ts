// Any sender can pad its transaction with logs: 60 million gas buy a receipt of about 60 MB. So the
// logs are parsed one at a time as they arrive, and only those of the wanted event are kept.

import { isDeepStrictEqual } from "node:util";
import { isRecord } from "@quorate/core";
import {
  type Body,
  type BodyReader,
  type Fields,
  type LogFilter,
  malformed,
  matches,
  RpcFailure,
} from "@quorate/evm";

const MIB = 1_048_576;

const RECEIPT_LIMITS = {
  /**
   * Maximum size of a response. A unit of gas buys about one byte, so this covers 500 million gas.
   */
  bytesMax: 512 * MIB,
  /**
   * Maximum arrays and logs in one response. This bounds the work for a flood of tiny entries,
   * which no real chain produces.
   */
  piecesMax: 2_000_000,
  /**
   * Maximum size of one log, and also of all text outside the logs. The EVM's memory cost keeps a
   * log below 8 MB even with 60 million gas.
   */
  pieceBytesMax: 16 * MIB,
  /**
   * Maximum total size of the wanted logs. 60 million gas buy at most 80,000 logs, which take 21
   * MB.
   */
  keptBytesMax: 32 * MIB,
  /**
   * A response of this size is considered large. With `isPatient`, the timeout restarts each time
   * this many more bytes have arrived.
   */
  largeBytes: 8 * MIB,
  /** Maximum restarts of the timeout, so that an endless response can't block a reader for long. */
  restartsMax: 7,
} as const;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const [COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from(",[]{}");

/**
 * Reads an answer with one receipt or several, and returns it without the logs that the filter rejects.
 * @param isPatient whether a large answer gets more time while it keeps arriving
 */
export function receiptReaderOf(filter: LogFilter, isPatient: boolean): BodyReader {
  const { bytesMax, largeBytes, restartsMax } = RECEIPT_LIMITS;
  return async (body, restartTimeout) => {
    const splitter = new LogSplitter(filter);
    let sizeBytes = 0;
    let restarts = 0;
    try {
      for await (const chunk of body) {
        sizeBytes += chunk.byteLength;
        if (sizeBytes > bytesMax) throw malformed(`is longer than ${bytesMax} bytes`);
        splitter.write(chunk);
        const earned = isPatient ? Math.min(restartsMax, Math.floor(sizeBytes / largeBytes)) : 0;
        if (earned > restarts) restartTimeout();
        restarts = earned;
      }
    } catch (error) {
      if (error instanceof RpcFailure || sizeBytes < largeBytes) throw error;
      const advice = "raise timeoutMs, or use another endpoint";
      throw malformed(`is too large to arrive in time, or was cut off: ${advice}`, error);
    }
    return splitter.end();
  };
}

/**
 * A streaming JSON splitter that extracts the entries of each array named "logs". It only tracks
 * strings and nesting: `JSON.parse` validates each entry here, and the remaining text later. In
 * that text, each array is replaced by one that holds its index in `#lists`, so that the kept logs
 * are not copied and parsed a second time.
 */
class LogSplitter {
  readonly #filter: LogFilter;
  readonly #decoder = new TextDecoder();
  /** The kept entries of each list. */
  readonly #lists: (Fields | null)[][] = [];
  #output = "";
  /** The text that has been read since the last log or array boundary. */
  #piece = "";
  #pieces = 0;
  #outsideBytes = 0;
  #keptBytes = 0;
  #isInString = false;
  #isEscaped = false;
  /** Null outside a list of logs. `depth` is the nesting within the current entry. */
  #list: { depth: number; entries: number; kept: (Fields | null)[] } | null = null;

  constructor(filter: LogFilter) {
    this.#filter = filter;
  }

  write(chunk: Uint8Array): void {
    const hasEscapes = this.#isEscaped || chunk.includes(BACKSLASH);
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      // Skip to the end of the current string with `indexOf`, which is faster than this loop. Most
      // of a receipt is hexadecimal strings.
      if (this.#isInString && !hasEscapes) at = chunk.indexOf(QUOTE, at);
      if (at === -1) break;
      if (!this.#advance(chunk[at])) continue;
      this.#append(chunk.subarray(start, at + 1));
      start = at + 1;
      this.#cut();
    }
    this.#append(chunk.subarray(start));
  }

  end(): Body {
    const withLogs = (receipt: unknown): unknown => {
      if (!isRecord(receipt) || !Array.isArray(receipt["logs"])) return receipt;
      const number: unknown = receipt["logs"][0];
      return typeof number === "number" ? { ...receipt, logs: this.#lists[number] } : receipt;
    };
    return {
      text: this.#output + this.#piece + this.#decoder.decode(),
      restore: (result) => (Array.isArray(result) ? result.map(withLogs) : withLogs(result)),
    };
  }

  /**
   * Updates the JSON parser's state with one byte.
   * @returns true if the buffered text should be processed now: the byte opens an array outside the
   * logs, or ends a log entry
   */
  #advance(byte: number | undefined): boolean {
    const list = this.#list;
    if (this.#isEscaped) this.#isEscaped = false;
    else if (byte === QUOTE) this.#isInString = !this.#isInString;
    else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
    else if (list === null) return byte === OPEN_LIST;
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) list.depth++;
    else if (list.depth === 0) return byte === COMMA || byte === CLOSE_LIST;
    else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) list.depth--;
    return false;
  }

  #append(bytes: Uint8Array): void {
    const { pieceBytesMax } = RECEIPT_LIMITS;
    this.#piece += this.#decoder.decode(bytes, { stream: true });
    if (this.#list === null) this.#outsideBytes += bytes.length;
    if (Math.max(this.#outsideBytes, this.#piece.length) > pieceBytesMax)
      throw malformed(`has a part that is longer than ${pieceBytesMax} bytes`);
  }

  #cut(): void {
    const piece = this.#piece;
    this.#piece = "";
    if (++this.#pieces > RECEIPT_LIMITS.piecesMax)
      throw malformed(`is too large: it has over ${RECEIPT_LIMITS.piecesMax} lists and logs`);
    if (this.#list === null) {
      this.#output += piece;
      if (/"logs"\s*:\s*\[$/.test(piece)) this.#list = { depth: 0, entries: 0, kept: [] };
      return;
    }
    const isFirst = this.#list.entries++ === 0;
    const isEmptyList = isFirst && piece.trim() === "]";
    if (!isEmptyList) this.#addEntry(piece.slice(0, -1), isFirst, this.#list.kept);
    if (piece.endsWith("]")) {
      this.#output += `${this.#lists.length}]`;
      this.#lists.push(this.#list.kept);
      this.#list = null;
    }
  }

  #addEntry(text: string, isFirst: boolean, kept: (Fields | null)[]): void {
    const { keptBytesMax } = RECEIPT_LIMITS;
    const entry = parseEntry(text);
    if (!isRecord(entry) || !matches(entry, this.#filter)) {
      // If the first log is dropped, keep a null in its place. An empty list with a matching bloom
      // filter would be mistaken for pruned logs.
      if (isFirst) kept.push(null);
      return;
    }
    const log = neededFieldsOf(entry, kept.at(-1) ?? {});
    this.#keptBytes += JSON.stringify(log).length;
    if (this.#keptBytes > keptBytesMax)
      throw malformed(`has logs of the event that are longer than ${keptBytesMax} bytes`);
    kept.push(log);
  }
}

function parseEntry(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw malformed("is not JSON-RPC", error);
  }
}

/**
 * Keeps only the needed fields of a log, since the receipt itself names the block. A value equal to
 * the previous log's is shared, to save memory.
 */
function neededFieldsOf(log: Fields, previous: Fields): Fields {
  const field = (name: string): unknown =>
    isDeepStrictEqual(log[name], previous[name]) ? previous[name] : log[name];
  return {
    address: field("address"),
    topics: field("topics"),
    data: log["data"],
    transactionHash: field("transactionHash"),
    logIndex: log["logIndex"],
    removed: log["removed"],
  };
}
