import { join } from "node:path";
import type { Card } from "@quorate/core";
import { recoverSigner } from "@quorate/evm";
import type { PlannedFile } from "@quorate/founding";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { loadCard } from "@quorate/platform/files/card-file";
import { must, requireFileIn } from "../errors.ts";
import type { OldNode } from "../source/configuration.ts";
import { type JournalFiles, type Journals, readJournals } from "../source/journals.ts";

// A handover is the folder that a trustee sends to the operator for a migration. It holds the
// trustee's public identity file and its journals, but no private key.

export const HANDOVER = "handover";
export const CARD = "card.json";
const VOTES = "votes.txt";
const ACCUSATIONS = "accusations.txt";

export interface Handover extends JournalFiles, Card {
  readonly cardFile: string;
}

export const readCard = (path: string): Card =>
  must(loadCard(path, { verify: verifyEd25519, recover: recoverSigner }));

export function openHandover(folder: string): Handover {
  const wanted = `the folder "${HANDOVER}" that a trustee's \`quorate migrate prepare\` made`;
  for (const name of [CARD, VOTES, ACCUSATIONS]) requireFileIn(folder, name, wanted);
  const cardFile = join(folder, CARD);
  const journals = { journalFile: join(folder, VOTES), accusationsFile: join(folder, ACCUSATIONS) };
  return { ...readCard(cardFile), cardFile, ...journals };
}

export function journalsOf({ settings, pathOf }: OldNode): Journals {
  return readJournals({
    journalFile: pathOf(settings.journalFile),
    accusationsFile: pathOf(settings.accusationsFile),
  });
}

export function handoverFiles(
  card: string,
  { votes, accusations }: Journals,
): readonly PlannedFile[] {
  const contents = {
    [CARD]: card,
    [VOTES]: votes.map(({ txId, value }) => `${txId} ${value}\n`).join(""),
    [ACCUSATIONS]: accusations.map((line) => `${line}\n`).join(""),
  };
  return Object.entries(contents).map(([name, content]) => ({
    path: `${HANDOVER}/${name}`,
    content,
    secret: false,
  }));
}
