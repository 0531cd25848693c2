import assert from "node:assert/strict";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { CURRENT, releaseOf } from "../../upgrade/lib/releases.ts";
import { Backends, cliAt, heldBy, RIGHT, WRONG } from "../lib/outcomes/backends.ts";
import { type OldCluster, type Order, startOldCluster } from "../lib/release/old-cluster.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";

// Ada's and Bob's nodes are upgraded first. With t = 3, every result then needs both releases.

/** The last release without pre-votes. */
const OLD = releaseOf("0.7.0");
const ORDERS: readonly Order[] = ["etcd", "trustees"];
const DEADLINE_MS = 10_000;
const STORED = "stored-dispute";

export const scenarios: readonly Scenario[] = ORDERS.map((order) => ({
  name: `mixed-questions-${order}`,
  summary: `a cluster in ${order === "etcd" ? "etcd" : "BFT"} mode is half ${OLD.version}: questions get results after timeouts and disputes, and holds outlast an upgrade and a rollback`,
  short: false,
  ...(order === "etcd" && { needs: "etcd" as const }),
  minutesMax: 20,
  play: (context) => play(context, order),
}));

async function play(context: ScenarioContext, order: Order): Promise<ScenarioOutcome> {
  // Bundling blocks this process, so it must not fall into a deadline.
  for (const app of ["node", "submitter", "cli"] as const) CURRENT.programOf(`@quorate/${app}`);
  const drill = await startOldCluster(context, order, OLD, {
    trustees: 4,
    evil: [],
    submitters: 1,
    valueBits: 64,
    protocol: { deadlineMs: DEADLINE_MS },
    submitterSettings: { leaseTtlSeconds: 60 },
  });
  const { cluster, stage } = drill;
  const [ada, bob, cy, dan] = drill.nodes;
  const backends = new Backends(context, cluster);

  stage.say(`${OLD.version} stores a dispute`);
  await backends.give(STORED, RIGHT, [ada, cy]);
  await backends.give(STORED, WRONG, [bob]);
  await backends.see(STORED, { state: "disputed", nextAttempt: 2 }, [ada, bob, cy]);
  for (const node of [ada, bob]) await drill.replace([node], CURRENT);

  stage.say("timeouts and disputes between the releases");
  await Promise.all([
    lateBackend(backends, "late-at-new", [cy, dan], ada),
    lateBackend(backends, "late-at-old", [ada, bob], cy),
    wrongAtNewNode(drill, backends),
    wrongAtOldNode(drill, backends),
  ]);
  await storedDisputeHolds(drill, backends);

  for (const app of [cy, dan, ...cluster.submitters]) await drill.replace([app], CURRENT);
  await holdOutlastsRollback(drill, backends);
  await upgradeRules(drill);

  stage.say("a correction under rules version 3");
  await backends.give("corrected", WRONG, [dan]);
  await backends.give("corrected", RIGHT, [ada, bob, cy]);
  await backends.see("corrected", heldBy(dan), [ada, bob, cy]);
  await cliAt(dan).run("ask", "corrected", RIGHT, "--replace");
  await backends.seeAnswered("corrected", drill.nodes);
  assert.equal(backends.attempts.get("corrected"), 1);

  return {
    problems: [...stage.problems, ...(await backends.problems())],
    detail: { "attempts of the results": Object.fromEntries(backends.attempts) },
  };
}

/** The command that a trustee with the old release needs after differing votes. */
function giveAgain({ old, cli }: OldCluster, node: LocalNode, name: string): Promise<string> {
  return cli(old, node).run("ask", name, RIGHT, "--attempt", "2", "--no-wait");
}

async function lateBackend(
  backends: Backends,
  name: string,
  early: readonly LocalNode[],
  late: LocalNode,
): Promise<void> {
  await backends.give(name, RIGHT, early);
  await backends.see(name, { state: "waiting", attempt: 2 }, early);
  await backends.give(name, RIGHT, [late]);
  await backends.seeAnswered(name, [...early, late]);
}

