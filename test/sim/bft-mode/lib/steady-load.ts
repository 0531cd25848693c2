import { LIMITS, RULES_VERSION } from "@quorate/core";
import { kindOf, MemoryNetwork, simVerify, simVoteSigner, testCluster } from "@quorate/testkit";
import { after } from "./laws.ts";
import { inWorld } from "./world.ts";

export interface SteadyLoad {
  readonly trustees: number;
  /** Ids in each frame. Blocks and packets do not depend on it, as long as no block is full. */
  readonly idsPerFrame: number;
  /** Each way between two trustees, on top of the network's own 1 to 20 ms. */
  readonly delayMs?: number;
  /** Trustees that sign blocks, but cast no vote. */
  readonly absent?: number;
  readonly rulesVersion?: number;
  readonly warmSeconds?: number;
  readonly seconds?: number;
}

/** From ten trustees on, a busy node publishes its votes this often. */
const FRAME_MS = 400;

/** Counts what one node does in a second of a steady load, on average. */
export async function countSteadyLoad(load: SteadyLoad) {
  const { trustees, idsPerFrame, delayMs = 0, absent = 0, warmSeconds = 6, seconds = 4 } = load;
  const shape = { trustees, threshold: Math.floor((2 * trustees) / 3) + 1 };
  const keys = { ...testCluster({ ...shape, signerOf: simVoteSigner }), verify: simVerify };
  const rules = { version: load.rulesVersion ?? RULES_VERSION, deadlineMs: 30_000 };
  const limits = { LIMITS: { ...LIMITS }, TALLY_MAX: { cached: 1_000 } };
  const settings = { frameIntervalMs: 50 };
  const none = { blocks: 0, packets: 0, notes: 0, checks: 0, claimed: 0, confirmed: 0 };
  let counts = { ...none };
  let worstClaimMs = 0;

  await inWorld({ ...shape, keys, rules, limits, settings, batchMax: 200 }, async (world) => {
    const { seats, clock } = world;
    const verify = (...all) => {
      counts.checks++;
      return keys.verify(...all);
    };
    world.keys = { ...keys, verify };
    world.gossipNetwork = new MemoryNetwork(world, { fault: () => ({ delayMs: 10 + delayMs }) });
    // The laws' checks would take most of the time.
    world.laws.watch = () => {};
    world.laws.checkStatus = () => {};
    await world.start();

    const publishedMs = new Map();
    for (const { now, tally } of seats) {
      after(now.link, "sendConsensus", () => counts.packets++);
      after(now.link, "send", (_, _to, data) => {
        if (["reports", "poll", "waiting"].includes(kindOf(data))) counts.notes++;
      });
      after(now.mempool, "offer", (_, { vote }) =>
        publishedMs.getOrInsert(vote.txId, clock.monotonicMs()),
      );
      after(tally, "execute", ({ confirmed, commits }) => {
        counts.blocks++;
        counts.confirmed += confirmed.length;
        for (const { writes, before } of commits) {
          if (writes.status !== "SUBMITTED" || before === "SUBMITTED") continue;
          counts.claimed++;
          worstClaimMs = Math.max(worstClaimMs, clock.monotonicMs() - publishedMs.get(writes.txId));
        }
      });
    }
    await clock.advance(4_000);
    world.network.delay(() => delayMs);

    let next = 0;
    const offer = async (forSeconds) => {
      for (let ms = 0; ms < 1_000 * forSeconds; ms += FRAME_MS) {
        for (let left = idsPerFrame; left > 0; left--, next++)
          for (const seat of seats.slice(absent)) world.cast(seat, `id-${next}`, 7);
        await clock.advance(FRAME_MS);
      }
    };
    await offer(warmSeconds);
    counts = { ...none };
    worstClaimMs = 0;
    await offer(seconds);
  });

  const perSecond = Object.entries(counts).map(([name, sum]) => [name, sum / trustees / seconds]);
  return {
    ...Object.fromEntries(perSecond),
    offered: (idsPerFrame * 1_000) / FRAME_MS,
    worstClaimMs,
  };
}
