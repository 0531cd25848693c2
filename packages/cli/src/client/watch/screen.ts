import type { ReadStream, WriteStream } from "node:tty";
import { stripVTControlCharacters } from "node:util";
import { clipText } from "@quorate/core";
import { printable } from "../../shell/terminal.ts";

/** The alternate screen, without cursor and without line wrapping. */
const ENTER = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const LEAVE = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const HOME = "\u001b[H";
const CLEAR_LINE = "\u001b[K";
const CLEAR_BELOW = "\u001b[J";
/** In raw mode, Ctrl-C and Ctrl-D arrive as keys. */
const QUIT_KEYS = ["q", "Q", "\u0003", "\u0004"];

export interface Screen {
  /** Redraws the screen. Text that does not fit is cut off. */
  draw(text: string): void;
  /** Restores the terminal. */
  close(): void;
}

/** Shortens a line that is too wide. The terminal itself would cut it even inside an address. */
function fitted(line: string, columns: number): string {
  const plain = stripVTControlCharacters(line);
  return plain.length <= columns ? line : `${clipText(plain, columns - 1)}…`;
}

/** Takes over a terminal until `close`. */
export function openScreen(input: ReadStream, output: WriteStream, onQuit: () => void): Screen {
  const onKeys = (keys: Buffer): void => {
    if (QUIT_KEYS.some((key) => keys.includes(key))) onQuit();
  };
  output.write(ENTER);
  input.setRawMode(true).on("data", onKeys).resume();
  return {
    draw: (text) => {
      const lines = printable(text)
        .split("\n")
        .slice(0, output.rows || 24)
        .map((line) => fitted(line, output.columns || Infinity));
      output.write(HOME + lines.join(`${CLEAR_LINE}\r\n`) + CLEAR_BELOW);
    },
    close: () => {
      input.setRawMode(false).off("data", onKeys).pause();
      output.write(LEAVE);
    },
  };
}
