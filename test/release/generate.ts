import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { Command } from "commander";
import { runCommandLine, say } from "../lib/command-line.ts";
import { inRunDirectory } from "../scenarios/lib/in-run-directory.ts";
import { runScenarios } from "../scenarios/lib/run-scenarios.ts";
import { FILE_READERS } from "./lib/file-readers.ts";
import { DATA_FILE, FIXTURES, READINGS_FILE, readFixture, SURFACE_FILE } from "./lib/fixtures.ts";
import { buildFirstRelease, FIRST, type Release } from "./lib/releases.ts";
import { SERVER_READERS } from "./lib/server-readers.ts";
import { surfaceOf } from "./lib/surface.ts";
import { writeClusterData, writeDevState } from "./lib/write-data.ts";

async function writeData(old: Release, directory: string, signal: AbortSignal): Promise<void> {
  const data = join(directory, "data");
  const scenarios = (["etcd", "trustees"] as const).map((order) => ({
    group: "fixtures",
    scenario: {
      name: `fixture-${order}`,
      summary: `${old.version} writes its formats`,
      short: false,
      play: async (context) => {
        await writeClusterData(context, order, join(data, order));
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
  execFileSync("tar", ["-czf", DATA_FILE, "--owner=0", "--group=0", "-C", data, "."]);
}

async function writeReadings(old: Release): Promise<void> {
  const readings: Record<string, unknown> = {};
  for (const [name, reader] of Object.entries({ ...FILE_READERS, ...SERVER_READERS })) {
    say(`${old.version} reads ${name}`);
    readings[name] = await readFixture(old, reader);
  }
  writeFileSync(READINGS_FILE, gzipSync(JSON.stringify(readings, null, 2)));
}

const program = new Command("generate")
  .description(`Builds ${FIRST.version}, and records its surface and what it reads from its data.`)
  .option("--data", "also run its clusters, and replace the data with theirs")
  .action(async (options: { readonly data?: true }) => {
    process.exitCode = await inRunDirectory(undefined, async (directory, signal) => {
      const old = await buildFirstRelease(say);
      mkdirSync(FIXTURES, { recursive: true });
      writeFileSync(SURFACE_FILE, `${(await surfaceOf(old)).join("\n")}\n`);
      if (options.data) await writeData(old, directory, signal);
      await writeReadings(old);
      return 0;
    });
  });

await runCommandLine(program);
