import { createNodeClient } from "@quorate/api";
import { startCluster } from "@quorate/dev/cluster";
import { expect, test } from "vitest";
import { newDirectory, soon, started, startServers } from "./world.ts";

const directory = await newDirectory();
const servers = await started(startServers(`${directory}/servers`, 0));
// This address reaches the local chain, but does not count as loopback.
const rpcUrls = [servers.anvil.rpcUrl.replace("127.0.0.1", "0.0.0.0")];
const cluster = await started(
  startCluster({
    servers,
    directory: `${directory}/cluster`,
    clusterId: "sole",
    trustees: 2,
    threshold: 2,
    confirmations: 1,
    placeOf: (app) => ({
      settings: [{ chain: app.endsWith("1") ? { rpcUrls } : { rpcUrls, quorum: 1 } }],
    }),
  }),
);

test("a node with a sole provider votes, but lists the result only if it trusts that provider", async () => {
  const [wary, trusting] = cluster.nodes.map((node) => createNodeClient(node));
  await Promise.all([wary.vote("pay-1", "7"), trusting.vote("pay-1", "7")]);
  const feedOf = async ({ url, token }) => {
    const headers = { authorization: `Bearer ${token}` };
    return await (await fetch(`${url}/v1/outcomes`, { headers })).json();
  };
  await soon(() => feedOf(cluster.nodes[1]), 90_000).toMatchObject({ outcomes: [{ value: "7" }] });
  expect(await feedOf(cluster.nodes[0])).toMatchObject({
    outcomes: [],
    caughtUp: false,
    problem: expect.stringContaining("only one chain provider"),
  });
});
