import { composeConnections, dryRun, type Finding, type RunOptions } from "@quorate/observer";
import { refuseTwins, runRoutes, verifyRoute } from "@quorate/observer/internal";
import { describeProblems } from "@quorate/settings";
import { loadRoutes, type RouteSettings, type Routes } from "@quorate/settings/internal";
import { createLogger, createMetrics, systemClock } from "@quorate/telemetry";
import { InvalidArgumentError } from "commander";
import { command, flag, repeated, toggle } from "../command.ts";
import { CliError, describeError, EXIT, exitCodeIf, usageError } from "../failure.ts";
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
    route: flag(
      "--route <name>",
      "the one of several routes that --dry-run or --from-block is for",
    ),
  },
  json: "with --dry-run, print a line of JSON for each event; otherwise log JSON despite log.pretty",
  examples: [
    "quorate observe --config observer.json --dry-run",
    "quorate observe --config observer.json",
    "quorate observe --config observer.json --from-block 21000000",
    "quorate observe --config observer.json --route refunds --dry-run",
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
For several events, add a list. Each route takes what it lacks from the settings above:
  "routes": [
    { "name": "deposits", "stateFile": "observer.db" },
    { "name": "refunds", "source": { "event": "Refund(address indexed to, uint256 amount)" } }
  ]
If the consumer is a guard, add the watch. It pauses the guard with the key in guardian.key:
  "watch": { "rpcUrls": ["https://x.example", "https://y.example", "https://z.example"], "startBlock": 38000000 }
docs/build/observer.md explains it. --dry-run exits with 1 if the cluster has decided another hash,
or if a route contradicts the cluster or its consumer. A consumer that is not deployed yet is a warning.`,
  run: async ({ config, set, isDry, fromBlock, route }, out) => {
    const file = config || (process.env["QUORATE_CONFIG"] ?? null);
    const loaded = loadRoutes({ file, env: process.env, set });
    if (!loaded.ok) throw usageError(describeProblems(loaded.error));
    const routes = loaded.value;
    const chosen = chooseRoutes(routes, { route, fromBlock, isDry });
    const [{ settings }] = routes;
    const pretty = !out.json && (isDry ?? settings.log.pretty);
    const logger = createLogger({ level: settings.log.level, pretty, destination: "stderr" });
    return await interruptible(
      (name) => new CliError(`stopped by ${name}`),
      async (signal) => {
        if (isDry) return await printDryRuns(chosen, { fromBlock, logger, signal }, out);
        await runRoutes(routes, { fromBlock, route, logger, signal });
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

function chooseRoutes(
  routes: Routes,
  given: { route: string | undefined; fromBlock: number | undefined; isDry: true | undefined },
): readonly RouteSettings[] {
  refuseTwins(routes);
  const names = routes.map(({ name }) => name).join(", ") || "none";
  if (given.route === undefined) {
    if (given.fromBlock === undefined || routes.length === 1) return routes;
    throw usageError(`--from-block needs --route. The routes are: ${names}`);
  }
  if (!given.isDry && given.fromBlock === undefined)
    throw usageError(
      "--route goes with --dry-run or --from-block. An observer runs all its routes",
    );
  const chosen = routes.filter(({ name }) => name === given.route);
  if (chosen.length === 0) throw usageError(`no route has that name. The routes are: ${names}`);
  return chosen;
}

/** A route that fails does not keep the others from being listed. */
async function printDryRuns(
  routes: readonly RouteSettings[],
  options: RunOptions,
  out: Output,
): Promise<number> {
  let hasPassed = true;
  for (const route of routes) {
    if (route.name !== null) out.note(`Route ${route.name}:`);
    try {
      if (!(await printDryRun(route, options, out))) hasPassed = false;
    } catch (error) {
      if (routes.length === 1 || options.signal.aborted) throw error;
      out.warn(describeError(error));
      hasPassed = false;
    }
  }
  return exitCodeIf(hasPassed);
}

/** @returns false if the cluster has decided another hash */
async function printDryRun(
  route: RouteSettings,
  { fromBlock: given, logger, signal }: RunOptions,
  out: Output,
): Promise<boolean> {
  const connections = composeConnections(route.settings, {
    clock: systemClock(),
    logger,
    metrics: createMetrics(),
  });
  const verdict = await verifyRoute(route, connections.node, signal);
  if (verdict.kind === "wrong") throw new CliError(verdict.detail);
  const fromBlock =
    given ?? Math.max(route.settings.source.startBlock, verdict.firstSourceBlock ?? 0);
  const named = route.name === null ? {} : { route: route.name };
  const counts = new Map<Finding["standing"], number>();
  let notedMs = performance.now();
  let lastBlock = fromBlock;
  for await (const { block, final, findings } of dryRun(connections, fromBlock, signal)) {
    for (const finding of findings) {
      counts.set(finding.standing, (counts.get(finding.standing) ?? 0) + 1);
      out.data(out.json ? JSON.stringify({ ...named, ...finding }) : lineOf(finding));
    }
    lastBlock = block;
    if (performance.now() - notedMs < PROGRESS_MS) continue;
    notedMs = performance.now();
    out.note(`block ${block} of ${final}`);
  }
  const summary =
    Array.from(counts, ([standing, count]) => `${count} ${standing}`).join(", ") ||
    `no event with the topic ${connections.topic}. If you expected one, check source.event`;
  if (verdict.kind !== "verified") out.warn(verdict.detail);
  if (lastBlock < fromBlock) out.note(`Block ${fromBlock} is not final yet.`);
  else out.note(`Blocks ${fromBlock} to ${lastBlock}: ${summary}. No vote was cast.`);
  return !counts.has("conflict");
}

const lineOf = ({ block, standing, txId, hash }: Finding): string =>
  `${block}  ${standing.padEnd(10)}  ${txId}  ${hash}`;
