import { fstatSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline/promises";
import { isatty } from "node:tty";
import { styleText } from "node:util";
import { codeOf, OutputError } from "./failure.ts";

type Format = Parameters<typeof styleText>[0];

/** A command's output: data goes to stdout, and everything else to stderr. */
export interface Terminal {
  /** Prints one or more lines to stdout. */
  readonly data: (text: string) => void;
  /** Prints progress or a remark to stderr. */
  readonly note: (text: string) => void;
  /**
   * Asks the user to confirm an irreversible action. Without a terminal it resolves to true,
   * because a script's author has already decided.
   */
  readonly confirm: (question: string) => Promise<boolean>;
  /** Whether `confirm` would ask a person. */
  readonly isInteractive?: boolean;
  /** Whether the reader of stdout has closed it. A command that only prints may then stop early. */
  readonly isClosed?: () => boolean;
  /**
   * Resolves when stdout has taken all data, or is closed. A command with unbounded output awaits
   * it, so that a slow reader costs no memory.
   */
  readonly flush?: () => Promise<void>;
  /** Colours for `note`. Plain text if stderr is not a terminal, or NO_COLOR is set. */
  readonly style: Style;
  /** Colours for `data`. */
  readonly dataStyle: Style;
}

/** A terminal that knows whether `--json` was given. */
export interface Output extends Terminal {
  readonly json: boolean;
  /**
   * Prints the command's result: `document` with `--json`, and otherwise `text`, unless it is null.
   */
  readonly answer: (document: unknown, text: string | null) => void;
  readonly warn: (text: string) => void;
}

export function outputOf(terminal: Terminal, json: boolean): Output {
  return {
    ...terminal,
    json,
    answer: (document, text) => {
      if (json) terminal.data(jsonDocument(document));
      else if (text !== null) terminal.data(text);
    },
    warn: (text) => terminal.note(terminal.style.warn(`warning: ${text}`)),
  };
}

export type Style = Readonly<
  Record<"bold" | "dim" | "good" | "bad" | "warn", (text: string) => string>
>;

/** The error codes which mean that the reader of a pipe, socket or terminal has closed it. */
const READER_GONE: ReadonlySet<string> = new Set(["EPIPE", "ECONNRESET", "EIO"]);

/**
 * This process's own terminal. When an output is closed, as in `quorate … | head`, the command
 * still finishes its action and exits with its own code.
 */
export function processTerminal(): Terminal {
  let isClosed = false;
  process.stdout.on("error", (error) => {
    if (!READER_GONE.has(codeOf(error))) throw error;
    isClosed = true;
  });
  // A failure of stderr can't be reported anywhere, and loses no data.
  process.stderr.on("error", () => {});
  const isInteractive = isatty(0) && isatty(2);
  return {
    isInteractive,
    isClosed: () => isClosed,
    // A failed write is reported only after its callback, so wait one more turn.
    flush: () => new Promise((resolve) => process.stdout.write("", () => setImmediate(resolve))),
    data: (text) => writeData(`${printable(text)}\n`),
    note: (text) => void process.stderr.write(`${printable(text)}\n`),
    confirm: async (question) => {
      if (!isInteractive) return true;
      const asking = createInterface({ input: process.stdin, output: process.stderr });
      const answer = await asking
        .question(`${printable(question)} [y/N] `)
        .finally(() => asking.close());
      return /^y(es)?$/i.test(answer.trim());
    },
    style: styleFor(process.stderr),
    dataStyle: styleFor(process.stdout),
  };
}

/**
 * Writes to stdout. A file is written synchronously, because Node's stream reports a failure late,
 * and never reports a short write.
 * @throws OutputError
 */
function writeData(text: string): void {
  const stream: NodeJS.WritableStream = process.stdout;
  if (!("fd" in stream) || !isFile(process.stdout.fd)) return void stream.write(text);
  try {
    writeFileSync(process.stdout.fd, text);
  } catch (cause) {
    const why = codeOf(cause) === "ENOSPC" ? "the disk is full" : codeOf(cause);
    throw new OutputError(`the output can't be written (${why}), so its file is incomplete`, {
      cause,
    });
  }
}

function isFile(fd: number): boolean {
  const stats = fstatSync(fd);
  return !isatty(fd) && !stats.isFIFO() && !stats.isSocket();
}

/** Matches characters that are invisible or move the cursor, except newline and tab. */
const CODES = /(?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
/** The escape sequences that `Style` produces, without their leading ESC. */
const COLOUR = /^\[(?:1|2|22|31|32|33|39)m/;

/**
 * Escapes control characters, so that text from etcd, PostgreSQL or an endpoint can't overwrite
 * earlier output. It uses JSON's `\uXXXX` form, so a JSON document keeps its meaning.
 */
export function printable(text: string): string {
  const isColour = (at: number): boolean => COLOUR.test(text.slice(at + 1, at + 5));
  return text.replaceAll(CODES, (code, at: number) =>
    code === "\u001b" && isColour(at) ? code : escaped(code),
  );
}

function escaped(character: string): string {
  const units = Array.from({ length: character.length }, (_, i) => character.charCodeAt(i));
  return units.map((unit) => `\\u${unit.toString(16).padStart(4, "0")}`).join("");
}

/** A style that adds colours only if the stream is a terminal and they are not disabled. */
export function styleFor(stream: NodeJS.WriteStream): Style {
  const as = (format: Format) => (text: string) => styleText(format, text, { stream });
  return {
    bold: as("bold"),
    dim: as("dim"),
    good: as("green"),
    bad: as("red"),
    warn: as("yellow"),
  };
}

/** Formats a value for `--json`. Bigints become decimal strings. */
export function jsonDocument(value: unknown): string {
  return JSON.stringify(
    value,
    (_key, entry: unknown) => (typeof entry === "bigint" ? entry.toString() : entry),
    2,
  );
}
