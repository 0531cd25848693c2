import type { Epoch } from "../ids.ts";
import { epochNumber, objectOf, type Reader, textLike, wholeNumber } from "../strict-json.ts";

/** The block after which a charter restarts the trustees' log. */
export interface LogRestart {
  /** The epoch of the previous restart, under which that block was signed. 1 if there was none. */
  readonly segment: Epoch;
  readonly height: number;
  /** In base64. Empty at height 0. */
  readonly hash: string;
}

export const restartJson: Reader<LogRestart> = objectOf({
  segment: epochNumber,
  height: wholeNumber,
  hash: textLike(/^(?:[A-Za-z0-9+/]{43}=)?$/, "a block's hash"),
});

/** It is absent from all other charters, which so keep their fingerprints. */
export function restartField(restart: LogRestart | undefined): { readonly restart?: LogRestart } {
  if (restart === undefined) return {};
  const { segment, height, hash } = restart;
  return { restart: { segment, height, hash } };
}
