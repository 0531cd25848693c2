// The main thread's ports, as the history thread uses them.

import {
  type AbortOptions,
  type Chain,
  type Clock,
  type LogFields,
  type Logger,
  type ReadOptions,
  SILENT,
} from "@quorate/core/ports";
import { type Need, Problems } from "@quorate/core/runtime";
import type { TrustedCharters } from "@quorate/engine";
import { safeFields } from "@quorate/platform/telemetry";
import type { Link } from "./link.ts";
import type { ChartersRead, HistoryMethods, LogLine, MainMethods } from "./protocol.ts";
import { packThrown } from "./thrown.ts";

export type MainLink = Link<HistoryMethods, MainMethods>;

/** Logs through the main thread, because lines from two writers to one pipe could interleave. */
export function mainLogger(link: MainLink, isDebugging: boolean, bound: LogFields = {}): Logger {
  const writer =
    (level: LogLine["level"]) =>
    (message: string, own?: LogFields): void => {
      if (level === "debug" && !isDebugging) return;
      const stacks = isDebugging || level === "warn" || level === "error";
      const fields = safeFields({ ...bound, ...own }, { stacks });
      void link.call("log", { level, message, fields });
    };
  return {
    error: writer("error"),
    warn: writer("warn"),
    info: writer("info"),
    debug: writer("debug"),
    child: (fields) => mainLogger(link, isDebugging, { ...bound, ...fields }),
  };
}

/** Passes each task's failure and recovery on to the main thread, which logs and reports them. */
export class MainProblems extends Problems {
  readonly #link: MainLink;
  readonly #failing = new Set<string>();

  constructor(link: MainLink, clock: Clock) {
    super({ clock, logger: SILENT });
    this.#link = link;
  }

  override noteTask(task: string, error: Error | null, need?: Need | null): void {
    super.noteTask(task, error, need);
    this.#pass(task, error, { isAdvisory: false, need });
  }

  override advise(task: string, thrown: unknown): void {
    super.advise(task, thrown);
    this.#pass(task, thrown, { isAdvisory: true });
  }

  #pass(
    task: string,
    error: unknown,
    how: { isAdvisory: boolean; need?: Need | null | undefined },
  ) {
    if (error !== null) this.#failing.add(task);
    else if (!this.#failing.delete(task)) return;
    const thrown = error === null ? null : packThrown(error);
    void this.#link.call("noteTask", { task, thrown, ...how });
  }
}

/** `closedAt` answers as of the last read. A charter never reopens, so that errs on the safe side. */
export function mainCharters(
  link: MainLink,
): Pick<TrustedCharters, "readConfig" | "follow" | "closedAt"> {
  let closedAt: ChartersRead["closedAt"] = new Map();
  const read = async (how: "readConfig" | "follow", options?: AbortOptions) => {
    const answer = await link.call("charters", how, options);
    closedAt = answer.closedAt;
    return answer.config;
  };
  return {
    readConfig: (options) => read("readConfig", options),
    follow: (options) => read("follow", options),
    closedAt: (epoch) => closedAt.get(epoch) ?? null,
  };
}

export function mainChain(
  link: MainLink,
  domain: Chain["domain"],
): Pick<Chain, "domain" | "finalizedHead" | "blockAt" | "recordsOf" | "receipt"> {
  const quorum = (options?: ReadOptions) => ({ agreed: options?.agreed === true });
  return {
    domain,
    finalizedHead: (mode, call) => link.call("finalizedHead", { mode, ...quorum(call) }, call),
    blockAt: (number, call) => link.call("blockAt", { number, ...quorum(call) }, call),
    recordsOf: (txIds, at, call) => link.call("recordsOf", { txIds, at, ...quorum(call) }, call),
    receipt: (hash, call) => link.call("receipt", { hash, ...quorum(call) }, call),
  };
}
