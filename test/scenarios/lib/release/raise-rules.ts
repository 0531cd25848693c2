import assert from "node:assert/strict";
import { createNodeClient, type NodeStatus } from "@quorate/api";
import type { LocalNode } from "@quorate/localcluster";
import { CURRENT } from "../../../release/lib/releases.ts";
import type { OldCluster } from "./old-cluster.ts";

// The switch of the trustees' order, by the commands of docs/operate/upgrade.md.

const RAISE = ["trustee", "rules", "--rules-version", "2"];

/** @param outdated the node that still runs the old release */
export async function expectRaiseBlocked(drill: OldCluster, outdated: LocalNode): Promise<void> {
  const { attempt } = drill.cli(
    CURRENT,
    drill.nodes.find((node) => node !== outdated),
  );
  const plain = await attempt(...RAISE);
  assert.match(plain.output, new RegExp(`start this release on ${outdated.name},`));
  assert.equal(plain.code, 1);
}

/** @returns a node's status, once each has taken its first snapshot */
export async function raiseRules(drill: OldCluster): Promise<NodeStatus> {
  const { stage, cluster, nodes, until } = drill;
  const [proposer, ...approvers] = nodes
    .slice(0, cluster.threshold)
    .map((node) => drill.cli(CURRENT, node));
  stage.say(`quorate ${RAISE.join(" ")}`);
  const { fingerprint } = await proposer.json(...RAISE);
  for (const [index, { json }] of approvers.entries()) {
    await until(`${index + 1} approvals`, async () => {
      const { proposals } = await json("proposals");
      return proposals[0]?.approved.length === index + 1;
    });
    await json("approve", fingerprint);
  }
  const clients = nodes.map((node) => createNodeClient(node));
  for (const client of clients)
    await until("a first snapshot", async () => (await client.status()).log.snapshotHeight > 0);
  const status = await clients[0].status();
  assert.partialDeepStrictEqual(status, { charter: fingerprint, rules: { version: 2 } });
  return status;
}
