import { execFileSync } from "node:child_process";
import { Command } from "commander";
import { runCommandLine, say } from "../kit/command-line.ts";
import { inRunDirectory } from "../scenarios/lib/in-run-directory.ts";
import { PRECHARTER_DATA } from "./lib/precharter-world.ts";
import { buildPrecharter } from "./lib/releases.ts";
import { writePrecharterData } from "./lib/write-precharter-data.ts";

const TIMEOUT_MS = 170_000;

const program = new Command("generate-precharter-data")
  .description("Builds the pre-charter release, runs a cluster of it, and records what it stored.")
  .action(async () => {
    process.exitCode = await inRunDirectory(undefined, async (directory, signal) => {
      const old = await buildPrecharter(say);
      const bounded = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const data = await writePrecharterData(old, directory, bounded);
      execFileSync("tar", ["-czf", PRECHARTER_DATA, "--owner=0", "--group=0", "-C", data, "."]);
      return 0;
    });
  });

await runCommandLine(program);
