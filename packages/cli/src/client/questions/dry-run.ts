import { ApiError, type NodeClient } from "@quorate/api";
import { dissentersOf } from "@quorate/api/internal";
import { formatValue } from "@quorate/core";
import { requireConsent } from "../../shell/consent.ts";
import { exitCodeIf } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import type { Conflict } from "../voting/conflicts.ts";
import { readPatiently } from "../voting/look-up.ts";
import { progressOf, Remarks } from "../voting/progress.ts";
import { failureOf } from "./ask-run.ts";
import { BATCH_ROWS, giveRows, type RowAnswer } from "./give-rows.ts";
import { largeJson, printLines } from "./large-json.ts";
import { PackedBatches } from "./packed-batches.ts";
import type { Row, Rows } from "./rows.ts";

type RowConflict = Conflict & { readonly name: string };

interface Comparison {
  readonly clients: readonly NodeClient[];
  readonly rows: Rows;
  readonly replace: boolean;
}

/** Prints what the nodes would answer. @returns the exit code */
export async function dryRun(comparison: Comparison, out: Output): Promise<number> {
  const some = new Remarks();
  const all = new PackedBatches<RowConflict>();
  let batch = 0;
  for await (const conflicts of conflictsOf(comparison, out)) {
    for (const conflict of conflicts) some.add(conflict);
    if (out.json) all.put(batch++, conflicts);
  }
  const votes = comparison.rows.length;
  const rows = rowsByLine(comparison.rows);
  if (out.json) await largeJson(out).answer({ dryRun: true, votes, rows, conflicts: all.values() });
  else {
    const lines = rows.map(
      ({ line, name, value }) =>
        `${line === undefined ? "" : `line ${line}: `}${name} = ${formatValue(value)}`,
    );
    await printLines(lines, out);
    out.data(
      `${some.toString()}\n${votes} checked, ${some.count} in conflict; no value was given`.trim(),
    );
  }
  return exitCodeIf(some.count === 0);
}

/**
 * Lets a person check values that differ from other trustees' before they are given.
 * @throws CliError unless they may be given
 */
export async function confirmDissent(comparison: Comparison, out: Output): Promise<void> {
  const risks = new Remarks();
  for await (const conflicts of conflictsOf(comparison, out))
    for (const conflict of conflicts) if (!conflict.refused) risks.add(conflict);
  if (risks.count === 0) return;
  const question = "The other trustees will see the difference. Give your value anyway?";
  const undone = "no value was given";
  await requireConsent({ risk: risks.toString(), question, undone, flag: "--yes" }, out);
}

/** Yields the conflicts of each batch. The node answers with the code that answers a real request. */
async function* conflictsOf(
  { clients, rows, replace }: Comparison,
  out: Output,
): AsyncGenerator<readonly RowConflict[]> {
  const progress = progressOf(out);
  for (const client of clients)
    for (let from = 0; from < rows.length; from += BATCH_ROWS) {
      const batch = rows.slice(from, from + BATCH_ROWS);
      const answers = await readPatiently(() => giveRows(client, batch, { replace, dryRun: true }));
      const place = clients.length > 1 ? `${client.url}: ` : "";
      yield batch.flatMap((row, at) => {
        const conflict = answers[at] && conflictOf(row, answers[at]);
        return conflict ? { ...conflict, message: place + conflict.message } : [];
      });
      progress(`compared ${from + batch.length} of ${rows.length}`);
    }
}

function conflictOf({ txId: name, value, line }: Row, answer: RowAnswer): RowConflict | null {
  const refused = answer instanceof ApiError;
  const message = (refused ? null : describeDissent(answer)) ?? failureOf(answer, value);
  if (message === null) return null;
  const txId = `${name}:${refused ? 1 : answer.attempt}`;
  const isLate = !refused && answer.result !== null;
  return { name, txId, line, refused, ...(isLate && { late: true }), message };
}

function describeDissent(question: Exclude<RowAnswer, ApiError>): string | null {
  const { name, state, value, result } = question;
  if (state === "overruled" && result !== null)
    return `${name} would be overruled: its result is ${formatValue(result.value)}, and not ${formatValue(value)}`;
  if (state !== "disputed") return null;
  const others = dissentersOf(question).map(({ nodeId }) => nodeId);
  return `${name} would be disputed: ${formatValue(value)} differs from the value of ${others.join(", ")}`;
}

function* rowsByLine(rows: Rows) {
  for (const { txId, value, line } of rows.inFileOrder()) yield { name: txId, value, line };
}
