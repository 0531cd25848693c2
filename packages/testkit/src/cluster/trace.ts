import { createHash } from "node:crypto";
import type { Clock } from "@quorate/core/ports";

/** What has happened, each line at its virtual time. Two runs of one seed have the same lines. */
export class Trace {
  lines = 0;
  readonly #hash = createHash("sha256");
  readonly #clock: Clock;
  readonly #onLine: (line: string) => void;

  constructor(clock: Clock, onLine: (line: string) => void = () => {}) {
    this.#clock = clock;
    this.#onLine = onLine;
  }

  note(text: string): void {
    const line = `${this.#clock.monotonicMs().toFixed(3).padStart(11)} ${text}`;
    this.lines++;
    this.#hash.update(`${line}\n`);
    this.#onLine(line);
  }

  /** The SHA-256 of all lines so far, in hex. */
  get digest(): string {
    return this.#hash.copy().digest("hex");
  }
}
