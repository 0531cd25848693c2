export { createAccusationJournal } from "./accusation-journal.ts";
export { ACCUSATIONS_REMEDY, readAccusations } from "./accusations.ts";
export { SPENT_INDEX, spentIndexPathOf, verifyDatabase } from "./databases.ts";
export { CHUNK_BYTES, sealFile } from "./documents/chunks.ts";
export {
  type DocumentFacts,
  type DocumentForm,
  type DocumentKey,
  type DocumentPaths,
  type DocumentUse,
  documentsPathOf,
} from "./documents/document-format.ts";
export {
  DocumentStore,
  diskBytesOf,
  type ListedUse,
  type StoredDocument,
} from "./documents/document-store.ts";
export { verifyDocuments } from "./documents/verify-documents.ts";
export { createFeedFile, FEED_FILE, feedPathOf } from "./feed-file.ts";
export { createLostFile, LOST_FILE, lostPathOf } from "./lost-file.ts";
export { beginJournal } from "./outcomes/begin-journal.ts";
export {
  bansPathOf,
  hasRunBefore,
  hasStarted,
  verifyOutcomeJournal,
} from "./outcomes/outcome-check.ts";
export { createOutcomeJournal } from "./outcomes/outcome-journal.ts";
export { OutcomeReader } from "./outcomes/outcome-reader.ts";
export { refusePrecharterJournal } from "./precharter.ts";
export { createQuestionFile, questionsPathOf, verifyQuestionFile } from "./question-file.ts";
export { createReviewFile, REVIEW_FILE, reviewPathOf } from "./review-file.ts";
export { IS_LIVE, SENDER_FILE } from "./sender-format.ts";
export { createSpentIndex } from "./spent-index.ts";
export { createStaleMark, readRefusal, readStaleMark } from "./stale-mark.ts";
export {
  isOriginalMarker,
  journalsMarker,
  keysMarker,
  keysMarkerPath,
  markerState,
  refuseCopiedJournals,
  refuseLostJournals,
  removeMarker,
  writeMarker,
} from "./unused-marker.ts";
export { createVoteJournal, VOTE_JOURNAL } from "./vote-journal.ts";
