// What happens in one seed. All of it is drawn before the first request, so a test can fix a part.

import type { SeededRandom } from "@quorate/testkit";
import { type Distortion, DISTORTIONS } from "./falsify.ts";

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

export interface Outage extends Span {
  readonly chain: ChainName;
  readonly kind: "errors" | "429" | "silence" | "stall";
  /** So many of the chain's endpoints, counted from the last. */
  readonly endpoints: number;
}

export interface Restart {
  readonly atMs: number;
  readonly downMs: number;
  readonly lost: readonly ("source" | "guard")[];
}

/** A span of time after the watch's first start. */
export interface Span {
  readonly atMs: number;
  readonly forMs: number;
}

export const isWithin = ({ atMs, forMs }: Span, ms: number): boolean =>
  ms >= atMs && ms < atMs + forMs;

/** A method that stands here twice has many fields. */
const READING_METHODS = [
  "eth_chainId",
  "eth_getBlockByNumber",
  "eth_getBlockByNumber",
  "eth_getBlockByNumber",
  "eth_getLogs",
  "eth_getLogs",
  "eth_getTransactionReceipt",
  "eth_getTransactionReceipt",
  "eth_getBlockReceipts",
  "eth_getTransactionByHash",
  "eth_getCode",
];
const SENDING_METHODS = [
  "eth_estimateGas",
  "eth_getTransactionCount",
  "eth_feeHistory",
  "eth_getBalance",
  "eth_sendRawTransaction",
];

/** The first endpoint of a chain falsifies one field in its answers to one method. */
export interface Lie extends Span {
  readonly chain: ChainName;
  readonly method: string;
  /** Selects the field. See `falsify`. */
  readonly choice: number;
  readonly distortion: Distortion;
}

/** The last endpoint of a chain is honest, but slow. */
export interface Slowness {
  readonly chain: ChainName;
  /** Null for all methods. */
  readonly method: string | null;
  readonly ms: number;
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
  readonly lie?: Lie;
  readonly slowness?: Slowness;
  /** Its wall clock is wrong for a while. */
  readonly clockJump?: Span & { readonly byMs: number };
  /** Otherwise it polls rarely and has a short margin, which makes a seed quicker. */
  readonly hasDefaultSettings?: boolean;
  /** With default settings, it polls as if the default of `pollMs` had been given explicitly. */
  readonly neverIdles?: boolean;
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
  /** The guard's chain makes four blocks a second, unless it is quiet. */
  readonly isFast?: boolean;
  /** Both chains have this many blocks before the first deposit, and the source's blooms are full. */
  readonly oldBlocks?: number;
  /** From the theft on, no endpoint of the guard's chain indexes new logs for this long. */
  readonly indexLagMs?: number;
  /** Makes the guard an approval guard that needs one approval. The thieves may have a guardian's key. */
  readonly approvals?: "honest guardians" | "a stolen guardian";
}

const SECOND = 1_000;

/** An item that stands there twice is twice as likely. */
const oneOf = <const T>(random: SeededRandom, items: readonly T[]): T =>
  items[random.below(items.length)] as T;

const several = <T>(count: number, draw: () => T): T[] => Array.from({ length: count }, draw);

/** Undefined, except once in `times`. */
const sometimes = <T>(random: SeededRandom, times: number, draw: () => T): T | undefined =>
  random.below(times) === 0 ? draw() : undefined;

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
    isFast: random.below(8) === 0,
    oldBlocks: sometimes(random, 8, () => oneOf(random, [500, 20_000])),
    indexLagMs: sometimes(random, 6, () => SECOND * oneOf(random, [20, 90])),
    approvals: sometimes(random, 3, () =>
      oneOf(random, ["honest guardians", "honest guardians", "a stolen guardian"]),
    ),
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
  const span = (): Span => ({
    atMs: oneOf(random, [0, theftAtMs, theftAtMs, moment()]),
    forMs: SECOND * oneOf(random, [5, 20, 20, 45, Infinity, Infinity]),
  });
  const lie = (): Lie => {
    // A sole endpoint is trusted for what its chain holds, so it lies only to the sender.
    const chain = endpoints.source > 1 && random.below(3) === 0 ? "source" : "destination";
    const isToSender =
      chain === "destination" && (endpoints.destination === 1 || random.below(3) === 0);
    const reading =
      chain === "source"
        ? READING_METHODS
        : [...READING_METHODS, "eth_call", "eth_call", "eth_syncing"];
    const method = oneOf(random, isToSender ? SENDING_METHODS : reading);
    return {
      ...span(),
      chain,
      method,
      choice: random.below(10_000),
      distortion: oneOf(random, DISTORTIONS),
    };
  };
  const slowness = (): Slowness => ({
    chain: oneOf(random, ["source", "destination"]),
    method: oneOf(random, [null, null, "eth_getLogs", "eth_getBlockReceipts", "eth_estimateGas"]),
    ms: oneOf(random, [300, 2_000, 6_000]),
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
    lie: random.below(3) === 0 ? undefined : lie(),
    slowness: sometimes(random, 5, slowness),
    clockJump: sometimes(random, 8, () => ({
      ...span(),
      byMs: SECOND * oneOf(random, [-28_800, -90, 90, 28_800]),
    })),
    hasDefaultSettings: random.below(8) === 0,
  };
}
