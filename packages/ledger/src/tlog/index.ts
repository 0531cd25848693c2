export {
  type Checkpoint,
  formatCheckpoint,
  parseCheckpoint,
  type Refusal,
  type VerifiedCheckpoint,
  verifyCheckpoint,
} from "./checkpoint.ts";
export {
  cosignNote,
  formatKey,
  formatNote,
  type Note,
  type NoteKey,
  type NoteSignature,
  parseKey,
  parseNote,
  type Sign,
  type Signer,
  signNote,
  signersOf,
} from "./note.ts";
export { formatPolicy, type Policy, parsePolicy } from "./policy.ts";
export { formatProofFile, type ProofFile, parseProofFile, verifyProofFile } from "./proof-file.ts";
export { type Files, LogReader, type ReadError, tilesFor } from "./reader.ts";
export {
  cutTile,
  decodeTile,
  ENTRY_BYTES_MAX,
  newPartOf,
  parseTilePath,
  TILE_WIDTH,
  type Tile,
  tileAt,
  tilePath,
} from "./tiles.ts";
export {
  appendLeaves,
  EMPTY_FRONTIER,
  type Frontier,
  headOf,
  leafHash,
  type TreeHead,
  verifyConsistency,
  verifyInclusion,
} from "./tree.ts";
export { appendEntries, EMPTY_TAIL, resumeTail, type Tail } from "./writer.ts";
