import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { waitUntil } from "@quorate/dev/servers";
import { CURRENT, commandLine } from "../../upgrade/lib/releases.ts";
import { Stage } from "../lib/attack/stage.ts";
import { epochIn } from "../lib/check/log-files.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";

export const scenarios: readonly Scenario[] = [
  {
    name: "log-restart",
    summary:
      "three of five folders of blocks are lost under load: the manual's commands restart the log with every final result",
    short: false,
    play: restartAfterLostDisks,
  },
  {
    name: "log-learner",
    summary:
      "a trustee is added that the log can't do without: the charter waits until it has caught up, and then it votes",
    short: false,
    play: admitLearner,
  },
];

async function openStage(context: ScenarioContext, options = {}) {
  // Bundling blocks this process, so it must not fall into the load.
  CURRENT.programOf("@quorate/cli");
  const stage = await Stage.set(context, {
    servers: await context.servers({ etcdMembers: 0 }),
    evil: [],
    confirmations: 1,
    protocol: { version: 2, deadlineMs: 600_000 },
    nodeSettings: { consensus: { turnMs: 5_000 } },
    ...options,
  });
  stage.hasTakeover = true;
  const path = ({ name }, ...rest) => join(stage.cluster.directory, name, ...rest);
  const cli = (node) => commandLine(CURRENT, path(node));
  const json = (node, ...words) => cli(node).json(...words);
  const until = (what, holds) =>
    waitUntil(holds, { what, timeoutMs: 90_000, pollMs: 500, signal: context.signal });
  return {
    stage,
    nodes: stage.cluster.nodes,
    path,
    cli,
    json,
    until,
    /** Approves as soon as the proposal has reached the node. */
    approve: async (node, hash) => {
      await until(`the proposal at ${node.name}`, async () =>
        (await cli(node).run("proposals")).includes(hash),
      );
      return json(node, "approve", hash, "--yes");
    },
    hasApprovals: (node, count) =>
      until(
        `${count} approvals`,
        async () => (await json(node, "proposals")).proposals[0]?.approved.length === count,
      ),
    adopted: (epoch, nodes) =>
      until(`charter ${epoch} in the log`, () =>
        nodes.every((node) => epochIn(path(node, "blocks")) === epoch),
      ),
  };
}

/** Starts a node that can't get ready yet. */
function launch(node, { signal }: ScenarioContext) {
  node.start({ signal }).catch(() => {});
}

async function expectRefusal(attempt, text: RegExp) {
  const { code, output } = await attempt;
  assert.match(output, text);
  assert.equal(code, 1);
}

async function restartAfterLostDisks(context: ScenarioContext) {
  const { stage, nodes, path, cli, json, until, approve, hasApprovals, adopted } =
    await openStage(context);
  const lost = nodes.slice(0, 3);
  const load = stage.putLoad({ rate: 10, prefix: "during" });
  load.start();
  await stage.vote("before");
  await stage.reached("before", "confirmed");
  await stage.vote("open", nodes.slice(0, 2));

  stage.say("three nodes are killed, and lose their blocks");
  await Promise.all(lost.map((node) => node.kill()));
  load.endOffers();
  for (const node of lost) await rm(path(node, "blocks"), { recursive: true });
  for (const node of lost) launch(node, context);
  await until("all to catch up", async () => {
    const states = (await json(nodes[4], "log", "status")).nodes.map(({ state }) => state);
    return states.join() === "rejoining,rejoining,rejoining,ready,ready";
  });
  stage.say(await cli(nodes[0]).run("log", "status"));

  await expectRefusal(cli(nodes[0]).attempt("log", "restart"), /log halt first/);
  for (const node of nodes.slice(0, 4)) await cli(node).run("log", "halt");
  await expectRefusal(cli(nodes[3]).attempt("log", "restart"), /last block: trustee-5\./);
  await expectRefusal(
    cli(nodes[3]).attempt("log", "restart", "--without", "trustee-5"),
    /--accept-loss/,
  );
  for (const word of ["halt", "resume", "halt"]) await cli(nodes[4]).run("log", word);
  const { fingerprint } = await json(nodes[4], "log", "restart");
  await expectRefusal(cli(nodes[4]).attempt("log", "resume"), /may still come into force/);
  await approve(nodes[0], fingerprint);
  await hasApprovals(nodes[1], 2);
  assert.equal((await approve(nodes[1], fingerprint)).inForce, true);
  await adopted(2, nodes);

  // A vote that has waited through the restart may be refused for its epoch. Its client repeats it.
  await until("answers to all votes", () => load.unanswered === 0);
  for (const { txId, node, code } of load.refused.splice(0)) {
    assert.equal(code, "WRONG_EPOCH");
    load.cast(
      load.offered.find((one) => one.txId === txId),
      [node],
    );
  }
  await stage.vote("open", nodes.slice(2));
  await stage.vote("after");
  await stage.reached("after", "confirmed");
  const { figures } = await stage.close();
  for (const node of nodes)
    for (const { txId } of stage.loads.flatMap(({ offered }) => offered))
      await until(
        `${txId} to be confirmed at ${node.name}`,
        async () => (await createNodeClient(node).transaction(txId)).status === "CONFIRMED",
      );
  return { problems: stage.problems, detail: figures };
}

async function admitLearner(context: ScenarioContext) {
  const { stage, nodes, path, cli, json, until, approve, hasApprovals, adopted } = await openStage(
    context,
    { absent: ["trustee-5"] },
  );
  const [first, second, third, fourth, newcomer] = nodes;
  const change = async (...words) => {
    const { fingerprint } = await json(
      first,
      "trustee",
      ...words,
      ...(words[0] === "rules" ? [] : ["--yes"]),
    );
    await approve(second, fingerprint);
    await hasApprovals(third, 2);
    return approve(third, fingerprint);
  };
  // The second change ends the grace day of the first, so the fifth node is a stranger.
  await change("remove", newcomer.name);
  await adopted(2, stage.honest);
  await change("rules", "--settle-ms", "400");
  await adopted(3, stage.honest);
  await stage.vote("before");
  await stage.reached("before", "confirmed");

  await fourth.stop();
  const { fingerprint, inForce, heldBack } = await change("add", path(newcomer, "card.json"));
  assert.equal(inForce, false);
  assert.match(heldBack, /trustee-5 is offline/);
  launch(newcomer, context);
  await until("the learner to be ready", async () =>
    /trustee-5 +learner +ready/.test(await cli(third).run("log", "status")),
  );
  stage.say(await cli(third).run("log", "status"));
  assert.equal((await approve(third, fingerprint)).inForce, true);
  await adopted(4, stage.honest);
  await until("the newcomer to be ready", async () => (await fetch(`${newcomer.url}/ready`)).ok);
  await stage.vote("after", [first, second, third, newcomer]);
  await stage.reached("after", "confirmed");
  await fourth.start({ signal: context.signal });
  await stage.vote("after", [fourth]);
  const { figures } = await stage.close();
  return { problems: stage.problems, detail: figures };
}
