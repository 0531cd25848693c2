import type { LogFields, Logger } from "@quorate/core/ports";
import { SimProcess } from "@quorate/testkit";
import type { World } from "./world.ts";

const RESTART_MS = 1_000;
/** The errors that only a mistake in the program causes. A retried job logs only their text. */
const BUG = /(Assertion|Type|Range|Reference)Error|is not a function|Cannot read prop/;

/** Runs a node or a submitter, and restarts it as a supervisor does. */
export abstract class Machine<Service extends { start(): Promise<void> }> {
  readonly name: string;
  process: SimProcess | null = null;
  /** Null while it is down or starting. */
  service: Service | null = null;
  protected readonly world: World;
  #downUntilMs = 0;

  constructor(world: World, name: string) {
    this.world = world;
    this.name = name;
  }

  protected abstract build(process: SimProcess): Service;

  /** Starts a process if there is none, and its downtime is over. */
  supervise(): void {
    const { world, name } = this;
    if (this.process !== null || world.clock.monotonicMs() < this.#downUntilMs) return;
    const process = new SimProcess({ name }, world);
    this.process = process;
    world.trace.note(`${name} starts`);
    const service = this.build(process);
    service.start().then(
      () => {
        if (process.isAlive) this.service = service;
      },
      (error: unknown) => this.exit(process, error),
    );
  }

  /** A power cut. A later call replaces the downtime. */
  crash(downMs = RESTART_MS): void {
    this.#downUntilMs = this.world.clock.monotonicMs() + downMs;
    if (this.process === null) return;
    this.world.trace.note(`${this.name} is down`);
    this.process.kill();
    this.process = null;
    this.service = null;
  }

  /** Ends a downtime now. */
  release(): void {
    this.#downUntilMs = 0;
  }

  protected exit(process: SimProcess, error: unknown): void {
    if (!process.isAlive) return;
    this.loggerOf(process).error("the process exits", { error });
    this.crash();
  }

  protected loggerOf(process: SimProcess): Logger {
    const write = (message: string, { error, reason }: LogFields = {}): void => {
      if (!process.isAlive) return;
      const cause = error instanceof Error ? `${error.name}: ${error.message}` : reason;
      const line = `${this.name} logs: ${message}${typeof cause === "string" ? `: ${cause}` : ""}`;
      this.world.trace.note(line);
      if (BUG.test(line)) this.world.laws.accuse("bug", `${line} ${Object(error).stack ?? ""}`);
    };
    const logger = { error: write, warn: write, info: () => {}, debug: () => {} };
    const withChild: Logger = { ...logger, child: () => withChild };
    return withChild;
  }
}
