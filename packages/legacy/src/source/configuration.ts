import { dirname, resolve } from "node:path";
import { isRecord, parseClusterId, parseEvmAddress, parseNodeId, type Result } from "@quorate/core";
import { readJson } from "@quorate/platform/files";
import { envNameOf, settingsOf } from "@quorate/platform/settings";
import { z } from "zod";
import { MigrationError } from "../errors.ts";

export type Environment = Readonly<Record<string, string | undefined>>;
/** Settings by their dotted paths, such as `etcd.hosts`. */
export type FlatSettings = Map<string, unknown>;

function parsed<T>(parse: (input: unknown) => Result<T, { readonly message: string }>) {
  return z.string().transform((text, context): T => {
    const result = parse(text);
    if (result.ok) return result.value;
    context.addIssue({ code: "custom", message: result.error.message });
    return z.NEVER;
  });
}

// The settings that the migration itself reads, with the pre-charter release's defaults.
const texts = z.array(z.string());
const optionalText = z.string().optional();
const common = {
  clusterId: parsed(parseClusterId),
  etcd: z.object({ hosts: texts.min(1) }),
  api: z.object({ tokensFile: optionalText }).prefault({}),
  protocol: z
    .object({
      policy: z.enum(["strict-abort", "quarantine-and-continue"]).default("strict-abort"),
      settleMs: z.int().default(500),
      deadlineMs: z.int().default(30_000),
    })
    .prefault({}),
};

const node = z.object({
  ...common,
  nodeId: parsed(parseNodeId),
  keyFile: z.string(),
  journalFile: z.string().default("votes.journal"),
  accusationsFile: z.string().default("accusations.journal"),
  network: z.object({ listen: texts.min(1), announce: texts.default([]) }),
});

const submitter = z.object({
  ...common,
  keyFile: optionalText,
  signer: z
    .object({
      kind: optionalText,
      file: optionalText,
      passwordFile: optionalText,
      url: optionalText,
      address: optionalText,
      authorizationFile: optionalText,
    })
    .prefault({}),
  sender: z.object({ feeCapGwei: z.number().positive().optional() }).prefault({}),
  postgres: z.object({ url: z.string(), schema: optionalText }),
  chain: z.object({
    rpcUrls: texts.min(1),
    chainId: z.int(),
    contractAddress: parsed(parseEvmAddress),
    deployedAtBlock: z.int().min(0).default(0),
    finality: z
      .discriminatedUnion("kind", [
        z.object({ kind: z.enum(["finalized", "safe"]) }),
        z.object({ kind: z.literal("confirmations"), blocks: z.int() }),
      ])
      .default({ kind: "finalized" })
      .transform((one) => (one.kind === "confirmations" ? one.blocks : one.kind)),
    pollMs: z.int().default(1_000),
  }),
});

export interface OldConfiguration<Settings = unknown> {
  readonly file: string;
  readonly settings: Settings;
  /** The settings that were set explicitly, without defaults. */
  readonly given: FlatSettings;
  /** Resolves a file name in a setting, relative to the configuration file. */
  readonly pathOf: (name: string) => string;
}

export type OldNode = OldConfiguration<z.output<typeof node>>;
export type OldSubmitter = OldConfiguration<z.output<typeof submitter>>;

export const readOldNode = (file: string, env: Environment): OldNode =>
  read(node, "node", file, env);

export const readOldSubmitter = (file: string, env: Environment): OldSubmitter =>
  read(submitter, "submitter", file, env);

/**
 * Reads an old configuration. For the settings in `schema`, environment variables override the
 * file, as they did for the old processes.
 */
function read<T>(
  schema: z.ZodType<T>,
  program: string,
  file: string,
  env: Environment,
): OldConfiguration<T> {
  const given = readSettings(file);
  if (given.has("charter"))
    throw new MigrationError(
      `${file} names a charter, so it needs no migration: --config takes the old file`,
    );
  for (const { path, kind } of settingsOf(schema)) {
    const text = env[envNameOf(path)]?.trim();
    if (!text) continue;
    if (kind === "list") given.set(path, text.split(/\s*,\s*/).filter(Boolean));
    else given.set(path, kind === "number" ? Number(text) : text);
  }
  const settings = checked(
    schema,
    given,
    `${file} is not the configuration of a pre-charter ${program}, such as its ${program}.json`,
  );
  return { file, settings, given, pathOf: (name) => resolve(dirname(file), name) };
}

export function readSettings(file: string): FlatSettings {
  const json = readJson(file);
  if (!json.ok) throw new MigrationError(`${file} ${json.error.why}`);
  if (!isRecord(json.value)) throw new MigrationError(`${file} must hold one JSON object`);
  return flatten(json.value);
}

/**
 * Validates settings against a schema.
 * @throws MigrationError with this heading and every problem
 */
export function checked<T>(schema: z.ZodType<T>, settings: FlatSettings, heading: string): T {
  const result = schema.safeParse(nest(settings), {
    error: ({ input }) => (input === undefined ? "is missing" : undefined),
  });
  if (result.success) return result.data;
  const problems = result.error.issues.map(
    ({ path, message }) => `\n  ${path.join(".")}: ${message}`,
  );
  throw new MigrationError(`${heading}:${problems.join("")}`);
}

export function flatten(tree: object, prefix = ""): FlatSettings {
  const entries = Object.entries(tree).flatMap(([name, value]): [string, unknown][] =>
    isRecord(value) ? [...flatten(value, `${prefix}${name}.`)] : [[prefix + name, value]],
  );
  return new Map(entries);
}

export function nest(settings: FlatSettings): object {
  // Use objects without a prototype, because the keys come from a file and could be `__proto__`.
  const tree = Object.create(null);
  for (const [path, value] of settings) {
    const names = path.split(".");
    const last = names.pop() ?? path;
    let group = tree;
    for (const name of names) {
      if (!isRecord(group[name])) group[name] = Object.create(null);
      group = group[name];
    }
    group[last] = value;
  }
  return tree;
}
