export { HASH_ALGORITHMS, type HashAlgorithm, hashFile } from "./votes/hash-file.ts";
export { type FileVote, readVotes, type VoteFile } from "./votes/read-votes.ts";
export { InputError, isPipe, streamInput } from "./votes/stream.ts";
