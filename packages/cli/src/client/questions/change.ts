// `questions confirm` and `questions withdraw`, which change this trustee's stand on questions.

import { ApiError, type NodeClient, type QuestionView } from "@quorate/api";
import { describeStandingVote } from "@quorate/api/internal";
import { formatValue } from "@quorate/core";
import { nodeClientFrom } from "../../shell/clients.ts";
import { command } from "../../shell/command.ts";
import { describeError, exitCodeIf } from "../../shell/failure.ts";
import type { Failure } from "./ask-run.ts";
import { largeJson } from "./large-json.ts";
import type { Output } from "../../shell/terminal.ts";
import { readPatiently } from "../voting/look-up.ts";
import { progressOf, Remarks } from "../voting/progress.ts";
import { answerOf, type RowAnswer } from "./give-rows.ts";
import { PackedBatches } from "./packed-batches.ts";
import { renderQuestion } from "./render.ts";
import { type Chosen, checkSelection, SELECTION, type Selection, select } from "./selection.ts";

/** `needless`: the value is the result already. `unchanged`: the question is not disputed. */
type Outcome =
  | { readonly kind: "needless" }
  | { readonly kind: "changed"; readonly question: QuestionView }
  | { readonly kind: "unchanged" | "failed"; readonly message: string };

interface Change {
  /** Such as "confirmed". */
  readonly done: string;
  /** Changes one batch, and returns each question's outcome, in order. */
  readonly apply: (client: NodeClient, batch: readonly Chosen[]) => Promise<readonly Outcome[]>;
}

export const confirm = command({
  about: "keep this trustee's value, and vote for it although another trustee's differs",
  inputs: SELECTION,
  examples: [
    "quorate questions confirm report-1",
    "quorate questions confirm --held-by trustee-4",
    "quorate questions confirm --file payouts.csv",
  ],
  notes: `Check the value first: a dissenter may be the only trustee that is right. If it corrects its value,
no confirmation is needed. Otherwise it is overruled once enough trustees for a result have
confirmed, in any order. A confirmation lapses when the value is corrected, and a new dissenter
holds the question again. With --file, a value is confirmed only if it equals the file's.
The exit code is 1 if a question is unknown, or was named and is neither disputed nor answered.`,
  run: async (given, out) => {
    const client = clientFor(given);
    const name = soleName(given);
    if (name === null) return await changeMany(client, given, CONFIRMATION, out);
    const question = await readPatiently(() => client.confirm(name));
    return showOne(question, confirmationOf(question), out);
  },
});

export const withdraw = command({
  about: "take this trustee's value back, and stop this node's further votes",
  inputs: SELECTION,
  examples: [
    "quorate questions withdraw report-1 report-2",
    "quorate questions withdraw --disputed",
    "quorate questions withdraw --file payouts.csv",
  ],
  notes: `A withdrawn value no longer holds the question at other nodes. A vote that was cast stays valid, so
the question can still get a result. Asking again resumes it.
The exit code is 1 if a question is unknown, or has ended already.`,
  run: async (given, out) => {
    const client = clientFor(given);
    const name = soleName(given);
    if (name === null) return await changeMany(client, given, WITHDRAWAL, out);
    const question = await readPatiently(() => client.withdraw(name));
    return showOne(question, withdrawalOf(question), out);
  },
});

const CONFIRMATION: Change = {
  done: "confirmed",
  apply: async (client, batch) => {
    const fromFile = batch.flatMap(({ name, value }) => (value === undefined ? [] : name));
    const stored = await readPatiently(() => client.readBatch(fromFile));
    const mismatches = batch.map((one) => mismatchOf(one, stored.get(one.name)));
    const names = batch.filter((_, at) => mismatches[at] === null).map(({ name }) => name);
    const { results } =
      names.length === 0 ? { results: [] } : await readPatiently(() => client.confirmBatch(names));
    const outcomes = results.map(answerOf).map(confirmationOf).values();
    return mismatches.flatMap((mismatch) => mismatch ?? outcomes.next().value ?? []);
  },
};

