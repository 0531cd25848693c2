import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { FIRST_ATTEMPT, guardCalls, logHashOf, type ObservedLog } from "@quorate/bridge/chain";
import {
  SOURCE_CONFIRMATIONS,
  startObserver,
} from "../../../packages/cli/src/local/demo/observers.ts";
import {
  accountOf,
  ETHER,
  GuardedStage,
  TERMS,
} from "../../../packages/cli/src/local/demo/theft/guarded-stage.ts";
import { Thieves } from "../../../packages/cli/src/local/demo/theft/thieves.ts";
import { CURRENT, commandLine } from "../../upgrade/lib/releases.ts";
import { startChain, startCluster } from "../lib/bridge/own-chains.ts";
import { type RelayProcess, startRelay } from "../lib/bridge/relay-process.ts";
import { recipientOf } from "../lib/bridge/source-chain.ts";
import type { Cluster } from "../lib/cluster/cluster.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";

/** The threshold is three, so a hold needs the approvals of all four guardians. */
const TRUSTEES = 4;
const SMALL = ETHER / 10n;
const LARGE = 5n * TERMS.allowanceWei;

interface Story {
  readonly context: ScenarioContext;
  readonly stage: GuardedStage;
  readonly cluster: Cluster;
  readonly relay: RelayProcess;
  readonly thieves: Thieves;
  /** The recipient of each true deposit. */
  readonly recipients: Map<ObservedLog, string>;
  readonly settled: Set<ObservedLog>;
}

export const scenario: Scenario = {
  name: "approvals",
  summary:
    "a true hold waits for a stopped watch, t stolen machines take only the allowance while no watch runs, and no settled deposit is paid after a move",
  short: false,
  forgesRecords: true,
  play: async (context) => {
    const story = await begin(context);
    const status = await waitForOneWatch(story);
    const loss = await stealUnwatched(story);
    await settleAndMove(story);
    await checkPayments(story);
    return { problems: [], detail: { status, ...loss } };
  },
};

async function begin(context: ScenarioContext): Promise<Story> {
  const source = await startChain(context, "source", { chainId: 31_338 });
  const destination = await startChain(context, "destination", { blockTimeSeconds: 1 });
  const cluster = await startCluster(context, destination, TRUSTEES);
  const stage = await GuardedStage.deploy(
    { source, destination },
    cluster,
    context.signal,
    "approval",
  );
  context.atEnd(() => stage.stopObservers());
  const relay = await startRelay({
    name: "relay",
    directory: context.directory,
    route: stage.bridge.route,
    sourceUrls: [source.rpcUrl],
    destinationUrls: [destination.rpcUrl],
    privateKey: accountOf(destination, "relay").privateKey,
    settings: { source: { finality: SOURCE_CONFIRMATIONS } },
  });
  context.atEnd(() => relay.process().kill());
  await stage.observe(cluster, "all");
  const thieves = new Thieves(stage, cluster);
  return { context, stage, cluster, relay, thieves, recipients: new Map(), settled: new Set() };
}

/** Two true holds lack one approval. The owner settles one of them. @returns what `status` says of the wait */
async function waitForOneWatch(story: Story): Promise<string> {
  const { context, stage, cluster, relay } = story;
  const { guard, route } = stage.bridge;
  const absent = cluster.nodes.at(-1);
  await untilStatus(story, /4 of 4 watches can approve/);
  context.say(`the watch of ${absent.name} is down`);
  await stage.observers.at(-1).kill();
  stage.observers = stage.observers.slice(0, -1);
  const waiting = await deposit(story, LARGE);
  const settled = await deposit(story, LARGE);
  const small = await deposit(story, SMALL);
  await stage.finalize();
  await stage.untilState(small, "paid");
  await stage.until(
    "three approvals",
    async () => (await approvalsOf(stage, waiting)) === TRUSTEES - 1,
  );
  await stage.untilState(settled, "held");
  await settle(story, settled);

  await stage.until(
    "the relay to show the wait",
    async () => (await relay.metric("unapproved_holds")) === 1,
  );
  const status = await untilStatus(
    story,
    new RegExp(`${waiting.transactionHash} has 3 of 4 approvals; missing: .*${absent.nodeId}.*`),
  );
  assert.equal((await guard.stateOf(waiting)).state, "matured");

  context.say("the watch returns");
  const { watch } = JSON.parse(
    await readFile(join(dirname(absent.configFile), "observer.json"), "utf8"),
  );
  const returned = await startObserver(absent, route, stage.source.rpcUrl, context.signal, {
    watch,
  });
  stage.observers = [...stage.observers, returned];
  await stage.untilState(waiting, "paid");
  assert(!(await guard.isPaused()), "a watch has paused the guard for true deposits");
  return status;
}

