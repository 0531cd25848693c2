/** A load on a cluster. Times are in seconds of dilated time. */
export interface CommitteeLoad {
  readonly name: string;
  readonly nodes: number;
  /** Trustees among them that vote twice. */
  readonly byzantine: number;
  /** Ids a second. Every honest trustee votes on each. */
  readonly rate: number;
  readonly warm: number;
  readonly seconds: number;
  /** How long the cluster may take after the last offer. */
  readonly drain: number;
}

export const TEN_NODES = { nodes: 10, byzantine: 0, rate: 100, warm: 10, seconds: 10, drain: 30 };
/**
 * A dilated second of these takes up to a minute or two. The warm-up outlasts an id's way to its
 * confirmation, so that the measurement begins in a steady state.
 */
const LARGE = { byzantine: 0, warm: 7, seconds: 10, drain: 5 };

/** The design's five load tests, which it runs for 10 minutes to 24 hours. */
export const DESIGN_LOADS: readonly CommitteeLoad[] = [
  { name: "baseline", ...TEN_NODES },
  { name: "sustained", ...TEN_NODES, rate: 50, seconds: 60 },
  { name: "byzantine", ...TEN_NODES, byzantine: 3 },
  { name: "burst", ...LARGE, nodes: 50, rate: 1_000 },
  { name: "scale", ...LARGE, nodes: 100, rate: 500 },
];

/** Above this share, processes wait for a real core, and times are only upper bounds. */
export const MACHINE_BUSY_MAX = 0.8;
const MACHINE_BUSY_WANTED = 0.65;

/** Rough costs in cores. They only have to keep the machine below `MACHINE_BUSY_MAX`. */
const CORES = { node: 0.25, peer: 0.005, vote: 0.00011, serversPerVote: 0.0003 };
/** A full main thread, with the garbage collector's helpers. */
const NODE_CORES_MAX = 1.25;
const SERVER_CORES_MAX = 4;

/** The smallest slowdown at which this many real cores are expected to carry a load. */
export function chooseSlowdown({ nodes, rate }: CommitteeLoad, realCores: number): number {
  const votes = nodes * rate;
  const node = Math.min(NODE_CORES_MAX, CORES.node + CORES.peer * nodes + CORES.vote * votes);
  const servers = Math.min(SERVER_CORES_MAX, 1 + CORES.serversPerVote * votes);
  return Math.ceil((nodes * node + servers) / (realCores * MACHINE_BUSY_WANTED));
}
