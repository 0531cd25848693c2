import { join } from "node:path";
import { type BenchOptions, type Part, table } from "../bench/part.ts";
import { chunksOf } from "../cluster/trustees.ts";
import { BATCH_MAX, Clients } from "../committee/clients.ts";
import { startDilated } from "../committee/dilated-cluster.ts";
import type { Order } from "../committee/loads.ts";
import type { ScenarioContext } from "../scenario.ts";
import { orderInEtcd } from "./etcd-peers.ts";
import { orderInLog } from "./log-peers.ts";
import { Peers } from "./peers.ts";
import { readThreads, type ThreadCost } from "./steps.ts";

/** On a slow machine the offers wait, so that the node never has more frames open than this. */
const OPEN_FRAMES_MAX = 5;
/** Cheaper steps are left out of the table. */
const SHARE_MIN = 0.01;

export const oneNode: Part = {
  name: "one-node",
  question: "What does a vote cost one node, by step, if the benchmark plays the other trustees?",
  measure: async (context, options) => {
    const figures: Record<string, object> = {};
    const lines: string[] = [];
    for (const order of options.order ? [options.order] : (["etcd", "trustees"] as const)) {
      const threads = await measure(context, order, options);
      figures[order] = threads;
      lines.push(...threads.flatMap(linesOf));
    }
    lines.push(
      "A step is a folder of the product, with the calls that it makes into core and libraries.",
      "The node is one of those that write to etcd. In BFT mode it sends nothing to the chain.",
    );
    return { figures: { oneNode: figures }, lines };
  },
};

async function measure(context: ScenarioContext, order: Order, options: BenchOptions) {
  const { nodes = 50, rate = 400, warm = 2, seconds = 4, slowdown = 6 } = options;
  const { profile = join(context.directory, "profiles") } = options;
  await using started = new AsyncDisposableStack();
  const shape = { order, nodes, running: 1, slowdown, profile, delayMs: 0, release: null };
  const dilated = started.adopt(await startDilated(context, shape), (one) => one.stop());
  const peers = started.use(await Peers.open(dilated));
  const ordering = started.use(await (order === "etcd" ? orderInEtcd : orderInLog)(dilated, peers));
  const clients = started.adopt(new Clients(dilated), (one) => one.stop());
  await Promise.race([dilated.untilReady(), ordering.failed]);

  const { frameMs } = peers;
  const perFrame = Math.ceil((rate * frameMs) / 1_000);
  const answers: Promise<unknown>[] = [];
  const offer = async (forSeconds: number): Promise<number> => {
    const frames = Math.ceil((1_000 * forSeconds) / frameMs);
    for (let i = 0; i < frames; i++) {
      const paced = dilated.sleep(frameMs);
      const ids = clients.add(perFrame, dilated.nowMs());
      const batches = chunksOf(ids, BATCH_MAX);
      const sending = batches.map((batch) => clients.send(dilated.nodes[0], batch));
      answers.push(Promise.allSettled(sending));
      for (const batch of batches) await peers.vote(batch);
      await Promise.race([Promise.all([paced, answers.at(-OPEN_FRAMES_MAX)]), ordering.failed]);
    }
    return frames * perFrame * nodes;
  };
  context.say(`--order ${order}: ready`);
  await offer(warm);
  dilated.toggleProfiles();
  const votes = await offer(seconds);
  dilated.toggleProfiles();
  await Promise.race([Promise.all(answers), ordering.failed]);
  return await readThreads(profile, order, votes);
}

function linesOf({ name, all, steps }: ThreadCost): string[] {
  const isLarge = ({ micros, bytes }: ThreadCost["all"]): boolean =>
    micros > SHARE_MIN * all.micros || bytes > SHARE_MIN * all.bytes;
  const rows = [all, ...steps.filter(isLarge)].map(({ step, micros, bytes }) => ({
    [name]: step,
    "CPU a vote, µs": micros,
    "allocated, bytes": Math.round(bytes),
  }));
  return [...table(rows), ""];
}
