import type { Logger } from "@quorate/core/ports";
import { runTasks } from "@quorate/core/runtime";
import { countRpcCalls, hasRpcHeaders, requireHeadersFile } from "@quorate/evm";
import { createOpsServer } from "@quorate/platform/http";
import { type RelaySettings, refuseExposures, VERSION } from "@quorate/platform/settings";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { nameOfRoute } from "../deposits/rules/route.ts";
import { composeRelay } from "./compose.ts";
import { Relay } from "./relay.ts";
import { explainStateError, RelayState } from "./state.ts";

/** The relay is not ready while one of these checks fails. */
const ESSENTIAL = ["source", "destination", "sending"];

export interface RelayOptions {
  /**
   * The value of `--lift-end`: an end block that the cursor has passed, and that the settings may
   * now raise or remove.
   */
  readonly liftEnd?: number | undefined;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/**
 * Pays every recorded deposit, and serves `/health`, `/ready` and `/metrics`, until the signal
 * aborts.
 */
export async function runRelay(settings: RelaySettings, options: RelayOptions): Promise<void> {
  const { logger } = options;
  const metrics = createMetrics();
  const environment = { clock: systemClock(), logger, metrics };
  requireHeadersFile(settings, environment);
  refuseExposures(settings, hasRpcHeaders);
  countRpcCalls({ source: settings.source, destination: settings.destination }, environment);
  const connections = composeRelay(settings, environment);
  const { route, topic, payer, problems } = connections;
  const subject = nameOfRoute(route, topic);
  const state = new RelayState(settings.stateFile, settings.source.startBlock, subject);
  let relay: Relay;
  const text = (): Promise<string> => {
    relay.measure();
    return metrics.text();
  };
  const server = createOpsServer({
    ...settings.api,
    metrics: { contentType: metrics.contentType, text, vitals: () => metrics.vitals() },
    logger,
    version: VERSION,
    checks: () => problems.checks(ESSENTIAL),
    problems: () => [],
    tokens: () => [],
  });
  try {
    relay = new Relay(settings, state, connections, options.liftEnd);
    await server.start();
    logger.info("relaying", {
      ...route,
      topic,
      payer,
      fromBlock: state.scan.cursor().block + 1,
      endBlock: state.scope.endBlock,
      where: connections.source.filter?.text,
    });
    await runTasks(relay.tasks(), logger, options);
    logger.info("stopped");
  } catch (error) {
    throw explainStateError(settings.stateFile, error);
  } finally {
    await server.stop();
    state.close();
  }
}
