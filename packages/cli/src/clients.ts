import { dirname } from "node:path";
import {
  type ApiAccess,
  createNodeClient,
  createSubmitterClient,
  type NodeClient,
  type SubmitterClient,
} from "@quorate/api";
import { roleOfToken } from "@quorate/http/api-tokens";
import { readSecret } from "@quorate/settings/setting-file";
import { CliError } from "./failure.ts";
import { clusterTokens, namedTokenFile, ownTokens } from "./find-tokens.ts";
import { type ApiKind, apiUrlFrom, type Env } from "./options.ts";

const ROLES = { node: "vote", submitter: "operate" } as const;

/** The node that is meant, with its token. @throws CliError when the token's file can't be used */
export function nodeClientFrom(flag: string | undefined): NodeClient {
  return createNodeClient(accessTo("node", flag, process.env));
}

/** The nodes of the first cluster whose directory is found. Two clusters never get the same vote. */
export function localNodeUrls(): readonly string[] {
  const found = clusterTokens("node", process.env).filter(({ role }) => role === "vote");
  const homes = found.map(({ file }) => dirname(dirname(file)));
  return found.filter((_, i) => homes[i] === homes[0]).map(({ url }) => url);
}

/** The submitter that is meant, likewise. @throws CliError */
export function submitterClientFrom(flag: string | undefined): SubmitterClient {
  return createSubmitterClient(
    accessTo("submitter", flag, process.env),
    "--submitter URL or QUORATE_SUBMITTER names another",
  );
}

/** Only the token of `--token-file` goes to any URL. Each other token goes to the URL that it was found with. */
export function accessTo(kind: ApiKind, flag: string | undefined, env: Env): ApiAccess {
  const role = ROLES[kind];
  // One token file may be named for both APIs. The submitter must not learn a token that votes, nor a node one that operates.
  const fitting = (file: string | undefined): string | undefined => {
    if (file === undefined) return undefined;
    const token = readToken(file);
    return roleOfToken(token) === role || roleOfToken(token) === "read" ? token : undefined;
  };
  const asked = apiUrlFrom(kind, flag, env);
  const isUsual = isSameUrl(asked, apiUrlFrom(kind, undefined, env));
  const token = fitting(namedTokenFile() ?? (isUsual ? env["QUORATE_TOKEN_FILE"] : undefined));
  if (token !== undefined) return { url: asked, token };
  const own = ownTokens(kind, env);
  const url = apiUrlFrom(kind, flag, env, own[0]?.url);
  const found = [...own, ...clusterTokens(kind, env)].find((one) => isSameUrl(one.url, url));
  const beside = fitting(found?.file);
  return { url, token: roleOfToken(beside ?? "") === found?.role ? beside : undefined };
}

function isSameUrl(one: string, other: string): boolean {
  const bare = (url: string): string => new URL(url).href.replace(/\/+$/, "");
  return bare(one) === bare(other);
}

/** From a file, never from the command line, where every process could read it. */
function readToken(path: string): string {
  const token = readSecret(path, "token file");
  if (roleOfToken(token) !== null) return token;
  throw new CliError(`token file ${path} must hold one token (its content is not shown)`);
}
