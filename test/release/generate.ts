import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Argument, Command } from "commander";
import { runCommandLine, say } from "../lib/command-line.ts";
import { inRunDirectory } from "../scenarios/lib/in-run-directory.ts";
import { runScenarios } from "../scenarios/lib/run-scenarios.ts";
import { buildPackages, declarationsOf } from "./lib/declarations.ts";
import { fixturesOf, readFixture, writeGzipped } from "./lib/fixtures.ts";
import { compileTestsOf } from "./lib/old-tests.ts";
import { fileReadersOf } from "./lib/readers.ts";
import { buildRelease, FIRST, RELEASED, type Release, type Tag } from "./lib/releases.ts";
import { SERVER_READERS } from "./lib/server-readers.ts";
import { surfaceOf } from "./lib/surface.ts";
import { writeClusterData, writeDevState } from "./lib/write-data.ts";
import { writeMadeFiles } from "./lib/write-made-files.ts";

async function writeData(
  tag: Tag,
  old: Release,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const data = join(directory, "data");
  const scenarios = (["etcd", "trustees"] as const).map((order) => ({
    group: "fixtures",
    scenario: {
      name: `fixture-${order}`,
      summary: `${old.version} writes its formats`,
      short: false,
      play: async (context) => {
        await writeClusterData(context, tag, order, join(data, order));
        return { problems: [], detail: {} };
      },
    },
  }));
  const results = await runScenarios({
    scenarios,
    directory,
    short: false,
    settings: {},
    say,
    signal,
  });
  if (!results.every(({ ok }) => ok)) throw new Error("the data is left as it was");
  await writeDevState(old, join(data, "dev"));
  if (tag !== FIRST) await writeMadeFiles(old, join(data, "made"));
  execFileSync("tar", ["-czf", fixturesOf(tag).data, "--owner=0", "--group=0", "-C", data, "."]);
}

async function writeReadings(tag: Tag, old: Release): Promise<void> {
  const readings: Record<string, unknown> = {};
  for (const [name, reader] of Object.entries({ ...fileReadersOf(tag), ...SERVER_READERS })) {
    say(`${old.version} reads ${name}`);
    readings[name] = await readFixture(tag, old, reader);
  }
  writeGzipped(fixturesOf(tag).readings, readings);
}

async function writeTypes(tag: Tag, old: Release): Promise<void> {
  const { types, untypedLines } = fixturesOf(tag);
  buildPackages(old.root);
  writeGzipped(types, declarationsOf(old.root));
  writeGzipped(untypedLines, [...(await compileTestsOf(tag, old)).keys()]);
}

const VERSIONS = RELEASED.map(({ version }) => version);
const PARTS = ["surface", "types", "data", "readings"];

const program = new Command("generate")
  .description("Builds a release from git history, and has it write its fixtures.")
  .addArgument(new Argument("<version>").choices(VERSIONS))
  .addArgument(
    new Argument("<parts...>", "data runs its clusters, and needs new readings").choices(PARTS),
  )
  .action(async (version: string, parts: readonly string[]) => {
    process.exitCode = await inRunDirectory(undefined, async (directory, signal) => {
      const tag = RELEASED[VERSIONS.indexOf(version)];
      const old = await buildRelease(tag, say);
      const files = fixturesOf(tag);
      mkdirSync(files.folder, { recursive: true });
      if (parts.includes("surface"))
        writeFileSync(files.surface, `${(await surfaceOf(old)).join("\n")}\n`);
      if (parts.includes("types")) await writeTypes(tag, old);
      if (parts.includes("data")) await writeData(tag, old, directory, signal);
      if (parts.includes("readings")) await writeReadings(tag, old);
      return 0;
    });
  });

await runCommandLine(program);
