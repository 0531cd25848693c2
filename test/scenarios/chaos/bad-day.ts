import type { LocalNode } from "@quorate/dev/cluster";
import type { OfferedTx } from "../lib/load/open-load.ts";
import type { Scenario } from "../lib/scenario.ts";
import type { Scene } from "../lib/scene.ts";
import { underLoad } from "../lib/under-load.ts";

const SETTINGS = { ids: 5_000, deadlineSeconds: 30 };
const BACKLOG_MS = 300_000;
/** A node's answer to a poll holds 200 votes. The other two nodes' votes on so many ids do not fit. */
const OPENED_MIN = 150;

export const scenario: Scenario = {
  name: "bad-day",
  summary:
    "2 of 4 nodes (t = 3) are away for twice the deadline while 5,000 ids are voted: after their return all ids end, and new ones are decided",
  short: false,
  settings: SETTINGS,
  minutesMax: 15,
  play: (context) => {
    const { ids, deadlineSeconds } = { ...SETTINGS, ...context.settings };
    const deadlineMs = deadlineSeconds * 1_000;
    const cluster = { trustees: 4, threshold: 3, protocol: { deadlineMs }, rate: 1 };
    return underLoad(context, cluster, (scene) => outlast(scene, ids, deadlineMs));
  },
};

const namesOf = (nodes: readonly LocalNode[]): string[] => nodes.map(({ name }) => name);

async function outlast(scene: Scene, ids: number, deadlineMs: number): Promise<void> {
  const { load, progress, cluster } = scene;
  const [staying, leaving] = [cluster.nodes.slice(0, 2), cluster.nodes.slice(2)];
  for (const { name } of cluster.nodes) scene.late.add(name);

  // These ids have a running deadline when the outage begins.
  const openedCount = Math.min(ids, Math.max(OPENED_MIN, Math.floor(ids / 5)));
  const opened = Array.from({ length: openedCount }, (_, i) =>
    load.offer(`opened-${i}`, namesOf(leaving)),
  );
  const isOpen = ({ txId }: OfferedTx): boolean => load.hasAnswered(txId, namesOf(leaving));
  await scene.comes(() => opened.every(isOpen), "the first two votes on each id");
  await Promise.all(leaving.map((node) => node.kill()));
  scene.say(`two nodes have voted on ${openedCount} ids, and are killed`);

  for (const tx of opened) load.cast(tx, namesOf(staying));
  for (let i = openedCount; i < ids; i++) load.offer(`during-${i}`);
  await scene.rest(2 * deadlineMs);

  const backMs = performance.now();
  scene.say("they return");
  await Promise.all(leaving.map((node) => node.start()));
  const isDecided = ({ txId }: OfferedTx): boolean =>
    progress.courses.get(txId)?.decided !== undefined;
  await scene.comes(
    () => scene.offeredBetween(backMs, Number.POSITIVE_INFINITY).some(isDecided),
    "the first new id to be decided",
    { sinceMs: backMs, timeoutMs: BACKLOG_MS },
  );
  const backlog = scene.offeredBetween(0, backMs);
  const isAborted = ({ txId }: OfferedTx): boolean =>
    progress.courses.get(txId)?.aborted !== undefined;
  await scene.comes(
    () => backlog.every((tx) => isDecided(tx) || isAborted(tx)),
    "all ids of the outage to end",
    { sinceMs: backMs, timeoutMs: BACKLOG_MS },
  );
  await scene.allVote(cluster.nodes, { untilMs: performance.now() }, "after the outage");

  // An id may miss its deadline while its voters are away or work off their backlog. No later one may.
  const timedOut = load.offered.filter(isAborted);
  for (const { txId } of timedOut) scene.mustAbort.add(txId);
  scene.figures["timed out"] = timedOut.length;
  await scene.vote("calm");
  await scene.reached("calm", "confirmed");
}
