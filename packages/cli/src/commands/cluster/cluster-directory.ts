import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Charter } from "@quorate/core";
import { readCharterFile } from "@quorate/localcluster";
import {
  describeProblems,
  loadSettings,
  replaceFile,
  type SubmitterSettings,
  submitterSchema,
} from "@quorate/settings";
import { argument } from "../../command.ts";
import { CliError } from "../../failure.ts";

export const DIRECTORY = argument("<dir>", "as made by `cluster create`");

/** A directory as `cluster create` makes it. */
export interface ClusterDirectory {
  /** The first one. */
  readonly charter: Charter;
  /** Where etcd and the chain are. */
  readonly settings: SubmitterSettings;
  /** Every process's configuration, by the process's name. */
  readonly configs: ReadonlyMap<string, string>;
}

export async function openClusterDirectory(directory: string): Promise<ClusterDirectory> {
  const { charter } = await readCharterFile(join(directory, "charter.json"));
  const file = join(directory, "submitter", "submitter.json");
  const loaded = loadSettings({ schema: submitterSchema, file, env: process.env });
  if (!loaded.ok) throw new CliError(describeProblems(loaded.error));
  return {
    charter,
    settings: loaded.value,
    configs: new Map([
      ...charter.trustees.map(({ nodeId }): [string, string] => [
        nodeId,
        join(directory, nodeId, "node.json"),
      ]),
      ["submitter", file],
    ]),
  };
}

/** Puts settings into a section of a configuration, whole or not at all: a process may be reading the file. */
export async function updateConfig(
  file: string,
  section: "chain" | "etcd",
  change: Readonly<Record<string, unknown>>,
): Promise<void> {
  const config: Record<string, unknown> = JSON.parse(await readFile(file, "utf8"));
  const updated = { ...config, [section]: { ...Object(config[section]), ...change } };
  // A configuration that says so already may be mounted read-only.
  if (JSON.stringify(updated) === JSON.stringify(config)) return;
  await replaceFile(file, `${JSON.stringify(updated, null, 2)}\n`);
}
