import { LogPace } from "@quorate/core";
import { ChainError, type Clock, type Logger, SignerError, StoreError } from "@quorate/ports";
import { FundsError } from "./funds-error.ts";

/** What the work needs of the world. A problem with one of them stands under its name. */
export const NEEDS = ["etcd", "postgres", "chain endpoint", "account", "signer"] as const;
export type Need = (typeof NEEDS)[number];

/** One thing that stands against a process's work, for a person. */
export interface Problem {
  /** What a person has to look at: one of `NEEDS`, or else the task that fails. */
  readonly name: string;
  readonly text: string;
}

interface Found extends Problem {
  /** Whatever fails for it says the same in other words. */
  readonly isOutage: boolean;
}

/**
 * What stands against a process's work at present. Ten tasks that fail because one server is away are one problem, under
 * that server's name. The only place that logs such problems.
 */
export class Problems {
  readonly #found = new Map<string, Found>();
  readonly #pace = new LogPace();
  readonly #deps: { readonly clock: Clock; readonly logger: Logger };

  constructor(dependencies: { readonly clock: Clock; readonly logger: Logger }) {
    this.#deps = dependencies;
  }

  /** @param text null when that kind is no trouble now. @param need what it is a problem with, if it is one of those */
  set(kind: string, text: string | null, need?: Need): void {
    this.#note(kind, text === null ? null : { name: need ?? kind, text, isOutage: false });
  }

  /**
   * A task failed, or succeeded: then `error` is null.
   * @param need what it failed for, where the error need not say so
   */
  noteTask(task: string, error: Error | null, need = error === null ? null : needOf(error)): void {
    if (error === null) return this.#note(task, null);
    if (need === null)
      return this.#note(task, {
        name: task,
        text: `${task} fails: ${error.message}`,
        isOutage: false,
      });
    const isOutage = !("retryable" in error && error.retryable === false);
    this.#note(task, { name: need, text: withAdvice(need, error.message), isOutage });
  }

  /** All of them, in the order in which they were found. */
  get all(): readonly Problem[] {
    const told = new Set<string>();
    return [...this.#found.values()].filter((found) => {
      const key = keyOf(found);
      const isNew = !told.has(key);
      told.add(key);
      return isNew;
    });
  }

  #note(kind: string, found: Found | null): void {
    const before = this.#found.get(kind);
    if (found === null) this.#found.delete(kind);
    else this.#found.set(kind, found);
    const { clock, logger } = this.#deps;
    const isDue = (key: string): boolean => this.#pace.isDue(key, clock.monotonicMs());
    if (found !== null && this.all.includes(found) && isDue(keyOf(found)))
      logger.warn("not all work can be done", { problem: found.name, reason: found.text });
    const { name } = before ?? {};
    const isOver = name !== undefined && !this.all.some((other) => other.name === name);
    if (isOver && isDue(`over: ${name}`)) logger.info("a problem is over", { problem: name });
  }
}

/** One outage fails in many words: refused, reset, timed out. */
const keyOf = ({ name, text, isOutage }: Found): string => (isOutage ? name : `${name}: ${text}`);

function withAdvice(need: Need, text: string): string {
  return need === "chain endpoint" ? `${text}: ask the provider, or add another endpoint` : text;
}

/** What a contract refuses is no fault of an endpoint. */
const OF_THE_CONTRACT: readonly ChainError["code"][] = [
  "NO_CONTRACT",
  "REVERTED",
  "BATCH_TOO_LARGE",
];

function needOf(error: Error): Need | null {
  if (error instanceof StoreError) return error.server;
  if (error instanceof ChainError)
    return OF_THE_CONTRACT.includes(error.code) ? null : "chain endpoint";
  if (error instanceof FundsError) return "account";
  return error instanceof SignerError ? "signer" : null;
}
