import type { Epoch } from "../ids.ts";
import { epochNumber, objectOf, type Reader, textLike, wholeNumber } from "../strict-json.ts";

/** The block after which a charter restarts the consensus log of BFT mode. */
export interface LogRestart {
  /**
   * The epoch of the charter that last restarted the consensus log before this block, or 1 if the
   * log was never restarted. The block was signed under that epoch.
   */
  readonly segment: Epoch;
  readonly height: number;
  /** The block's hash in base64. Empty at height 0. */
  readonly hash: string;
}

export const restartJson: Reader<LogRestart> = objectOf({
  segment: epochNumber,
  height: wholeNumber,
  hash: textLike(/^(?:[A-Za-z0-9+/]{43}=)?$/, "a block's hash"),
});

/**
 * Omits `restart` from charters that do not restart the consensus log, so that their fingerprints
 * stay the same.
 */
export function restartField(restart: LogRestart | undefined): { readonly restart?: LogRestart } {
  if (restart === undefined) return {};
  const { segment, height, hash } = restart;
  return { restart: { segment, height, hash } };
}
