// Reads the commands of docs/operate/found-a-cluster.md, and the output that the page shows.

import { readFileSync } from "node:fs";

export type Mode = "etcd" | "BFT";

/** A block of commands. Its first line is a comment such as "# The operator, in etcd mode". */
export interface Block {
  readonly who: string;
  readonly lines: readonly string[];
  /** The lines of output that follow the block on the page. */
  readonly shown: readonly string[];
}

const PAGE = new URL("../../../../docs/operate/found-a-cluster.md", import.meta.url);

/** The blocks for one ordering mode, in the page's order. */
export function readBlocks(mode: Mode): readonly Block[] {
  const [, ...parts] = readFileSync(PAGE, "utf8").split(/^ *```sh\n/m);
  return parts.flatMap((part) => {
    const [comment = "", ...lines] = linesOf(part.slice(0, part.indexOf("```")));
    const [, who, only = mode] = /^# (.+?)(?:, in (etcd|BFT) mode)?$/.exec(comment) ?? [];
    if (who === undefined) throw new Error(`a block does not say who runs it: ${comment}`);
    const output = /```text\n([^]*?)```/.exec(part)?.[1] ?? "";
    return only === mode ? { who, lines, shown: linesOf(output) } : [];
  });
}

const linesOf = (block: string): readonly string[] =>
  block
    .replaceAll(/\\\n\s*/g, "")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");

/** An ellipsis stands for any text. Shortened keys and hashes, and the widths of columns, vary. */
export function patternOf(line: string): RegExp {
  const parts = line.split(/(?:0x|12D3)\w*…|…/).map((part) => part.split(/ +/));
  const literals = parts.map((words) => words.map((word) => RegExp.escape(word)).join(" +"));
  return new RegExp(`^ *${literals.join(".*")}$`, "m");
}
