import { constants, createReadStream, existsSync } from "node:fs";
import { access, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import { isExposed, whyUnreadable } from "@quorate/core";
import { type ApiRole, readTokensFile, roleOfToken } from "@quorate/platform/http/api-tokens";
import { type NodeSettings, readSecret } from "@quorate/platform/settings";
import { parseSeed, readSettingFile } from "@quorate/platform/settings/setting-file";
import { codeOf, messageOf } from "../../shell/failure.ts";
import { check, type DoctorCheck, type Probe, probe, verdicts } from "../check.ts";

/**
 * Checks that a secret file is readable, and that its permissions do not expose it (`isExposed`).
 * The content is never shown.
 * @param read the process's own reader, which throws if the content is unusable
 */
export async function checkSecretFile(
  name: string,
  path: string,
  read: (path: string, what: string) => unknown = readSecret,
): Promise<DoctorCheck> {
  const { ok, fail } = verdicts(name);
  try {
    await access(path, constants.R_OK);
  } catch (error) {
    const advice = "put the key there, and run this as the user that the process runs as";
    return fail(`${path} ${whyUnreadable(error, process.getuid?.())}`, advice);
  }
  const file = await stat(path);
  const octal = (file.mode & 0o777).toString(8).padStart(4, "0");
  if (isExposed(file, process.getuid?.()))
    return fail(
      `${path} has permissions ${octal}: users other than its owner can access it`,
      `chmod 600 ${path}; if others may have read it, change the key`,
    );
  const content = await probe(async () => read(path, name));
  return content.ok
    ? ok(`${path}, permissions ${octal}`)
    : fail(content.problem, "put the original file back: the process does not start with this one");
}

/** Reads a node's seed, even from a file with loose permissions. Errors never contain the seed. */
export const readSeedFile = (path: string): Promise<Probe<Uint8Array>> =>
  probe(async () => parseSeed(readSettingFile(path, "key file").text, path));

/** Checks that a journal is writable, or can be created if it does not exist yet. */
export async function checkJournal(name: string, path: string): Promise<DoctorCheck> {
  const { ok, fail } = verdicts(name);
  const missing = await accessProblem(path, constants.R_OK | constants.W_OK);
  if (missing === null) return ok(path);
  const advice = "the user that the node runs as must be able to write there";
  if (missing !== "ENOENT") return fail(`${path} can't be written (${missing})`, advice);
  const closed = await accessProblem(dirname(path), constants.W_OK);
  if (closed === null) return ok(`${path} will be created`);
  const why = closed === "ENOENT" ? "does not exist" : `can't be written (${closed})`;
  return fail(`${dirname(path)} ${why}`, advice);
}

const SQLITE_HEADER = "SQLite format 3\0";

/**
 * Checks the vote journal. Only its header is read, because a running node locks the database. An
 * empty file passes, because SQLite treats it as a new database.
 */
export async function checkVoteJournal(path: string): Promise<DoctorCheck> {
  const place = await checkJournal("vote journal", path);
  const start = createReadStream(path, { end: SQLITE_HEADER.length - 1 });
  const isUsable = await buffer(start).then(
    (header) => ["", SQLITE_HEADER].includes(header.toString()),
    (error: unknown) => codeOf(error) === "ENOENT",
  );
  if (isUsable || place.level !== "ok") return place;
  const advice =
    "check journalFile, or move the file and its -wal file aside: the node then rebuilds the journal from etcd";
  return check(place.name, "fail", `${path} is not a SQLite database`, advice);
}

const accessProblem = (path: string, mode: number) => access(path, mode).then(() => null, codeOf);

/**
 * Checks the API tokens file, without which a node or submitter does not start.
 * @param needed a role that at least one token should have
 */
export function checkTokens(path: string, needed?: ApiRole): DoctorCheck {
  const { ok, warn, fail } = verdicts("API tokens");
  const create = `quorate token create --name NAME --role ${needed ?? "ROLE"} --file ${path}`;
  try {
    const tokens = readTokensFile(path);
    if (needed === undefined || tokens.some(({ role }) => role === needed))
      return ok(`${tokens.length} in ${path}`);
    return warn(`no token in ${path} has the role ${needed}`, `create one: ${create}`);
  } catch (error) {
    const remedy = existsSync(path) ? "repair the file" : `create new tokens (${create})`;
    return fail(
      messageOf(error),
      `${remedy}, and do not restart: a running process reads it again, but none starts without it. An old copy revives revoked tokens`,
    );
  }
}

/**
 * Checks the token that a node sends to `submitter.url` and `ledger.sources`. It must have the role
 * `read`, or the node does not start.
 * @param sources the node's `ledger.sources`
 */
export async function checkSubmitterToken(
  { url, tokenFile }: NodeSettings["submitter"],
  sources: readonly string[] = [],
) {
  const { ok, fail } = verdicts("submitter token");
  const remedy =
    "ask the submitter's operator for a token with the role read, and name its file in submitter.tokenFile";
  if (tokenFile === undefined && sources.length > 0) {
    const problem =
      "ledger.sources needs a token: without one this trustee can't cosign the ledger";
    return [fail(problem, remedy)];
  }
  if (tokenFile === undefined || (url === undefined && sources.length === 0)) return [];
  const role = await probe(async () => roleOfToken(readSecret(tokenFile, "token file")));
  if (role.ok && role.value === "read") return [ok(tokenFile)];
  return [fail(role.ok ? `${tokenFile} holds no token with the role read` : role.problem, remedy)];
}