async function wrongAtNewNode(drill: OldCluster, backends: Backends): Promise<void> {
  const [ada, bob, cy] = drill.nodes;
  const name = "wrong-at-new";
  await Promise.all([backends.give(name, RIGHT, [ada, cy]), backends.give(name, WRONG, [bob])]);
  await backends.see(name, { state: "disputed", attempt: 2 }, [ada, bob]);
  await backends.see(name, { state: "disputed", nextAttempt: 2 }, [cy]);
  await cliAt(bob).run("ask", name, RIGHT, "--replace", "--no-wait");
  await backends.see(name, { waitsFor: { kind: "oldRelease", trustees: [cy.name] } }, [ada, bob]);
  assert.match((await cliAt(ada).attempt("status", name)).stdout, /--attempt 2/);
  await giveAgain(drill, cy, name);
  await backends.seeAnswered(name, [ada, bob, cy]);
}

/** The upgraded trustees need no command. */
async function wrongAtOldNode(drill: OldCluster, backends: Backends): Promise<void> {
  const [ada, bob, cy] = drill.nodes;
  const name = "wrong-at-old";
  await Promise.all([backends.give(name, RIGHT, [ada, bob]), backends.give(name, WRONG, [cy])]);
  await backends.see(name, { state: "disputed", attempt: 2 }, [ada, bob]);
  await backends.see(name, { state: "disputed", nextAttempt: 2 }, [cy]);
  await giveAgain(drill, cy, name);
  await backends.seeAnswered(name, [ada, bob, cy]);
}

/** Both old nodes vote again, so only Ada's hold stands between Bob and a result. */
async function storedDisputeHolds(drill: OldCluster, backends: Backends): Promise<void> {
  const [ada, bob, cy, dan] = drill.nodes;
  drill.stage.say("the stored dispute stays held");
  await backends.give(STORED, RIGHT, [dan]);
  await backends.see(STORED, { state: "disputed", nextAttempt: 2 }, [dan]);
  await Promise.all([cy, dan].map((node) => giveAgain(drill, node, STORED)));
  await backends.see(STORED, { ...heldBy(bob), attempt: 3 }, [ada]);
  assert.deepEqual((await backends.votersOn(`${STORED}:2`, ada)).toSorted(), [cy.name, dan.name]);
  await cliAt(bob).run("ask", STORED, RIGHT, "--replace", "--no-wait");
  await backends.seeAnswered(STORED, drill.nodes);
}

/** Beside the old release a node votes at once, but not on a held question. Nor does the old node. */
async function holdOutlastsRollback(drill: OldCluster, backends: Backends): Promise<void> {
  const [ada, bob, cy, dan] = drill.nodes;
  const name = "rolled-back";
  await drill.until("every node to see the upgrade", async () => {
    const seen = drill.nodes.map((node) =>
      cliAt(node).attempt("ask", name, RIGHT, "--dry-run", "--json"),
    );
    return (await Promise.all(seen)).every(
      ({ code, stdout }) => code === 0 && !stdout.includes("oldRelease"),
    );
  });
  await backends.give(name, WRONG, [cy]);
  await backends.give(name, RIGHT, [ada, bob, dan]);
  await backends.see(name, heldBy(cy), [ada, bob, dan]);
  await drill.replace([ada], drill.old);
  // With this result, every node has voted beside the old release.
  await backends.give("after-rollback", RIGHT, drill.nodes);
  await backends.seeAnswered("after-rollback", drill.nodes);
  await drill.replace([ada], CURRENT);
  await backends.see(name, { ...heldBy(cy), attempt: 1 }, [ada, bob]);
  assert.deepEqual(await backends.votersOn(`${name}:1`, bob), []);
  await cliAt(cy).run("ask", name, RIGHT, "--replace", "--no-wait");
  await backends.seeAnswered(name, drill.nodes);
}

/** Three trustees run the same command. */
async function upgradeRules({ stage, nodes, until }: OldCluster): Promise<void> {
  stage.say("cluster upgrade");
  for (const node of nodes.slice(0, 3)) await cliAt(node).run("cluster", "upgrade");
  for (const node of nodes)
    await until(`${node.name} to adopt the second charter`, async () => {
      return (await createNodeClient(node).status()).epoch === 2;
    });
  const { rules } = await cliAt(nodes[3]).json("cluster", "upgrade");
  assert.partialDeepStrictEqual(rules, { outcome: "current", from: 3 });
}
