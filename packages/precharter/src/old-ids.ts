// All that a node needs of a migration: the list of old ids.
export { describeOldId, LIST_FILE, type ListHeader, type OldId } from "./list/format.ts";
export { OldIdList } from "./list/old-id-list.ts";
