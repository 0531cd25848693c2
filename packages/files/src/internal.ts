export { createVoteJournal, type JournalOwner } from "./journals/vote-journal.ts";
