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
import { CliError, usageError } from "./failure.ts";
import {
  clusterTokens,
  kindIn,
  namedConfig,
  namedTokenFile,
  ownTokens,
  urlIn,
} from "./find-tokens.ts";
import { type ApiKind, apiUrlFrom, type Env } from "./options.ts";

const ROLES = { node: "vote", submitter: "operate" } as const;

/** The node that is meant, with its token. @throws CliError when the token's file can't be used */
export function nodeClientFrom(flag: string | undefined): NodeClient {
  return createNodeClient(accessTo("node", flag ?? configuredUrl("node"), environment()));
}

/** The nodes of the first cluster whose directory is found. Two clusters never get the same vote. */
export function localNodeUrls(): readonly string[] {
  const found = clusterTokens("node", process.env).filter(({ role }) => role === "vote");
  const homes = found.map(({ file }) => dirname(dirname(file)));
  return found.filter((_, i) => homes[i] === homes[0]).map(({ url }) => url);
}

/**
 * The submitter that is meant, likewise.
 * @param options `isOptional`: take the usual address if `--config` names none
 * @throws CliError
 */
export function submitterClientFrom(
  flag: string | undefined,
  { isOptional = false } = {},
): SubmitterClient {
  return createSubmitterClient(
    accessTo("submitter", flag ?? configuredUrl("submitter", isOptional), environment()),
    "--submitter URL or QUORATE_SUBMITTER names another",
  );
}

/** Whose configuration `--config` is. Null without that flag. @throws CliError */
export function configuredKind(): ApiKind | null {
  const config = namedConfig();
  return config && kindIn(config, process.env);
}

/** The address in the file of `--config`. A file without one must not lead to another cluster's process. */
function configuredUrl(kind: ApiKind, isOptional = false): string | undefined {
  const config = namedConfig();
  if (config === null) return undefined;
  const url = urlIn(kind, config, process.env);
  if (url !== undefined || isOptional) return url;
  throw usageError(
    `${config.file} names no address of a ${kind}: give the configuration of one with a fixed api.port, or --${kind} URL`,
  );
}

/** `--config` takes the place of QUORATE_CONFIG. */
function environment(): Env {
  const file = namedConfig()?.file;
  return file === undefined ? process.env : { ...process.env, QUORATE_CONFIG: file };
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
