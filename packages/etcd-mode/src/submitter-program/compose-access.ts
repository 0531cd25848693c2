import {
  type HttpServerOptions,
  type TokenFileDependencies,
  type TokenSource,
  tokensOf,
} from "@quorate/platform/http";
import { TRUSTEE_TOKEN_PREFIX } from "@quorate/platform/http/api-tokens";
import { rotatingSecurityOf, type SubmitterSettings } from "@quorate/platform/settings";

type Access = Omit<HttpServerOptions, "port">;

/** The trustees whose tokens the charters decide about. */
export interface TrusteeNames {
  readonly current: readonly string[];
  /** The names that only closed charters list, or null until the contract has been read. */
  readonly former: readonly string[] | null;
}

/** Returns null until the charters have been read. */
type ReadNames = () => TrusteeNames | null;

/**
 * Reads the token file, and the certificate if there is one.
 * @throws SettingFileError, TelemetryError
 */
export function composeAccess(
  { api: { host, tokensFile, certFile, keyFile } }: SubmitterSettings,
  { clock, logger }: TokenFileDependencies,
  readNames: ReadNames,
): Access {
  return {
    host,
    logger,
    ...withoutFormerTrustees(tokensOf(tokensFile, { clock, logger }), readNames),
    tls: certFile === undefined ? undefined : rotatingSecurityOf({ certFile, keyFile }, logger),
  };
}

/**
 * Refuses the token `node.NAME` of each trustee whom no valid charter lists any more. Until those
 * are known, only the current charter's trustees are admitted and the others wait. Otherwise each
 * restart would let a former one read the ledger.
 */
export function withoutFormerTrustees(
  tokens: TokenSource,
  readNames: ReadNames,
): Pick<Access, "tokens" | "callerWaits"> {
  return {
    tokens: () => {
      const listed = tokens();
      const former = new Set(readNames()?.former?.map((nodeId) => TRUSTEE_TOKEN_PREFIX + nodeId));
      if (listed instanceof Error || former.size === 0) return listed;
      return listed.filter(({ name }) => !former.has(name));
    },
    callerWaits: (caller) => {
      if (!caller.startsWith(TRUSTEE_TOKEN_PREFIX)) return null;
      const names = readNames();
      if (names === null) return "it has not read the charters yet";
      const isCurrent = names.current.includes(caller.slice(TRUSTEE_TOKEN_PREFIX.length));
      return isCurrent || names.former !== null ? null : "it has not read the contract yet";
    },
  };
}
