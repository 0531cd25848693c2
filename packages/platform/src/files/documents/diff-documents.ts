import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { assert } from "@quorate/core";
import { diffArrays } from "diff";
import { evenChunks } from "../rows/stream.ts";
import { formOf, piecesOf } from "./text-pieces.ts";

/** A line that only one document has at this place, or a piece of a line of over 200 bytes. */
export interface DifferingLine {
  readonly side: "here" | "there";
  /** In that side's document, starting at 1. */
  readonly line: number;
  /** The byte of the line at which `text` begins, starting at 1. */
  readonly column: number;
  /** It may hold control characters. Escape them for a terminal. */
  readonly text: string;
}

export type DocumentDiff =
  | { readonly kind: "equal" }
  | {
      readonly kind: "binary";
      readonly hereBytes: number;
      readonly thereBytes: number;
      /** An offset, starting at 0. */
      readonly firstDifferenceAt: number;
    }
  | {
      readonly kind: "text";
      readonly lineEndsDiffer: boolean;
      /** Also true if the marks name different encodings. */
      readonly byteOrderMarkDiffers: boolean;
      /** If the first page has none, only line ends or byte order marks differ. */
      readonly lines: readonly DifferingLine[];
      /** The `offset` of the next page. Null on the last page. */
      readonly next: number | null;
      /** Whether more lines differ than all pages can show. */
      readonly isTruncated: boolean;
    };

interface DiffOptions {
  readonly signal?: AbortSignal | undefined;
  /** The number of differing lines to skip. */
  readonly offset?: number | undefined;
  /** At least 1. */
  readonly limit: number;
}

/** Each page starts from the top, and finding n lines takes up to n × `WINDOW_PIECES` steps. */
const DIFFERING_LINES_MAX = 10_000;
/**
 * The pieces of each side that are aligned at once. Time grows with its square. After a longer
 * insertion, lines that have only moved are listed too.
 */
const WINDOW_PIECES = 2_000;

/**
 * Compares two files, and returns one page of the lines that differ. Memory does not grow with the
 * files. A file with a zero byte is binary, unless a byte order mark shows that it is UTF-16.
 */
export async function diffDocuments(
  herePath: string,
  therePath: string,
  { signal, offset = 0, limit }: DiffOptions,
): Promise<DocumentDiff> {
  assert(limit >= 1, "a page has room for a line");
  const firstDifferenceAt = await firstDifference(herePath, therePath, signal);
  if (firstDifferenceAt === null) return { kind: "equal" };
  const here = await formOf(herePath, signal);
  const there = await formOf(therePath, signal);
  const byteOrderMarkDiffers = here.mark !== there.mark;
  if (here.hasZeroByte || there.hasZeroByte) {
    const hereBytes = (await stat(herePath)).size;
    const thereBytes = (await stat(therePath)).size;
    return { kind: "binary", hereBytes, thereBytes, firstDifferenceAt };
  }
  const end = Math.min(offset + limit, DIFFERING_LINES_MAX);
  const found = await differingLines(herePath, therePath, end + 1, signal);
  const hasMore = found.length > end;
  // Mixed line ends can be of the same kinds, in other places.
  const isUnexplained = found.length === 0 && !byteOrderMarkDiffers;
  return {
    kind: "text",
    lineEndsDiffer: here.lineEnds !== there.lineEnds || isUnexplained,
    byteOrderMarkDiffers,
    lines: found.slice(offset, end),
    next: hasMore && end < DIFFERING_LINES_MAX ? end : null,
    isTruncated: hasMore && end === DIFFERING_LINES_MAX,
  };
}

async function firstDifference(
  herePath: string,
  therePath: string,
  signal: AbortSignal | undefined,
): Promise<number | null> {
  await using here = evenChunks(createReadStream(herePath, { signal }));
  await using there = evenChunks(createReadStream(therePath, { signal }));
  for (let offset = 0; ;) {
    const chunks = await Promise.all([here.next(), there.next()]);
    const [a = Buffer.alloc(0), b = Buffer.alloc(0)] = chunks.map(({ done, value }) =>
      done ? undefined : value,
    );
    if (!a.equals(b)) {
      const at = a.findIndex((byte, at) => byte !== b[at]);
      return offset + (at === -1 ? a.length : at);
    }
    if (a.length === 0) return null;
    offset += a.length;
  }
}

/** Finds at least `wanted` differing lines, or all. */
async function differingLines(
  herePath: string,
  therePath: string,
  wanted: number,
  signal: AbortSignal | undefined,
): Promise<DifferingLine[]> {
  await using here = new Side("here", piecesOf(herePath, signal));
  await using there = new Side("there", piecesOf(therePath, signal));
  const found: DifferingLine[] = [];
  while (found.length < wanted) {
    await here.fill();
    await there.fill();
    if (here.next === undefined && there.next === undefined) break;
    if (here.next !== there.next) alignWindow(here, there, found);
    else
      while (here.next !== undefined && here.next === there.next) {
        here.skip();
        there.skip();
      }
  }
  return found;
}

/** Aligns the next pieces of both sides, and moves past the changes that the window can vouch for. */
function alignWindow(here: Side, there: Side, found: DifferingLine[]): void {
  let passed = 0;
  for (const { added, removed, count } of diffArrays(here.window(), there.window())) {
    const isCommon = !added && !removed;
    for (let piece = 0; piece < count; piece++) {
      if (isCommon) {
        here.skip();
        there.skip();
      } else found.push((removed ? here : there).take());
    }
    passed += count;
    // Near the window's end, a piece may only seem to differ because its match lies beyond.
    if (isCommon && passed >= WINDOW_PIECES / 2) return;
  }
}

/** One document's pieces, and the place of the next one. */
class Side implements AsyncDisposable {
  readonly #side: DifferingLine["side"];
  readonly #batches: AsyncGenerator<string[]>;
  #pieces: string[] = [];
  #at = 0;
  #line = 1;
  #column = 1;

  constructor(side: DifferingLine["side"], batches: AsyncGenerator<string[]>) {
    this.#side = side;
    this.#batches = batches;
  }

  get next(): string | undefined {
    return this.#pieces[this.#at];
  }

  /** Reads on until a window is full, or the document ends. */
  async fill(): Promise<void> {
    while (this.#pieces.length - this.#at < WINDOW_PIECES) {
      const batch = await this.#batches.next();
      if (batch.done) return;
      this.#pieces = this.#pieces.slice(this.#at).concat(batch.value);
      this.#at = 0;
    }
  }

  window(): string[] {
    return this.#pieces.slice(this.#at, this.#at + WINDOW_PIECES);
  }

  skip(): void {
    const piece = this.#pieces[this.#at++] ?? "";
    if (piece.endsWith("\n")) {
      this.#line++;
      this.#column = 1;
    } else this.#column += piece.length;
  }

  take(): DifferingLine {
    const text = Buffer.from(this.next ?? "", "latin1")
      .toString()
      .replace(/\n$/, "");
    const taken = { side: this.#side, line: this.#line, column: this.#column, text };
    this.skip();
    return taken;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#batches.return(undefined);
  }
}
