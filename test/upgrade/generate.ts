import { Argument, Command } from "commander";
import { runCommandLine } from "../kit/command-line.ts";
import { inRunDirectory } from "../scenarios/lib/in-run-directory.ts";
import { generate, PARTS } from "./lib/generators.ts";
import { LATEST, RELEASED, releaseOf } from "./lib/releases.ts";

const program = new Command("generate")
  .description("Builds a release from git history, and has it write its fixtures again.")
  .addArgument(new Argument("<version>").choices(RELEASED.map(({ version }) => version)))
  .addArgument(
    new Argument("<parts...>", "data runs its clusters, and needs new readings").choices(PARTS),
  )
  .action(async (version: string, parts: readonly string[]) => {
    if (version !== LATEST.version && parts.some((part) => part !== "readings"))
      program.error(`Only ${LATEST.version} can write a part other than readings again.`);
    process.exitCode = await inRunDirectory(undefined, async (directory, signal) => {
      await generate(releaseOf(version), parts, { directory, signal });
      return 0;
    });
  });

await runCommandLine(program);