/** The thieves take the allowance at once, and its refill through a matured hold and a further payment. */
async function stealUnwatched({ context, stage, cluster, thieves, recipients }: Story) {
  const { bridge } = stage;
  context.say("three machines are stolen, and every watch is stopped");
  await stage.stopObservers();
  const [model] = recipients.keys();
  const forge = async (amountWei: bigint, expected: "paid" | "held"): Promise<ObservedLog> => {
    const log = thieves.invent(model, amountWei);
    await thieves.record([log], FIRST_ATTEMPT);
    assert.equal(await thieves.present(log, FIRST_ATTEMPT), expected);
    return log;
  };
  await forge(TERMS.allowanceWei, "paid");
  const holds = [
    await forge(TERMS.fundsWei / 2n, "held"),
    await forge(TERMS.allowanceWei / 4n, "held"),
    await forge(TERMS.allowanceWei / 4n, "held"),
  ];
  await thieves.approve(holds);
  assert.equal(await approvalsOf(stage, holds[0]), cluster.threshold);
  // The delay refills a third of the allowance, which covers one of the smaller holds.
  await stage.pass(TERMS.delaySeconds);
  const outcomes: string[] = [];
  for (const log of holds) outcomes.push(await thieves.present(log, FIRST_ATTEMPT));
  const [{ available }] = await bridge.guard.allowances();
  await forge(available, "paid");

  const thefts = (await bridge.events()).filter(
    ({ kind, to }) => kind === "paid" && to === Thieves.RECIPIENT,
  );
  const times = await Promise.all(
    thefts.map(({ at }) => stage.timeOf(stage.destination, at.block)),
  );
  const windowSeconds = times.at(-1) - times[0];
  const refillWei = (TERMS.allowanceWei * BigInt(windowSeconds)) / BigInt(TERMS.refillSeconds);
  const boundWei = TERMS.allowanceWei + refillWei;
  const lostWei = await bridge.balanceWei(Thieves.RECIPIENT);
  assert(lostWei <= boundWei, `${lostWei} wei are lost, above the bound of ${boundWei}`);
  assert.deepEqual(outcomes, ["MissingApprovals", "paid", "MissingApprovals"]);
  return { windowSeconds, lostWei: String(lostWei), boundWei: String(boundWei) };
}

/** The thieves spend the KEYs of two true deposits. The move frees both, but the owner has settled one. */
async function settleAndMove(story: Story): Promise<void> {
  const { context, stage, cluster, thieves } = story;
  context.say("the owner settles a displaced deposit, and moves the guard");
  await cluster.stop();
  const settled = await deposit(story, SMALL);
  const unsettled = await deposit(story, SMALL);
  const dust = [settled, unsettled].map((log) => thieves.swap(log, 1n));
  await thieves.record(dust, FIRST_ATTEMPT);
  for (const log of dust) assert.equal(await thieves.present(log, FIRST_ATTEMPT), "paid");
  await stage.asOwner(guardCalls.pause());
  await settle(story, settled);
  const successor = await startCluster(context, stage.destination, TRUSTEES);
  await stage.move(successor);
  await stage.replaceGuardians(successor);
  await stage.observe(successor);
  await stage.resume();
  await stage.untilState(unsettled, "paid");
}

async function checkPayments({ stage, relay, recipients, settled }: Story): Promise<void> {
  const { bridge } = stage;
  for (const log of settled) {
    await stage.until(
      "the new cluster's record",
      async () => (await bridge.recordedAttempt(log)) !== null,
    );
    const outcome = await bridge.present(log, await bridge.recordedAttempt(log));
    assert.deepEqual(outcome, { kind: "refused", error: "AlreadySpent" });
  }
  const closed = (): Promise<number> => relay.metric("steps_total", { stage: "closed" });
  await stage.until(
    "the relay to close every log",
    async () => (await closed()) >= recipients.size,
  );
  for (const [log, to] of recipients)
    assert.equal(
      await bridge.balanceWei(to),
      settled.has(log) ? 0n : BigInt(log.data),
      `${to} has a wrong balance`,
    );
  const reverted = await relay.metric("transactions_total", { outcome: "reverted" });
  assert.equal(reverted, 0, "the relay has wasted gas");
}

async function deposit({ stage, recipients }: Story, amountWei: bigint): Promise<ObservedLog> {
  const to = recipientOf(recipients.size);
  const log = await stage.bridge.deposit(to, amountWei);
  recipients.set(log, to);
  return log;
}

/** The guard's delay passes between the announcement and the call. */
async function settle({ stage, settled }: Story, log: ObservedLog): Promise<void> {
  await stage.asOwner(guardCalls.announce(guardCalls.settle(log)));
  await stage.pass(TERMS.delaySeconds);
  await stage.asOwner(guardCalls.settle(log));
  settled.add(log);
}

/** Waits until the first trustee's `quorate status` matches. @returns the matching text */
async function untilStatus({ stage, cluster }: Story, pattern: RegExp): Promise<string> {
  const quorate = commandLine(CURRENT, dirname(cluster.nodes[0].configFile));
  let output = "";
  const matches = async (): Promise<boolean> => {
    output = (await quorate.attempt("status", "--all")).output;
    return pattern.test(output);
  };
  await stage.until(`the status to match ${pattern}`, matches).catch((cause) => {
    throw new Error(`${cause.message}. It was:\n${output}`, { cause });
  });
  return pattern.exec(output)[0];
}

async function approvalsOf({ bridge }: GuardedStage, log: ObservedLog): Promise<number> {
  return (await bridge.guard.approversOf(logHashOf(bridge.route, log))).length;
}
