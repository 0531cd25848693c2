import { parseTxId, type Result, type Rules } from "@quorate/core";
import { parseHttpUrl, splitCredentials } from "@quorate/ports";
import { InvalidArgumentError } from "commander";
import { argument, choice, flag, flagOr, type ValuesOf } from "./command.ts";
import { durationIn } from "./duration-flags.ts";
import { usageError } from "./failure.ts";

export type Env = Readonly<Record<string, string | undefined>>;
export type ApiKind = "node" | "submitter";

/** Where `dev up` keeps its files. */
export const DEV_DIRECTORY_DEFAULT = ".quorate/dev";

export const NODE = flag("-n, --node <url>", "node to ask [QUORATE_NODE]", httpUrl);
export const SUBMITTER = flag(
  "--submitter <url>",
  "submitter to ask, leading or not [QUORATE_SUBMITTER]",
  httpUrl,
);
export const ORDER = flagOr<"etcd" | "trustees">(
  "etcd",
  "--order <who>",
  "who orders the votes: etcd, or trustees, which needs no etcd, PostgreSQL or submitter",
  (text) => {
    if (text === "etcd" || text === "trustees") return text;
    throw new InvalidArgumentError("It must be etcd or trustees.");
  },
);
export const TX = argument("<tx>", "transaction id", parsedBy(parseTxId));

/** Each API's variable, and where a local cluster has it. */
const APIS = {
  node: { variable: "QUORATE_NODE", local: "http://127.0.0.1:7701" },
  submitter: { variable: "QUORATE_SUBMITTER", local: "http://127.0.0.1:7600" },
};

/** The API to ask: the flag, else the environment. The URL holds no password, so every message may show it. */
export function apiUrlFrom(
  kind: ApiKind,
  given: string | undefined,
  env: Env,
  otherwise = APIS[kind].local,
): string {
  const url = parseHttpUrl(given ?? env[APIS[kind].variable] ?? otherwise);
  if (!url.ok)
    throw usageError("the URL of a node or submitter must be one such as http://127.0.0.1:7701");
  if (splitCredentials(url.value).credentials === null) return url.value;
  throw usageError("the URL of a node or submitter takes no password: use --token-file");
}

/** For commander: a parser of core's. Its problem is wrong usage. */
export function parsedBy<T>(parse: (text: string) => Result<T, { readonly message: string }>) {
  return (text: string): T => {
    const parsed = parse(text);
    if (parsed.ok) return parsed.value;
    throw usageError(parsed.error.message);
  };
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

/** For commander: any number at all; what is wrong with it is said later, together with the rest. */
export function anyNumber(text: string): number {
  return text.trim() === "" ? Number.NaN : Number(text);
}

/** A flag for each rule. */
export const RULES = {
  policy: choice("--policy <policy>", "what dissent does to a transaction", [
    "strict-abort",
    "quarantine-and-continue",
  ]),
  settleMs: flag(
    "--settle-ms <duration>",
    "how long a reached threshold waits for dissent: in ms, or such as 3s; at most 10m",
    durationIn("ms"),
  ),
  deadlineMs: flag(
    "--deadline-ms <duration>",
    "how long a transaction waits for every trustee: in ms, or such as 8h; at most 24h",
    durationIn("ms"),
  ),
};

/** Those that were given. The others stay as they are. */
export function rulesFrom(given: ValuesOf<typeof RULES>): Partial<Rules> {
  const { policy, settleMs, deadlineMs } = given;
  const all = Object.entries({ policy, settleMs, deadlineMs });
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

export function blockNumber(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a block's number in decimal digits.");
}
