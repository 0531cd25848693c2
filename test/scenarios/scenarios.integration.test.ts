import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CHROMIUM } from "../lib/chromium.ts";
import { say } from "../lib/command-line.ts";
import { findScenarios } from "./lib/find-scenarios.ts";
import type { ScenarioResult } from "./lib/report.ts";
import { runScenarios } from "./lib/run-scenarios.ts";

const RUN_MS_MAX = 2_400_000;
const short = (await findScenarios()).filter(({ scenario }) => scenario.short);

let directory: string;
let results: readonly ScenarioResult[];

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-scenarios-test-"));
  results = await runScenarios({
    scenarios: short,
    directory,
    short: true,
    settings: {},
    say,
    signal: AbortSignal.timeout(RUN_MS_MAX - 10_000),
  });
}, RUN_MS_MAX);

afterAll(() => rm(directory, { recursive: true, force: true }));

test.for(short)("$group $scenario.name: $scenario.summary", ({ scenario }, { skip }) => {
  const result = results.find(({ name }) => name === scenario.name);
  expect(result?.problems, result?.problems.join("\n")).toEqual([]);
  if (CHROMIUM === null && scenario.name.startsWith("incident-")) skip("Chromium is not installed");
  expect(result?.ok).toBe(true);
});
