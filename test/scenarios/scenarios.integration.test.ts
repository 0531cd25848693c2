// @module-tag alone

import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CHROMIUM } from "../kit/chromium.ts";
import { say } from "../kit/command-line.ts";
import { LEFT_OUT, WITH_TRUSTEES } from "./lib/ci-scenarios.ts";
import { findScenarios } from "./lib/find-scenarios.ts";
import type { ScenarioResult } from "./lib/report.ts";
import { runScenarios } from "./lib/run-scenarios.ts";

const RUN_MS_MAX = 2_400_000;
const short = (await findScenarios()).filter(
  ({ scenario }) => scenario.short && !LEFT_OUT.includes(scenario.name),
);
/** These measure the machine or depend on its speed, so they come last, with no other cluster. */
const ALONE = ["baseline", "send-before-commit", "storm"];

/** Plays them in a process of its own, for a process has one order. */
async function playInBftMode(
  names: readonly string[],
  signal: AbortSignal,
): Promise<ScenarioResult[]> {
  const main = ["--conditions=@quorate/source", join(import.meta.dirname, "main.ts")];
  const { stdout } = spawn(process.execPath, [...main, ...names, "--short", "--json"], {
    env: { ...process.env, SCENARIOS_ORDER: "trustees" },
    stdio: ["ignore", "pipe", "inherit"],
    signal,
  });
  const { scenarios } = await json(stdout);
  return scenarios.map((one) => ({ ...one, problems: one.detail.problems ?? [] }));
}

let directory: string;
const results: ScenarioResult[] = [];

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-scenarios-test-"));
  const signal = AbortSignal.timeout(RUN_MS_MAX - 10_000);
  const playHere = (folder: string, isChosen: (name: string) => boolean) =>
    runScenarios({
      scenarios: short.filter(({ scenario }) => isChosen(scenario.name)),
      directory: join(directory, folder),
      short: true,
      settings: {},
      say,
      signal,
    });
  const placed = [...WITH_TRUSTEES, ...ALONE];
  const lanes = [
    playHere("beside", (name) => !placed.includes(name)),
    playInBftMode(WITH_TRUSTEES, signal),
  ];
  results.push(...(await Promise.all(lanes)).flat());
  results.push(...(await playHere("alone", (name) => ALONE.includes(name))));
}, RUN_MS_MAX);

afterAll(() => rm(directory, { recursive: true, force: true }));

test.for(short)("$group $scenario.name: $scenario.summary", ({ scenario }, { skip }) => {
  const result = results.find(({ name }) => name === scenario.name);
  expect(result?.problems, result?.problems.join("\n")).toEqual([]);
  if (CHROMIUM === null && scenario.name.startsWith("incident-")) skip("Chromium is not installed");
  expect(result?.ok).toBe(true);
});
