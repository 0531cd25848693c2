import { createNodeClient } from "@quorate/api";
import { Job, type Options, Problems, type Task } from "@quorate/core/runtime";
import { type ObserverSettings, readSecret } from "@quorate/platform/settings";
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
  const deliver = async (report: Report, signal: AbortSignal): Promise<void> => {
    const token = readSecret(tokenFile, "token file");
    await send(createNodeClient({ url, token }), report, signal);
  };
  let last = { text: "", atMs: Number.NEGATIVE_INFINITY, delivery: Promise.resolve() };
  const work = async ({ signal }: Options): Promise<void> => {
    const report = make();
    const text = JSON.stringify(report);
    const atMs = clock.monotonicMs();
    const isDue = text !== last.text || atMs - last.atMs >= REPEAT_MS;
    if (report !== null && isDue) last = { text, atMs, delivery: deliver(report, signal) };
    // A failed delivery remains the job's failure until the next one is due.
    await last.delivery;
  };
  const pace = { everyMs: () => LOOK_MS, retryMs: () => LOOK_MS };
  const problems = new Problems(environment);
  const job = new Job({ name: `reporting ${subject}`, work, ...pace }, { clock, problems });
  return (options) => job.run(options);
}
