// Exports for Quorate's own packages only. They may change in any release.
export { beginJournal } from "./journals/outcome-journal.ts";
