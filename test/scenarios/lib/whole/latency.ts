import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/localcluster";
import { jsonRpc } from "../json-rpc.ts";
import { quantile } from "../load/quantile.ts";
import { within } from "../within.ts";

export const IDLE_IDS = 7;
const BLOCK_MS = 1_000;
const WAIT_MS = 60_000;
const DECIDED = ["THRESHOLD_REACHED", "SUBMITTED", "CONFIRMED"] as const;

/** All trustees vote on one id at a time. @returns the median time from the votes to each step, in ms */
export async function measureIdleLatency(
  nodes: readonly LocalNode[],
  rpcUrl: string,
  signal: AbortSignal,
) {
  const clients = nodes.map((node) => createNodeClient(node));
  const filter = await jsonRpc(rpcUrl, "eth_newPendingTransactionFilter", []);
  const isSent = async () => (await jsonRpc(rpcUrl, "eth_getFilterChanges", [filter])).length > 0;
  const times: number[][] = [];
  for (let i = 0; i < IDLE_IDS; i++) {
    const txId = `idle-${i}`;
    // An id ends just after a block. This spreads the votes over the block time.
    await sleep((i * BLOCK_MS) / IDLE_IDS, undefined, { signal });
    await isSent();
    const startedMs = performance.now();
    const reached = async (until: readonly string[]): Promise<void> => {
      const { status } = await clients[0].transaction(txId, { until, timeoutMs: WAIT_MS, signal });
      if (!until.includes(status)) throw new Error(`${txId} is still ${status}`);
    };
    const sent = async (): Promise<void> => {
      if (!(await within(WAIT_MS, isSent, { pollMs: 5, signal })))
        throw new Error(`${txId} was not sent to the chain`);
    };
    const steps = [reached(DECIDED), sent(), reached(["CONFIRMED"])];
    const [msOfSteps] = await Promise.all([
      Promise.all(steps.map((step) => step.then(() => performance.now() - startedMs))),
      ...clients.map((client) => client.vote(txId, "7", { signal })),
    ]);
    times.push(msOfSteps);
  }
  const medianOf = (step: number) =>
    quantile(
      times.map((msOfSteps) => msOfSteps[step]),
      0.5,
    );
  return { decision: medianOf(0), "the chain's pool": medianOf(1), CONFIRMED: medianOf(2) };
}
