import { describe, expect, test } from "vitest";
import { GAP_MS } from "./chains.ts";
import type { Lie, Plan, WatchPlan } from "./plan.ts";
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
  for (const event of ["blind", "false alarm", "recovery", "lie", "approval", "replaced approval"])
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
  isFast: false,
  oldBlocks: undefined,
  indexLagMs: undefined,
  approvals: undefined,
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
  const lie = (method: string, distortion: Lie["distortion"], atMs = CALM.theftAtMs): Lie => ({
    chain: "destination",
    method,
    distortion,
    choice: 0,
    atMs,
    forMs: 50_000,
  });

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
    [
      "when one endpoint estimates a billion gas, and another is slow",
      WRONG_AMOUNT,
      {
        endpoints: { source: 1, destination: 3 },
        lie: lie("eth_estimateGas", "a billion more"),
        slowness: { chain: "destination", method: "eth_estimateGas", ms: 2_000 },
      },
    ],
    [
      "after an estimate that it could not pay for",
      WRONG_AMOUNT,
      { lie: lie("eth_estimateGas", "a hundredfold") },
    ],
    [
      "after a nonce of a billion",
      WRONG_AMOUNT,
      { lie: lie("eth_getTransactionCount", "a billion more", 0) },
    ],
    [
      "after a nonce that was a little too high",
      WRONG_AMOUNT,
      { lie: lie("eth_getTransactionCount", "a few more") },
    ],
    [
      "that a lagging log index hides on a fast chain",
      { ...WRONG_AMOUNT, loot: "a hold", isFast: true, indexLagMs: 90_000, historyMs: 5_000 },
    ],
  ])("%s", async (_, plan, watch) => {
    // A watch that is lied to may pause before the simulator holds it liable.
    const expected = [watch?.lie === undefined ? "counted" : "lie", "stopped theft"];
    expect(await eventsOf(plan, watch)).toEqual(expect.arrayContaining(expected));
  });
});

test("a watch pauses through an endpoint that takes 8 s for each request", async () => {
  const slowness = { chain: "destination", method: null, ms: 8_000 } as const;
  const plan = { forgery: "another amount", theftAtMs: 90_000 } as const;
  expect(await eventsOf(plan, { slowness })).toContain("stopped theft");
});

test("a watch approves the true holds, and not the forged one", async () => {
  const plan = {
    approvals: "honest guardians",
    loot: "a hold",
    forgery: "another amount",
  } as const;
  expect(await eventsOf(plan, { guardian: "rich" })).toContain("approval");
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

test.each<[string, Partial<Plan>, Partial<WatchPlan>?]>([
  ["a wrong amount", { forgery: "another amount" }],
  ["an invented transaction", { theftAtMs: 445_000 }, { isInfiltrated: true }],
  [
    "a hold at an approval guard",
    { forgery: "another amount", loot: "a hold", approvals: "a stolen guardian" },
  ],
])(
  "an idle watch needs far fewer calls, and pauses at most one block later: %s",
  async (_, plan, own) => {
    const figuresOf = async (neverIdles: boolean) => {
      const endpoints = { source: 3, destination: 3 };
      const watch = { ...SOUND, endpoints, guardian: "rich", hasDefaultSettings: true, neverIdles };
      const fixed = { ...CALM, theftAtMs: 440_000, delayMs: 1_800_000, ...plan };
      const { broken, figures } = await playWatch(1, { ...fixed, watches: [{ ...watch, ...own }] });
      expect(broken).toBeNull();
      expect(figures.pausedAfterMs).not.toBeNull();
      return figures;
    };
    const [idle, busy] = [await figuresOf(false), await figuresOf(true)];
    // Polls at 6 s and 12 s instead of 2 s save up to 990 calls. Open holds cost the same in both.
    expect(busy.calls - idle.calls).toBeGreaterThan(800);
    expect(idle.pausedAfterMs).toBeLessThanOrEqual(busy.pausedAfterMs + GAP_MS.destination);
  },
);

test.each(["stall", "errors"] as const)(
  "an idle watch says in time that it is blind: %s",
  async (kind) => {
    const outage = { chain: "destination", kind, endpoints: 2, atMs: 120_000, forMs: Infinity };
    const endpoints = { source: 1, destination: 3 };
    const watch = { endpoints, outages: [outage], hasDefaultSettings: true };
    expect(await eventsOf({ theftAtMs: 135_000 }, watch)).toContain("blind");
  },
);
