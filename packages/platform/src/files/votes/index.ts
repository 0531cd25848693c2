export { InputError, isPipe, streamInput } from "../rows/stream.ts";
export { HASH_ALGORITHMS, type HashAlgorithm, hashFile } from "./hash-file.ts";
export { readVotes, type VoteFile } from "./read-votes.ts";
export type { FileVote } from "./vote-table.ts";
