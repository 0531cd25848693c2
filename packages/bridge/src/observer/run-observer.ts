import type { Clock, Logger } from "@quorate/core/ports";
import { runTasks, type Task } from "@quorate/core/runtime";
import { countRpcCalls, hasRpcHeaders, requireHeadersFile } from "@quorate/evm";
import { createOpsServer } from "@quorate/platform/http";
import {
  type ObserverSettings,
  type RouteSettings,
  type Routes,
  refuseExposures,
  VERSION,
} from "@quorate/platform/settings";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { eventTopicOf } from "../chain/source/event-topic.ts";
import { messageOf } from "../deposits/errors.ts";
import { ObserverError } from "./errors.ts";
import { bridgeReporter } from "./report/bridge-reporter.ts";
import { guardTasks } from "./report/guard-tasks.ts";
import { RouteRunner } from "./route-runner.ts";
import { RouteAdmission } from "./routes/route-admission.ts";
import { RouteMetrics } from "./routes/route-metrics.ts";
import { WatchAdmission } from "./routes/watch-admission.ts";
import type { Runner } from "./runner.ts";
import { Inbox } from "./tracker/inbox.ts";
import { TrackerRunner } from "./tracker/tracker-runner.ts";
import type { WatchedSettings } from "./watch/compose-watch.ts";
import { WatchRunner } from "./watch/watch-runner.ts";

