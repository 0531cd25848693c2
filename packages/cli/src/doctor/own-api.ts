import { fetchTrusting, type ServerTrust } from "@quorate/http/trust";
import { type ApiAddress, ownApiUrl } from "../shell/find-tokens.ts";

/**
 * For probes of the process that a configuration describes. They send no token, and a submitter
 * whose certificate has expired must not look dead: a restart would only interrupt its deliveries.
 */
export const UNVERIFIED: ServerTrust = { rejectUnauthorized: false };

/** Calls an open route of the process that a configuration describes. */
export function fetchOwn(api: ApiAddress, path: string, init: RequestInit): Promise<Response> {
  return fetchTrusting(UNVERIFIED)(`${ownApiUrl(api)}${path}`, init);
}
