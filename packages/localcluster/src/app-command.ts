import { readFileSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { dirname, join } from "node:path";

/** The programs of which a cluster consists. */
export type AppName = "@quorate/node" | "@quorate/submitter";

/** Whether this very module runs from its TypeScript source; the programs it starts then do too. */
const FROM_SOURCE = import.meta.url.endsWith(".ts");

/** The arguments that make this Node run an app: its options, then the app's entry module. */
export function appCommand(app: AppName): readonly string[] {
  const manifestPath = findPackageJSON(app, import.meta.url);
  if (manifestPath === undefined) throw new Error(`${app} is not installed`);
  const { exports } = JSON.parse(readFileSync(manifestPath, "utf8"));
  const entry: string = exports["./main"][FROM_SOURCE ? "@quorate/source" : "default"];
  // Without this option the workspace's source can't be resolved.
  const options = FROM_SOURCE ? ["--conditions=@quorate/source"] : [];
  return [...options, join(dirname(manifestPath), entry)];
}

// A node loads about 1,500 modules; compiled code that is kept takes a third off its start.
const COMPILE_CACHE = FROM_SOURCE
  ? { NODE_COMPILE_CACHE: join(import.meta.dirname, "..", "..", "..", ".cache", "compile") }
  : {};

/** The environment without our settings, which would win over a configuration file. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => !name.startsWith("QUORATE_") && name !== "NODE_OPTIONS",
  );
  return { ...COMPILE_CACHE, ...Object.fromEntries(kept) };
}
