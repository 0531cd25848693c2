import { Command } from "commander";
import { printReport, runCommandLine, say } from "../kit/command-line.ts";
import { inRunDirectory } from "../scenarios/lib/in-run-directory.ts";
import { freeze, planRelease } from "./lib/freeze.ts";
import { generate, PARTS } from "./lib/generators.ts";
import { CURRENT } from "./lib/releases.ts";

const program = new Command("npm run release -- freeze")
  .description(
    "Makes a commit a release: has it write its fixtures on real clusters, and names it in the list of releases, the changelog and the README's install line. It takes some minutes, and commits nothing.",
  )
  .argument("<version>", "the version that the commit states, without -dev")
  .option("--commit <commit>", "an earlier commit of this branch", "HEAD")
  .option("--dir <directory>", "keep the clusters' data and logs there")
  .option("--dry-run", "only say what would be released")
  .option("--json", "print one JSON document")
  .action(async (version: string, options) => {
    let plan;
    try {
      plan = planRelease(CURRENT.root, { version, ...options });
    } catch (error) {
      program.error(`${error.message}\nNothing was changed.`);
    }
    const { commit } = plan;
    if (options.dryRun) return printReport(options, plan, [`${commit} would be ${version}.`]);
    process.exitCode = await inRunDirectory(options.dir, async (directory, signal) => {
      await freeze(CURRENT.root, plan, () => generate(plan, PARTS, { directory, signal }));
      printReport(options, plan, [`${commit} is release ${version}.`]);
      say("Next: npm test -- test/upgrade");
      say(`Then: git add -A && git commit -m "Freeze ${version}"`);
      return 0;
    });
  });

await runCommandLine(program);
