import { type TokenFileDependencies, type TokenSource, tokensOf } from "@quorate/http";
import type { HttpServerOptions } from "@quorate/http/internal";
import type { SubmitterSettings } from "@quorate/settings";
import { rotatingSecurityOf } from "@quorate/settings/internal";

/** What `api.port` and `ledger.port` have in common. */
export type Access = Omit<HttpServerOptions, "port">;

/** Returns the names that only closed charters list, or null until the charters have been read. */
export type FormerTrustees = () => readonly string[] | null;

/** What precedes a trustee's name in the name of its token. */
const TRUSTEE_TOKEN = "node.";

/**
 * Reads the token file, and the certificate if there is one.
 * @throws SettingFileError, TelemetryError
 */
export function composeAccess(
  { api: { host, tokensFile, certFile, keyFile } }: SubmitterSettings,
  { clock, logger }: TokenFileDependencies,
  formerTrustees: FormerTrustees,
): Access {
  return {
    host,
    logger,
    ...withoutFormerTrustees(tokensOf(tokensFile, { clock, logger }), formerTrustees),
    tls: certFile === undefined ? undefined : rotatingSecurityOf({ certFile, keyFile }, logger),
  };
}

/**
 * Refuses the token `node.NAME` of each trustee whom no valid charter lists any more. Until those
 * are known, all trustees wait, or each restart would let a former one read the ledger.
 */
export function withoutFormerTrustees(
  tokens: TokenSource,
  formerTrustees: FormerTrustees,
): Pick<Access, "tokens" | "callerWaits"> {
  return {
    tokens: () => {
      const listed = tokens();
      const former = new Set(formerTrustees()?.map((nodeId) => TRUSTEE_TOKEN + nodeId));
      if (listed instanceof Error || former.size === 0) return listed;
      return listed.filter(({ name }) => !former.has(name));
    },
    callerWaits: (caller) =>
      caller.startsWith(TRUSTEE_TOKEN) && formerTrustees() === null
        ? "it has not read the charters yet"
        : null,
  };
}
