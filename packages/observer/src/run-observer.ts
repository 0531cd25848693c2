import { createOpsServer, roleOfToken } from "@quorate/http";
import type { Logger } from "@quorate/ports";
import { type ObserverSettings, VERSION } from "@quorate/settings";
import { createMetrics, systemClock } from "@quorate/telemetry";
import { composeConnections } from "./compose.ts";
import { ObserverError } from "./errors.ts";
import { Observer } from "./observer.ts";
import { explainStateError, ObserverState } from "./state.ts";

export interface RunOptions {
  /** The first block to read, whatever the cursor says. */
  readonly fromBlock?: number | undefined;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Observes, and serves `/health`, `/ready` and `/metrics`, until the signal aborts. */
export async function runObserver(settings: ObserverSettings, options: RunOptions): Promise<void> {
  try {
    await observe(settings, options);
  } catch (error) {
    throw explainStateError(settings.stateFile, error);
  }
}

async function observe(
  settings: ObserverSettings,
  { fromBlock, logger, signal }: RunOptions,
): Promise<void> {
  const metrics = createMetrics();
  const connections = composeConnections(settings, { clock: systemClock(), logger, metrics });
  const { route, topic, health, node } = connections;
  if (roleOfToken(node.token ?? "") !== "vote")
    throw new ObserverError(`${settings.node.tokenFile} must hold a token with the role vote`);
  const state = new ObserverState(settings.stateFile, settings.source.startBlock);
  const server = createOpsServer({
    ...settings.api,
    metrics,
    logger,
    version: VERSION,
    checks: () => health.checks(),
    problems: () => [],
    tokens: () => [],
  });
  try {
    state.bind({
      "source.chainId": route.sourceChainId,
      "source.address": route.source,
      "source.event": topic,
      "destination.chainId": route.destinationChainId,
      "destination.consumer": route.consumer,
    });
    state.followStartBlock(logger);
    await server.start();
    if (fromBlock !== undefined) {
      const next = state.cursor().block + 1;
      if (fromBlock > next)
        logger.warn("--from-block skips blocks", { from: next, to: fromBlock - 1 });
      state.restartAt(fromBlock);
    }
    logger.info("observing", { ...route, topic, fromBlock: state.cursor().block + 1 });
    await new Observer(settings, state, connections).run(signal);
    logger.info("stopped");
  } finally {
    await server.stop();
    state.close();
  }
}
