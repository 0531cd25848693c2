import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { say } from "../../kit/command-line.ts";
import { runScenarios } from "../../scenarios/lib/run-scenarios.ts";
import { storedBy } from "../formats.ts";
import { fixturesOf, readFixture, writeGzipped } from "./fixtures.ts";
import { documentedIn } from "./manual.ts";
import { playApprovals, playEndedRoute, playPayments } from "./payments.ts";
import { productOf } from "./product.ts";
import { fileReadersOf } from "./readers.ts";
import { recordBlocks } from "./record-blocks.ts";
import { buildRelease, type Release, type Tag } from "./releases.ts";
import { SERVER_READERS } from "./server-readers.ts";
import { surfaceOf } from "./surface.ts";
import { writeClusterData, writeDevState } from "./write-data.ts";
import { writeFormats, writeMadeFiles, writePassingFiles } from "./write-made-files.ts";

interface Run {
  readonly directory: string;
  readonly signal: AbortSignal;
}

/** What writes each part of a release's fixtures. `readings` needs `data`. */
const GENERATORS = {
  product: async (tag, old) => writeGzipped(fixturesOf(tag).product, productOf(old.root)),
  surface: writeSurface,
  blocks: async (tag, old) => writeGzipped(fixturesOf(tag).blocks, await recordBlocks(old)),
  data: writeData,
  readings: writeReadings,
};

export const PARTS: readonly string[] = Object.keys(GENERATORS);

/** Builds a release from git history, and has it write these parts of its fixtures. */
export async function generate(tag: Tag, parts: readonly string[], run: Run): Promise<void> {
  const old = await buildRelease(tag, say);
  mkdirSync(fixturesOf(tag).folder, { recursive: true });
  for (const part of PARTS.filter((one) => parts.includes(one))) {
    say(`${tag.version} writes its ${part}`);
    await GENERATORS[part](tag, old, run);
    run.signal.throwIfAborted();
  }
}

async function writeSurface(tag: Tag, old: Release): Promise<void> {
  const promised = documentedIn(old.root, await surfaceOf(old));
  writeFileSync(fixturesOf(tag).surface, `${promised.join("\n")}\n`);
}

async function writeData(tag: Tag, old: Release, { directory, signal }: Run): Promise<void> {
  const data = join(directory, "data");
  const checks = await playPayments(old, join(data, "payments"));
  writeFileSync(join(data, "payments", "ready.json"), JSON.stringify(checks, null, 2));
  await playEndedRoute(old, join(data, "ended"));
  await playApprovals(old, join(data, "approvals"));
  for (const file of globSync(join(data, "*", "{*.log,anvil-*}"))) rmSync(file);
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
  const options = { scenarios, directory, short: false, settings: {}, say, signal };
  const failed = (await runScenarios(options)).filter(({ ok }) => !ok);
  if (failed.length > 0) throw new Error(`a cluster has failed: ${JSON.stringify(failed)}`);
  await writeDevState(old, join(data, "dev"));
  await writeMadeFiles(old, join(data, "made"));
  await writePassingFiles(old, (name) => join(data, name));
  await writeFormats(old, storedBy(tag), data);
  execFileSync("tar", ["-czf", fixturesOf(tag).data, "--owner=0", "--group=0", "-C", data, "."]);
}

async function writeReadings(tag: Tag, old: Release): Promise<void> {
  const readings: Record<string, unknown> = {};
  for (const [name, reader] of Object.entries({ ...fileReadersOf(tag), ...SERVER_READERS }))
    readings[name] = await readFixture(tag, old, reader).catch((cause) => {
      throw new Error(`${old.version} can't read ${name}: ${cause.message}`, { cause });
    });
  writeGzipped(fixturesOf(tag).readings, readings);
}
