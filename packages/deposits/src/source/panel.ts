import { agreeing } from "@quorate/chain-evm/internal";
import { gather, type LogEndpoint } from "@quorate/chain-evm/source";
import type { Clock, Counter } from "@quorate/ports";
import { Doubt, messageOf } from "../errors.ts";
import type { Health } from "../health.ts";
import { SCAN_LIMITS } from "../limits.ts";

export interface Answer<T> {
  readonly endpoint: LogEndpoint;
  readonly value: T;
}

export interface PanelDependencies {
  readonly clock: Clock;
  readonly health: Health;
  readonly counters: { readonly endpointFaults: Counter<"kind"> };
}

export interface Question<T> {
  readonly put: (endpoint: LogEndpoint, options: { readonly signal: AbortSignal }) => Promise<T>;
  /** Once this holds, the other endpoints get `graceMs` to answer. */
  readonly isEnough: (answers: readonly Answer<T>[]) => boolean;
  readonly graceMs?: number;
}

/** The source's endpoints: it asks several at once, and names those that fail. */
export class Panel {
  readonly endpoints: readonly LogEndpoint[];
  readonly quorum: number;
  readonly #deps: PanelDependencies;

  constructor(endpoints: readonly LogEndpoint[], quorum: number, dependencies: PanelDependencies) {
    this.endpoints = endpoints;
    this.quorum = quorum;
    this.#deps = dependencies;
  }

  /** The answers of at least a quorum. @throws Doubt */
  async ask<T>(
    endpoints: readonly LogEndpoint[],
    { put, isEnough, graceMs = SCAN_LIMITS.endpointGraceMs }: Question<T>,
    signal: AbortSignal,
  ): Promise<readonly Answer<T>[]> {
    const late = new AbortController();
    const options = { signal: AbortSignal.any([signal, late.signal]) };
    const failures: string[] = [];
    const asked = endpoints.map(async (endpoint): Promise<Answer<T>[]> => {
      try {
        return [{ endpoint, value: await put(endpoint, options) }];
      } catch (error) {
        failures.push(`${this.nameOf(endpoint)}: ${messageOf(error)}`);
        if (!signal.aborted) this.blame(endpoint, "failed", messageOf(error));
        return [];
      }
    });
    const enough = (sofar: readonly Answer<T>[][]): boolean => isEnough(sofar.flat());
    const answers = (await gather(asked, { enough, graceMs }, this.#deps.clock)).flat();
    late.abort(new Error("it is slower than the others"));
    signal.throwIfAborted();
    if (answers.length >= this.quorum) return answers;
    throw new Doubt(
      `${answers.length} of the ${this.quorum} needed endpoints answer: ${failures.join("; ")}`,
    );
  }

  /** The answers that a quorum gives alike. Empty if there is no such quorum. */
  agreeing<T>(answers: readonly Answer<T>[], partOf?: (value: T) => unknown): readonly Answer<T>[] {
    return agreeing(answers, this.quorum, partOf);
  }

  blame(endpoint: LogEndpoint, kind: "failed" | "contradicted", problem: string): void {
    this.#deps.counters.endpointFaults.inc({ kind });
    this.#deps.health.report(this.nameOf(endpoint), problem);
  }

  clear(endpoint: LogEndpoint): void {
    this.#deps.health.report(this.nameOf(endpoint), null);
  }

  nameOf(endpoint: LogEndpoint): string {
    return `endpoint ${this.endpoints.indexOf(endpoint) + 1} (${endpoint.label})`;
  }
}
