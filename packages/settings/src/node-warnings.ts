import type { Logger } from "@quorate/ports";

/**
 * Node's warning "Setting the TLS ServerName to an IP address". gRPC triggers it for a server given
 * by IP address, and it needs no action.
 */
const OF_NO_CONCERN = "DEP0123";

/** Redirects Node's own warnings from stderr to the JSON log. */
export function logNodeWarnings(logger: Logger): void {
  process.removeAllListeners("warning");
  process.on("warning", (warning) => {
    const code = "code" in warning ? warning.code : null;
    if (code !== OF_NO_CONCERN) logger.warn("Node.js warning", { error: warning });
  });
}
