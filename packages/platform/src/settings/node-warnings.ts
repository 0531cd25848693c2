import type { Logger } from "@quorate/core/ports";

/** Redirects Node's own warnings from stderr to the JSON log. */
export function logNodeWarnings(logger: Logger): void {
  process.removeAllListeners("warning");
  process.on("warning", (warning) => logger.warn("Node.js warning", { error: warning }));
}
