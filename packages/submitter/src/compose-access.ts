import { type TokenFileDependencies, type TokenSource, tokensOf } from "@quorate/http";
import type { HttpServerOptions } from "@quorate/http/internal";
import type { SubmitterSettings } from "@quorate/settings";
import { rotatingSecurityOf } from "@quorate/settings/internal";

/** What `api.port` and `ledger.port` have in common. */
export type Access = Omit<HttpServerOptions, "port">;

/**
 * Reads the token file, and the certificate if there is one.
 * @throws SettingFileError, TelemetryError
 */
export function composeAccess(
  { api: { host, tokensFile, certFile, keyFile } }: SubmitterSettings,
  { clock, logger }: TokenFileDependencies,
  formerTrustees: () => readonly string[],
): Access {
  return {
    host,
    logger,
    tokens: withoutFormerTrustees(tokensOf(tokensFile, { clock, logger }), formerTrustees),
    tls: certFile === undefined ? undefined : rotatingSecurityOf({ certFile, keyFile }, logger),
  };
}

/** Leaves out the token `node.NAME` of each trustee whom no valid charter lists any more. */
export function withoutFormerTrustees(
  tokens: TokenSource,
  formerTrustees: () => readonly string[],
): TokenSource {
  return () => {
    const listed = tokens();
    const former = new Set(formerTrustees().map((nodeId) => `node.${nodeId}`));
    if (listed instanceof Error || former.size === 0) return listed;
    return listed.filter(({ name }) => !former.has(name));
  };
}
