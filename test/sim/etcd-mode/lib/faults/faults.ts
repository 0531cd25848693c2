import { prng } from "@quorate/testkit";

/** Every kind of fault: how often it is drawn relative to the others, and its longest time in ms. */
const SHAPES = {
  // Processes.
  "node-crash": [6, 12_000],
  "node-crash-at-point": [5, 20_000],
  "node-pause": [4, 12_000],
  /** All trustees' processes die together. */
  "power-cut": [2, 8_000],
  "node-disk-full": [2, 8_000],
  "node-disk-slow": [3, 20_000],
  "node-clock-jump": [3, 1],
  "node-clock-60s-off": [3, 60_000],
  /** Ten times the transactions, and one node runs a tenth of the time. */
  "node-overload": [2, 8_000],
  /** Stopped in good order, down for longer than a deadline, and slow to start. */
  "node-slow-restart": [2, 8_000],
  /** As docs/operate/upgrade.md says: each node in turn, then all submitters. */
  upgrade: [2, 3_000],
  /** A second process with the same key and an empty disk, asked for the same values. */
  "node-double": [3, 30_000],
  "submitter-crash": [4, 10_000],
  "submitter-crash-at-point": [6, 30_000],
  /** Paused past its lease, and woken: it believes for a moment that it still leads. */
  "submitter-zombie": [5, 20_000],
  // The network between trustees.
  "gossip-loss": [4, 20_000],
  "gossip-delay": [3, 20_000],
  "gossip-duplicate": [3, 20_000],
  "gossip-partition": [3, 15_000],
  "gossip-isolate": [3, 15_000],
  // etcd.
  "etcd-slow": [4, 15_000],
  "etcd-request-lost": [3, 15_000],
  "etcd-reply-lost": [5, 15_000],
  "etcd-leader-change": [4, 4_000],
  "etcd-restart": [3, 6_000],
  "etcd-cut": [4, 15_000],
  "etcd-watch-lag": [4, 15_000],
  "etcd-lease-expiry": [3, 1],
  "etcd-compaction": [2, 1],
  // PostgreSQL.
  "pg-slow": [2, 10_000],
  "pg-commit-unknown": [5, 15_000],
  "pg-restart": [4, 6_000],
  "pg-cut": [3, 10_000],
  // The chain and its endpoints.
  "chain-reorg": [4, 1],
  "chain-reorg-to-pool": [3, 1],
  "chain-pool-dropped": [3, 1],
  "chain-full-blocks": [3, 20_000],
  "chain-fee-spike": [3, 25_000],
  "chain-forgets-sends": [3, 15_000],
  "chain-foreign-nonce": [2, 1],
  "rpc-slow": [2, 15_000],
  "rpc-reply-lost": [3, 15_000],
  "rpc-down": [3, 12_000],
  "rpc-lies": [4, 15_000],
  /** An operator changes the threshold, or takes a trustee out, or puts it back in. */
  "epoch-change": [3, 1],
  // Somebody who can write to etcd.
  "intruder-forges-ban": [2, 1],
  "intruder-forges-status": [2, 1],
} as const;

export type FaultKind = keyof typeof SHAPES;
export const FAULT_KINDS = Object.keys(SHAPES) as readonly FaultKind[];

/** One misfortune. Drawn before the run begins, so that it can be left out and everything else stays as it was. */
export interface Fault {
  readonly id: number;
  readonly kind: FaultKind;
  readonly atMs: number;
  readonly forMs: number;
  /** Whom it befalls: a place among trustees or submitters, taken modulo their number; a client of a server likewise. */
  readonly target: number;
  /** How much: a probability, or a share of what is possible. In [0, 1). */
  readonly extent: number;
  /** For its own draws. */
  readonly salt: number;
}

/** A fault by hand. Its default target is beyond the last of up to nine clients, which means all. */
export function faultOf(
  kind: FaultKind,
  atMs: number,
  forMs: number,
  more?: Partial<Fault>,
): Fault {
  return { id: atMs, kind, atMs, forMs, target: 2_519, extent: 0, salt: atMs, ...more };
}

/** Draws a schedule of faults for a run. */
export function drawFaults(seed: number, count: number, durationMs: number): readonly Fault[] {
  const random = prng(seed ^ 0x5f3759df);
  const total = FAULT_KINDS.reduce((sum, kind) => sum + SHAPES[kind][0], 0);
  return Array.from({ length: count }, (_, id): Fault => {
    let at = random.next() * total;
    const kind = FAULT_KINDS.find((one) => (at -= SHAPES[one][0]) < 0)!;
    const forMs = 1 + Math.floor(random.next() ** 2 * SHAPES[kind][1]);
    const atMs = Math.floor(random.next() * durationMs);
    return {
      id,
      kind,
      atMs,
      // It is over when the faults are.
      forMs: Math.min(forMs, Math.max(1, durationMs - atMs)),
      target: random.below(1 << 16),
      extent: random.next(),
      salt: random.below(2 ** 31),
    };
  }).sort((a, b) => a.atMs - b.atMs || a.id - b.id);
}
