import type { NodeClient, QuestionView, TransactionView } from "@quorate/api";
import { describeQuestion } from "@quorate/api/internal";
import { attemptOf, type TxId } from "@quorate/core";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { lookUp } from "../voting/look-up.ts";
import { renderQuestion } from "./render.ts";

/** Describes the question of this attempt. Null for a plain id, or if the node can't say. */
export async function describeAttempt(client: NodeClient, txId: TxId): Promise<string | null> {
  const attempt = attemptOf(txId);
  const question = attempt && (await client.question(attempt.name).catch(() => null));
  if (question === null) return null;
  const { name, state } = question;
  return `${txId} is an attempt of the question ${name}, which is ${state}: ${describeQuestion(question)}`;
}

/** The current attempt, or the one before if the current one has no vote yet. */
export async function latestAttempt(
  client: NodeClient,
  { name, attempt }: QuestionView,
): Promise<TransactionView | null> {
  let found = await lookUp(client, `${name}:${attempt}`);
  if (found === null && attempt > 1) found = await lookUp(client, `${name}:${attempt - 1}`);
  return found?.status === "ARCHIVED" ? null : found;
}

export async function showQuestion(client: NodeClient, name: string, out: Output): Promise<void> {
  const question = await client.question(name);
  if (question === null)
    throw new CliError(
      `this trustee has not asked ${name} (${client.url}). "quorate result ${name}" reads the chain, and "quorate pending" lists what awaits this trustee`,
    );
  out.answer(question, renderQuestion(question, out.dataStyle));
}
