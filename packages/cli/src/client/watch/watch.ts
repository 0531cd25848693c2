import { setTimeout as sleep } from "node:timers/promises";
import { isoTime } from "@quorate/core";
import { nodeClientFrom, submitterClientFrom } from "../../shell/clients.ts";
import { command, flag, flagOr, type ValuesOf } from "../../shell/command.ts";
import { exitCodeIf } from "../../shell/failure.ts";
import { NODE, SUBMITTER, wholeNumber } from "../../shell/options.ts";
import { handlingSignals } from "../../shell/signals.ts";
import type { Output } from "../../shell/terminal.ts";
import { renderLine, renderScreen } from "./render.ts";
import { openScreen, type Screen } from "./screen.ts";
import { takeSnapshot } from "./snapshot.ts";

const INPUTS = {
  node: NODE,
  submitter: SUBMITTER,
  intervalMs: flagOr(
    1_000,
    "--interval-ms <ms>",
    "time between two updates",
    wholeNumber(200, 3_600_000),
  ),
  count: flag("--count <n>", "end after so many updates", wholeNumber(1, 1_000_000)),
};

const watch = command({
  inputs: INPUTS,
  json: "print each update as one line of JSON",
  examples: [
    "quorate watch",
    "quorate watch --node http://127.0.0.1:7702 --interval-ms 5000",
    "quorate watch --json --count 1 | jq .node.value.ready",
  ],
  notes: `On a terminal it draws, until q or Ctrl-C. Elsewhere it prints a line whenever something changes.
Exit code 1 if the node did not answer at the last update.`,
  run: async (given, out) => {
    const stop = new AbortController();
    const quit = (): void => stop.abort();
    const isDrawn = !out.json && out.isInteractive === true && process.stdout.isTTY;
    const screen = isDrawn ? openScreen(process.stdin, process.stdout, quit) : null;
    try {
      return exitCodeIf(await handlingSignals(quit, () => follow(given, out, screen, stop.signal)));
    } finally {
      screen?.close();
    }
  },
});

/** @returns whether the node answered at the last update */
async function follow(
  given: ValuesOf<typeof INPUTS>,
  out: Output,
  screen: Screen | null,
  signal: AbortSignal,
): Promise<boolean> {
  const node = nodeClientFrom(given.node);
  const submitter = submitterClientFrom(given.submitter, { isOptional: true });
  let hasAnswered = true;
  let lastLine = "";
  for (let updates = 1; !signal.aborted; updates++) {
    const snapshot = await takeSnapshot(node, submitter, signal);
    if (signal.aborted) break;
    hasAnswered = "value" in snapshot.node;
    const line = renderLine(snapshot);
    if (screen !== null) screen.draw(renderScreen(snapshot, out.dataStyle));
    else if (out.json) out.data(JSON.stringify(snapshot));
    else if (line !== lastLine) out.data(`${isoTime(snapshot.atMs)} ${line}`);
    lastLine = line;
    if (updates === given.count || out.isClosed?.()) break;
    // `sleep` rejects only on abort, which also ends the loop.
    await sleep(given.intervalMs, undefined, { signal }).catch(() => {});
  }
  return hasAnswered;
}

export const COMMANDS = { watch };
