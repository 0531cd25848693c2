import { roleOfToken } from "@quorate/platform/http";
import {
  type NodeSettings,
  readSecret,
  SettingFileError,
  securityOf,
} from "@quorate/platform/settings";
import type { SubmitterLink } from "./http/submitter-routes.ts";

/**
 * Reads how this node reaches `submitter.url` and `ledger.sources`.
 * @throws SettingFileError
 */
export function linkOf({ submitter, ledger }: NodeSettings): SubmitterLink {
  const { url, tokenFile, caFile, explorerUrl } = submitter;
  const isUsed = url !== undefined || ledger.sources.length > 0;
  const ca = isUsed ? securityOf({ caFile }).rootCertificate : undefined;
  const bare = (text: string | undefined): string | null => text?.replace(/\/+$/, "") ?? null;
  return {
    url: bare(url),
    token: isUsed && tokenFile !== undefined ? readOnlyToken(tokenFile) : null,
    tls: ca && { ca: Buffer.from(ca) },
    explorerUrl: bare(explorerUrl),
  };
}

/**
 * The token is sent to the submitter, so only a read token is accepted. A wrong file name must not
 * leak a key or a voting token.
 */
function readOnlyToken(file: string): string {
  const token = readSecret(file, "token file");
  if (roleOfToken(token) === "read") return token;
  throw new SettingFileError(`submitter.tokenFile ${file} must hold a token with the role read`);
}
