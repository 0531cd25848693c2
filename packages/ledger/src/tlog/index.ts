export { formatCheckpoint, verifyCheckpoint } from "./checkpoint.ts";
export {
  cosignNote,
  formatKey,
  formatNote,
  type Note,
  parseNote,
  signersOf,
  signNote,
} from "./note.ts";
export { parsePolicy, type Policy } from "./policy.ts";
export { parseProofFile, verifyProofFile } from "./proof-file.ts";
export { LogReader } from "./reader.ts";
export { cutTile, newPartOf, type Tile, TILE_WIDTH, tilePath } from "./tiles.ts";
export { headOf } from "./tree.ts";
export { appendEntries, EMPTY_TAIL } from "./writer.ts";
