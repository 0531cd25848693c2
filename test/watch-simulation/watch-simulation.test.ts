import { describe, expect, test } from "vitest";
import type { Plan, WatchPlan } from "./plan.ts";
import { playWatch } from "./play.ts";

// QUORATE_PROPERTY_SEED=1234 plays the few seeds from that one on.
const FIRST_SEED = Number(process.env.QUORATE_PROPERTY_SEED || 1);
const SEEDS = { few: 6, many: 2_000 };

async function playSeeds(count: number): Promise<Record<string, number>> {
  const tally: Record<string, number> = {};
  for (let seed = FIRST_SEED; seed < FIRST_SEED + count; seed++) {
    const { broken, events } = await playWatch(seed);
    if (broken !== null) expect.fail(broken);
    for (const event of events) tally[event] = (tally[event] ?? 0) + 1;
  }
  return tally;
}

test(`${SEEDS.few} seeds keep the watch's laws`, async () => {
  expect((await playSeeds(SEEDS.few)).counted).toBeGreaterThan(0);
});

test(`${SEEDS.many} seeds keep them, and each law has its cases`, {
  tags: ["slow"],
  timeout: 3_600_000,
}, async () => {
  const tally = await playSeeds(SEEDS.many);
  console.log(tally);
  expect(tally.counted).toBeGreaterThan(SEEDS.many / 2);
  for (const event of ["blind", "false alarm", "recovery"])
    expect(tally[event], event).toBeGreaterThan(0);
});

const CALM: Omit<Plan, "watches"> = {
  delayMs: 240_000,
  historyMs: 60_000,
  theftAtMs: 15_000,
  forgery: "an invented transaction",
  loot: "payments",
  source: "sound",
  destination: "sound",
  pool: "nothing",
};
const SOUND: WatchPlan = {
  endpoints: { source: 1, destination: 1 },
  isFaulty: false,
  rateMax: null,
  isInfiltrated: false,
  guardian: "just funded",
  outages: [],
  restarts: [],
};

async function eventsOf(plan: Partial<Plan>, watch: Partial<WatchPlan> = {}): Promise<string[]> {
  const { broken, events } = await playWatch(1, {
    ...CALM,
    ...plan,
    watches: [{ ...SOUND, ...watch }],
  });
  if (broken !== null) expect.fail(broken);
  return [...events];
}

describe("a watch that counts stops a theft", () => {
  const WRONG_AMOUNT = { forgery: "another amount" } as const;

  test.each<[string, Partial<Plan>, Partial<WatchPlan>?]>([
    [
      "that names a pruned transaction",
      { forgery: "a pruned transaction", delayMs: 480_000 },
      { endpoints: { source: 3, destination: 1 } },
    ],
    ["that names an unreadable receipt", { forgery: "an unreadable receipt" }],
    [
      "that replays a log from before firstSourceBlock",
      { forgery: "a log before firstSourceBlock" },
    ],
    ["on an idle source", { source: "idle, and declared quiet" }],
    ["whatever waits in the pool", { ...WRONG_AMOUNT, pool: "a pause that is never mined" }],
    ["with all of its guardian's money", { ...WRONG_AMOUNT, pool: "thieves outbid it" }],
  ])("%s", async (_, plan, watch) => {
    expect(await eventsOf(plan, watch)).toEqual(
      expect.arrayContaining(["counted", "stopped theft"]),
    );
  });
});

test.each([
  [1, "sound"],
  [2, "sound"],
  [2, "quiet"],
] as const)(
  "a watch says that it is blind behind a stalled endpoint: one of %i, of a %s chain",
  async (destination, chain) => {
    const stall = {
      chain: "destination",
      kind: "stall",
      endpoints: 1,
      atMs: 5_000,
      forMs: Infinity,
    } as const;
    expect(
      await eventsOf(
        { destination: chain },
        { endpoints: { source: 1, destination }, outages: [stall] },
      ),
    ).toContain("blind");
  },
);

test("a short outage at a watch's first look pauses nothing, however old the claims are", async () => {
  const outage = { chain: "source", kind: "429", endpoints: 1, atMs: 0, forMs: 20_000 } as const;
  const plan = { historyMs: 210_000, theftAtMs: 45_000, forgery: "another amount" } as const;
  expect(await eventsOf(plan, { outages: [outage] })).not.toContain("false alarm");
});
