import { setTimeout as sleep } from "node:timers/promises";
import { stopAll } from "@quorate/dev/servers";
import { Command, Option } from "commander";
import { printReport, runCommandLine, say } from "../../kit/command-line.ts";
import { type ComposeOptions, runCompose } from "./run-compose.ts";
import type { Stack } from "./stack.ts";

/** Not a failure of what is tested: there is nothing to test it with. */
const NO_ENGINE = 3;
const INTERRUPTED = 130;
/** The longest that a timer can wait: 24 days. */
const KEEP_MS = 2 ** 31 - 1;

type Flags = Omit<ComposeOptions, "hold"> & { readonly keep?: true; readonly json?: true };

async function run(options: Flags): Promise<number> {
  const stopped = new AbortController();
  // However often it is asked: containers and mounts that are left would be somebody's to find and remove.
  for (const name of ["SIGINT", "SIGTERM"] as const)
    process.on(name, () => {
      say(`${name}: stopping what was started`);
      stopped.abort(new Error(name));
    });
  const keep = async (stack: Stack): Promise<void> => {
    say(`The stack runs until you press Ctrl-C. In another terminal:\n  ${stack.command} ps`);
    await sleep(KEEP_MS, undefined, { signal: stopped.signal }).catch(() => {});
  };
  try {
    const outcome = await runCompose({ ...options, hold: options.keep && keep }, stopped.signal);
    if (outcome.kind === "unavailable") {
      say(`Nothing was tested: ${outcome.reason}`);
      if (options.json === true) console.log(JSON.stringify(outcome, null, 2));
      return NO_ENGINE;
    }
    const { ok, engine, imagesFrom, leftOut, steps, states, seconds } = outcome.report;
    const without = leftOut.length === 0 ? "" : `, without ${leftOut.join(" and ")}`;
    const seen = [...Map.groupBy(states, ({ service }) => service)].map(
      ([service, own]) => `  ${service.padEnd(14)} ${own.map(({ state }) => state).join(" → ")}`,
    );
    printReport(options, outcome.report, [
      `${ok ? "The stack holds" : "THE STACK DOES NOT HOLD"}, after ${seconds} s. ${engine}; images from ${imagesFrom}${without}.\n`,
      ...steps.map((step) => `${step.ok ? "ok  " : "FAIL"} ${step.name}\n       ${step.detail}`),
      "\nStates seen:",
      ...seen.toSorted(),
    ]);
    return ok ? 0 : 1;
  } catch (error) {
    if (stopped.signal.aborted) return INTERRUPTED;
    say(`The run failed: ${error instanceof Error ? error.message : String(error)}`);
    return 1;
  } finally {
    await stopAll();
  }
}

const program = new Command("npm run check -- compose")
  .description(
    "Builds the images, runs docker-compose.yml on a real engine, breaks it, stops it, and looks at it.",
  )
  .addOption(
    new Option("--order <order>", "trustees runs docker-compose.trustees.yml instead")
      .choices(["etcd", "trustees"])
      .conflicts("allRecipes"),
  )
  .option("--keep", "leave the stack running after the checks, until Ctrl-C")
  .option("--all-recipes", "type all of a trustee's recipes, for containers and for systemd")
  .option("--pull", "use the official images, pulled, instead of stand-ins from Debian's packages")
  .option("--no-install", "install no engine where there is none (root on Debian)")
  .option("--json", "print one JSON document")
  .addHelpText(
    "after",
    `
Uses the container engine that runs on this machine, else starts one for itself (root on Linux), and ends only what it
started. Progress goes to stderr. Exit code 0: all holds, 1: something does not, 2: wrong usage, 3: no engine can run here.`,
  )
  .action(async (options: Flags) => {
    process.exitCode = await run(options);
  });

await runCommandLine(program);
