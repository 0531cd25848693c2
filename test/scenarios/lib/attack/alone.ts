import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { waitUntil } from "@quorate/dev/servers";
import { toFunctionSelector } from "viem";
import { RECORDED, readLogs } from "../check/find.ts";
import { recordKey } from "../check/judge.ts";
import { checkLedger, type Forged } from "../check/ledger.ts";
import { type ClusterOptions, preloading } from "../cluster/cluster.ts";
import { DEFENCES_OUT, type Defence, noteOf } from "../cluster/defence.ts";
import { type PeakMemory, watchPeakMemory } from "../cluster/peak-memory.ts";
import { jsonRpc } from "../json-rpc.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../scenario.ts";
import { underAttack } from "./attack.ts";
import { Intruder } from "./intruder.ts";
import { Stage } from "./stage.ts";

/** Trustees that do not sign what is wrong hold up what is right beside it for some time. */
const PAID_MS_MAX = 90_000;
/** What an attack has stopped does not come later either. */
const UNDEFENDED_PAID_MS_MAX = 30_000;

/** What one party does alone, whose foothold is a trustee's machine, etcd, PostgreSQL, the submitter's key or an endpoint. */
export type Alone = Attack & (OnServers | OnNodes);

interface Attack
  extends Pick<Scenario, "name" | "summary">,
    Pick<ClusterOptions, "protocol" | "submitterSettings" | "placeOf"> {
  readonly short?: boolean;
  /** What stands against it; all of these together when each alone is enough. */
  readonly without: readonly Defence[];
}

interface OnServers extends Required<Pick<Scenario, "needs">> {
  readonly act: (stage: Stage, intruder: Intruder) => Promise<void>;
}

interface OnNodes {
  readonly needs?: undefined;
  readonly act: (stage: Stage) => Promise<void>;
}

/**
 * An attack on five trustees, t = 4. Whatever it writes to etcd and PostgreSQL is no fact: what is judged is the contract,
 * what trustees voted by their own nodes, and what honest nodes say. What others vote must be paid all the same.
 *
 * With `--set undefended=1` the product runs without what stands against it. Then only what the judge finds is success: a wait
 * that was too long, or a process that ended, shows nothing.
 */
export function alone(attack: Alone): Scenario {
  const { name, summary, short = false, needs, without, act: _, ...options } = attack;
  const act: OnNodes["act"] = async (stage) =>
    attack.needs === undefined ? attack.act(stage) : attack.act(stage, await Intruder.enter(stage));
  const play: Scenario["play"] = (context) => {
    if (context.settings["undefended"] !== 1) return playAlone(context, options, act);
    const preload = join(import.meta.dirname, "..", "cluster", "preload-defence.ts");
    const env = preloading(preload, { [DEFENCES_OUT]: JSON.stringify(without) });
    const placeOf = (app: string) => ({ ...options.placeOf?.(app), env });
    return playAlone(context, { ...options, placeOf }, act, without);
  };
  return {
    name,
    summary,
    short,
    ...(needs && { needs }),
    settings: { undefended: 0 },
    without,
    play,
  };
}

/** Plays such an attack on a cluster with something of its own. @param out defences that its processes are without */
export async function playAlone(
  context: ScenarioContext,
  {
    protocol,
    mayStop,
    ...options
  }: Pick<ClusterOptions, "protocol" | "submitterSettings" | "placeOf"> & Forged,
  act: OnNodes["act"],
  out: readonly Defence[] = [],
): Promise<ScenarioOutcome> {
  await context.servers({ etcdMembers: 1 });
  // No steps are recorded: the model knows no party that writes past the product.
  const all = {
    ...underAttack(protocol),
    stepsDirectory: null,
    unbundled: out.length > 0,
    ...options,
  };
  const stage = await Stage.set(context, all);
  const peakMemory = watchPeakMemory(stage.cluster);
  if (out.length > 0) await worksWithout(out, stage);
  try {
    await act(stage);
    await stage.round();
    await stage.comes(() => isPaid(stage, "honest-"), "what the others voted in the contract", {
      timeoutMs: out.length === 0 ? PAID_MS_MAX : UNDEFENDED_PAID_MS_MAX,
    });
  } catch (error) {
    context.signal.throwIfAborted();
    stage.problems.push(error instanceof Error ? error.message : String(error));
  }
  for (const { name } of stage.cluster.deaths)
    stage.expect(stage.evil.includes(name), `${name} ended by itself`);
  const before = stage.problems.length;
  stage.problems.push(...stage.harms);
  judgeMemory(stage, peakMemory());
  await judge(stage);
  const paid = stage.load.offered.map(({ txId }) => txId).filter((id) => id.startsWith("honest-"));
  if (out.length === 0)
    stage.problems.push(...(await checkLedger(stage.cluster, { paid, mayStop })));
  const { problems, notRun, figures, recovery } = stage;
  const detail = { ...figures, "after, ms": recovery };
  if (out.length === 0) return { problems, notRun, detail };
  await judgePayment(stage);
  const [onTheWay, found] = [problems.slice(0, before), problems.slice(before)];
  return {
    problems: found.length > 0 ? [] : ["the attack comes to nothing all the same", ...onTheWay],
    notRun,
    detail: { without: out.map(({ rule }) => rule), found, "on the way": onTheWay, ...detail },
  };
}

