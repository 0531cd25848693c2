import { type ApiToken, createApiToken, formatTokenList } from "@quorate/platform/http/api-tokens";

/** One file of a cluster's directory, or of a node's. */
export interface PlannedFile {
  /** The file's path relative to the directory, with forward slashes. */
  readonly path: string;
  readonly content: string;
  /** If true, only the file's owner may read it. */
  readonly secret: boolean;
}

export const jsonFile = (path: string, content: object): PlannedFile => ({
  path,
  content: `${JSON.stringify(content, null, 2)}\n`,
  secret: false,
});

/**
 * A process's configuration file. It is secret, because a database or endpoint URL may contain a
 * password.
 */
export const configFile = (path: string, content: object): PlannedFile => ({
  ...jsonFile(path, content),
  secret: true,
});

export const secretFile = (path: string, content: string): PlannedFile => ({
  path,
  content: `${content}\n`,
  secret: true,
});

/**
 * Generates the token files of one API, in memory: `ROLE.token`, `read.token`, and their hashes in
 * `tokens.json`.
 * @param guests further tokens that the API accepts, whose secrets are stored in other directories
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
