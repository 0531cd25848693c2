import { Command } from "commander";
import { runCommandLine, say } from "../kit/command-line.ts";
import { CURRENT } from "./lib/releases.ts";
import { setVersion } from "./lib/versions.ts";

const program = new Command("npm run release -- version")
  .description(
    "Sets the version in the packages, chart, image names, manual, changelog and list of releases. It commits nothing.",
  )
  .argument("<version>", "such as 1.2.0-dev after a release, or 1.2.0 for the commit to release")
  .action((version: string) => {
    try {
      setVersion(CURRENT.root, version);
    } catch (error) {
      program.error(error.message);
    }
    say(`The version is now ${version}. Next: .ci/servers npm run check -- gated`);
  });

await runCommandLine(program);