export interface RunOptions {
  /** The first block to read, whatever the cursor says. Not below `source.startBlock`. */
  readonly fromBlock?: number | undefined;
  /**
   * The value of `--lift-end`: an end block that the route has already reached, and that the
   * settings may now raise or remove.
   */
  readonly liftEnd?: number | undefined;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export interface RoutesOptions extends RunOptions {
  /** The route to which `fromBlock` and `liftEnd` apply. By default they apply to every route. */
  readonly route?: string | undefined;
  readonly clock?: Clock;
}

/** The pause before a stopped route starts again, in ms. */
const RESTART_MS = 30_000;

/** Observes, and serves `/health`, `/ready` and `/metrics`, until the signal aborts. */
export async function runObserver(settings: ObserverSettings, options: RunOptions): Promise<void> {
  const written = { source: settings.source.address, consumer: settings.destination.consumer };
  await runRoutes([{ name: null, settings, written }], options);
}

/**
 * Observes several routes in one process. A route or a watch that fails is named in `/ready`, and
 * restarted later. This function rejects only when all of them have failed.
 */
export async function runRoutes(routes: Routes, options: RoutesOptions): Promise<void> {
  const { logger, clock = systemClock() } = options;
  refuseTwins(routes);
  requireHeadersFile(routes[0].settings, { clock, logger });
  for (const { settings } of routes) refuseExposures(settings, hasRpcHeaders);
  const metrics = new RouteMetrics(createMetrics());
  const flagsOf = ({ name }: RouteSettings): Pick<RunOptions, "fromBlock" | "liftEnd"> =>
    (options.route ?? name) === name ? options : {};
  for (const route of routes) refuseExcludedBlock(route, flagsOf(route).fromBlock);
  const admission = new RouteAdmission(routes.map(({ settings }) => settings.stateFile));
  const approvals = new WatchAdmission(
    routes.map(({ settings }) => settings),
    admission,
  );
  const reports: Record<string, Task> = {};
  const runners = routes.flatMap((route): Runner[] => {
    const { name, settings } = route;
    const own = name === null ? logger : logger.child({ route: name });
    const { fromBlock, liftEnd } = flagsOf(route);
    const inbox = new Inbox();
    const environment = {
      clock,
      logger: own,
      metrics: metrics.of(name),
      onLogs: inbox.addLogs.bind(inbox),
      onGuardTransaction: inbox.addGuardTransaction.bind(inbox),
    };
    const { watch } = settings;
    countRpcCalls({ source: settings.source, watch }, environment);
    const openWatch = (watched: WatchedSettings): WatchRunner => {
      const runner = new WatchRunner(name, watched, {
        ...environment,
        enrolRoute: (firstSourceBlock) => approvals.enrol(watched, firstSourceBlock),
      });
      runner.open();
      Object.assign(reports, guardTasks(watched, runner, environment));
      return runner;
    };
    if (watch?.standalone === true) return [openWatch({ ...settings, watch })];
    const voting = new RouteRunner(route, environment, fromBlock, liftEnd, admission);
    voting.open();
    const tracker = new TrackerRunner(
      route,
      { inbox, voterState: () => voting.state },
      environment,
    );
    reports[`${name ?? "the route"}, tracking deposits`] = (until) => tracker.run(until);
    reports[`${name ?? "the route"}, reporting deposits`] = bridgeReporter(tracker, environment);
    if (watch === undefined) return [voting];
    // Give the watch the route's effective end block, not the configured one. If the route refused
    // the setting, the watch would otherwise treat genuine payments as forged.
    const source = { ...settings.source, endBlock: voting.endBlock };
    return [voting, openWatch({ ...settings, source, watch })];
  });
  const server = createOpsServer({
    ...routes[0].settings.api,
    metrics,
    logger,
    version: VERSION,
    checks: () => runners.flatMap((runner) => runner.checks()),
    problems: () => [],
    tokens: () => [],
  });
  const keepRunning = async (runner: Runner, signal: AbortSignal): Promise<void> => {
    for (; ; runner.open()) {
      await runner.run(signal);
      signal.throwIfAborted();
      throwIfAllFailed(runners);
      const fields = { route: runner.name, problem: messageOf(runner.fault) };
      logger.error("a route has stopped, and the other routes continue", fields);
      await clock.sleep(RESTART_MS, { signal });
    }
  };
  const tasks = runners.map((runner): [string, Task] => [
    runner.name ?? "the route",
    ({ signal }) => keepRunning(runner, signal),
  ]);
  try {
    throwIfAllFailed(runners);
    await server.start();
    await runTasks({ ...Object.fromEntries(tasks), ...reports }, logger, options);
    logger.info("stopped");
  } finally {
    await server.stop();
    for (const runner of runners) runner.close();
  }
}

function refuseExcludedBlock({ name, settings }: RouteSettings, fromBlock?: number): void {
  const { startBlock } = settings.source;
  if (fromBlock === undefined || fromBlock >= startBlock) return;
  const ofRoute = name === null ? "" : ` of route ${name}`;
  throw new ObserverError(
    `--from-block ${fromBlock} is below source.startBlock ${startBlock}${ofRoute}, and earlier deposits may have been paid in another way. ` +
      "If those blocks really belong to this consumer, lower source.startBlock",
  );
}

function throwIfAllFailed(runners: readonly Runner[]): void {
  if (runners.some(({ fault }) => fault === null)) return;
  if (runners.length === 1) throw runners[0]?.fault;
  const faults = runners.map(
    ({ name, fault }) => `\n  ${name ?? "the route"}: ${messageOf(fault)}`,
  );
  throw new ObserverError(`all routes have stopped:${faults.join("")}`);
}

/**
 * Refuses two routes with the same contracts and event, because they would vote on the same ids.
 * @throws ObserverError
 */
export function refuseTwins(routes: Routes): void {
  const idsOf = ({ settings: { source, destination } }: RouteSettings): string => {
    const topic = eventTopicOf(source.event);
    const event = topic.ok ? topic.value : source.event;
    return [
      source.chainId,
      source.address,
      event,
      destination.chainId,
      destination.consumer,
    ].join();
  };
  for (const [first, second] of Map.groupBy(routes, idsOf).values())
    if (second !== undefined)
      throw new ObserverError(
        `the routes ${first?.name} and ${second.name} have the same contracts and event: remove one`,
      );
}
