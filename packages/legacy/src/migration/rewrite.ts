import { configFile, type PlannedFile } from "@quorate/founding";
import {
  type ApiToken,
  formatTokenList,
  parseTokenList,
  readTokensFile,
} from "@quorate/platform/http/api-tokens";
import { settingsOf } from "@quorate/platform/settings";
import type { z } from "zod";
import { must } from "../errors.ts";
import {
  checked,
  type FlatSettings,
  nest,
  type OldConfiguration,
  type OldNode,
  type OldSubmitter,
} from "../source/configuration.ts";

/**
 * Old settings that are not carried over: they moved into the charter, were renamed, or point to
 * the old cluster's servers.
 */
const REPLACED = /^(protocol\.(policy|settleMs|deadlineMs)|chain\.finality\..*|etcd\.hosts)$/;

export interface Rewritten {
  readonly file: PlannedFile;
  /** Old settings that this release has no use for. */
  readonly dropped: readonly string[];
}

/**
 * Keeps each old setting that still exists, except file names, because a new process must never
 * open an old file.
 * @throws MigrationError if this release rejects the result
 */
export function rewrite(
  old: OldConfiguration,
  target: { readonly path: string; readonly schema: z.ZodType; readonly settings: FlatSettings },
): Rewritten {
  const kinds = new Map(settingsOf(target.schema).map(({ path, kind }) => [path, kind]));
  const settings = new Map(target.settings);
  const dropped: string[] = [];
  for (const [path, value] of old.given) {
    if (settings.has(path) || REPLACED.test(path) || kinds.get(path) === "file") continue;
    if (kinds.has(path)) settings.set(path, value);
    else dropped.push(path);
  }
  checked(
    target.schema,
    settings,
    `this release refuses the rewritten ${old.file}. Correct these settings in a copy beside it`,
  );
  return { file: configFile(target.path, nest(settings)), dropped };
}

/** Adds the old process's tokens to a new `tokens.json`, so that its clients keep working. */
export function withOldTokens(file: PlannedFile, old: OldNode | OldSubmitter): PlannedFile {
  const { tokensFile } = old.settings.api;
  if (tokensFile === undefined) return file;
  const tokens: ApiToken[] = [...readTokensFile(old.pathOf(tokensFile))];
  for (const token of must(parseTokenList(file.content))) {
    const isTaken = tokens.some(({ name }) => name === token.name);
    tokens.push(isTaken ? { ...token, name: `${token.name}.new` } : token);
  }
  return { ...file, content: formatTokenList(tokens) };
}
