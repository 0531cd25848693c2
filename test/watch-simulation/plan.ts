// What happens in one seed. All of it is drawn before the first request, so a test can fix a part.

import type { SeededRandom } from "@quorate/testkit";

export type ChainName = "source" | "destination";

/** The thieves' choice of what their claims name. */
export const FORGERIES = [
  "an invented transaction",
  "a pruned transaction",
  "an unreadable receipt",
  "a receipt that is too large",
  "another amount",
  "an ordinal beyond the receipt",
  "a log before firstSourceBlock",
  "a transaction that is never final",
] as const;

/** What all endpoints of the source have in common, from the start on. */
export const SOURCE_TRAITS = [
  "sound",
  "idle",
  "idle, and declared quiet",
  "one unreadable old receipt",
  "one block that can't be listed",
] as const;

export interface Outage {
  readonly chain: ChainName;
  readonly kind: "errors" | "429" | "silence" | "stall";
  /** So many of the chain's endpoints, counted from the last. */
  readonly endpoints: number;
  /** After the watch's first start. */
  readonly atMs: number;
  readonly forMs: number;
}

export interface Restart {
  readonly atMs: number;
  readonly downMs: number;
  readonly lost: readonly ("source" | "guard")[];
}

export interface WatchPlan {
  readonly endpoints: Readonly<Record<ChainName, number>>;
  /** Its endpoints have the provider model's faults. */
  readonly isFaulty: boolean;
  /** Requests a second that each endpoint serves. */
  readonly rateMax: number | null;
  /** From the theft on, thieves own the first endpoint of each chain that has three. */
  readonly isInfiltrated: boolean;
  readonly guardian: "rich" | "just funded" | "poor" | "unarmed";
  readonly outages: readonly Outage[];
  readonly restarts: readonly Restart[];
}

export interface Plan {
  readonly delayMs: number;
  /** How long the bridge has run before any watch starts. */
  readonly historyMs: number;
  /** After the watches' start. */
  readonly theftAtMs: number;
  readonly forgery: (typeof FORGERIES)[number];
  /** To drain the allowance as it refills, to have one large hold mature, or both. */
  readonly loot: "payments" | "a hold" | "both";
  readonly source: (typeof SOURCE_TRAITS)[number];
  readonly destination: "sound" | "quiet" | "reorgs";
  /** What keeps a pause at the market's price out of a block. */
  readonly pool: "nothing" | "a pause that is never mined" | "thieves outbid it";
  readonly watches: readonly WatchPlan[];
}

const SECOND = 1_000;

/** An item that stands there twice is twice as likely. */
const oneOf = <const T>(random: SeededRandom, items: readonly T[]): T =>
  items[random.below(items.length)] as T;

const several = <T>(count: number, draw: () => T): T[] => Array.from({ length: count }, draw);

export function drawPlan(random: SeededRandom): Plan {
  const delayMs = SECOND * oneOf(random, [240, 240, 240, 480]);
  const theftAtMs = SECOND * oneOf(random, [15, 45, 90, 135]);
  return {
    delayMs,
    historyMs: delayMs * oneOf(random, [0.25, 0.625, 0.875]),
    theftAtMs,
    forgery: oneOf(random, FORGERIES),
    loot: oneOf(random, ["payments", "a hold", "both"]),
    source: oneOf(random, ["sound", "sound", "sound", ...SOURCE_TRAITS]),
    destination: oneOf(random, ["sound", "sound", "quiet", "reorgs"]),
    pool:
      random.below(5) > 0
        ? "nothing"
        : oneOf(random, ["a pause that is never mined", "thieves outbid it"]),
    watches: several(oneOf(random, [1, 1, 1, 1, 1, 2]), () => drawWatch(random, theftAtMs)),
  };
}

function drawWatch(random: SeededRandom, theftAtMs: number): WatchPlan {
  const count = (): number => oneOf(random, [1, 2, 3, 3]);
  const endpoints = { source: count(), destination: count() };
  const moment = (): number => 5 * SECOND * random.below(theftAtMs / (5 * SECOND) + 12);
  const outage = (): Outage => {
    const chain = oneOf(random, ["source", "destination"]);
    return {
      chain,
      kind: oneOf(random, ["errors", "429", "silence", "stall"]),
      endpoints: 1 + random.below(endpoints[chain]),
      atMs: random.below(3) === 0 ? 0 : moment(),
      forMs: SECOND * oneOf(random, [2, 20, 40, 55, 100, Infinity]),
    };
  };
  const restart = (): Restart => ({
    atMs: 5 * SECOND + moment(),
    downMs: SECOND * oneOf(random, [0, 10, 70]),
    lost: oneOf(random, [[], [], ["source"], ["guard"], ["source", "guard"]]),
  });
  return {
    endpoints,
    isFaulty: random.below(4) === 0,
    rateMax: random.below(6) === 0 ? oneOf(random, [3, 10]) : null,
    isInfiltrated: random.below(2) === 0,
    guardian:
      random.below(10) > 0
        ? oneOf(random, ["rich", "just funded"])
        : oneOf(random, ["poor", "unarmed"]),
    outages: several(oneOf(random, [0, 0, 1, 1, 2]), outage),
    restarts: several(oneOf(random, [0, 0, 1]), restart),
  };
}
