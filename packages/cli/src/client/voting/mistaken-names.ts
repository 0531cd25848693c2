// A question's name and the ids of its attempts are easily mixed up, and each opens something else.

import type { NodeClient } from "@quorate/api";
import { attemptOf, parseTxId, type QuestionName, type TxId, unwrap } from "@quorate/core";
import { requireConsent } from "../../shell/consent.ts";
import type { Output } from "../../shell/terminal.ts";
import { lookUp } from "./look-up.ts";

/** False if the node can't say. The command's own request then reports the failure. */
async function isAsked(client: NodeClient, name: string): Promise<boolean> {
  return (await client.question(name).catch(() => null)) !== null;
}

/**
 * Asks before a plain vote opens an id that has the name of one of this trustee's questions. A vote
 * on an open id always passes, because it may be dissent.
 * @throws CliError unless the vote may be cast
 */
export async function confirmPlainId(client: NodeClient, txId: TxId, out: Output): Promise<void> {
  if (!(await isAsked(client, txId)) || (await lookUp(client, txId)) !== null) return;
  const risk = `${txId} is a question, and a plain vote would open a separate id with that name. Give the question's value with "quorate ask ${txId} VALUE"`;
  const question = "Open the plain id anyway?";
  await requireConsent({ risk, question, undone: "no vote was cast", flag: "--yes" }, out);
}

/**
 * Asks before a new question takes the name of an attempt of another one.
 * @throws CliError unless the value may be given
 */
export async function confirmNewName(
  client: NodeClient,
  name: QuestionName,
  out: Output,
): Promise<void> {
  const meant = attemptOf(unwrap(parseTxId(name)))?.name;
  if (meant === undefined || !(await isAsked(client, meant)) || (await isAsked(client, name)))
    return;
  const risk = `${name} is an attempt of the question ${meant}, and would become a separate question. Use "quorate ask ${meant} VALUE", after a dispute with --attempt`;
  const question = "Ask the separate question anyway?";
  await requireConsent({ risk, question, undone: "no value was given", flag: "--yes" }, out);
}
