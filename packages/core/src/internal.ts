// Exports for Quorate's own packages only. They may change in any release.
export { hashesCompiled } from "./bytes.ts";
export { BlockSpan } from "./chain/block-span.ts";
export {
  type BlockRange,
  type Coverage,
  cover,
  describeHoles,
  holesWithin,
  lacksBlock,
  type Rewind,
  reachesDeployment,
  rewound,
} from "./chain/coverage.ts";
export { newerCharterError } from "./charter/newer-charter.ts";
export { clipText } from "./clip-text.ts";
export { beginCard } from "./governance/card.ts";
export { conflictOf } from "./tally/conflict.ts";
export { chooseReplacement, REACTIONS, type Reaction } from "./chain/replacement.ts";
export { messageOf } from "./message-of.ts";
export { RecentCache } from "./recent-cache.ts";
export { isExcusedSilence } from "./tally/silence.ts";
export { adoptVerifiedPart } from "./vote/frame-part.ts";
