import { BRIDGE_READERS } from "./bridge-file.ts";
import { FILE_READERS, FIRST_READERS } from "./file-readers.ts";
import { LATER_READERS } from "./later-readers.ts";
import { PAYMENT_READERS } from "./payment-readers.ts";
import { has, isSince, type Release, type Tag } from "./releases.ts";

/** The readers of a release's files, by name. */
export const fileReadersOf = (release: Tag | Release) => ({
  ...FILE_READERS,
  ...(has(release, "rules-2") ? LATER_READERS : FIRST_READERS),
  ...(has(release, "relay") && PAYMENT_READERS),
  ...(isSince(release, "0.4.0") && BRIDGE_READERS),
});
