import { existsSync } from "node:fs";
import { Command } from "commander";
import type { z } from "zod";
import { envNameOf } from "./environment.ts";
import { describeProblems, loadSettings } from "./load-settings.ts";
import type { Problem } from "./problem.ts";
import { settingsOf } from "./settings-of.ts";
import { tidyEnvironment, withoutValues } from "./shell.ts";

export interface AppCommand<Schema extends z.ZodType> {
  readonly name: string;
  readonly description: string;
  readonly version: string;
  readonly schema: Schema;
  /** The configuration file to look for in the working directory, if none is named. */
  readonly usualFile?: string;
  /** Returns advice to show the operator before the program starts, or null if there is none. */
  readonly advise?: (settings: z.output<Schema>) => string | null;
}

export type CommandLine<Settings> =
  | { readonly kind: "run"; readonly settings: Settings }
  /** The process should exit: the help, the version or an error in its input has been printed. */
  | { readonly kind: "exit"; readonly code: number };

/**
 * Reads an app's command line and configuration. It prints problems to stderr instead of throwing.
 * @param env the process's environment. It is modified in place, so that later readers see empty
 * QUORATE_ variables as unset
 */
export function readCommandLine<Schema extends z.ZodType>(
  { name, description, version, schema, usualFile }: AppCommand<Schema>,
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
): CommandLine<z.output<Schema>> {
  tidyEnvironment(env);
  const settings = settingsOf(schema);
  const set: string[] = [];
  const otherwise = usualFile === undefined ? "" : `; else ${usualFile} here`;
  const command = new Command(name)
    .description(description)
    .version(version)
    .option("-c, --config <file>", `configuration file (JSON)${otherwise} [QUORATE_CONFIG]`)
    .option("--set <path=value>", "any setting by its path; repeatable", (pair) => set.push(pair))
    .configureOutput({ outputError: (text, write) => write(withoutValues(text)) })
    .showSuggestionAfterError()
    .exitOverride();
  const told = ({ path, help }: { readonly path: string; readonly help: string }): string =>
    `${help} [${envNameOf(path)}]`;
  const flags: Record<string, string> = {};
  for (const s of settings) {
    const { flag } = s;
    if (flag === undefined) continue;
    command.option(`--${flag} <${s.kind}>`, told(s), (text) => {
      flags[flag] = text;
    });
  }
  command.addHelpText(
    "after",
    `\nA flag wins over the environment, and the environment over the file.\nFurther settings, by --set or environment:\n${settings
      .filter((s) => s.flag === undefined)
      .map((s) => `  ${s.path.padEnd(30)} ${told(s)}`)
      .join("\n")}`,
  );
  try {
    command.parse([...argv], { from: "user" });
  } catch (error) {
    // Commander has already printed the message. Help and version exit with 0.
    const code = error instanceof Error && "exitCode" in error ? Number(error.exitCode) : 2;
    return { kind: "exit", code: code === 0 ? 0 : 2 };
  }
  const { config } = command.opts<{ config?: string }>();
  // A process that gets its cluster from flags or variables needs no file, and a file that happens
  // to be in the working directory must not add settings to it.
  const namesCluster =
    "cluster-id" in flags ||
    env[envNameOf("clusterId")] !== undefined ||
    set.some((pair) => pair.split("=")[0]?.trim() === "clusterId");
  const found =
    usualFile !== undefined && !namesCluster && existsSync(usualFile) ? usualFile : null;
  const file = config || (env["QUORATE_CONFIG"] ?? found);
  const warn = ({ path, message, source }: Problem): void => {
    process.stderr.write(`${name}: warning: ${path} ${message} (from ${source})\n`);
  };
  const loaded = loadSettings({ schema, file, env, flags, set, warn });
  if (loaded.ok) return { kind: "run", settings: loaded.value };
  process.stderr.write(`${name}: ${describeProblems(loaded.error)}\n`);
  return { kind: "exit", code: 2 };
}
