import type { NodeClient, NodeStatus } from "@quorate/api";
import { formatValue } from "@quorate/core";
import type { FileVote } from "@quorate/platform/files/votes";
import { formatDuration } from "@quorate/platform/settings/duration";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, describeError, exitCodeIf } from "../../shell/failure.ts";
import { exitCodeAfter, interruptible } from "../../shell/signals.ts";
import type { Output } from "../../shell/terminal.ts";
import { answerDryRun, confirmConflicts, findConflicts } from "./conflicts.ts";
import { FileCaster, type RowFailure, WINDOW } from "./file-caster.ts";
import { firstAnswering, readPatiently } from "./look-up.ts";
import { listSome, progressOf } from "./progress.ts";
import { readValueFile } from "./value-inputs.ts";

export interface FileOptions {
  readonly file: string;
  readonly idColumn: string | undefined;
  readonly valueColumn: string | undefined;
  readonly asWritten: true | undefined;
  readonly dryRun: true | undefined;
  readonly wait: true | undefined;
  readonly park: boolean | undefined;
  readonly yes: true | undefined;
  readonly timeoutMs: number;
}

type NodeReport = FileCaster["counts"] & {
  readonly url: string;
  readonly nodeId: string | null;
  /** Why the run stopped early, or null if it reached the end of the file. */
  readonly stopped: string | null;
  readonly failures: readonly RowFailure[];
};

/** Checks a whole file, and then casts it through each node. @returns the exit code */
export async function voteFile(
  clients: readonly NodeClient[],
  options: FileOptions,
  out: Output,
): Promise<number> {
  const { client, status } = await firstAnswering(clients);
  const { votes: table, duplicates } = await readValueFile(options, status, out);
  const votes = table.slice();

  if (options.dryRun) {
    const conflicts = await findConflicts(client, votes, out);
    const rows = votes
      .toSorted((a, b) => a.line - b.line)
      .map(({ line, txId, value }) => ({ line, txId, value: value.toString() }));
    if (!out.json)
      for (const { line, txId, value } of rows)
        out.data(`line ${line}: ${txId} = ${formatValue(value)}`);
    answerDryRun(votes.length, conflicts, out, { duplicates, rows });
    return exitCodeIf(conflicts.length === 0);
  }
  // A large file is cast in step with the other trustees. In a script, its comparison could make
  // this trustee miss the deadline unnoticed.
  const compares = !options.yes && (out.isInteractive === true || votes.length <= WINDOW);
  if (compares) await confirmConflicts(await findConflicts(client, votes, out), out);
  if (votes.length > WINDOW && clients.length < status.threshold)
    out.note(
      `A file of this size is cast in step with the other trustees: ${status.threshold} of them must start casting it within the deadline of ${formatDuration(status.rules.deadlineMs)}.`,
    );

  return await interruptible(
    (signal) => new CliError(`interrupted by ${signal}`, { exitCode: exitCodeAfter(signal) }),
    async (signal) => {
      const nodes = await Promise.all(
        clients.map((one) => castThrough(one, votes, { ...options, signal }, out)),
      );
      out.answer(
        { votes: votes.length, duplicates, nodes },
        nodes.map((node) => renderReport(node, options)).join("\n"),
      );
      if (nodes.some(({ remaining }) => remaining > 0))
        out.note("To continue, run the same command again: a repeated vote counts once.");
      signal.throwIfAborted();
      return exitCodeIf(nodes.every(({ stopped, failed }) => stopped === null && failed === 0));
    },
  );
}

/** Casts the votes through one node. Never rejects: the report says how far the run got. */
async function castThrough(
  client: NodeClient,
  votes: readonly FileVote[],
  { wait, park, timeoutMs, signal }: FileOptions & { readonly signal: AbortSignal },
  out: Output,
): Promise<NodeReport> {
  let nodeId: string | null = null;
  let stopped: string | null = null;
  const progress = progressOf(out);
  const onProgress = (text: string): void => progress(`${nodeId}: ${text}`);
  const caster = new FileCaster(client, votes, { timeoutMs, park, wait, signal, onProgress });
  try {
    const status = await readPatiently(() => client.status({ signal }));
    nodeId = status.nodeId;
    refuseIfBanned(status);
    await caster.cast();
    if (wait) await caster.awaitResults();
    // Check for a ban again, because a vote against a confirmed result is also answered RECORDED.
    refuseIfBanned(await readPatiently(() => client.status({ signal })));
  } catch (error) {
    stopped = describeError(error);
  }
  const failures = caster.failures.toSorted((a, b) => a.line - b.line);
  return { url: client.url, nodeId, ...caster.counts, stopped, failures };
}

function refuseIfBanned({ nodeId, trustees }: NodeStatus): void {
  if (trustees.some((trustee) => trustee.nodeId === nodeId && trustee.banned))
    throw new CliError(`this trustee is banned: see \`${COMMAND} bans\``);
}

function renderReport(report: NodeReport, { wait }: FileOptions): string {
  const { recorded, confirmed, failed, remaining, stopped, failures } = report;
  const name = report.nodeId ?? report.url;
  const onChain = wait ? `, ${confirmed} confirmed` : "";
  const lines = [
    `${name}: ${recorded} recorded${onChain}, ${failed} failed, ${remaining} remaining`,
  ];
  if (failed > 0) lines.push(listSome(failures));
  if (stopped !== null) lines.push(`${name} stopped: ${stopped}`);
  return lines.join("\n");
}
