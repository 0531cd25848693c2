import { parseHttpUrl, splitCredentials } from "@quorate/ports";
import { InvalidArgumentError } from "commander";
import { usageError } from "./failure.ts";

/** Where `dev up` keeps its files. */
export const DEV_DIRECTORY_DEFAULT = ".quorate/dev";

export const NODE_URL_DEFAULT = "http://127.0.0.1:7701";

/** The node to ask: the flag, else the environment, else the first node of a local cluster. */
export function nodeUrlFrom(
  flag: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
  otherwise = NODE_URL_DEFAULT,
): string {
  return apiUrl(flag ?? env["QUORATE_NODE"] ?? otherwise);
}

/** Where the submitter of a local cluster listens. */
export const SUBMITTER_URL_DEFAULT = "http://127.0.0.1:7600";

/** The submitter to ask: the flag, else the environment, else the one of a local cluster. */
export function submitterUrlFrom(
  flag: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
  otherwise = SUBMITTER_URL_DEFAULT,
): string {
  return apiUrl(flag ?? env["QUORATE_SUBMITTER"] ?? otherwise);
}

/** A URL that may be shown in every message: without a password. */
function apiUrl(text: string): string {
  const url = parseHttpUrl(text);
  if (!url.ok)
    throw usageError("the URL of a node or submitter must be one such as http://127.0.0.1:7701");
  if (splitCredentials(url.value).credentials === null) return url.value;
  throw usageError("the URL of a node or submitter takes no password: use --token-file");
}

/** For commander: an http URL, or a message that says what it should be. */
export function httpUrl(text: string): string {
  const url = parseHttpUrl(text);
  if (url.ok) return url.value;
  throw new InvalidArgumentError("It must be a URL such as http://127.0.0.1:7701.");
}

/** For commander: URLs separated by commas. */
export function httpUrls(text: string): readonly string[] {
  const urls = text.split(",").map((part) => part.trim());
  const named = urls.filter((url) => url !== "").map(httpUrl);
  if (named.length > 0) return named;
  throw new InvalidArgumentError("It must name at least one URL.");
}

/** For commander: a whole number within bounds. */
export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const number = /^[0-9]{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (number >= min && number <= max) return number;
    throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
  };
}

/** For commander: when a block counts as final, as `chain.finality` has it. */
export function finality(text: string): "finalized" | "safe" | number {
  if (text === "finalized" || text === "safe") return text;
  if (/^[0-9]{1,4}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be finalized, safe or a number of confirmations.");
}

/** For commander: any number at all; what is wrong with it is said later, together with the rest. */
export function anyNumber(text: string): number {
  return text.trim() === "" ? Number.NaN : Number(text);
}

/** For commander: 1 or 3, the sizes of an etcd that is started here. */
export function etcdMembers(text: string): 1 | 3 {
  if (text === "1") return 1;
  if (text === "3") return 3;
  throw new InvalidArgumentError("It must be 1 or 3.");
}

/** Servers on this machine, where a new cluster is told of no others. */
export const SERVER_DEFAULTS = {
  etcd: ["http://127.0.0.1:2379"],
  postgres: "postgres://127.0.0.1:5432/postgres",
  rpc: ["http://127.0.0.1:8545"],
} as const;
