import { existsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { REMEDIES } from "@quorate/api";
import { LogFiles } from "@quorate/bft-mode/ordering";
import { findLedgerDamage } from "@quorate/ledger/io";
import {
  ACCUSATIONS_REMEDY,
  bansPathOf,
  FEED_FILE,
  feedPathOf,
  LOST_FILE,
  lostPathOf,
  hasRunBefore,
  questionsPathOf,
  REVIEW_FILE,
  readAccusations,
  readRefusal,
  readStaleMark,
  refuseCopiedJournals,
  refuseLostJournals,
  refusePrecharterJournal,
  reviewPathOf,
  SENDER_FILE,
  SPENT_INDEX,
  spentIndexPathOf,
  VOTE_JOURNAL,
  verifyDatabase,
  verifyOutcomeJournal,
  verifyQuestionFile,
} from "@quorate/platform/journals";
import {
  createCharterFile,
  type NodeSettings,
  readEtcdSize,
  readFirstCharter,
} from "@quorate/platform/settings";
import { messageOf } from "../shell/failure.ts";
import { check, type DoctorCheck } from "./check.ts";
import { checkDocuments } from "./documents/stored-documents.ts";
import { checkFreeSpace } from "./free-space.ts";
import { checkJournal, checkVoteJournal } from "./keys/key-file.ts";
import { checkOldIds } from "./old-ids.ts";

/**
 * Verifies each of a node's data files by reading it with the node's own code.
 * @param isRunning if true, the databases that a running node locks are skipped, and so are the
 * lines of the outcome journal
 */
export async function checkKeptFiles(
  settings: NodeSettings,
  isRunning: boolean,
): Promise<readonly DoctorCheck[]> {
  const { journalFile, outcomesFile, accusationsFile, charter } = settings;
  return [
    ...(await checkFreeSpace(foldersOf(settings))),
    await withContent(await checkVoteJournal(journalFile), () => {
      if (isRunning) return;
      refusePrecharterJournal(journalFile);
      verifyDatabase(journalFile, VOTE_JOURNAL);
      verifyDatabase(spentIndexPathOf(journalFile), SPENT_INDEX);
      verifyDatabase(reviewPathOf(journalFile), REVIEW_FILE);
      verifyDatabase(feedPathOf(journalFile), FEED_FILE);
      verifyDatabase(lostPathOf(journalFile), LOST_FILE);
      verifyQuestionFile(questionsPathOf(journalFile));
    }),
    await withContent(await checkJournal("outcome journal", outcomesFile), async () => {
      refuseCopiedJournals(settings);
      refuseLostJournals(settings);
      if (hasRunBefore(settings))
        await verifyOutcomeJournal(outcomesFile, charter, isRunning ? "ends" : "whole");
    }),
    // A running node reports its mark among its problems.
    ...(isRunning ? [] : checkStaleMark(outcomesFile)),
    await checkAccusations("accusation journal", accusationsFile),
    await checkAccusations("journal of bans", bansPathOf(accusationsFile)),
    await checkCharters(settings.chartersFile),
    ...(await checkOldIds(settings)),
    await checkDocuments(settings),
    ...(settings.order === "trustees"
      ? await checkLog(settings, isRunning)
      : await checkLedger(settings)),
  ];
}

function checkStaleMark(outcomesFile: string): readonly DoctorCheck[] {
  const proof = readRefusal(outcomesFile) ?? readStaleMark(outcomesFile);
  return proof === null ? [] : [check("JournalStale", "fail", proof, REMEDIES.JournalStale)];
}

function foldersOf(settings: NodeSettings): readonly string[] {
  const { journalFile, outcomesFile, accusationsFile, chartersFile, order } = settings;
  const { directory } = order === "trustees" ? settings.consensus : settings.ledger;
  return [...[journalFile, outcomesFile, accusationsFile, chartersFile].map(dirname), directory];
}

export function checkCharters(path: string): Promise<DoctorCheck> {
  return withContent(named("charters file", path), async () => {
    await createCharterFile(path).load();
    readEtcdSize({ chartersFile: path });
  });
}

async function checkAccusations(name: string, path: string): Promise<DoctorCheck> {
  return await withContent(await checkJournal(name, path), () => {
    const [line] = readAccusations(path).damagedLines;
    if (line === undefined) return undefined;
    return check(name, "warn", `line ${line} of ${path} is not readable`, ACCUSATIONS_REMEDY);
  });
}

async function checkLog(
  settings: NodeSettings,
  isRunning: boolean,
): Promise<readonly DoctorCheck[]> {
  const { directory, charterFile } = settings.consensus;
  return [
    await withContent(named("first charter", charterFile), () => {
      readFirstCharter(settings);
    }),
    await withContent(named("blocks", directory), () => {
      // Opening a missing file would create it.
      const has = (name: string): boolean =>
        Boolean(statSync(join(directory, name), { throwIfNoEntry: false })?.size);
      if (!has("state.db")) return;
      if (!has("log.db"))
        throw new Error(
          `log.db is missing or empty: move ${directory} aside, and the node rejoins`,
        );
      new LogFiles(directory).close();
      if (!isRunning) verifyDatabase(join(directory, "sender.db"), SENDER_FILE);
    }),
  ];
}

async function checkLedger({ ledger }: NodeSettings): Promise<readonly DoctorCheck[]> {
  if (ledger.sources.length === 0) return [];
  const name = "ledger files";
  const verdict = await withContent(named(name, ledger.directory), async () => {
    const damage = await findLedgerDamage(ledger.directory);
    if (damage === null) return undefined;
    if (damage.repair === null) return check(name, "fail", damage.problem);
    return check(name, "warn", damage.problem, "the node rebuilds it at its next start");
  });
  return [verdict];
}

function named(name: string, path: string): DoctorCheck {
  return check(name, "ok", existsSync(path) ? path : `${path} will be created`);
}

/**
 * Checks a file's content, provided that the check of its path, `place`, has passed. An error from
 * `read` becomes the failure's text, because it already names the file and the remedy.
 */
async function withContent(
  place: DoctorCheck,
  read: () => DoctorCheck | void | Promise<DoctorCheck | void>,
): Promise<DoctorCheck> {
  if (place.level !== "ok") return place;
  try {
    return (await read()) ?? place;
  } catch (error) {
    return check(place.name, "fail", messageOf(error));
  }
}
