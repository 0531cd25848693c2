import { statSync } from "node:fs";
import type { Clock, Logger } from "@quorate/core/ports";
import { type ApiToken, readTokensFile } from "../api-tokens.ts";
import { HTTP_LIMITS } from "../limits.ts";

/** Returns the valid tokens, or the reason why they are unknown. No token is accepted then. */
export type TokenSource = () => readonly ApiToken[] | Error;

export interface TokenFileDependencies {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
}

/**
 * Reads a token file, and reads it again when it changes, so that tokens are added and revoked
 * without a restart. A file that stays unusable may have been meant to revoke any of the previous
 * tokens, so they all stop working after `tokensGraceMs`.
 * @throws TelemetryError TOKENS_FILE if the first read fails
 */
export function tokensOf(path: string, { clock, logger }: TokenFileDependencies): TokenSource {
  let version = versionOf(path);
  let tokens = readTokensFile(path);
  let failure: { readonly sinceMs: number; readonly error: Error } | null = null;
  let polledMs = clock.monotonicMs();

  const poll = (): void => {
    try {
      const present = versionOf(path);
      // After a failure, read an unchanged file too, because the cause may have been transient.
      if (present === version && failure === null) return;
      tokens = readTokensFile(path);
      version = present;
      failure = null;
      logger.info("API tokens reloaded", { tokens: tokens.length });
    } catch (thrown) {
      const error = thrown instanceof Error ? thrown : new Error(String(thrown));
      if (error.message !== failure?.error.message)
        logger.error("the token file is unusable; unless it is repaired, no token will work", {
          error,
        });
      failure = { sinceMs: failure?.sinceMs ?? polledMs, error };
    }
  };

  return () => {
    const nowMs = clock.monotonicMs();
    if (nowMs - polledMs >= HTTP_LIMITS.tokensPollMs) {
      polledMs = nowMs;
      poll();
    }
    if (failure === null || polledMs - failure.sinceMs < HTTP_LIMITS.tokensGraceMs) return tokens;
    return failure.error;
  };
}

function versionOf(path: string): string {
  const stat = statSync(path, { throwIfNoEntry: false });
  return stat === undefined ? "none" : `${stat.ctimeMs}/${stat.size}/${stat.ino}/${stat.mode}`;
}
