import { type TokenFileDependencies, tokensOf } from "@quorate/http";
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
): Access {
  return {
    host,
    logger,
    tokens: tokensOf(tokensFile, { clock, logger }),
    tls: certFile === undefined ? undefined : rotatingSecurityOf({ certFile, keyFile }, logger),
  };
}
