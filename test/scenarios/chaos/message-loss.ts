import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { AppPlace } from "@quorate/dev/cluster";
import { preloading } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import { IPTABLES, makeHalves, namespacesUnfit } from "../lib/cluster/namespaces.ts";
import type { Scenario } from "../lib/scenario.ts";
import type { Scene } from "../lib/scene.ts";
import { LOAD, underLoad } from "../lib/under-load.ts";
import { within } from "../lib/within.ts";

const LOSS = 0.2;
const LOSING_MS = 8_000;
/** Ends the wait for frames that never come. */
const UNDER_WAY_MS = 60_000;
/** Far above the 80 % that one copy has: whoever misses the author's own copy asks the others for it. */
const DELIVERED_MIN = 0.97;
const PRELOAD = join(import.meta.dirname, "..", "lib", "cluster", "preload-loss.ts");

export const scenario: Scenario = {
  name: "message-loss",
  summary:
    "20 % of all gossip messages are lost, then 20 % of the packets as well: every vote is recorded, everything is decided",
  short: false,
  settings: LOAD,
  play: async (context) => {
    const reason = IPTABLES === undefined ? "there is no iptables" : namespacesUnfit();
    const halves = reason === null ? await makeHalves(context) : null;
    const placeOf = (name: string): AppPlace => {
      const place = halves?.placeOf(name) ?? {};
      if (!name.startsWith("trustee")) return place;
      const number = Number(name.split("-").at(-1));
      const env = preloading(PRELOAD, {
        CHAOS_LOSS: String(LOSS),
        CHAOS_LOSS_SEED: String((context.settings["seed"] ?? 1) * 1_000 + number),
        CHAOS_LOSS_COUNT: countFile(context, name),
      });
      return { ...place, env: { ...place.env, ...env } };
    };
    return await underLoad(context, { placeOf, unbundled: true }, async (scene) => {
      halves?.reach(scene.cluster);
      await losing(scene, "messages lost");
      if (halves === null) scene.notRun.push(`messages only, no packets: ${reason}`);
      else {
        halves.lose(LOSS);
        await losing(scene, "messages and packets lost");
        const packets = halves.lostPackets();
        scene.figures["packets dropped"] = packets;
        scene.expect(packets > 0, "no packet was dropped");
      }
      await delivered(scene);
      halves?.lose(0);
    });
  },
};

const countFile = ({ directory }: { readonly directory: string }, name: string): string =>
  join(directory, `${name}.loss.json`);

async function losing(scene: Scene, name: string): Promise<void> {
  const before = await dropped(scene);
  const sinceMs = performance.now();
  await scene.watch(LOSING_MS);
  const untilMs = performance.now() - 2_000;
  await scene.allVote(scene.honest, { sinceMs, untilMs }, `with ${name}`);
  const due = scene.offeredBetween(sinceMs, untilMs);
  const areDecided = () => due.every(({ txId }) => scene.progress.courses.get(txId)?.decided);
  await scene.comes(areDecided, `all decisions with ${name}`);
  const waits = due.map(({ txId, intendedMs }) => {
    const { decided = Number.POSITIVE_INFINITY } = scene.progress.courses.get(txId) ?? {};
    return Math.round(decided - intendedMs);
  });
  const slowestMs = Math.max(...waits);
  const after = await dropped(scene);
  const [lost, arrived] = [after.lost - before.lost, after.arrived - before.arrived];
  scene.figures[name] = { lost, arrived, decided: waits.length, slowestMs };
  scene.expect(lost / arrived > LOSS / 2, `only ${lost} of ${arrived} messages were dropped`);
}

/** Over the scenario's whole life: what each node could have heard of the others, against what it did. */
async function delivered(scene: Scene): Promise<void> {
  const { load, honest } = scene;
  load.endOffers();
  await scene.comes(() => load.unanswered === 0, "answers to all votes");
  // Frames, not votes: a frame that is fetched again may come after etcd has shown its votes.
  const readShare = async (): Promise<number> => {
    const gossip = await metricOf(honest, "gossipsub_messages_total", { direction: "in" });
    const own = await metricOf(honest, "gossipsub_messages_total", { direction: "out" });
    return gossip / (own * (honest.length - 1));
  };
  await within(UNDER_WAY_MS, async () => (await readShare()) >= DELIVERED_MIN);
  const share = await readShare();
  const percent = `${(100 * share).toFixed(2)} %`;
  scene.figures["frames heard by gossip"] = percent;
  scene.expect(share >= DELIVERED_MIN, `only ${percent} of the frames were heard by gossip`);
}

/** Messages that arrived at all nodes so far, and those of them that were dropped. */
async function dropped({ context, honest }: Scene) {
  const sum = { arrived: 0, lost: 0 };
  for (const { name } of honest) {
    const text = await readFile(countFile(context, name), "utf8").catch(() => "{}");
    const { arrived = 0, lost = 0 }: Partial<typeof sum> = JSON.parse(text);
    sum.arrived += arrived;
    sum.lost += lost;
  }
  return sum;
}
