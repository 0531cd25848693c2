import assert from "node:assert/strict";
import { createNodeClient } from "@quorate/api";
import { DATA_VERSIONS, RULES_VERSION } from "@quorate/core";
import type { LocalApp } from "@quorate/localcluster";
import { CURRENT } from "../../../release/lib/releases.ts";
import type { OldCluster } from "./old-cluster.ts";

/** Turns on what today's release ships switched off, by the commands of the upgrade guide. */
export interface Switch {
  /** @param outdated the processes that still run the old release */
  expectBlocked(outdated: readonly LocalApp[]): Promise<void>;
  /** @returns the fields of a node's status that it has changed */
  make(): Promise<object>;
}

/** @returns null if the old release has created the cluster with everything on */
export async function switchOf(drill: OldCluster): Promise<Switch | null> {
  if (drill.order === "etcd") {
    const from = await dataVersionOf(drill);
    return from < DATA_VERSIONS.newest ? dataSwitch(drill, from) : null;
  }
  const { rules } = await drill.oldApi.createNodeClient(drill.nodes[0]).status();
  return (rules.version ?? 1) < RULES_VERSION ? rulesSwitch(drill) : null;
}

const UPGRADE = ["cluster", "upgrade", "--config", "submitter.json"];

const dataVersionOf = async ({ stage }: OldCluster): Promise<number> =>
  Number((await stage.under("config/")).get("data_version"));

function dataSwitch(drill: OldCluster, from: number): Switch {
  const { attempt, run } = drill.cli(CURRENT, drill.cluster.submitter);
  return {
    async expectBlocked(outdated) {
      const { code, stdout, output } = await attempt(...UPGRADE, "--json");
      assert.equal(code, 1, `cluster upgrade was not refused: ${output}`);
      const named = JSON.parse(stdout).processes.filter(({ state }) => state === "outdated");
      assert.deepEqual(
        named.map(({ kind }) => kind),
        outdated.map((app) => ("nodeId" in app ? "node" : "submitter")),
      );
      assert.equal(await dataVersionOf(drill), from);
    },
    async make() {
      drill.stage.say("quorate cluster upgrade");
      await run(...UPGRADE, "--dry-run");
      assert.equal(await dataVersionOf(drill), from);
      await run(...UPGRADE);
      assert.equal(await dataVersionOf(drill), DATA_VERSIONS.newest);
      return {};
    },
  };
}

const RAISE = ["trustee", "rules", "--rules-version", String(RULES_VERSION)];

function rulesSwitch(drill: OldCluster): Switch {
  const { stage, cluster, nodes, until } = drill;
  return {
    async expectBlocked([outdated]) {
      const upgraded = nodes.find((node) => node !== outdated);
      const { code, output } = await drill.cli(CURRENT, upgraded).attempt(...RAISE);
      assert.match(output, new RegExp(`start this release on ${outdated.name},`));
      assert.equal(code, 1);
    },
    async make() {
      const [proposer, ...approvers] = nodes
        .slice(0, cluster.threshold)
        .map((node) => drill.cli(CURRENT, node));
      stage.say(`quorate ${RAISE.join(" ")}`);
      const dryRun = await proposer.attempt(...RAISE, "--dry-run");
      assert.equal(dryRun.code, 0, dryRun.output);
      stage.expect(/audit/.test(dryRun.output), "the dry run does not warn of older auditors");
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
      const { epoch, charter, rules } = await clients[0].status();
      assert.deepEqual([charter, rules.version], [fingerprint, RULES_VERSION]);
      return { epoch, charter, rules };
    },
  };
}
