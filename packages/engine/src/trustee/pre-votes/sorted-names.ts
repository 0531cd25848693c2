import type { QuestionName } from "@quorate/core";

/** A run is split at this length, so that an insertion moves only a few kB. */
const RUN_MAX = 1_024;

/**
 * A set of names that is read in pages. A name is sorted in only when a page is read, because most
 * names leave again within milliseconds.
 */
export class SortedNames {
  readonly #unsorted = new Set<QuestionName>();
  /** In ascending order. None is empty. */
  readonly #runs: QuestionName[][] = [];
  size = 0;

  /** @param name must not be in the set */
  add(name: QuestionName): void {
    this.#unsorted.add(name);
    this.size++;
  }

  /** @param name must be in the set */
  delete(name: QuestionName): void {
    this.size--;
    if (this.#unsorted.delete(name)) return;
    const at = this.#runOf(name);
    const run = this.#runs[at] ?? [];
    run.splice(countUpTo(run, name, itself) - 1, 1);
    if (run.length === 0) this.#runs.splice(at, 1);
  }

  /** The first names above `after`, in the order of their character codes. */
  page(after: QuestionName | null, limit: number): readonly QuestionName[] {
    for (const name of this.#unsorted) this.#insert(name);
    this.#unsorted.clear();
    const names: QuestionName[] = [];
    for (const run of this.#runs.slice(this.#runOf(after ?? ""))) {
      if (names.length >= limit) break;
      const from = countUpTo(run, after ?? "", itself);
      names.push(...run.slice(from, from + limit - names.length));
    }
    return names;
  }

  #insert(name: QuestionName): void {
    const at = this.#runOf(name);
    const run = (this.#runs[at] ??= []);
    run.splice(countUpTo(run, name, itself), 0, name);
    if (run.length >= RUN_MAX) this.#runs.splice(at + 1, 0, run.splice(RUN_MAX / 2));
  }

  /** The index of the run in which the name belongs. */
  #runOf(name: string): number {
    return Math.max(0, countUpTo(this.#runs, name, (run) => run[0] ?? "") - 1);
  }
}

const itself = (name: string): string => name;

/** How many of the sorted items have a key of at most `key`. */
function countUpTo<Item>(
  items: readonly Item[],
  key: string,
  keyOf: (item: Item) => string,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item === undefined || keyOf(item) > key) high = middle;
    else low = middle + 1;
  }
  return low;
}
