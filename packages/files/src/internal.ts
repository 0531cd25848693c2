export { createReviewFile, REVIEW_FILE, reviewPathOf } from "./journals/review-file.ts";
export { createVoteJournal, type JournalOwner } from "./journals/vote-journal.ts";
export { lineOfKey } from "./json.ts";
export { createFeedFile, FEED_FILE, feedPathOf } from "./journals/feed-file.ts";
export {
  type ClusterChain,
  type ClusterFile,
  clusterFingerprint,
  type ClusterMember,
  type ClusterServers,
  formatClusterFile,
  loadClusterFile,
  type MemberBox,
  parseClusterFile,
} from "./cluster-file.ts";
export { hasStarted } from "./journals/outcome-check.ts";
export { createStaleMark, readStaleMark, staleMarkPathOf } from "./journals/stale-mark.ts";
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
} from "./journals/unused-marker.ts";
