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

/** Lists the first `LISTED_MAX` remarks about a file's rows, and counts the rest. */
export function listSome(
  remarks: readonly { readonly line: number | undefined; readonly message: string }[],
): string {
  const lines = remarks
    .slice(0, LISTED_MAX)
    .map(({ line, message }) => (line === undefined ? message : `line ${line}: ${message}`));
  if (remarks.length > LISTED_MAX) lines.push(`and ${remarks.length - LISTED_MAX} more`);
  return lines.join("\n");
}
