import assert from "node:assert/strict";
import { copyFile, glob, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { DEFAULT_RULES } from "@quorate/core";
import type { LocalNode } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { CURRENT, commandLine } from "../../upgrade/lib/releases.ts";
import type { Cluster } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import { jsonRpc } from "../lib/json-rpc.ts";
import { Backends, cliAt, heldBy, RIGHT, WRONG } from "../lib/outcomes/backends.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";

const SHORT_DEADLINE_MS = 8_000;
/** So many of the wrong backend's questions are open at its first dissent. */
const OPEN_AT_FIRST = 20;

interface Play {
  readonly context: ScenarioContext;
  readonly cluster: Cluster;
  readonly backends: Backends;
}

export const scenarios: readonly Scenario[] = [
  {
    name: "disputes",
    summary:
      "backends give wrong values under the default rules: one correction, three confirmations or one corrected file bring the results, without a ban or an abort",
    short: false,
    settings: { questions: 500 },
    minutesMax: 15,
    play: (context) =>
      onFourNodes(context, DEFAULT_RULES.deadlineMs, [correction, confirmations, wrongInARow]),
  },
  {
    name: "late-backend",
    summary:
      "the third backend answers after ten deadlines, a change of its keys and a restart of all nodes: the result comes on attempt 1, without a timeout",
    short: false,
    minutesMax: 15,
    play: (context) => onFourNodes(context, SHORT_DEADLINE_MS, [lateBackend]),
  },
];

async function onFourNodes(
  context: ScenarioContext,
  deadlineMs: number,
  parts: readonly ((play: Play) => Promise<void>)[],
) {
  const size = { trustees: 4, threshold: 3 };
  const protocol = { deadlineMs };
  const cluster = await context.cluster({ ...size, protocol, stepsDirectory: null });
  const backends = new Backends(context, cluster);
  for (const part of parts) await part({ context, cluster, backends });
  await expectNoAbort(cluster);
  const problems = await backends.problems();
  for (const [name, attempt] of backends.attempts)
    if (attempt > 1) problems.push(`${name} has its result on attempt ${attempt}`);
  return { problems, detail: { results: backends.attempts.size } };
}

/** A timeout is an abort too. The counter begins at each node's start. */
async function expectNoAbort({ nodes }: Cluster): Promise<void> {
  assert.equal(await metricOf(nodes, "transactions_aborted_byzantine_total"), 0, "aborts");
}

/** One backend is first with a wrong value, which holds the question at the others. */
async function dispute({ cluster, backends }: Play, name: string, wrong: LocalNode) {
  const others = cluster.nodes.filter((node) => node !== wrong);
  await cliAt(wrong).run("ask", name, WRONG, "--no-wait");
  await Promise.all(others.map((node) => cliAt(node).run("ask", name, RIGHT, "--no-wait")));
  await backends.see(name, heldBy(wrong), others);
  await backends.see(name, { waitsFor: { kind: "correction" } }, [wrong]);
}

async function correction(play: Play): Promise<void> {
  const { context, cluster, backends } = play;
  const [name, wrong] = ["corrected", cluster.nodes[3]];
  context.say("one correction");
  await dispute(play, name, wrong);
  assert.match(
    (await cliAt(wrong).attempt("status", name)).stdout,
    /ask corrected VALUE --replace/,
  );
  await cliAt(wrong).run("ask", name, RIGHT, "--replace");
  await backends.seeAnswered(name, cluster.nodes);
}

async function confirmations(play: Play): Promise<void> {
  const { context, cluster, backends } = play;
  const [ada, bob, wrong, dan] = cluster.nodes;
  const name = "confirmed";
  context.say("three confirmations");
  await dispute(play, name, wrong);
  assert.match((await cliAt(ada).attempt("status", name)).stdout, /questions confirm confirmed/);
  for (const node of [dan, ada]) await cliAt(node).run("questions", "confirm", name);
  await backends.see(name, { waitsFor: { kind: "readiness", trustees: [bob.name] } }, [dan, ada]);
  assert.deepEqual(await backends.votersOn(`${name}:1`, ada), []);
  await cliAt(bob).run("questions", "confirm", name);
  await backends.seeAnswered(name, [ada, bob, dan]);
  await backends.see(name, { state: "overruled" }, [wrong]);
}

async function wrongInARow({ context, cluster, backends }: Play): Promise<void> {
  const [wrong, ...others] = cluster.nodes;
  const names = Array.from({ length: context.settings["questions"] }, (_, i) => `row-${i}`);
  const [first, later] = [names.slice(0, OPEN_AT_FIRST), names.slice(OPEN_AT_FIRST)];
  const ask = async (node: LocalNode, some: string[], value: string, ...flags: string[]) => {
    const file = join(context.directory, `${node.name}.csv`);
    await writeFile(file, `id,value\n${some.map((name) => `${name},${value}\n`).join("")}`);
    await cliAt(node).run("ask", "--file", file, ...flags);
  };
  context.say(`one backend is wrong for ${names.length} questions`);
  await ask(wrong, names, WRONG, "--no-wait");
  await Promise.all(others.map((node) => ask(node, first, RIGHT, "--no-wait")));
  for (const name of first) await backends.see(name, heldBy(wrong), others);
  // Without --no-wait, the command succeeds only once every row has its result.
  await Promise.all(others.map((node) => ask(node, later, RIGHT)));
  for (const name of first) await backends.see(name, heldBy(wrong), others);
  await ask(wrong, names, RIGHT, "--replace");
  for (const name of names) await backends.seeAnswered(name, cluster.nodes);
}

async function lateBackend({ context, cluster, backends }: Play): Promise<void> {
  const { signal, say } = context;
  const [ada, bob, late, dan] = cluster.nodes;
  const name = "late";
  await Promise.all([ada, bob].map((node) => cliAt(node).run("ask", name, RIGHT, "--no-wait")));
  say("ten deadlines pass");
  await sleep(10 * SHORT_DEADLINE_MS, null, { signal });
  say(`${late.name} replaces its keys`);
  await replaceKeys(context, cluster, late, [ada, bob, dan]);
  await expectNoAbort(cluster);
  say("all nodes restart");
  await Promise.all(cluster.nodes.map((node) => node.stop({ signal })));
  await Promise.all(cluster.nodes.map((node) => node.start({ signal })));
  await backends.see(name, { attempt: 1, waitsFor: { kind: "values" } }, [ada, bob]);
  await cliAt(late).run("ask", name, RIGHT);
  await backends.seeAnswered(name, [ada, bob, late]);
}

/** Follows docs/operate/trustee.md. The node keeps its settings and its tokens. */
async function replaceKeys(
  { signal }: ScenarioContext,
  { directory, places }: Cluster,
  node: LocalNode,
  [proposer, ...approvers]: readonly LocalNode[],
): Promise<void> {
  const home = dirname(node.configFile);
  const former = `${home}.old`;
  await node.stop({ signal });
  await rename(home, former);
  const address = node.address.split("/p2p/")[0];
  const create = ["trustee", "create", node.name, "--out", home, "--address", address];
  const like = ["--like", join(former, "node.json"), "--rpc", places.rpcUrl];
  const { card, evmAddress } = await commandLine(CURRENT, directory).json(...create, ...like);
  await jsonRpc(places.rpcUrl, "anvil_setBalance", [evmAddress, "0x56bc75e2d63100000"]);
  for await (const file of glob(["node.json", "tokens.json", "*.token"], { cwd: former }))
    await copyFile(join(former, file), join(home, file));

  const proposed = await cliAt(proposer).run("trustee", "replace", node.name, card, "--yes");
  const [, hash] = /proposal\s+(0x\w{64})/.exec(proposed);
  const wait = { timeoutMs: 120_000, pollMs: 1_000, signal };
  for (const approver of approvers) {
    const approves = async () =>
      (await cliAt(approver).attempt("approve", hash, "--yes")).code === 0;
    await waitUntil(approves, { ...wait, what: `${approver.name} to approve` });
  }
  for (const other of [proposer, ...approvers]) {
    const hasIt = async () => (await createNodeClient(other).status()).epoch === 2;
    await waitUntil(hasIt, { ...wait, what: `${other.name} to adopt the charter` });
  }
  await node.start({ signal });
}
