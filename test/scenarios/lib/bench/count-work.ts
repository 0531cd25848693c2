import { StatementSync } from "node:sqlite";
import { LIMITS, type Recover, RULES_VERSION, type Verify } from "@quorate/core";
import {
  kindOf,
  MemoryNetwork,
  type SimClock,
  simVerify,
  simVoteSigner,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { after } from "../../../sim/bft-mode/lib/laws.ts";
import { inWorld as inLogWorld } from "../../../sim/bft-mode/lib/world.ts";
import { calmPlan } from "../../../sim/etcd-mode/lib/plan.ts";
import { inWorld as inEtcdWorld } from "../../../sim/etcd-mode/lib/run-seed.ts";
import { thresholdOf } from "./part.ts";

// Counts what a node does for an id, in the two simulators. Both run the product's nodes under a
// simulated clock, with a keyed hash in place of signatures, so the counts repeat on any machine.

export interface Workload {
  readonly order: "etcd" | "trustees";
  readonly nodes: number;
  readonly ids: number;
  readonly idsPerSecond: number;
  readonly signal?: AbortSignal;
}

/** One node's work for one id, as a mean over all nodes and ids. */
export interface Work {
  /** Received from peers. */
  readonly messages: number;
  readonly bytes: number;
  /** Those that miss the node's caches, of both curves. */
  readonly signatureChecks: number;
  /** With etcd, requests and watched changes. In BFT mode, SQLite statements. */
  readonly storeOperations: number;
  /** Blocks of the log in BFT mode, and etcd's revisions otherwise. Each node handles them all. */
  readonly blocks: number;
  readonly messagesByKind: Readonly<Record<string, number>>;
  readonly bytesByKind: Readonly<Record<string, number>>;
}

const RULES = { version: RULES_VERSION, settleMs: 500, deadlineMs: 30_000 };
/** The nodes have started, connected and finished their start-up traffic by then. */
const START_MS = 6_000;
/** Counting continues so long after the last confirmation, to include its ledger checkpoint. */
const TAIL_MS = 6_000;
const CONFIRM_TIMEOUT_MS = 120_000;
const STEP_MS = 250;
const GOSSIP_DELAY_MS = 10;

/** Runs a cluster in which every trustee votes on every id, until all ids are confirmed. */
export function countWork(workload: Workload): Promise<Work> {
  return workload.order === "etcd" ? countWithEtcd(workload) : countWithLog(workload);
}

async function countWithEtcd(workload: Workload): Promise<Work> {
  const { nodes } = workload;
  const counter = new Counter();
  const shape = { trustees: nodes, threshold: thresholdOf(nodes), submitters: 1 };
  const plan = calmPlan({ ...shape, ...RULES, blockMs: 500, remoteSigner: false });
  const node = (ports, { keys }) => ({
    ...ports,
    verify: counter.verifying(ports.verify),
    recover: counter.recovering(keys.recover),
  });
  const options = { hasLedger: true, forwards: false, mutant: { node } };
  const { witness } = await inEtcdWorld(plan, options, async (world) => {
    after(world.witness, "judged", (_, _delivery, { data }) => counter.receive("votes", data));
    after(world.weather, "etcd", (_, _random, { index }, operation) => {
      if (index < nodes && operation !== "watch") counter.add("storeOperations");
    });
    world.tally.observe(({ changes }) => {
      counter.add("blocks", nodes);
      counter.add("storeOperations", nodes * changes.length);
    });
    await counter.run(workload, {
      clock: world.clock,
      vote: (txId) => {
        for (const { service } of world.nodes) void service.cast(txId, valueOf(7));
      },
      isConfirmed: (txId) => world.witness.tally.transactions.get(txId)?.status === "CONFIRMED",
    });
  });
  if (witness.findings.length > 0) throw new Error(witness.findings[0].text);
  return counter.perNodeAndId(workload);
}

async function countWithLog(workload: Workload): Promise<Work> {
  const { nodes } = workload;
  const counter = new Counter();
  const shape = { trustees: nodes, threshold: thresholdOf(nodes) };
  const keys = { ...testCluster({ ...shape, signerOf: simVoteSigner }), verify: simVerify };
  // The simulator's own default is to shrink the caches.
  const options = { ...shape, keys, rules: RULES, limits: { LIMITS: { ...LIMITS } } };
  using _statements = onEachStatement(() => counter.add("storeOperations"));
  const { laws } = await inLogWorld(options, async (world) => {
    const { seats } = world;
    const [verify, recover] = [counter.verifying(keys.verify), counter.recovering(keys.recover)];
    world.keys = { ...keys, verify, recover };
    world.gossipNetwork = new MemoryNetwork(world, {
      fault: () => ({ delayMs: GOSSIP_DELAY_MS }),
      onVerdict: (_, { data }) => counter.receive("votes", data),
    });
    // The checks of the simulator's laws would take time, and their queries would be counted.
    world.laws.watch = world.laws.checkStatus = () => {};
    await world.start();
    for (const { now, tally } of seats) {
      for (const method of ["send", "sendConsensus"])
        after(now.link, method, (_, _to, data) => counter.receive(kindOf(data), data));
      after(tally, "execute", () => counter.add("blocks"));
    }
    const confirmations = new Map<string, number>();
    for (const { tally } of seats)
      after(tally, "execute", ({ confirmed }) => {
        for (const { txId } of confirmed)
          confirmations.set(txId, (confirmations.get(txId) ?? 0) + 1);
      });
    await counter.run(workload, {
      clock: world.clock,
      vote: (txId) => {
        for (const seat of seats) world.cast(seat, txId, 7);
      },
      isConfirmed: (txId) => confirmations.get(txId) === nodes,
    });
  });
  if (laws.broken.length > 0) throw new Error(laws.broken[0]);
  return counter.perNodeAndId(workload);
}

interface Cluster {
  readonly clock: SimClock;
  vote(txId: string): void;
  isConfirmed(txId: string): boolean;
}

/** Totals over all nodes. It counts only from the first vote to the end of `run`. */
class Counter {
  readonly #totals = { messages: 0, bytes: 0, signatureChecks: 0, storeOperations: 0, blocks: 0 };
  readonly #kinds: Record<string, number> = {};
  readonly #kindBytes: Record<string, number> = {};
  #isCounting = false;

  add(name: Exclude<keyof Work, `${string}ByKind`>, amount = 1): void {
    if (this.#isCounting) this.#totals[name] += amount;
  }

  receive(kind: string, data: Uint8Array): void {
    this.add("messages");
    this.add("bytes", data.length);
    if (!this.#isCounting) return;
    this.#kinds[kind] = (this.#kinds[kind] ?? 0) + 1;
    this.#kindBytes[kind] = (this.#kindBytes[kind] ?? 0) + data.length;
  }

  verifying(verify: Verify): Verify {
    return (...signed) => {
      this.add("signatureChecks");
      return verify(...signed);
    };
  }

  recovering(recover: Recover): Recover {
    return (...signed) => {
      this.add("signatureChecks");
      return recover(...signed);
    };
  }

  async run({ nodes, ids, idsPerSecond, signal }: Workload, cluster: Cluster): Promise<void> {
    const { clock } = cluster;
    await clock.advance(START_MS);
    this.#isCounting = true;
    const txIds = Array.from({ length: ids }, (_, i) => txIdOf(`id-${i}`));
    for (const txId of txIds) {
      signal?.throwIfAborted();
      cluster.vote(txId);
      await clock.advance(1_000 / idsPerSecond);
    }
    for (let ms = 0; !txIds.every((txId) => cluster.isConfirmed(txId)); ms += STEP_MS) {
      signal?.throwIfAborted();
      if (ms > CONFIRM_TIMEOUT_MS)
        throw new Error(`${nodes} nodes have not confirmed all ids after ${ms} simulated ms`);
      await clock.advance(STEP_MS);
    }
    await clock.advance(TAIL_MS);
    this.#isCounting = false;
  }

  perNodeAndId({ nodes, ids }: Workload): Work {
    const means = <Totals extends Record<string, number>>(totals: Totals) =>
      Object.fromEntries(
        Object.entries(totals).map(([name, total]) => [name, total / nodes / ids]),
      ) as Totals;
    const byKind = { messagesByKind: means(this.#kinds), bytesByKind: means(this.#kindBytes) };
    return { ...means(this.#totals), ...byKind };
  }
}

/** Calls the listener for each prepared SQLite statement that this process runs, until disposed. */
function onEachStatement(listener: () => void): Disposable {
  const { prototype } = StatementSync;
  const methods = ["run", "get", "all", "iterate"];
  const originals = Object.fromEntries(methods.map((name) => [name, prototype[name]]));
  for (const name of methods)
    prototype[name] = function (...values) {
      listener();
      return originals[name].apply(this, values);
    };
  return { [Symbol.dispose]: () => void Object.assign(prototype, originals) };
}
