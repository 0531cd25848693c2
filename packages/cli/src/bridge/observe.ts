import {
  composeConnections,
  dryRun,
  type Finding,
  type RunOptions,
  refuseTwins,
  runRoutes,
  verifyRoute,
} from "@quorate/bridge/observer";
import {
  describeProblems,
  loadRoutes,
  type RouteSettings,
  type Routes,
} from "@quorate/platform/settings";
import { createLogger, createMetrics, systemClock } from "@quorate/platform/telemetry";
import { command, flag, repeated, toggle } from "../shell/command.ts";
import { CliError, describeError, EXIT, exitCodeIf, usageError } from "../shell/failure.ts";
import { findProcessFile } from "../shell/find-tokens.ts";
import { blockNumber } from "../shell/options.ts";
import { useRpcHeaders } from "../shell/rpc-headers/use-headers.ts";
import { closeLog, interruptible } from "../shell/signals.ts";
import type { Output } from "../shell/terminal.ts";

const PROGRESS_MS = 5_000;

const observe = command({
  inputs: {
    config: flag(
      "-c, --config <file>",
      "the observer's configuration (default: observer.json in this directory) [QUORATE_CONFIG]",
    ),
    set: repeated("--set <path=value>", "any setting by its path; repeatable"),
    isDry: toggle(
      "--dry-run",
      "list the final events with the cluster's results, and exit; casts and stores nothing",
    ),
    fromBlock: flag(
      "--from-block <number>",
      "read from this block on, whatever the cursor says",
      blockNumber,
    ),
    liftEnd: flag(
      "--lift-end <block>",
      "let the settings widen this source.endBlock, which the cursor has passed",
      blockNumber,
    ),
    route: flag(
      "--route <name>",
      "with several routes: the one that --dry-run, --from-block or --lift-end applies to",
    ),
  },
  json: "with --dry-run, print a line of JSON for each event; otherwise log JSON despite log.pretty",
  examples: [
    "quorate observe --config observer.json --dry-run",
    "quorate observe --config observer.json",
    "quorate observe --config observer.json --from-block 21000000",
    "quorate observe --config observer.json --route refunds --dry-run",
  ],
  notes: `The cluster needs 256-bit values. A configuration:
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
If the consumer is a guard, add the watch. It approves and pauses with the key in guardian.key:
  "watch": { "rpcUrls": ["https://x.example", "https://y.example", "https://z.example"], "startBlock": 38000000 }
docs/bridge/observer.md explains it. --dry-run exits with 1 if the cluster has decided another hash,
or if a route contradicts the cluster or its consumer. A consumer that is not deployed yet is a warning.`,
  run: async ({ config, set, isDry, fromBlock, liftEnd, route }, out) => {
    const file = findProcessFile({ config, set }, "observer.json");
    const loaded = loadRoutes({ file, env: process.env, set });
    if (!loaded.ok) throw usageError(describeProblems(loaded.error));
    const routes = loaded.value;
    const chosen = chooseRoutes(routes, {
      route,
      isDry,
      flag: flagForOneRoute(fromBlock, liftEnd),
    });
    const [{ settings }] = routes;
    if (isDry) useRpcHeaders(settings);
    const pretty = !out.json && (isDry ?? settings.log.pretty);
    const logger = createLogger({ level: settings.log.level, pretty, destination: "stderr" });
    return await interruptible(
      (name) => new CliError(`stopped by ${name}`),
      async (signal) => {
        if (isDry) return await printDryRuns(chosen, { fromBlock, logger, signal }, out);
        await runRoutes(routes, { fromBlock, liftEnd, route, logger, signal });
        return EXIT.ok;
      },
    ).finally(() => closeLog(logger));
  },
});

export const COMMANDS = { observe };

function flagForOneRoute(fromBlock?: number, liftEnd?: number): string | null {
  if (fromBlock !== undefined) return "--from-block";
  return liftEnd === undefined ? null : "--lift-end";
}

function chooseRoutes(
  routes: Routes,
  given: { route: string | undefined; flag: string | null; isDry: true | undefined },
): readonly RouteSettings[] {
  refuseTwins(routes);
  const names = routes.map(({ name }) => name).join(", ") || "none";
  if (given.route === undefined) {
    if (given.flag === null || routes.length === 1) return routes;
    throw usageError(`${given.flag} needs --route. The routes are: ${names}`);
  }
  if (!given.isDry && given.flag === null)
    throw usageError(
      "--route needs --dry-run, --from-block or --lift-end. An observer runs all its routes",
    );
  const chosen = routes.filter(({ name }) => name === given.route);
  if (chosen.length === 0) throw usageError(`no route has that name. The routes are: ${names}`);
  return chosen;
}

/** Prints each route's dry run. A failure of one route does not stop the others. */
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
  if (route.settings.watch?.standalone === true)
    throw usageError(
      "--dry-run needs a node, and watch.standalone is set. Check the watch with `quorate doctor --config FILE`",
    );
  const connections = composeConnections(route.settings, {
    clock: systemClock(),
    logger,
    metrics: createMetrics(),
  });
  const verdict = await verifyRoute(route, connections.node, signal);
  if (verdict.kind === "wrong") throw new CliError(verdict.detail);
  const firstBlock = verdict.consumer.kind === "guard" ? verdict.consumer.firstSourceBlock : 0;
  const fromBlock = given ?? Math.max(route.settings.source.startBlock, firstBlock);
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
    `no event with the topic ${connections.topic}. If you expected one, check source.event${connections.source.filter ? " and source.where" : ""}`;
  if (verdict.kind !== "verified") out.warn(verdict.detail);
  if (fromBlock > (connections.endBlock ?? Infinity))
    out.note(`Block ${fromBlock} is after source.endBlock.`);
  else if (lastBlock < fromBlock) out.note(`Block ${fromBlock} is not final yet.`);
  else out.note(`Blocks ${fromBlock} to ${lastBlock}: ${summary}. No vote was cast.`);
  return !counts.has("conflict");
}

const lineOf = ({ block, standing, txId, hash }: Finding): string =>
  `${block}  ${standing.padEnd(10)}  ${txId}  ${hash}`;
