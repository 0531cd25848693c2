import { prng, type SeededRandom } from "@quorate/testkit";
import { pick } from "../../../kit/pick.ts";
import { newIds, until, vote } from "./bad-day.ts";
import { certifiedGaps } from "./ledger.ts";
import { calmPlan, type Plan } from "./plan.ts";
import { unsettled } from "./settled.ts";
import type { World } from "./world.ts";

// Troubles with etcd's storage. The garbage collector runs, and no id is old enough to be purged.

const DEADLINE_MS = 60_000;
/** Longer than any run, so that a process stays down until the story starts it. */
const OUTAGE_MS = 3_600_000;
/** Old revisions that a compaction can free, many times what the votes of a run take. */
const OLD_REVISIONS = 2_000;
/** Room for about ten ids. */
const ROOM_BYTES = 25_000;

/** Every submitter stops, and votes then fill etcd. The submitters start when no lease is left. */
async function fillWithoutSubmitters(world: World, random: SeededRandom): Promise<void> {
  const { tally, submitters, nodes, clock, witness } = world;
  for (const seat of submitters) seat.crash(OUTAGE_MS, "an outage");
  tally.quota.leave(ROOM_BYTES);
  await vote(world, nodes, newIds(world, pick(random, [30, 60])));
  await clock.advance(10_000);
  if (!tally.storage.alarms.includes("NOSPACE")) witness.accuse("bug", "etcd has not filled up");
  for (const seat of submitters) seat.start();
}

const askingForQuota = ({ submitters }: World) =>
  submitters.filter(({ service }) =>
    service?.checks().some(({ ok, detail }) => !ok && detail.includes("raise the quota")),
  );

async function expectNoGap(world: World): Promise<void> {
  await world.clock.advance(30_000);
  for (const reason of await certifiedGaps(world))
    world.witness.accuse("settles", `the ledger has a needless gap: ${reason}`);
}

export const STORAGE_TROUBLES = {
  /** Most of the space is old revisions that history lacks, so the submitters recover alone. */
  async "full of history"(world: World, random: SeededRandom) {
    for (const seat of world.submitters) seat.crash(OUTAGE_MS, "an outage");
    for (let i = 0; i < OLD_REVISIONS; i++) world.tally.publish([]);
    await fillWithoutSubmitters(world, random);
    await until(world, () => {
      for (const { name } of askingForQuota(world))
        world.witness.accuse("settles", `${name} asks for a quota that it does not need`);
      return unsettled(world);
    });
    await expectNoGap(world);
  },

  /** The space is open ids. The submitters must say so, and recover once the quota is raised. */
  async "full of votes"(world: World, random: SeededRandom) {
    const { tally, audit } = world;
    tally.compact(audit.positionNow() ?? 0n);
    // The votes outweigh everything that a compaction could free.
    await vote(world, world.nodes, newIds(world, 150));
    await until(world, () => unsettled(world));
    tally.compact(audit.positionNow() ?? 0n);
    await world.etcdServer.defragment();
    await fillWithoutSubmitters(world, random);
    await until(world, () => (askingForQuota(world).length > 0 ? [] : ["no one asks for space"]));
    tally.quota.leave(1e9);
    await until(world, () => askingForQuota(world).map(({ name }) => `${name} still asks`));
  },

  /** A trustee fills etcd just as the writer asks for cosignatures. That must not cause a gap. */
  async "filled by a trustee"(world: World) {
    const { tally, clock } = world;
    tally.quota.leave(40 * ROOM_BYTES);
    let isFilled = false;
    tally.observe(({ changes }) => {
      if (isFilled || !changes.some((one) => one.kind === "ledger" && one.nodeId === null)) return;
      isFilled = true;
      clock.schedule(0, () => {
        while (tally.quota.tryWrite()) tally.publish([]);
      });
    });
    await vote(world, world.nodes, newIds(world, 3));
    await until(world, () => unsettled(world));
    await expectNoGap(world);
  },

  /** A node and a standby are cut off while etcd is compacted. Neither may need a restart. */
  async "compacted under watches"(world: World, random: SeededRandom) {
    const { nodes, submitters, tally, audit, clock, witness } = world;
    const [away, ...others] = random.shuffled([...nodes]);
    const isStandby = ({ service }) => !service.leading && service.projectedRevision === null;
    const cut = [away, ...submitters.filter(isStandby)];
    // These ids are open at the cut, and can be decided only with the node's vote afterwards.
    const open = newIds(world, 3);
    await vote(world, others.slice(0, 1), open);
    const processes = cut.map(({ process }) => process);
    for (const seat of cut) seat.cutFrom.add("etcd");
    await vote(world, others, newIds(world, pick(random, [3, 40])));
    await vote(world, others.slice(1, 2), open);
    await clock.advance(random.below(2_000));
    tally.compact(audit.positionNow() ?? 0n);
    for (const seat of cut) seat.cutFrom.delete("etcd");
    await vote(world, [away], open);
    await clock.advance(10_000);
    if (away.process !== processes[0]) witness.accuse("settles", `${away.name} had to restart`);
    // From now on every signature needs that node, and a standby has to take over.
    others[0].crash(OUTAGE_MS, "an outage");
    for (const seat of submitters) if (!cut.includes(seat)) seat.crash(20_000, "an outage");
    const later = newIds(world, 3);
    await vote(world, [away, ...others.slice(1)], later);
    await until(world, () => [...open, ...later].filter((txId) => !witness.onChain.has(txId)));
    others[0].start();
  },
};

export type StorageTrouble = keyof typeof STORAGE_TROUBLES;

export const isStorageSeed = (seed: number): boolean => seed % 20 === 17;

/** @param trouble default: drawn from the seed */
export function storagePlan(seed: number, trouble?: StorageTrouble): Plan {
  const random = prng(seed);
  const storage = trouble ?? pick(random, Object.keys(STORAGE_TROUBLES) as StorageTrouble[]);
  const shape = { trustees: 4, threshold: 3, submitters: 1 + (seed % 3) };
  return calmPlan({ seed, ...shape, deadlineMs: DEADLINE_MS, stormMs: 0, storage });
}

/** After the trouble everything must settle, and the cluster must take new work. */
export async function playStorage(world: World): Promise<void> {
  const work = async (): Promise<void> => {
    await until(world, () => unsettled(world));
    await vote(world, world.nodes, newIds(world, 1));
    await until(world, () => unsettled(world));
  };
  await work();
  await STORAGE_TROUBLES[world.plan.storage!](world, world.stream("storage"));
  await work();
}
