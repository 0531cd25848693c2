// A program for 0.3.0 that uses the members which 0.2.0's types lack. It is compiled, and never run.
import type { createNodeClient, NodeClient } from "@quorate/api";
import type { Order, Recorder } from "@quorate/engine";

export async function ask(client: NodeClient, own: ReturnType<typeof createNodeClient>) {
  await client.reportRoutes([]);
  const chainId: number = (await client.consumer("0x")).chainId;
  const count: number = (await client.votes("a")).votes.length;
  return [chainId, count, (await own.votes("a")).votes.map((vote) => vote.nodeId)];
}

export const wrapped = (client: NodeClient): NodeClient => ({ ...client, votes: client.votes });

export const orderOf = (order: Order, recorder: Recorder): Order => ({
  ...order,
  wire: (_node, { metrics }) => {
    metrics.votesReceived.inc({});
    return recorder;
  },
});
