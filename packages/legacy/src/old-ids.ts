// The entry point for nodes, which need only the list of ids that the old cluster used.
export { describeOldId, LIST_FILE, type ListHeader, type OldId } from "./list/format.ts";
export { OldIdList } from "./list/old-id-list.ts";
