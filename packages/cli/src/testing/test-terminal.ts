import { outputOf, type Style, type Terminal } from "../shell/terminal.ts";

export const PLAIN: Style = { bold: String, dim: String, good: String, bad: String, warn: String };

/** A terminal that keeps what it is told. */
export function recordingTerminal({ json = false } = {}) {
  const out: string[] = [];
  const err: string[] = [];
  const terminal: Terminal = {
    data: (text) => void out.push(text),
    note: (text) => void err.push(text),
    confirm: async () => true,
    style: PLAIN,
    dataStyle: PLAIN,
  };
  return {
    ...outputOf(terminal, json),
    stdout: () => out.join("\n"),
    stderr: () => err.join("\n"),
  };
}