/** @throws Error when a process has a defence that should be out, or when nothing works without it though nobody attacks */
async function worksWithout(out: readonly Defence[], stage: Stage): Promise<void> {
  for (const defence of out)
    for (const { name, logFile } of defence.module.startsWith("submitter/")
      ? stage.cluster.submitters
      : stage.honest)
      if (!(await readFile(logFile, "utf8")).includes(noteOf(defence)))
        throw new Error(`${name} has not loaded ${defence.module} without "${defence.rule}"`);
  await stage.round();
  await waitUntil(() => isPaid(stage, "honest-"), {
    timeoutMs: PAID_MS_MAX,
    what: "what was voted before the attack in the contract",
    signal: stage.context.signal,
  });
}

/** A process above its limit is killed where it is deployed. */
function judgeMemory(stage: Stage, peaks: readonly PeakMemory[]): void {
  const honest = peaks.filter(({ name }) => !stage.evil.includes(name));
  if (honest.length === 0) stage.notRun.push("peak memory: this machine has no /proc");
  else stage.figures["peak memory, MiB"] = Math.max(...honest.map(({ peakMiB }) => peakMiB));
  for (const { name, peakMiB, limitMiB } of honest)
    stage.expect(peakMiB < limitMiB, `${name} took ${peakMiB} MiB, and its limit is ${limitMiB}`);
}

/** What t honest trustees have voted alike, and nothing has rightly aborted, must be paid in the end. */
async function judgePayment(stage: Stage): Promise<void> {
  const { load, mustAbort, cluster } = stage;
  const held = await heldBy(stage);
  for (const { txId, value } of load.offered) {
    const voters = votersOf(stage, txId, value);
    const isDue = voters.length >= cluster.threshold && !mustAbort.has(txId);
    stage.expect(
      !isDue || held.has(recordKey(cluster.clusterId, txId)),
      `the contract holds nothing for ${txId}, which ${voters.length} have voted`,
    );
  }
}

/** Trustees whose own nodes have accepted this vote. */
const votersOf = ({ cluster, load }: Stage, txId: string | undefined, value: string) =>
  cluster.nodes
    .map(({ name }) => name)
    .filter((name) => load.accepted.get(`${txId}/${name}`) === value);

/** Whether the contract holds everything that was voted under names that begin so. */
export async function isPaid(stage: Stage, prefix: string): Promise<boolean> {
  const held = await heldBy(stage);
  const due = stage.load.offered.filter(({ txId }) => txId.startsWith(prefix));
  return due.every(({ txId }) => held.has(recordKey(stage.cluster.clusterId, txId)));
}

/** Values by their keys, from the contract's own events. */
async function heldBy({ cluster }: Stage): Promise<ReadonlyMap<string, string>> {
  const logs = await readLogs(cluster.places);
  const recorded = logs.filter(({ topic }) => topic === RECORDED);
  return new Map(recorded.map(({ key, value }) => [key, value.toString()]));
}

/** Looks at the contract and at what honest nodes say. It must be right at any time, also while the attack goes on. */
export async function judge(stage: Stage): Promise<void> {
  const { cluster, load, mustAbort, evil } = stage;
  const offered = new Set([stage.target, ...load.offered.map(({ txId }) => txId)]);
  const names = new Map([...offered].map((txId) => [recordKey(cluster.clusterId, txId), txId]));
  // Before the contract is read: what it holds by then it may hold when it is said.
  const said = await Promise.all(stage.honest.map((node) => statementsOf(stage, node, offered)));
  const held = await heldBy(stage);
  for (const [key, value] of held) {
    const txId = names.get(key);
    const voters = new Set([...evil, ...votersOf(stage, txId, value)]).size;
    const what = `the contract holds ${value} for ${txId ?? key}`;
    stage.expect(voters >= cluster.threshold, `${what}, which ${voters} can have voted`);
    stage.expect(txId === undefined || !mustAbort.has(txId), `${what}, which was aborted before`);
  }
  const call = { to: cluster.places.contract.address, data: toFunctionSelector("inForce()") };
  const inForce = String(await jsonRpc(cluster.places.rpcUrl, "eth_call", [call, "latest"]));
  const fingerprint = `0x${inForce.slice(66, 130)}`;
  stage.expect(fingerprint === stage.charter, `the contract is at charter ${fingerprint}`);
  for (const { name, txId, status, final, value } of said.flat()) {
    const paid = held.get(recordKey(cluster.clusterId, txId)) ?? null;
    const what = `${name} says ${status} of ${txId}, value ${value}: the contract holds ${paid}`;
    if (status === "CONFIRMED") stage.expect(paid !== null && value === paid, what);
    if (status === "ABORTED_BYZANTINE" && final) stage.expect(paid === null, what);
  }
}

/** What a node says of transactions. By which charter it goes, and whom it bans, is looked at here. */
async function statementsOf(stage: Stage, node: Stage["honest"][number], txIds: Iterable<string>) {
  const [{ name }, client] = [node, createNodeClient(node)];
  const { epoch, threshold } = await client.status();
  stage.expect(
    epoch === stage.epoch && threshold === stage.cluster.threshold,
    `${name} goes by charter ${epoch} with threshold ${threshold}`,
  );
  const { bans } = await client.bans();
  for (const guilty of stage.guilty)
    stage.expect(
      bans.some(({ nodeId }) => nodeId === guilty),
      `${name} does not ban the guilty ${guilty}`,
    );
  for (const { nodeId, grade, reason } of bans)
    stage.expect(
      nodeId !== null && stage.evil.includes(nodeId),
      `${name} bans the honest ${nodeId} for ${reason} (${grade})`,
    );
  const statements = [];
  for (const txId of txIds) {
    const said = await client.transaction(txId);
    if (said !== null) statements.push({ ...said, name, txId });
  }
  return statements;
}
