import { sum } from "../bench/usage.ts";

export type Order = "etcd" | "trustees";

/** A load on a cluster. Times are dilated, and in seconds unless their name says otherwise. */
export interface CommitteeLoad {
  readonly name: string;
  readonly order: Order;
  /** All trustees, with the absent and the Byzantine ones. */
  readonly nodes: number;
  /** Trustees whose node never starts. */
  readonly absent: number;
  /** Trustees that vote twice. */
  readonly byzantine: number;
  /** Each way, from a node to its peers, to etcd and to the submitter. */
  readonly delayMs: number;
  /** Whether the clients give values for questions, in place of plain votes. */
  readonly questions: boolean;
  /** Ids a second. Every running node gets a value for each. */
  readonly rate: number;
  /** Null lasts until the first id is confirmed, so that every stage is at work. */
  readonly warm: number | null;
  readonly seconds: number;
  /** How long the cluster may take after the last offer. */
  readonly drain: number;
}

/** A shorter measurement has too few of the chain's blocks to show a rate. */
export const SECONDS_MIN = 10;

const USUAL = { absent: 1, byzantine: 0, delayMs: 50, warm: null, seconds: SECONDS_MIN, drain: 8 };

/** The loads that a committee should carry, smallest first, with a rate for each ordering mode. */
export const LOADS = [
  { ...USUAL, name: "ten", nodes: 10, rates: { etcd: 1_200, trustees: 1_000 } },
  { ...USUAL, name: "fifty", nodes: 50, rates: { etcd: 400, trustees: 400 } },
  { ...USUAL, name: "hundred", nodes: 100, rates: { etcd: 150, trustees: 150 } },
  // The other seven are all needed. An abort's limit of 100 ms leaves no time for a delay.
  {
    ...USUAL,
    name: "byzantine",
    nodes: 10,
    absent: 0,
    byzantine: 3,
    delayMs: 0,
    rates: { etcd: 100, trustees: 100 },
  },
] as const;

export const runningOf = ({ nodes, absent, byzantine }: CommitteeLoad): number =>
  nodes - absent - byzantine;

/** Above this share, processes wait for a real core, and times are only upper bounds. */
export const MACHINE_BUSY_MAX = 0.8;
/** The rest is for the governor and the system, whose work is not slowed. */
const MACHINE_BUSY_WANTED = 0.68;

/** Rough costs in µs, with a margin. They only have to keep the machine below `MACHINE_BUSY_MAX`. */
const MICROS = {
  node: { id: { etcd: 350, trustees: 650 }, question: 300, vote: 42, peerEachSecond: 4_500 },
  /** Anvil, and the benchmark's clients and relays. */
  harness: { id: 1_500, vote: 20, linkEachSecond: 400 },
  /** The submitter, PostgreSQL and etcd. */
  servers: { id: 2_000, vote: 100, voteAndWatcher: 2 },
};
/** A full main thread, with the garbage collector's helpers. */
const NODE_CORES_MAX = 1.15;
/** At a low rate, little is batched. */
const NODE_CORES_MIN = 0.4;

/** The smallest slowdown at which this many real cores are expected to carry a load. */
export function chooseSlowdown(load: CommitteeLoad, realCores: number): number {
  const { order, rate } = load;
  const { node, harness, servers } = MICROS;
  const nodes = runningOf(load);
  const votes = nodes * rate;
  const askedMicros = load.questions ? rate * node.question + votes * node.vote : 0;
  const votedMicros = rate * node.id[order] + votes * node.vote + nodes * node.peerEachSecond;
  const nodeMicros = Math.max(1e6 * NODE_CORES_MIN, askedMicros + votedMicros);
  const micros = [
    nodes * Math.min(1e6 * NODE_CORES_MAX, nodeMicros),
    rate * harness.id + votes * harness.vote + nodes ** 2 * harness.linkEachSecond,
    order === "etcd"
      ? rate * servers.id + votes * (servers.vote + nodes * servers.voteAndWatcher)
      : 0,
  ];
  return Math.ceil(sum(micros) / 1e6 / (realCores * MACHINE_BUSY_WANTED));
}
