import { createNodeClient } from "@quorate/api";
import type { BridgeExchange } from "@quorate/api/internal";
import { Job, paced, Problems, type Task } from "@quorate/core/runtime";
import { readSecret } from "@quorate/platform/settings";
import type { Environment } from "../../deposits/source/compose-source.ts";
import type { TrackerRunner } from "../tracker/tracker-runner.ts";
import { answerQuery, bridgeIdOf, bridgeReportOf } from "./deposit-report.ts";

/**
 * The pause after a failed exchange, in ms. `PAUSE_MS` follows a successful one, and limits the
 * work that searches can cause.
 */
const RETRY_MS = 3_000;
const PAUSE_MS = 10;

/**
 * Reports a route's deposits to the node, and answers the node's searches by long polling: the node
 * delays each response until it has a search, for up to 10 s. The node therefore stores no
 * deposits, and never has to connect to the observer.
 */
export function bridgeReporter(tracking: TrackerRunner, environment: Environment): Task {
  const { route } = tracking;
  const { url, tokenFile } = route.settings.node;
  const id = bridgeIdOf(route);
  let answers: BridgeExchange["answers"] = [];
  const exchange = async (signal: AbortSignal): Promise<number> => {
    const node = createNodeClient({ url, token: readSecret(tokenFile, "token file") });
    const body = { answers, bridge: bridgeReportOf(tracking) };
    answers = [];
    const { queries } = await node.reportBridge(body, { signal });
    const { book } = tracking;
    if (book !== null)
      answers = queries.map((query) => ({ id: query.id, deposits: answerQuery(book, id, query) }));
    return PAUSE_MS;
  };
  const plan = { name: "reporting the deposits", ...paced(exchange), retryMs: () => RETRY_MS };
  const job = new Job(plan, { ...environment, problems: new Problems(environment) });
  return (options) => job.run(options);
}
