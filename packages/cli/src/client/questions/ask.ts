import type { ApiError, NodeClient, QuestionView } from "@quorate/api";
import {
  attemptOf,
  formatValue,
  LIMITS,
  parseQuestionName,
  parseValueInput,
  type TxId,
} from "@quorate/core";
import { Option } from "commander";
import { argument, command, flag, option, type ValuesOf } from "../../shell/command.ts";
import { timeoutSeconds } from "../../shell/duration-flags.ts";
import {
  CliError,
  describeError,
  exitCodeIf,
  usageError,
  usageErrors,
} from "../../shell/failure.ts";
import { wholeNumber } from "../../shell/options.ts";
import { exitCodeAfter, interruptible } from "../../shell/signals.ts";
import type { Output } from "../../shell/terminal.ts";
import { listPending } from "../pending.ts";
import {
  answerDryRun,
  type Conflict,
  confirmConflicts,
  findConflicts,
} from "../voting/conflicts.ts";
import { firstAnswering } from "../voting/look-up.ts";
import { listSome, progressOf } from "../voting/progress.ts";
import {
  checkFlags,
  checkWidth,
  clientsOf,
  nameOfInput,
  readValueFile,
  VALUE_INPUTS,
  valueTextOf,
} from "../voting/value-inputs.ts";
import { askNode, countsOf, type Row, type RowReport } from "./ask-node.ts";
import { describeQuestion } from "@quorate/api/internal";

const INPUTS = {
  name: argument<string | undefined>("[name]", "the question: 1 to 125 of A-Z a-z 0-9 . _ : -"),
  ...VALUE_INPUTS,
  attempt: flag(
    "--attempt <number>",
    "after a dispute: the next attempt, for which this value counts",
    wholeNumber(1, LIMITS.questionAttemptsMax),
  ),
  wait: option<boolean>(new Option("--no-wait", "end once the node has stored the value")),
  timeout: flag(
    "-t, --timeout <duration>",
    "stop waiting after this time: in seconds, or such as 8h; the default is no limit",
    timeoutSeconds,
  ),
};
type Given = ValuesOf<typeof INPUTS>;

const ask = command({
  inputs: INPUTS,
  examples: [
    "quorate ask report-1 42 --all",
    "quorate ask report-2 --hash report.pdf && ./publish",
    "quorate ask --file payouts.csv --no-wait",
    "quorate ask report-3 43 --attempt 2",
  ],
  notes: `Each trustee gives its value to its own node, at any time. The node keeps it on disk, votes, and
retries after timeouts, also when this command has ended. Repeating the command is safe.
A value can't be changed, except after a dispute. One against the deciding majority gets the
trustee banned. A file has the header id,value, and its ids are the questions' names.
Exit code 0: each value is the final result, or with --no-wait is stored. 1: a question is
disputed, overruled or refused, the chain has lost its result, or the time is up. 2: bad input,
and no value was given.`,
  run: async (given, out) => {
    checkFlags(given, given.name);
    const { file } = given;
    const { clients, rows } = await (file === undefined
      ? readOne(given, out)
      : readFile({ ...given, file }, out));
    if (given.dryRun) return dryRun(rows, await compare(clients, rows, out), out);
    // A script is treated like a backend, whose node casts its dissent and reports the difference.
    if (out.isInteractive === true && !given.yes)
      await confirmConflicts(await compare(clients, rows, out), out);
    return await askAll(clients, rows, given, out);
  },
});

export const COMMANDS = { ask };

async function readOne(given: Given, out: Output) {
  if (given.name === undefined) throw usageError("missing required argument 'name', or --file");
  const text = await valueTextOf(given, out);
  const name = parseQuestionName(given.name);
  const value = parseValueInput(text, 256);
  if (!name.ok || !value.ok)
    throw usageErrors([name, value].flatMap((one) => (one.ok ? [] : [one.error.message])));
  const clients = clientsOf(given);
  await checkWidth(text, given, clients);
  const rows: Row[] = [{ name: name.value, value: value.value }];
  return { clients, rows };
}

async function readFile(given: Given & { readonly file: string }, out: Output) {
  const clients = clientsOf(given);
  const { status } = await firstAnswering(clients);
  const { votes } = await readValueFile(given, status, out);
  const names = new Set<string>(votes.map(({ txId }) => txId));
  const problems = votes.flatMap(({ txId, line }) => {
    const message = problemOfName(txId, names);
    return message === null ? [] : [{ line, message }];
  });
  if (problems.length > 0)
    throw usageError(`no vote was cast from ${nameOfInput(given.file)}:\n${listSome(problems)}`);
  const rows: Row[] = votes.map(({ txId, value, line }) => ({ name: txId, value, line }));
  return { clients, rows };
}

/** Finds the mistakes that the file alone shows, so that no part of such a file is given. */
function problemOfName(txId: TxId, names: ReadonlySet<string>): string | null {
  // An id may be three characters longer than a name.
  const name = parseQuestionName(txId);
  if (!name.ok) return name.error.message;
  const other = attemptOf(txId)?.name;
  if (other === undefined || !names.has(other)) return null;
  return `${txId} is the id of an attempt of this file's question ${other}, so a reader could take one result for the other. Use a name that does not end in :1 to :${LIMITS.questionAttemptsMax}`;
}

