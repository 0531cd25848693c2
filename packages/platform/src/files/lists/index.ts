export { diffDocuments, type DocumentDiff } from "../documents/diff-documents.ts";
export { countDifferences, differingRows } from "./diff-lists.ts";
export { findRow } from "./find-row.ts";
export { hashList } from "./hash-list.ts";
export { writePublishedList } from "./publish-list.ts";
export { type ListOptions, noteColumns, readList } from "./read-list.ts";
export { whyTooManyRows } from "./row-limit.ts";
export { saveList } from "./save-list.ts";
