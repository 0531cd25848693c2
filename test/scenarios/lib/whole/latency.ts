import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { jsonRpc } from "../json-rpc.ts";
import { keepAliveAgent, post, requestTo } from "../load/post.ts";
import { quantile } from "../load/quantile.ts";
import { within } from "../within.ts";

export const IDLE_IDS = 7;
const BLOCK_MS = 1_000;
const WAIT_MS = 60_000;
/** The questions for an id's status go out so long before its votes, so that their cost is not measured. */
const ASKING_MS = 100;
const DECIDED = ["THRESHOLD_REACHED", "SUBMITTED", "CONFIRMED"] as const;

/** All trustees vote on one id at a time. @returns the median time from the votes to each step, in ms */
export async function measureIdleLatency(
  nodes: readonly LocalNode[],
  { rpcUrl, logFile }: { readonly rpcUrl: string; readonly logFile: string },
  signal: AbortSignal,
) {
  const [client, agent] = [createNodeClient(nodes[0]), keepAliveAgent()];
  const filter = await jsonRpc(rpcUrl, "eth_newPendingTransactionFilter", []);
  const isSent = async () => (await jsonRpc(rpcUrl, "eth_getFilterChanges", [filter])).length > 0;
  const sends = () => readFileSync(logFile, "latin1").split("eth_sendRawTransaction").length;
  const times: number[][] = [];
  for (let i = 0; i < IDLE_IDS; i++) {
    const txId = `idle-${i}`;
    // An id ends just after a block. This spreads the votes over the block time.
    await sleep((i * BLOCK_MS) / IDLE_IDS, undefined, { signal });
    await isSent();
    // Anvil's log tells when to ask. A call every few ms would take a good part of a core from the cluster.
    const sendsBefore = sends();
    const isInPool = async () => sends() > sendsBefore && (await isSent());
    let startedMs = 0;
    const reached = async (until: readonly string[]): Promise<void> => {
      const { status } = await client.transaction(txId, { until, timeoutMs: WAIT_MS, signal });
      if (!until.includes(status)) throw new Error(`${txId} is still ${status}`);
    };
    const sent = async (): Promise<void> => {
      if (!(await within(WAIT_MS, isInPool, { pollMs: 5, signal })))
        throw new Error(`${txId} was not sent to the chain`);
    };
    const steps = [reached(DECIDED), sent(), reached(["CONFIRMED"])];
    const vote = async (): Promise<void> => {
      await sleep(ASKING_MS, undefined, { signal });
      startedMs = performance.now();
      const ballot = JSON.stringify({ txId, value: "7" });
      const answers = nodes.map((node) => post(requestTo(node, "/v1/votes", agent), ballot));
      for (const { status, body } of await Promise.all(answers))
        if (status < 200 || status >= 300) throw new Error(`a vote on ${txId} has failed: ${body}`);
    };
    const [msOfSteps] = await Promise.all([
      Promise.all(steps.map((step) => step.then(() => performance.now() - startedMs))),
      vote(),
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