/** Compares the values with the votes on the attempts that the node would join. */
async function compare(
  clients: readonly NodeClient[],
  rows: readonly Row[],
  out: Output,
): Promise<Conflict[]> {
  const { client } = await firstAnswering(clients);
  const { pending } = await listPending(client);
  const open = pending.filter(({ status }) => status !== "ABORTED_BYZANTINE");
  const ids = new Map(open.map(({ question, txId }) => [question, txId]));
  const ballots = rows.flatMap((row) => {
    const txId = ids.get(row.name);
    return txId === undefined ? [] : [{ ...row, txId }];
  });
  return await findConflicts(client, ballots, out);
}

function dryRun(rows: readonly Row[], conflicts: readonly Conflict[], out: Output): number {
  const inOrder = rows.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0));
  if (!out.json)
    for (const { line, name, value } of inOrder)
      out.data(`${line === undefined ? "" : `line ${line}: `}${name} = ${formatValue(value)}`);
  answerDryRun(rows.length, conflicts, out, { rows: inOrder });
  return exitCodeIf(conflicts.length === 0);
}

async function askAll(
  clients: readonly NodeClient[],
  rows: readonly Row[],
  given: Given,
  out: Output,
): Promise<number> {
  const { timeout, wait } = given;
  return await interruptible(
    (name) => new CliError(`interrupted by ${name}`, { exitCode: exitCodeAfter(name) }),
    async (interrupt) => {
      const timeUp = new AbortController();
      const timer = timeout && setTimeout(() => timeUp.abort(), timeout * 1_000);
      const signal = AbortSignal.any([interrupt, timeUp.signal]);
      const nodes = await Promise.all(
        clients.map((client) => askThrough(client, rows, { ...given, signal }, out)),
      );
      clearTimeout(timer);
      out.answer({ nodes }, nodes.map((node) => renderReport(node, given)).join("\n"));
      const isUnfinished = nodes.some((node) => node.remaining > 0 || (wait && node.waiting > 0));
      if (isUnfinished && signal.aborted)
        out.note(
          `${interrupt.aborted ? "" : "The time is up. "}The node goes on with the values that it has stored. To continue, run the same command again.`,
        );
      interrupt.throwIfAborted();
      return exitCodeIf(!isUnfinished && nodes.every(({ failed }) => failed === 0));
    },
  );
}

/** Asks through one node, and prints the progress. Never rejects. */
async function askThrough(
  client: NodeClient,
  rows: readonly Row[],
  { attempt, wait, file, signal }: Given & { readonly signal: AbortSignal },
  out: Output,
) {
  const { url } = client;
  let nodeId: string;
  try {
    // A mistyped URL should fail at once. After this answer, the node may restart.
    ({ nodeId } = (await firstAnswering([client])).status);
  } catch (error) {
    return reportOf({ url, nodeId: null, stopped: describeError(error) }, [], rows.length);
  }
  const progress = progressOf(out);
  let ended = 0;
  const onStatus = (question: QuestionView): void => {
    if (question.state !== "waiting") ended++;
    if (file !== undefined) progress(`${nodeId}: ${ended} of ${rows.length} questions have ended`);
    else if (ended === 0) progress(`${nodeId}: ${describeQuestion(question)}`);
  };
  const onRetry = ({ message }: ApiError): void => progress(`${nodeId}: retrying: ${message}`);
  const reports = await askNode(client, rows, { attempt, wait, signal, onStatus, onRetry });
  return reportOf({ url, nodeId, stopped: null }, reports, rows.length);
}

function reportOf(
  node: { readonly url: string; readonly nodeId: string | null; readonly stopped: string | null },
  reports: readonly RowReport[],
  total: number,
) {
  const counts = countsOf(reports);
  return {
    ...node,
    ...counts,
    remaining: total - counts.answered - counts.waiting - counts.failed,
    questions: reports.flatMap(({ question }) => question ?? []),
    failures: reports.flatMap(({ name, line, failure }) =>
      failure === null ? [] : [{ name, line, message: failure }],
    ),
  };
}

function renderReport(report: ReturnType<typeof reportOf>, { file }: Given): string {
  const { answered, waiting, failed, remaining, stopped, questions, failures } = report;
  const node = report.nodeId ?? report.url;
  if (stopped !== null) return `${node}: no value was given: ${stopped}`;
  if (file !== undefined) {
    const counts = `${answered} answered, ${waiting} waiting, ${failed} failed, ${remaining} remaining`;
    return `${node}: ${counts}\n${listSome(failures)}`.trimEnd();
  }
  const [question] = questions;
  if (failed > 0) return `${node}: ${listSome(failures)}`;
  if (question === undefined) return `${node}: the value may not be stored`;
  return `${node}: ${question.name} is ${question.state}: ${describeQuestion(question)}`;
}
