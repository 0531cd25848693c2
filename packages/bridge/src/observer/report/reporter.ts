import { createNodeClient } from "@quorate/api";
import type { Task } from "@quorate/core/runtime";
import { type ObserverSettings, readSecret } from "@quorate/platform/settings";
import { messageOf } from "../../deposits/errors.ts";
import { Health } from "../../deposits/health.ts";
import type { Environment } from "../../deposits/source/compose-source.ts";

/** How often a report is built, in ms. An unchanged report is sent only every `REPEAT_MS`. */
const LOOK_MS = 1_000;
const REPEAT_MS = 10_000;

export interface Reporting<Report> {
  /** Names the report in log messages. */
  readonly subject: string;
  /** Null while there is nothing to report. */
  readonly make: () => Report | null;
  readonly send: (
    node: ReturnType<typeof createNodeClient>,
    report: Report,
    signal: AbortSignal,
  ) => Promise<unknown>;
}

/**
 * Sends a report to the node when it changes, and otherwise every 10 s. It runs as a separate task
 * and survives every failure, so a failing node can't delay the work that is reported on.
 */
export function reporter<Report>(
  { url, tokenFile }: ObserverSettings["node"],
  environment: Environment,
  { subject, make, send }: Reporting<Report>,
): Task {
  const { clock } = environment;
  const health = new Health(environment);
  let sent = { text: "", atMs: Number.NEGATIVE_INFINITY };
  const sendIfDue = async (signal: AbortSignal): Promise<void> => {
    const report = make();
    const now = { text: JSON.stringify(report), atMs: clock.monotonicMs() };
    if (report === null || (now.text === sent.text && now.atMs - sent.atMs < REPEAT_MS)) return;
    sent = now;
    const token = readSecret(tokenFile, "token file");
    await send(createNodeClient({ url, token }), report, signal);
  };
  return async ({ signal }) => {
    for (; ; await clock.sleep(LOOK_MS, { signal })) {
      try {
        await sendIfDue(signal);
      } catch (error) {
        signal.throwIfAborted();
        health.report(`report of ${subject}`, messageOf(error));
      }
    }
  };
}
