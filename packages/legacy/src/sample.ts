import type { OldId } from "./list/format.ts";

const EXAMPLES_MAX = 10;

/** Counts ids, and keeps the first few as examples for a message. */
export class Sample {
  #count = 0;
  readonly #names: string[] = [];

  add({ txId, key }: Pick<OldId, "txId" | "key">): void {
    if (++this.#count <= EXAMPLES_MAX) this.#names.push(txId ?? key);
  }

  /** Returns one sentence that lists the first few ids, or an empty array if no id was added. */
  describe(what: string): readonly string[] {
    const more = this.#count > EXAMPLES_MAX ? ` and ${this.#count - EXAMPLES_MAX} more` : "";
    return this.#count === 0 ? [] : [`${what}: ${this.#names.join(", ")}${more}`];
  }
}
