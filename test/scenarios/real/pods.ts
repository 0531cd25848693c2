import { deployGuardedBridge, type GuardedBridge } from "@quorate/bridge/chain";
import type { AppPlace } from "@quorate/dev/cluster";
import { type AnvilServer, waitUntil } from "@quorate/dev/servers";
import { startObserver } from "../lib/bridge/observer-process.ts";
import { startChain } from "../lib/bridge/own-chains.ts";
import { type Cluster, trusteesUpTo } from "../lib/cluster/cluster.ts";
import { isIsolated, playIsolated, requireNamespaces } from "../lib/real/isolated.ts";
import { GENEROUS_GUARD, Payments } from "../lib/real/payments.ts";
import { makeControlGroups } from "../lib/real/pods/control-groups.ts";
import { NEXT_TAG } from "../lib/real/pods/image.ts";
import { provideKubernetes, startKubernetesNode } from "../lib/real/pods/kubernetes-node.ts";
import { exposeToPods, HOST } from "../lib/real/pods/network.ts";
import { PROCESSES, Release } from "../lib/real/pods/release.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";

const STEP_MS = 240_000;
const FINALITY = 2;
/** The chart's default. The first trustee's load balancer listens there, and the others above it. */
const GOSSIP_PORT = 4_001;

export const scenario: Scenario = {
  name: "pods",
  summary:
    "a trustee's node, observer and relay run as pods under a real kubelet: deposits are paid after the move-in, an upgrade and a kill",
  short: false,
  minutesMax: 20,
  async play(context) {
    if (isIsolated()) return await play(context);
    await requireNamespaces();
    const inControlGroups = makeControlGroups(context);
    await provideKubernetes(context);
    return await playIsolated(context, "pods", inControlGroups);
  },
};

async function play(context: ScenarioContext): Promise<ScenarioOutcome> {
  context.say("starting Kubernetes");
  const release = new Release(context, await startKubernetesNode(context));
  try {
    const { cluster, bridge } = await startBridge(context, release);
    return await operate(context, release, new Payments(cluster, bridge), bridge);
  } catch (error) {
    context.say(await release.describe());
    throw error;
  }
}

/** The first of four trustees runs in pods. The fourth is offline, so each block and each result needs the pods. */
async function startBridge(
  context: ScenarioContext,
  release: Release,
): Promise<{ cluster: Cluster; bridge: GuardedBridge }> {
  const source = await startChain(context, "source", { chainId: 31_338, blockTimeSeconds: 1 });
  const { anvil: destination } = await context.servers();
  const twoEndpoints = ({ rpcUrl }: AnvilServer): Promise<string[]> =>
    Promise.all([exposeToPods(context, rpcUrl), exposeToPods(context, rpcUrl)]);
  const sourceUrls = await twoEndpoints(source);
  const destinationUrls = await twoEndpoints(destination);
  const cluster = await context.cluster({
    trustees: 4,
    valueBits: 256,
    absent: trusteesUpTo(4),
    protocol: { deadlineMs: 900_000 },
    nodeSettings: {
      chain: { rpcUrls: destinationUrls, pollMs: 1_000 },
      consensus: { turnMs: 5_000 },
    },
    placeOf,
    stepsDirectory: null,
  });
  const [, owner, guardian, payer] = destination.accounts;
  const bridge = await deployGuardedBridge({
    ...GENEROUS_GUARD,
    source: { rpcUrl: source.rpcUrl, ...owner },
    destination: { rpcUrl: destination.rpcUrl, ...owner },
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    owner: owner.address,
    guardians: [guardian.address],
  });
  const { route } = bridge;
  const [node, second, third] = cluster.nodes;
  context.say("installing the chart, and moving the node in");
  await release.install({
    node,
    route,
    sourceUrls,
    destinationUrls,
    finality: FINALITY,
    guardianKey: guardian.privateKey,
    payerKey: payer.privateKey,
  });
  await Promise.all([second.start(), third.start()]);
  for (const other of [second, third]) {
    const polling = { finality: FINALITY, pollMs: 1_000 };
    const observer = await startObserver(other, route, [source.rpcUrl], undefined, polling);
    context.atEnd(() => observer.process().kill());
  }
  await release.awaitReady();
  return { cluster, bridge };
}

function placeOf(name: string): AppPlace {
  const index = trusteesUpTo(4).indexOf(name);
  const listen = `/ip4/${HOST}/tcp/${GOSSIP_PORT + index}`;
  const api = { host: "127.0.0.1", port: 7_701 + index };
  return { addresses: { listen, reachable: listen, api } };
}

async function operate(
  { say, signal }: ScenarioContext,
  release: Release,
  payments: Payments,
  bridge: GuardedBridge,
): Promise<ScenarioOutcome> {
  const problems: string[] = [];
  const until = (what: string, holds: () => Promise<boolean>): Promise<void> => {
    say(`waiting for ${what}`);
    return waitUntil(holds, { what, timeoutMs: STEP_MS, pollMs: 1_000, signal });
  };
  const pay = async (when: string): Promise<void> => {
    await payments.deposit();
    await until(`a payment ${when}`, () => payments.isLastPaid());
  };
  const expectRestarts = async (count: number, when: string): Promise<void> => {
    for (const process of PROCESSES) {
      const { restartCount } = await release.statusOf(process);
      if (restartCount !== count) problems.push(`${when}: ${restartCount} restarts of ${process}`);
    }
  };
  await pay("after the move-in");
  say("running commands in the pods");
  for (const process of PROCESSES) await release.quorate(process, "doctor");
  await release.quorate("node", "healthcheck --ready");
  await release.quorate("node", "vote by-hand 42");
  await expectRestarts(0, "before the upgrade");

  say("upgrading the release");
  await release.upgrade();
  await pay("after the upgrade");
  for (const process of PROCESSES) {
    const { image } = await release.statusOf(process);
    if (!image.endsWith(`:${NEXT_TAG}`)) problems.push(`the ${process} still runs ${image}`);
  }

  for (const process of PROCESSES) await release.kill(process);
  await pay("after SIGKILL of each container");
  await release.awaitReady();
  await expectRestarts(1, "after one kill");
  const second = await release.quorate("node", "vote by-hand 43 --json").catch(String);
  if (!second.includes("ALREADY_VOTED")) problems.push(`the node forgot its vote: ${second}`);

  problems.push(...(await payments.findProblems()));
  await release.quorate("observer", "guard pause");
  await until("the guard to be paused", () => bridge.guard.isPaused());
  return { problems, detail: { deposits: payments.count } };
}
