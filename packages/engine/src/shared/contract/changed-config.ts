import { backoffMs } from "@quorate/core";
import { type Clock, type ClusterConfig, type Logger, StoreError } from "@quorate/core/ports";
import type { TrustedCharters } from "./trusted-charters.ts";

const WAIT_MS_MIN = 100;
const WAIT_MS_MAX = 5_000;

/**
 * Reads the configuration after the change stream has reported a change to it. Retries transient
 * store errors, because the stream does not report the same change again.
 */
export async function readChangedConfig(
  dependencies: { charters: Pick<TrustedCharters, "readChanged">; clock: Clock; logger: Logger },
  options: { readonly signal: AbortSignal },
): Promise<ClusterConfig> {
  const { charters, clock, logger } = dependencies;
  for (let failures = 0; ; failures++) {
    try {
      return await charters.readChanged(options);
    } catch (error) {
      options.signal.throwIfAborted();
      if (!(error instanceof StoreError) || !error.retryable) throw error;
      logger.warn("the cluster's changed configuration can't be read yet; retrying", { error });
      await clock.sleep(backoffMs(failures, WAIT_MS_MIN, WAIT_MS_MAX), options);
    }
  }
}
