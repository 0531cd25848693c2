import { dirname, resolve } from "node:path";
import {
  err,
  formatMark,
  isRecord,
  ok,
  precharterMessage,
  type Result,
  whyNewer,
} from "@quorate/core";
import type { z } from "zod";
import { readJson } from "../files/json.ts";
import { DURATION_FORM, unitOfSetting } from "./duration.ts";
import { didYouMean, envNameOf, unknownVariables } from "./environment.ts";
import { observerSchema } from "./observer/schema.ts";
import type { Problem } from "./problem.ts";
import { relaySchema } from "./relay/schema.ts";
import { dropRetiredKeys } from "./retired-keys.ts";
import { IDLE_POLL_MS, nodeSchema, submitterSchema } from "./schemas.ts";
import { meaningOf, type Setting, settingsOf } from "./settings-of.ts";

export interface LoadRequest<Schema extends z.ZodType> {
  readonly schema: Schema;
  readonly file: string | null;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The flags' values, by flag name. */
  readonly flags?: Readonly<Record<string, string | undefined>>;
  /** The `path=value` arguments of the `--set` flags. */
  readonly set?: readonly string[];
  /** Called for each key of the file that no longer has an effect. */
  readonly warn?: (warning: Problem) => void;
}

export type Tree = { [key: string]: unknown };

/**
 * Settings that identify a configuration file of the legacy release that had no charters. Each such
 * file has one of them, and lacks `charter`.
 */
const PRECHARTER_MARKS = [
  "protocol",
  "network.bootstrap",
  "chain.finality.kind",
  "chain.deployedAtBlock",
];

/**
 * Loads a configuration. Flags override the environment, which overrides the file. It reports all
 * problems at once, each with its source, and opens no file that a setting names. File names are
 * resolved relative to the configuration file, and returned as absolute paths.
 */
export function loadSettings<Schema extends z.ZodType>(
  request: LoadRequest<Schema>,
): Result<z.output<Schema>, readonly Problem[]> {
  const problems: Problem[] = [];
  const tree = request.file === null ? {} : readTree(request.file, problems);
  // Stop if the file is unreadable, since every setting in it would also be reported as missing.
  return problems.length > 0 ? err(problems) : settleTree(tree, request);
}

/**
 * Like `loadSettings`, for a file that has already been parsed. It modifies `tree`, writing each
 * setting into it before validation.
 */
export function settleTree<Schema extends z.ZodType>(
  tree: Tree,
  { schema, file, env, flags = {}, set = [], warn }: LoadRequest<Schema>,
): Result<z.output<Schema>, readonly Problem[]> {
  const settings = settingsOf(schema);
  const fileName = file ?? "configuration";
  const problems: Problem[] = [];
  const looksOld = PRECHARTER_MARKS.some((path) => at(tree, path) !== undefined);
  for (const warning of dropRetiredKeys(tree, fileName)) warn?.(warning);
  problems.push(...unknownVariables(env, allPaths));
  const pairs = readPairs(set, settings, problems);
  const sources = new Map<string, string>();
  for (const setting of settings) {
    const { path, flag = "" } = setting;
    const variable = envNameOf(path);
    const given = [
      [`--set ${path}`, pairs.get(path)],
      [`--${flag}`, flags[flag]],
      [variable, env[variable]],
      [fileName, at(tree, path)],
    ] as const;
    const found = given.find(([, value]) => meaningOf(setting, value) !== undefined);
    if (found !== undefined) sources.set(path, found[0]);
    put(tree, path, meaningOf(setting, found?.[1]));
  }
  const lacksCharter = !sources.has("charter") && settings.some(({ path }) => path === "charter");
  if (looksOld && lacksCharter)
    return err([{ path: "(file)", source: fileName, message: precharterMessage("it") }]);
  const parsed = schema.safeParse(tree, { jitless: true });
  if (!parsed.success)
    for (const issue of parsed.error.issues)
      for (const { path, message } of problemsOf(issue, settings)) {
        // Report only the first problem of each setting.
        if (problems.some((problem) => problem.path === path)) continue;
        const source = [...sources].find(([p]) => path === p || path.startsWith(`${p}.`))?.[1];
        problems.push({ path, message, source: source ?? fileName });
      }
  if (!parsed.success || problems.length > 0) return err(problems);
  const settled: unknown = parsed.data;
  for (const { path, kind } of settings) {
    const name = at(settled, path);
    if (kind === "file" && typeof name === "string" && isRecord(settled))
      put(settled, path, resolve(file === null ? "." : dirname(file), name));
  }
  if (isRecord(settled)) defaultWatchIdlePolls(settled, sources);
  return ok(parsed.data);
}

