import { assert, compareKeys, type ListRow } from "@quorate/core";
import { keyOfLine } from "./canonical.ts";
import { type ListFiles, StoredList } from "./stored-list.ts";
import { advance, type Work } from "./work.ts";

export interface DifferenceCounts {
  /** The keys that both lists have, with other cells. */
  readonly changed: number;
  readonly onlyHere: number;
  readonly onlyThere: number;
}

export interface DifferingRow {
  readonly key: string;
  /** Null if this list lacks the key. */
  readonly here: ListRow | null;
  readonly there: ListRow | null;
}

export interface DifferingRows {
  /** In the order of their keys. */
  readonly rows: readonly DifferingRow[];
  /** The `after` of the next page. Null on the last page. */
  readonly next: string | null;
}

interface PageOptions extends Work {
  /** A canonical key. The page begins after it. */
  readonly after?: string | undefined;
  /** At least 1. */
  readonly limit: number;
}

/** Counts the differences of two stored lists in one pass. @throws DamagedListError */
export async function countDifferences(
  here: ListFiles,
  there: ListFiles,
  work: Work = {},
): Promise<DifferenceCounts> {
  const counts = { changed: 0, onlyHere: 0, onlyThere: 0 };
  await compare(here, there, "", work, (hereLine, thereLine) => {
    if (hereLine === null) counts.onlyThere++;
    else if (thereLine === null) counts.onlyHere++;
    else counts.changed++;
    return true;
  });
  return counts;
}

/**
 * One page of the rows in which two stored lists differ. It reads from the page's first key to the
 * next page's, so all pages together take one pass.
 * @throws DamagedListError
 */
export async function differingRows(
  here: ListFiles,
  there: ListFiles,
  options: PageOptions,
): Promise<DifferingRows> {
  const { after = "", limit } = options;
  assert(limit >= 1, "a page has room for a row");
  const rows: DifferingRow[] = [];
  let next: string | null = null;
  await compare(here, there, after, options, (hereLine, thereLine) => {
    const cells = { here: cellsOf(hereLine), there: cellsOf(thereLine) };
    const [key = ""] = cells.here ?? cells.there ?? [];
    if (rows.length === limit) next = rows.at(-1)?.key ?? null;
    else if (key !== after) rows.push({ key, ...cells });
    return next === null;
  });
  return { rows, next };
}

/** A slice would keep its whole chunk of the file in memory, so the line is copied. */
function cellsOf(line: string | null): ListRow | null {
  return line === null ? null : Buffer.from(line, "latin1").toString("latin1").split(",");
}

/** Merges both lists from a key on, and visits each difference until `visit` returns false. */
async function compare(
  hereFiles: ListFiles,
  thereFiles: ListFiles,
  from: string,
  work: Work,
  visit: (hereLine: string | null, thereLine: string | null) => boolean,
): Promise<void> {
  using hereList = new StoredList(hereFiles);
  using thereList = new StoredList(thereFiles);
  await using here = new Cursor(hereList.linesFrom(hereList.positionOf(from)));
  await using there = new Cursor(thereList.linesFrom(thereList.positionOf(from)));
  for (let rows = 1; ; rows++) {
    if (here.needsBatch) await here.readBatch();
    if (there.needsBatch) await there.readBatch();
    const order = orderOf(here.line, there.line);
    const hereLine = order <= 0 ? here.take() : null;
    const thereLine = order >= 0 ? there.take() : null;
    if (hereLine === null && thereLine === null) return;
    if (hereLine !== thereLine && !visit(hereLine, thereLine)) return;
    advance(work, "comparing", rows);
  }
}

/** The end of a list, which is null, comes after every row. */
function orderOf(a: string | null, b: string | null): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? 1 : -1;
  return compareKeys(keyOfLine(a), keyOfLine(b));
}

/** Walks batches of lines, so that only a new batch costs an `await`. */
class Cursor implements AsyncDisposable {
  readonly #batches: AsyncGenerator<string[]>;
  #lines: readonly string[] = [];
  #at = 0;
  #hasEnded = false;

  constructor(batches: AsyncGenerator<string[]>) {
    this.#batches = batches;
  }

  get needsBatch(): boolean {
    return !this.#hasEnded && this.#at >= this.#lines.length;
  }

  get line(): string | null {
    return this.#lines[this.#at] ?? null;
  }

  take(): string | null {
    return this.#lines[this.#at++] ?? null;
  }

  async readBatch(): Promise<void> {
    while (this.needsBatch) {
      const batch = await this.#batches.next();
      this.#hasEnded = batch.done === true;
      this.#lines = batch.done ? [] : batch.value;
      this.#at = 0;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#batches.return(undefined);
  }
}