function mismatchOf({ name, value }: Chosen, question: QuestionView | undefined): Outcome | null {
  if (value === undefined || question === undefined || question.value === `${value}`) return null;
  const message = `this trustee has given ${formatValue(question.value)} for ${name}, and not the file's ${formatValue(value)}, so it was not confirmed`;
  return { kind: "failed", message };
}

function confirmationOf(answer: RowAnswer): Outcome {
  if (answer instanceof ApiError) {
    const kind = answer.code === "NOT_DISPUTED" ? "unchanged" : "failed";
    return { kind, message: describeError(answer) };
  }
  if (answer.state === "disputed") return { kind: "changed", question: answer };
  if (answer.state !== "overruled") return { kind: "needless" };
  return { kind: "failed", message: `${answer.name} is overruled, and its result never changes` };
}

const WITHDRAWAL: Change = {
  done: "withdrawn",
  apply: async (client, batch) => {
    const names = batch.map(({ name }) => name);
    const { results } = await readPatiently(() => client.withdrawBatch(names));
    return results.map(answerOf).map(withdrawalOf);
  },
};

function withdrawalOf(answer: RowAnswer): Outcome {
  if (answer instanceof ApiError) return { kind: "failed", message: describeError(answer) };
  const { name, state, lost } = answer;
  if (state === "withdrawn" && lost === undefined) return { kind: "changed", question: answer };
  const why = state === "exhausted" ? "has used up its attempts" : "has had a result";
  return { kind: "failed", message: `${name} ${why}, and can't be withdrawn` };
}

function clientFor(given: Selection): NodeClient {
  checkSelection(given);
  return nodeClientFrom(given.node);
}

function soleName({ names: [name, ...others] }: Selection): string | null {
  return others.length === 0 ? (name ?? null) : null;
}

function showOne(question: QuestionView, outcome: Outcome, out: Output): number {
  out.answer(question, renderQuestion(question, out.dataStyle));
  if ("message" in outcome) out.warn(outcome.message);
  return exitCodeIf(!("message" in outcome));
}

async function changeMany(
  client: NodeClient,
  given: Selection,
  { done, apply }: Change,
  out: Output,
): Promise<number> {
  const counts = { changed: 0, unchanged: 0, failed: 0 };
  const summary = (): string =>
    `${counts.changed} ${done}, ${counts.unchanged > 0 ? `${counts.unchanged} not disputed, ` : ""}${counts.failed} failed`;
  const remarks = new Remarks();
  const standingVotes = new Remarks();
  const failures = new PackedBatches<Failure>();
  const progress = progressOf(out);
  let number = 0;
  for await (const batch of select(client, given, out)) {
    const outcomes = batch.length === 0 ? [] : await apply(client, batch);
    const failed: Failure[] = [];
    for (const [at, outcome] of outcomes.entries()) {
      const { name = "", line } = batch[at] ?? {};
      if (outcome.kind === "changed") {
        counts.changed++;
        const standing = describeStandingVote(outcome.question);
        if (standing !== null) standingVotes.add({ line, message: `${name}: ${standing}` });
      } else if (outcome.kind === "needless") {
        counts.unchanged++;
      } else if (outcome.kind === "failed" || given.names.length > 0) {
        // A file may have questions that need no change, but a name was given on purpose.
        counts.failed++;
        failed.push({ name, line, message: outcome.message });
      } else counts.unchanged++;
    }
    for (const failure of failed) remarks.add(failure);
    if (out.json) failures.put(number++, failed);
    progress(summary());
  }
  if (out.json) await largeJson(out).answer({ ...counts, failures: failures.values() });
  else out.data(`${summary()}\n${remarks.toString()}`.trimEnd());
  if (standingVotes.count > 0) out.warn(standingVotes.toString());
  return exitCodeIf(counts.failed === 0);
}
