import { type ApiToken, createApiToken, formatTokenList } from "@quorate/telemetry/api-tokens";
import { type PlannedFile, secretFile } from "./planned-file.ts";

/**
 * Makes the tokens of one API, in memory: `ROLE.token`, `read.token`, and their hashes in `tokens.json`.
 * @param guests tokens that the list also accepts, and that other directories hold
 */
export function tokenFiles(
  role: "vote" | "operate",
  guests: readonly ApiToken[] = [],
): readonly PlannedFile[] {
  const own = [createApiToken(role, role), createApiToken("read", "read")];
  const content = formatTokenList([...own.map(({ entry }) => entry), ...guests]);
  return [
    ...own.map(({ token, entry }) => secretFile(`${entry.role}.token`, token)),
    { path: "tokens.json", content, secret: true },
  ];
}
