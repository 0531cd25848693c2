import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { startCluster } from "@quorate/dev/cluster";
import { testClusterId } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { tallyStore } from "../../scenarios/lib/cluster/trustees.ts";
import { newDirectory, quorate, soon, startServers } from "./world.ts";

/** What a client can learn from a node about the cluster and about these ids. */
async function answersOf(node, txIds) {
  const client = createNodeClient(node);
  const { epoch, charter, rules, trustees } = await client.status();
  const bans = trustees.filter(({ banned }) => banned).map((t) => `${t.nodeId} ${t.banReason}`);
  const transactions = await Promise.all(txIds.map((txId) => client.transaction(txId)));
  return { epoch, charter, rules, bans, transactions };
}

async function start(order) {
  const directory = await newDirectory();
  const etcdMembers = order === "etcd" ? 1 : 0;
  const servers = await startServers(join(directory, "servers"), etcdMembers);
  onTestFinished(() => servers.stop());
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: testClusterId(`away-${order}`),
    trustees: order === "etcd" ? 5 : 4,
    threshold: 3,
    confirmations: 1,
    // The submitter has an abort signed only after its deadline.
    rules: { settleMs: 100, deadlineMs: order === "etcd" ? 2_000 : 600_000 },
  });
  onTestFinished(() => cluster.stop());
  /** One digit for each trustee, cast in turn. */
  const vote = async (txId, ballot) => {
    for (const [i, value] of [...ballot].entries())
      await createNodeClient(cluster.nodes[i])
        .vote(txId, value)
        .catch((error) => expect(error.code).toBe("TX_ABORTED"));
  };
  const [stayed, away] = [cluster.nodes[0], cluster.nodes.at(-1)];
  const reaches = (txId, state) =>
    soon(() => createNodeClient(stayed).transaction(txId)).toMatchObject(state);
  return { servers, cluster, vote, reaches, stayed, away };
}

const ABORTED = { status: "ABORTED_BYZANTINE", final: true };

test("with etcd a returning node knows the abort, the result, the charter and the ban that it missed", async () => {
  const { servers, cluster, vote, reaches, stayed, away } = await start("etcd");
  await away.stop();
  await vote("aborted", "123");
  await reaches("aborted", ABORTED);

  const by = (i, ...words) => quorate([...words, "--config", cluster.nodes[i].configFile]);
  const proposal = JSON.parse(await by(0, "trustee", "rules", "--deadline-ms", "600000", "--json"));
  for (const i of [1, 2]) await by(i, "approve", proposal.fingerprint);
  for (const node of cluster.nodes.slice(0, 4))
    await soon(() => answersOf(node, [])).toMatchObject({ epoch: 2 });
  await vote("paid", "7777");
  await reaches("paid", { status: "CONFIRMED" });
  await vote("dissent", "7787");
  await soon(() => answersOf(stayed, [])).toMatchObject({ bans: ["trustee-3 MINORITY_VOTE"] });

  // The submitter does the same after a minute.
  const store = tallyStore(servers.etcd.endpoints, cluster.clusterId);
  onTestFinished(() => store.stop());
  await store.withdraw((await store.asked()).map(({ id }) => id));

  await away.start();
  expect(await createNodeClient(away).vote("paid", "7")).toMatchObject({ outcome: "RECORDED" });
  await soon(async () => (await answersOf(stayed, ["paid"])).transactions[0].votes).toHaveLength(5);
  const txIds = ["aborted", "paid", "dissent"];
  await soon(() => answersOf(away, txIds)).toEqual(await answersOf(stayed, txIds));
});

test("with the trustees' order it knows the abort and the result, without waiting for its turn", {
  tags: "slow",
}, async () => {
  const { vote, reaches, stayed, away } = await start("trustees");
  await away.stop();
  await vote("aborted", "123");
  await reaches("aborted", ABORTED);
  await vote("paid", "777");
  await reaches("paid", { status: "CONFIRMED" });
  await away.start({ env: { QUORATE_CONSENSUS_TURN_MS: "600000" } });
  const txIds = ["aborted", "paid"];
  await soon(() => answersOf(away, txIds)).toEqual(await answersOf(stayed, txIds));
});