/**
 * Lets a watch's polls slow down while idle, unless its `pollMs` was given: that interval bounds
 * the delay of a pause, so no default may lengthen it. A schema's default can't depend on that.
 * @param given the paths of the settings that were given
 */
function defaultWatchIdlePolls(settled: Tree, given: ReadonlyMap<string, string>): void {
  const hasOwnPace = given.has("watch.pollMs") || given.has("watch.idlePollMs");
  if (isRecord(settled.watch) && !hasOwnPace) put(settled, "watch.idlePollMs", IDLE_POLL_MS);
}

const allPaths = (): string[] =>
  [nodeSchema, submitterSchema, observerSchema, relaySchema].flatMap((schema) =>
    settingsOf(schema).map(({ path }) => path),
  );

export function readTree(file: string, problems: Problem[]): Tree {
  const problem = (message: string): Tree => {
    problems.push({ path: "(file)", source: file, message });
    return {};
  };
  const json = readJson(file);
  if (!json.ok) return problem(json.error.why);
  const tree = json.value;
  if (!isRecord(tree)) return problem("must hold one JSON object");
  const newer = whyNewer(tree, "configuration", "it");
  if (newer !== null) return problem(newer);
  // The format marker is optional, and is not a setting.
  if (tree["format"] === formatMark("configuration")) delete tree["format"];
  return tree;
}

/**
 * Parses the `--set` pairs into values by path. An unknown path could be a misplaced secret, so a
 * problem quotes it only if it resembles a real path.
 */
function readPairs(
  set: readonly string[],
  settings: readonly Setting[],
  problems: Problem[],
): ReadonlyMap<string, string> {
  const paths = settings.map(({ path }) => path);
  const pairs = new Map<string, string>();
  for (const pair of set) {
    const [path = "", ...rest] = pair.split("=");
    if (paths.includes(path) && rest.length > 0) pairs.set(path, rest.join("="));
    else {
      const near = didYouMean(path, paths);
      const message = `is not a setting of this program; use --set path=value${near}`;
      problems.push({ path: near === "" ? "(--set)" : path, source: "--set", message });
    }
  }
  return pairs;
}

export function at(tree: unknown, path: string): unknown {
  return path
    .split(".")
    .reduce<unknown>((group, key) => (isRecord(group) ? group[key] : undefined), tree);
}

function put(tree: Tree, path: string, value: unknown): void {
  const keys = path.split(".");
  const last = keys.pop() ?? path;
  let group = tree;
  for (const key of keys) {
    const next = group[key];
    if (!isRecord(next) && value === undefined) return;
    const child = isRecord(next) ? next : {};
    group[key] = child;
    group = child;
  }
  if (value === undefined) delete group[last];
  else group[last] = value;
}

export const EXPECTED: Readonly<Record<string, string>> = {
  string: "a text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "a group of settings",
};

/**
 * Converts a zod issue to readable problems. A missing group, or a group with unknown keys, can
 * yield several.
 */
function problemsOf(
  issue: z.core.$ZodIssue,
  settings: readonly Setting[],
): readonly Pick<Problem, "path" | "message">[] {
  const path = issue.path.join(".");
  const within = path === "" ? "" : `${path}.`;
  if (issue.code === "unrecognized_keys")
    return issue.keys.map((key) => {
      const whole = `${within}${key}`;
      const paths = settings.map((setting) => setting.path);
      return paths.includes(whole)
        ? { path: whole, message: `can't be combined with the other settings of ${path}` }
        : { path: whole, message: `is not a setting of this program${didYouMean(whole, paths)}` };
    });
  const isMissing = issue.code === "invalid_type" && issue.message.endsWith("received undefined");
  if (isMissing || issue.message.startsWith("is missing")) {
    const missing = settings.filter(
      (s) => s.path === path || (s.required && s.path.startsWith(within)),
    );
    const why = isMissing ? "is missing" : issue.message;
    return missing.map((s) => ({
      path: s.path,
      message: `${why} (also settable by ${envNameOf(s.path)})`,
    }));
  }
  if (issue.code === "invalid_type" && issue.expected === "number" && unitOfSetting(path) !== null)
    return [{ path, message: `must be a number, or ${DURATION_FORM}` }];
  const message =
    issue.code === "invalid_type"
      ? `must be ${EXPECTED[issue.expected] ?? issue.expected}`
      : issue.message;
  return [{ path, message }];
}

/** Formats the problems for an operator, one per line. */
export function describeProblems(problems: readonly Problem[]): string {
  const lines = problems.map((p) => `  ${p.path}: ${p.message} (from ${p.source})`);
  const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
  return `the configuration has ${count}:\n${lines.join("\n")}`;
}
