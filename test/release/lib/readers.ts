import { FILE_READERS, FIRST_READERS } from "./file-readers.ts";
import { LATER_READERS } from "./later-readers.ts";
import { FIRST, type Tag } from "./releases.ts";

/** The readers of a release's files, by name. */
export const fileReadersOf = (tag: Tag) => ({
  ...FILE_READERS,
  ...(tag === FIRST ? FIRST_READERS : LATER_READERS),
});
