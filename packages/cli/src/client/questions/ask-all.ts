import type { NodeClient } from "@quorate/api";
import { dissentersOf, isWaiting } from "@quorate/api/internal";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, describeError, exitCodeIf } from "../../shell/failure.ts";
import { exitCodeAfter, interruptible } from "../../shell/signals.ts";
import type { Output } from "../../shell/terminal.ts";
import { firstAnswering } from "../voting/look-up.ts";
import { progressOf } from "../voting/progress.ts";
import { AskRun } from "./ask-run.ts";
import { largeJson } from "./large-json.ts";
import { summaryOf, valueLines } from "./render.ts";
import type { Rows } from "./rows.ts";

export interface AskOptions {
  readonly replace: boolean;
  readonly wait: boolean;
  readonly isFile: boolean;
  /** In seconds. */
  readonly timeout: number | undefined;
}

const MANY_CORRECTIONS = "To correct many values, give the corrected file with --replace.";

interface NodeReport {
  readonly url: string;
  readonly nodeId: string | null;
  /** Why the node could not be asked any further, or null. */
  readonly stopped: string | null;
  readonly run: AskRun;
}

/** Gives the rows to each node, and by default awaits the results. @returns the exit code */
export async function askAll(
  clients: readonly NodeClient[],
  rows: Rows,
  options: AskOptions,
  out: Output,
): Promise<number> {
  const { timeout, isFile } = options;
  return await interruptible(
    (name) => new CliError(`interrupted by ${name}`, { exitCode: exitCodeAfter(name) }),
    async (interrupt) => {
      const timeUp = new AbortController();
      const timer = timeout && setTimeout(() => timeUp.abort(), timeout * 1_000);
      const signal = AbortSignal.any([interrupt, timeUp.signal]);
      const nodes = await Promise.all(
        clients.map((client) => askThrough(client, rows, { ...options, signal }, out)),
      );
      clearTimeout(timer);
      if (out.json) await largeJson(out).answer({ nodes: nodes.map(reportJson) });
      else out.data(nodes.map(isFile ? renderFile : renderOne).join("\n"));
      const isFinished = nodes.every(({ run }) => run.isFinished);
      if (!isFinished && signal.aborted)
        out.note(
          `${interrupt.aborted ? "" : "The time is up. "}The node goes on with the values that it has stored. To continue, run the same command again.`,
        );
      interrupt.throwIfAborted();
      return exitCodeIf(isFinished && nodes.every(({ run }) => run.counts.failed === 0));
    },
  );
}

/** Asks through one node, and prints the progress. Never rejects. */
async function askThrough(
  client: NodeClient,
  rows: Rows,
  { replace, wait, isFile, signal }: AskOptions & { readonly signal: AbortSignal },
  out: Output,
): Promise<NodeReport> {
  let nodeId: string | null = null;
  let stopped: string | null = null;
  const progress = progressOf(out);
  const run: AskRun = new AskRun(client, rows, {
    replace,
    wait,
    signal,
    keepsAll: out.json,
    onRetry: ({ message }) => progress(`${nodeId}: retrying: ${message}`),
    onProgress: () => {
      if (run.isFinished) return;
      const lines = [...(isFile ? [countsOf(run)] : []), ...waitLines(run, isFile)];
      if (lines.length > 0) progress(`${nodeId}: ${lines.join("\n")}`);
    },
  });
  try {
    // A mistyped URL should fail at once. After this answer, the node may restart.
    ({ nodeId } = (await firstAnswering([client])).status);
    await run.run();
  } catch (error) {
    stopped = describeError(error);
  }
  return { url: client.url, nodeId, stopped, run };
}

function reportJson({ url, nodeId, stopped, run }: NodeReport) {
  const all = { questions: run.questions(), failures: run.failures() };
  return { url, nodeId, stopped, ...run.counts, ...all };
}

function renderOne({ url, nodeId, stopped, run }: NodeReport): string {
  const { example, counts, someFailures } = run;
  if (nodeId === null) return `${url}: no value was given: ${stopped}`;
  if (stopped !== null) return `${nodeId}: ${stopped}`;
  if (counts.remaining > 0) return `${nodeId}: the value may not be stored`;
  const said = example === null || counts.failed > 0 ? someFailures.toString() : summaryOf(example);
  return [`${nodeId}: ${said}`, ...differingValues(run)].join("\n");
}

function renderFile({ url, nodeId, stopped, run }: NodeReport): string {
  const { someFailures, standingVotes } = run;
  if (nodeId === null) return `${url}: no value was given: ${stopped}`;
  const lines = [
    `${nodeId}: ${countsOf(run)}`,
    someFailures.toString(),
    run.hasOtherValues ? MANY_CORRECTIONS : "",
    standingVotes.toString(),
    ...waitLines(run, true),
    stopped === null ? "" : `${nodeId} stopped: ${stopped}`,
  ];
  return lines.filter((line) => line !== "").join("\n");
}

function countsOf({ counts: { answered, waiting, failed, remaining } }: AskRun): string {
  return `${answered} answered, ${waiting} waiting, ${failed} failed, ${remaining} remaining`;
}

/** Says what one of the waiting questions waits for. */
function waitLines(run: AskRun, isFile: boolean): readonly string[] {
  const { example, counts } = run;
  if (example === null || !isWaiting(example) || counts.waiting === 0) return [];
  const lines = [summaryOf(example), ...differingValues(run)];
  if (!isFile || example.state !== "disputed") return lines;
  const many = `For many questions, correct the file and add --replace, or confirm them with: ${COMMAND} questions confirm --disputed`;
  return [...lines, many];
}

function differingValues({ example }: AskRun): readonly string[] {
  if (example === null || dissentersOf(example).length === 0) return [];
  return valueLines(example).map((line) => `  ${line}`);
}
