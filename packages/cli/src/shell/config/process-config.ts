import { existsSync } from "node:fs";
import {
  describeProblems,
  loadSettings,
  type NodeSettings,
  nodeSchema,
  type SubmitterSettings,
  submitterSchema,
} from "@quorate/platform/settings";
import { flag } from "../command.ts";
import { CliError, usageError } from "../failure.ts";
import { peekConfig } from "../find-tokens.ts";
import type { ApiKind } from "../options.ts";
import { useRpcHeaders } from "../rpc-headers/use-headers.ts";

export const CONFIG = flag(
  "-c, --config <file>",
  "a node's or the submitter's configuration (default: node.json in this directory)",
);

/** The default configuration file. A trustee usually runs commands in its node's directory. */
const CONFIG_DEFAULT = "node.json";

export const configFileOf = (given: string | undefined): string =>
  given ?? process.env["QUORATE_CONFIG"] ?? CONFIG_DEFAULT;

/** Loads a node's or the submitter's configuration, and uses its RPC headers. @throws CliError */
export function settingsIn(file: string): NodeSettings | SubmitterSettings {
  const schema = kindOf(file) === "node" ? nodeSchema : submitterSchema;
  const loaded = loadSettings({ schema, file, env: process.env });
  if (loaded.ok) {
    useRpcHeaders(loaded.value);
    return loaded.value;
  }
  if (!existsSync(file))
    throw usageError(
      `there is no configuration in ${file}: name a node's or the submitter's with --config`,
    );
  const isUnread = loaded.error.some(({ path }) => path === "(file)");
  const problems = describeProblems(loaded.error);
  throw isUnread ? usageError(problems) : new CliError(problems);
}

/**
 * Infers from a configuration's keys whether it is a node's or the submitter's. An unreadable file
 * is treated as a node's, and the later load reports the error.
 */
export function kindOf(file: string | null): ApiKind {
  if (process.env["QUORATE_POSTGRES_URL"] !== undefined) return "submitter";
  const tree = peekConfig(file ?? "") ?? {};
  const has = (key: string): boolean => Object.hasOwn(tree, key);
  if (has("nodeId") || has("network")) return "node";
  return has("postgres") || has("sender") || has("signer") ? "submitter" : "node";
}
