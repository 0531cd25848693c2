export { HASH_ALGORITHMS, type HashAlgorithm, hashFile } from "./hash-file.ts";
export { type FileVote, readVotes, type VoteFile } from "./read-votes.ts";
export { InputError, isPipe, streamInput } from "../rows/stream.ts";
