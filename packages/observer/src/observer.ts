import { ApiError } from "@quorate/api";
import { backoffMs } from "@quorate/core";
import { Doubt, SCAN_LIMITS, Scanner } from "@quorate/deposits/internal";
import type { Task } from "@quorate/runtime/internal";
import type { ObserverSettings } from "@quorate/settings";
import type { Connections } from "./compose.ts";
import { OBSERVER_LIMITS } from "./limits.ts";
import { observerGauges } from "./metrics.ts";
import type { ObserverState } from "./state.ts";
import { Agenda } from "./voting/agenda.ts";
import { Intake } from "./voting/intake.ts";
import { Voter } from "./voting/voter.ts";

const RETRY_MS = 1_000;

/**
 * Connects the steps. The scanner and the voter run side by side, so an outage stops only one.
 *
 *     endpoints → AgreedSource → Scanner → Intake → Agenda → Voter → node
 */
export class Observer {
  readonly #connections: Connections;
  readonly #pollMs: number;
  readonly #agenda: Agenda;
  readonly #scanner: Scanner;
  readonly #voter: Voter;
  #failedReads = 0;

  constructor({ source }: ObserverSettings, state: ObserverState, connections: Connections) {
    const { clock, metrics } = connections;
    const agenda = new Agenda(clock);
    agenda.add(state.openEvents());
    this.#connections = connections;
    this.#pollMs = source.pollMs;
    this.#agenda = agenda;
    const sink = new Intake({ ...connections, state, agenda });
    this.#scanner = new Scanner(
      { ...source, startBlock: state.startBlock },
      { ...connections, state: state.scan, sink },
    );
    this.#voter = new Voter({ ...connections, state, agenda });
    const secondsSince = (timeMs: number): number => Math.max(0, clock.nowMs() - timeMs) / 1_000;
    observerGauges(metrics, {
      lagSeconds: () => this.#scanner.lagSeconds,
      blockAgeSeconds: () => secondsSince(state.cursor().timeMs ?? Infinity),
      openEvents: () => agenda.size,
      oldestOpenSeconds: () => {
        const oldestLeadMs = state.scan.oldestLeadMs() ?? Infinity;
        const seenMs = agenda.entries().map((entry) => entry.seenMs);
        return secondsSince(seenMs.reduce((a, b) => Math.min(a, b), oldestLeadMs));
      },
    });
  }

  /** Each outlasts outages, which its check reports, and rejects on any other failure. */
  tasks(): Record<string, Task> {
    const repeat =
      (step: (signal: AbortSignal) => Promise<number>): Task =>
      async (options) => {
        for (;;) await this.#connections.clock.sleep(await step(options.signal), options);
      };
    return {
      reading: repeat((signal) => this.read(signal)),
      auditing: repeat((signal) => this.audit(signal)),
      voting: repeat((signal) => this.vote(signal)),
      listening: repeat((signal) => this.#listen(signal)),
    };
  }

  /** One step of the scanner. @returns the pause before the next, in ms */
  async read(signal: AbortSignal): Promise<number> {
    const isFull = this.#agenda.size >= OBSERVER_LIMITS.openEventsMax;
    const isBehind = await this.#check("source", () => {
      if (!isFull) return this.#scanner.scan(signal);
      throw new Doubt(
        `reading pauses until some of ${this.#agenda.size} open events are confirmed`,
      );
    });
    const hasRecheck =
      isBehind === false && (await this.#check("recheck", () => this.#scanner.recheck(signal)));
    // Also while the next range is in dispute, since that does not concern the earlier leads.
    const leads = isFull ? "done" : await this.#scanner.verify(signal);
    if (isBehind === null)
      return backoffMs(this.#failedReads++, this.#pollMs, SCAN_LIMITS.retryMsMax);
    this.#failedReads = 0;
    if (leads === "refused") return this.#pollMs;
    return isBehind || hasRecheck || leads === "more" ? 0 : this.#pollMs;
  }

  /** One step of the audit. @returns the pause before the next, in ms */
  async audit(signal: AbortSignal): Promise<number> {
    await this.#scanner.audit(signal);
    return this.#pollMs;
  }

  /** One round of the voter. @returns the pause before the next, in ms */
  async vote(signal: AbortSignal): Promise<number> {
    const outcome = await this.#check("node", () => this.#voter.round(signal));
    return outcome === null ? RETRY_MS : OBSERVER_LIMITS.roundPauseMs;
  }

  async #listen(signal: AbortSignal): Promise<number> {
    await this.#check("feed", () => this.#voter.listen(signal));
    return RETRY_MS;
  }

  /** Does the work, and reports how it went under this name. Null if the source or the node failed. */
  async #check<T>(name: string, work: () => Promise<T>): Promise<T | null> {
    const { health } = this.#connections;
    try {
      const result = await work();
      health.report(name, null);
      return result;
    } catch (error) {
      if (!(error instanceof Doubt || error instanceof ApiError)) throw error;
      health.report(name, error.message);
      return null;
    }
  }
}
