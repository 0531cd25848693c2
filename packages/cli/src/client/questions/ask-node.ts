import { type ApiError, type NodeClient, QuestionError, type QuestionView } from "@quorate/api";
import { formatValue } from "@quorate/core";
import { describeError } from "../../shell/failure.ts";
import { describeQuestion } from "@quorate/api/internal";

/** A value for a question, from the command line or from a row of a file. */
export interface Row {
  readonly name: string;
  readonly value: bigint;
  readonly line?: number;
}

export interface RowReport {
  readonly name: string;
  readonly line: number | undefined;
  /** The question as the node last reported it. Null if it has not. */
  question: QuestionView | null;
  /** Why the row has failed, or null. */
  failure: string | null;
}

export interface AskOptions {
  readonly attempt: number | undefined;
  readonly wait: boolean;
  /** Ends the run. A row that it interrupts has not failed. */
  readonly signal: AbortSignal;
  readonly onRetry: (error: ApiError) => void;
  /** Called whenever the node reports a question. */
  readonly onStatus: (question: QuestionView) => void;
}

/** Maximum rows under way at once. It bounds the memory, and is half of what a node keeps open. */
const ROWS_AT_ONCE = 50_000;

/** Gives the rows' values to one node, and by default awaits the results. Never rejects. */
export async function askNode(
  client: NodeClient,
  rows: readonly Row[],
  options: AskOptions,
): Promise<RowReport[]> {
  const reports: RowReport[] = [];
  const queue = rows.entries();
  const work = async (): Promise<void> => {
    for (const [at, row] of queue) reports[at] = await askRow(client, row, options);
  };
  await Promise.all(Array.from({ length: Math.min(rows.length, ROWS_AT_ONCE) }, work));
  return reports;
}

async function askRow(
  client: NodeClient,
  { name, value, line }: Row,
  { wait, ...options }: AskOptions,
): Promise<RowReport> {
  const report: RowReport = { name, line, question: null, failure: null };
  const onStatus = (question: QuestionView): void => {
    report.question = question;
    options.onStatus(question);
  };
  // The command's own timeout, or a person, ends the retries.
  const call = { ...options, onStatus, retryMs: Number.POSITIVE_INFINITY };
  try {
    const question = await (wait ? client.ask : client.give)(name, value.toString(), call);
    onStatus(question);
  } catch (error) {
    if (error instanceof QuestionError) onStatus(error.question);
    else if (error !== options.signal.reason) return { ...report, failure: describeError(error) };
  }
  return { ...report, failure: report.question && failureOf(report.question, value) };
}

function failureOf(question: QuestionView, value: bigint): string | null {
  const { name, state, result, lost } = question;
  if (lost === "missing") return `${name} has no result now: ${describeQuestion(question)}`;
  if (state === "waiting" || result?.value === value.toString()) return null;
  // Another program has given the node a new value after a dispute.
  if (state === "answered")
    return `${name} has the result ${formatValue(question.value)}, and not this command's ${formatValue(value)}`;
  return `${name} is ${state}: ${describeQuestion(question)}`;
}

/** Counts the rows by how far they got. A row whose value may not be stored is left out. */
export function countsOf(reports: readonly RowReport[]) {
  const counts = { answered: 0, waiting: 0, failed: 0 };
  for (const { question, failure } of reports) {
    if (failure !== null) counts.failed++;
    else if (question !== null) counts[question.result === null ? "waiting" : "answered"]++;
  }
  return counts;
}
