import {
  composeConnections,
  dryRun,
  type Finding,
  type RunOptions,
  runObserver,
} from "@quorate/observer";
import {
  describeProblems,
  loadSettings,
  type ObserverSettings,
  observerSchema,
} from "@quorate/settings";
import { createLogger, createMetrics, systemClock } from "@quorate/telemetry";
import { InvalidArgumentError } from "commander";
import { command, flag, repeated, toggle } from "../command.ts";
import { CliError, EXIT, exitCodeIf, usageError } from "../failure.ts";
import { interruptible } from "../signals.ts";
import type { Output } from "../terminal.ts";

const PROGRESS_MS = 5_000;

const observe = command({
  inputs: {
    config: flag("-c, --config <file>", "the observer's configuration (JSON) [QUORATE_CONFIG]"),
    set: repeated("--set <path=value>", "any setting by its path; repeatable"),
    isDry: toggle(
      "--dry-run",
      "list the final events with the cluster's results, and end; casts and stores nothing",
    ),
    fromBlock: flag(
      "--from-block <number>",
      "read from this block on, whatever the cursor says",
      blockNumber,
    ),
  },
  json: "with --dry-run, print a line of JSON for each event; otherwise log JSON despite log.pretty",
  examples: [
    "quorate observe --config observer.json --dry-run",
    "quorate observe --config observer.json",
    "quorate observe --config observer.json --from-block 21000000",
  ],
  notes: `The cluster needs --value-bits 256. A configuration:
  {
    "node": { "url": "http://127.0.0.1:7701", "tokenFile": "vote.token" },
    "source": {
      "rpcUrls": ["https://a.example", "https://b.example", "https://c.example"],
      "chainId": 1, "address": "0x…", "startBlock": 21000000,
      "event": "Deposit(address indexed to, uint256 amount)"
    },
    "destination": { "chainId": 100, "consumer": "0x…" }
  }
docs/build/observer.md explains it. --dry-run exits with 1 if the cluster has decided another hash.`,
  run: async ({ config, set, isDry, fromBlock }, out) => {
    const file = config || (process.env["QUORATE_CONFIG"] ?? null);
    const loaded = loadSettings({ schema: observerSchema, file, env: process.env, set });
    if (!loaded.ok) throw usageError(describeProblems(loaded.error));
    const settings = loaded.value;
    const pretty = !out.json && (isDry ?? settings.log.pretty);
    const logger = createLogger({ level: settings.log.level, pretty, destination: "stderr" });
    return await interruptible(
      (name) => new CliError(`stopped by ${name}`),
      async (signal) => {
        if (isDry) return await printDryRun(settings, { fromBlock, logger, signal }, out);
        await runObserver(settings, { fromBlock, logger, signal });
        return EXIT.ok;
      },
    ).finally(() => logger.flush());
  },
});

export const COMMANDS = { observe };

function blockNumber(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a block's number in decimal digits.");
}

async function printDryRun(
  settings: ObserverSettings,
  { fromBlock = settings.source.startBlock, logger, signal }: RunOptions,
  out: Output,
): Promise<number> {
  const connections = composeConnections(settings, {
    clock: systemClock(),
    logger,
    metrics: createMetrics(),
  });
  const counts = new Map<Finding["standing"], number>();
  let notedMs = performance.now();
  let lastBlock = fromBlock;
  for await (const { block, final, findings } of dryRun(connections, fromBlock, signal)) {
    for (const finding of findings) {
      counts.set(finding.standing, (counts.get(finding.standing) ?? 0) + 1);
      out.data(out.json ? JSON.stringify(finding) : lineOf(finding));
    }
    lastBlock = block;
    if (performance.now() - notedMs < PROGRESS_MS) continue;
    notedMs = performance.now();
    out.note(`block ${block} of ${final}`);
  }
  const summary =
    Array.from(counts, ([standing, count]) => `${count} ${standing}`).join(", ") ||
    `no event with the topic ${connections.topic}. If you expected one, check source.event`;
  if (lastBlock < fromBlock) out.note(`Block ${fromBlock} is not final yet.`);
  else out.note(`Blocks ${fromBlock} to ${lastBlock}: ${summary}. No vote was cast.`);
  return exitCodeIf(!counts.has("conflict"));
}

const lineOf = ({ block, standing, txId, hash }: Finding): string =>
  `${block}  ${standing.padEnd(10)}  ${txId}  ${hash}`;
