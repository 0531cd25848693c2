import { randomUUID } from "node:crypto";
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Where a recording ends: about three million steps, and less than a disk has. */
const SIZE_BYTES_MAX = 1_073_741_824;

export interface Recorded {
  readonly program: "node" | "submitter" | "history" | "trustees";
  /** A node id, or the submitter's address. */
  readonly name: string;
  readonly clusterId: string;
}

/** The first line of a file: one run of one process. */
export interface Run extends Recorded {
  readonly id: string;
  /** The boot that the run's times count from. Null: they compare with no other run's. */
  readonly boot: string | null;
}

/**
 * The record of one run, as NDJSON. Lines with the same `call` describe one step together. Each
 * write passes every buffer of ours, so a kill can only tear the last line. A write never throws:
 * a full disk ends the record, and not the process.
 */
export class StepFile {
  #file: number | null;
  #bytesLeft: number;
  nextCall = 0;

  constructor(directory: string, who: Recorded, sizeBytesMax = SIZE_BYTES_MAX) {
    const run: Run = { ...who, id: randomUUID(), boot: bootId() };
    mkdirSync(directory, { recursive: true });
    const name = `${who.program}-${who.name}-${run.id.slice(0, 8)}.ndjson`;
    this.#file = openSync(join(directory, name), "ax");
    this.#bytesLeft = sizeBytesMax;
    this.write([run]);
  }

  /** Steps that a call is about to take. @returns the number of each */
  begin(op: string, steps: readonly object[]): readonly number[] {
    const beganAt = nowUs();
    const lines = steps.map((step) => ({ call: this.nextCall++, op, beganAt, ...step }));
    this.write(lines);
    return lines.map(({ call }) => call);
  }

  /** What was read. */
  saw(op: string, sights: readonly object[]): void {
    const done = { outcome: "done", endedAt: nowUs() };
    this.begin(
      op,
      sights.map((sight) => ({ ...sight, ...done, beganAt: done.endedAt })),
    );
  }

  write(lines: readonly object[]): void {
    if (this.#file === null || lines.length === 0) return;
    const text = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    try {
      this.#bytesLeft -= text.length;
      if (this.#bytesLeft < 0) throw new Error("it has reached its largest size");
      writeFileSync(this.#file, text);
    } catch (error) {
      this.#file = null;
      console.error(`the record of steps ends here: ${String(error)}`);
    }
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }
}

/** The system's monotonic clock, which all processes of one boot share. */
export const nowUs = (): number => Number(process.hrtime.bigint() / 1_000n);

/** Null where the system does not tell, or where a preloaded library may have bent the clock. */
function bootId(): string | null {
  if (process.env["LD_PRELOAD"] !== undefined) return null;
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return null;
  }
}
