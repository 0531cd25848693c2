import type { Terminal } from "../../shell/terminal.ts";

const INTERVAL_MS = 2_000;
const LISTED_MAX = 20;

/** Returns a function that prints a line if it is new, at most every two seconds. */
export function progressOf(terminal: Terminal): (text: string) => void {
  let lastMs = performance.now();
  let lastText = "";
  return (text) => {
    if (text === lastText || performance.now() - lastMs < INTERVAL_MS) return;
    lastMs = performance.now();
    lastText = text;
    terminal.note(text);
  };
}

interface Remark {
  readonly line: number | undefined;
  readonly message: string;
}

/** Remarks about a file's rows. It keeps the first `LISTED_MAX`, and counts the rest. */
export class Remarks {
  count = 0;
  readonly #lines: string[] = [];

  add({ line, message }: Remark): void {
    if (++this.count > LISTED_MAX) return;
    this.#lines.push(line === undefined ? message : `line ${line}: ${message}`);
  }

  toString(): string {
    const more = this.count > LISTED_MAX ? [`and ${this.count - LISTED_MAX} more`] : [];
    return [...this.#lines, ...more].join("\n");
  }
}

export function listSome(all: readonly Remark[]): string {
  const remarks = new Remarks();
  for (const remark of all) remarks.add(remark);
  return remarks.toString();
}
