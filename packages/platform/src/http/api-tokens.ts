import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { err, isRecord, ok, type Result, whyNewer } from "@quorate/core";
import { TelemetryError } from "@quorate/core/runtime";
import { parseSavedJson } from "../files/json.ts";
import { FILE_BYTES_MAX } from "../files/limits.ts";
import { readText } from "../files/read-file.ts";
import { HTTP_LIMITS } from "./limits.ts";

/**
 * What a token permits. Every role may read. `vote` may also cast the trustee's votes, and
 * `operate` may also send commands to the submitter, such as retry and freeze. Neither of those two
 * includes the other.
 */
export const API_ROLES = ["read", "vote", "operate"] as const;
export type ApiRole = (typeof API_ROLES)[number];

export interface ApiToken {
  readonly name: string;
  readonly role: ApiRole;
  /**
   * SHA-256 of the token, in lower-case hex. A token has 256 random bits, so it needs no slow
   * password hash.
   */
  readonly sha256: string;
}

const TOKEN_BYTES = 32;

/** What precedes a trustee's name in the name of its node's token for the submitter. */
export const TRUSTEE_TOKEN_PREFIX = "node.";

/**
 * Creates a token, to be shown once, and the hashed entry that the server stores.
 * @param name identifies the holder: 1 to 80 of `A-Z a-z 0-9 . _ -`
 */
export function createApiToken(name: string, role: ApiRole): { token: string; entry: ApiToken } {
  // Use base64url, so that the token needs no escaping in a header or a WebSocket subprotocol.
  const token = `qrt_${role}_${randomBytes(TOKEN_BYTES).toString("base64url")}`;
  return { token, entry: { name, role, sha256: hashOf(token).toString("hex") } };
}

/**
 * The role in a token's prefix, so that a client can tell where to send the token. Null if the text
 * is not a token. A server ignores this prefix, and uses its token list.
 */
export function roleOfToken(text: string): ApiRole | null {
  const role = /^qrt_([a-z]+)_[\w-]{1,100}$/.exec(text)?.[1];
  return isApiRole(role) ? role : null;
}

/** Serializes a token file, with one entry per line. */
export function formatTokenList(entries: readonly ApiToken[]): string {
  return `[\n${entries.map((entry) => `  ${JSON.stringify(entry)}`).join(",\n")}\n]\n`;
}

export function isTokenName(text: unknown): text is string {
  return typeof text === "string" && /^[A-Za-z0-9][A-Za-z0-9._-]{0,79}$/.test(text);
}

export function isApiRole(text: unknown): text is ApiRole {
  return API_ROLES.some((role) => role === text);
}

/**
 * Parses a token file: a JSON list of `{name, role, sha256}`. An error identifies the invalid entry
 * without quoting it.
 */
export function parseTokenList(text: string): Result<readonly ApiToken[], string> {
  const json = parseSavedJson(text);
  if (!json.ok) return json;
  const list = json.value;
  // Version 1 is a bare list. A later version is an object with a format marker.
  const newer = whyNewer(list, "tokens", "it");
  if (newer !== null) return err(`is refused: ${newer}`);
  if (!Array.isArray(list)) return err("must be a JSON list of {name, role, sha256}");
  if (list.length > HTTP_LIMITS.apiTokensMax)
    return err(`has more than ${HTTP_LIMITS.apiTokensMax} tokens`);
  const tokens: ApiToken[] = [];
  for (const [index, item] of list.entries()) {
    const read = readEntry(item);
    if (typeof read === "string") return err(`entry ${index + 1}: ${read}`);
    if (tokens.some((token) => token.name === read.name))
      return err(`entry ${index + 1}: the name ${read.name} is there twice`);
    if (tokens.some((token) => token.sha256 === read.sha256))
      return err(`entry ${index + 1}: the same token is there twice`);
    tokens.push(read);
  }
  return ok(tokens);
}

function readEntry(item: unknown): ApiToken | string {
  const { name, role, sha256, ...rest } = isRecord(item) ? item : {};
  if (Object.hasOwn(rest, "token"))
    return "holds a token itself: only its sha256 belongs here (quorate token create prints the line)";
  if (Object.keys(rest).length > 0) return "has fields other than name, role and sha256";
  if (!isTokenName(name)) return "name must be 1 to 80 of A-Z a-z 0-9 . _ -";
  if (!isApiRole(role)) return `role must be one of ${API_ROLES.join(", ")}`;
  if (typeof sha256 !== "string" || !/^[0-9a-f]{64}$/i.test(sha256))
    return "sha256 must be 64 hexadecimal digits";
  return { name, role, sha256: sha256.toLowerCase() };
}

/**
 * Reads a token file that only its owner may read.
 * @throws TelemetryError TOKENS_FILE naming the file and what to do
 */
export function readTokensFile(path: string): readonly ApiToken[] {
  const refuse = (why: string): TelemetryError =>
    new TelemetryError("TOKENS_FILE", `token file ${path} ${why}`);
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.document, isSecret: true });
  if (!text.ok) {
    const make = `: set api.tokensFile, or make it with quorate token create --file ${path}`;
    throw refuse(text.error.why + (text.error.kind === "missing" ? make : ""));
  }
  const tokens = parseTokenList(text.value);
  if (!tokens.ok) throw refuse(tokens.error);
  return tokens.value;
}

/**
 * The entry that matches a token, or null. Runs in constant time, whether or not the token is
 * valid.
 */
export function holderOf(token: string, tokens: readonly ApiToken[]): ApiToken | null {
  const hash = hashOf(token);
  let found: ApiToken | null = null;
  for (const entry of tokens)
    if (timingSafeEqual(hash, Buffer.from(entry.sha256, "hex"))) found = entry;
  return found;
}

function hashOf(token: string): Buffer {
  return createHash("sha256").update(token, "utf8").digest();
}
