import {
  charterFileContract,
  outcomeJournalContract,
  voteJournalContract,
} from "./contracts/journals.contract.ts";
import { memoryCharterFile } from "./memory-charter-file.ts";
import { memoryOutcomeJournal } from "./memory-outcome-journal.ts";
import { memoryVoteJournal } from "./memory-vote-journal.ts";

const file = memoryCharterFile();
charterFileContract("memory", () => file);

const journal = memoryOutcomeJournal();
outcomeJournalContract("memory", () => journal.restarted());

const votes = memoryVoteJournal();
voteJournalContract("memory", () => votes);
