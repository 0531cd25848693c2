import { prng } from "@quorate/testkit";
import { pick } from "../../../../kit/pick.ts";
import {
  FAULT_POINTS,
  NODE_POINTS,
  PROJECTOR_POINTS,
} from "../../../../kit/hooks/faults/faulty-ports.ts";
import { startClient } from "../client.ts";
import { changeEpoch } from "./epoch-change.ts";
import type { Fault } from "./faults.ts";
import { forgeBan, forgeStatus } from "./intruder.ts";
import type { NodeSeat } from "../node-seat.ts";
import { LEASE_TTL_SECONDS, type SubmitterSeat } from "../submitter-seat.ts";
import { FINAL_DEPTH, SENDER_ADDRESS, type World } from "../world.ts";

const GWEI = 10n ** 9n;

/** Lets a fault happen, and ends it when its time is over. */
export function act(world: World, fault: Fault): void {
  const { trace, weather, clock } = world;
  trace.note(`fault ${fault.id} ${fault.kind} for ${fault.forMs} ms`);
  const end = begin(world, fault);
  if (end === null) return;
  clock.schedule(fault.forMs, () => {
    trace.note(`fault ${fault.id} ${fault.kind} ends`);
    end();
    weather.on.delete(fault);
  });
}

/** @returns what ends it; null when it is done already */
function begin(world: World, fault: Fault): (() => void) | null {
  const { weather, chain, etcd, pg, tally } = world;
  const random = prng(fault.salt);
  const node = (): NodeSeat => pickAt(world.nodes, fault.target);
  const submitter = (): SubmitterSeat => pickAt(world.submitters, fault.target);
  const strike = (): void => weather.strike(fault.kind);
  switch (fault.kind) {
    case "node-crash":
      if (node().crash(fault.forMs, "killed")) strike();
      return null;
    case "node-crash-at-point":
      return node().arm(pick(random, NODE_POINTS), 1 + random.below(3));
    case "node-pause": {
      const { process } = node();
      if (process === null) return null;
      strike();
      return pause(process);
    }
    case "power-cut": {
      const died = world.nodes.filter((seat) => seat.crash(random.below(fault.forMs), "power cut"));
      if (died.length > 0) strike();
      return null;
    }
    case "epoch-change":
      void changeEpoch(world, random);
      return null;
    case "node-disk-full":
      strike();
      return setting(node().disk, "isFull", true, false);
    case "node-disk-slow":
      strike();
      return setting(node().disk, "syncMs", 20 + 800 * fault.extent, 1);
    case "node-clock-jump":
      strike();
      // Mostly as NTP would correct it; now and then as somebody types it.
      node().skewMs = Math.round((fault.extent - 0.5) * (random.next() < 0.25 ? 200_000 : 20_000));
      return null;
    case "node-clock-60s-off":
      strike();
      return setting(node(), "skewMs", fault.extent < 0.5 ? -60_000 : 60_000, 0);
    case "node-overload":
      if (node().service === null) return null;
      strike();
      multiplyLoad(world, fault);
      starve(world, node(), fault.forMs);
      return null;
    case "node-slow-restart":
      void restartSlowly(world, node(), fault);
      return null;
    case "node-double":
      // An etcd that lies could have each of the two sign another outcome.
      if (world.plan.storeLies || node().service === null) return null;
      strike();
      return startDouble(world, node(), fault);
    case "upgrade":
      void upgrade(world, fault);
      return null;
    case "submitter-crash":
      if (submitter().crash(fault.forMs, "killed")) strike();
      return null;
    case "submitter-crash-at-point":
      return submitter().arm(
        pick(random, [...FAULT_POINTS, ...PROJECTOR_POINTS]),
        1 + random.below(3),
      );
    case "submitter-zombie": {
      const { process } = submitter();
      if (process === null) return null;
      strike();
      const wake = pause(process);
      // Its sleep is longer than its lease, whatever was drawn.
      world.clock.schedule(Math.max(fault.forMs, LEASE_TTL_SECONDS * 1_500), wake);
      return null;
    }
    case "etcd-leader-change":
      strike();
      etcd.freeze();
      return () => etcd.unfreeze();
    case "etcd-restart":
      strike();
      etcd.stop();
      return () => etcd.start();
    case "etcd-lease-expiry":
      if (world.tally.endSomeLease(fault.target)) strike();
      return null;
    case "etcd-compaction": {
      const position = world.audit.positionNow();
      if (position === null || position <= tally.compacted) return null;
      strike();
      // Compaction stays behind the projector; watchers that are slower than that lose their place.
      tally.compact(position);
      return null;
    }
    case "pg-restart":
      strike();
      pg.stop();
      return () => pg.start();
    case "chain-reorg":
    case "chain-reorg-to-pool": {
      const depth = 1 + random.below(FINAL_DEPTH - 1);
      if (chain.tip.number <= BigInt(depth)) return null;
      strike();
      chain.reorg(depth, { toPool: fault.kind === "chain-reorg-to-pool" });
      world.trace.note(`chain reorg of ${depth}, now ${chain.tip.number}`);
      return null;
    }
    case "chain-pool-dropped":
      if (chain.dropPool() > 0) strike();
      return null;
    case "chain-full-blocks":
      // It strikes with each block that leaves a transaction waiting.
      return setting(chain, "poolHeld", true, false);
    case "chain-fee-spike":
      strike();
      chain.setBaseFee(BigInt(2 + random.below(20)) * GWEI);
      return () => chain.setBaseFee(GWEI);
    case "chain-foreign-nonce":
      strike();
      chain.takeNonce(SENDER_ADDRESS);
      // Every other one is undone by a reorg, and the nonce is free again.
      if (random.next() < 0.5)
        world.clock.schedule(world.plan.blockMs * (0.5 + random.next()), () => {
          if (chain.tip.number < 2n) return;
          world.trace.note("the foreign transaction is undone");
          chain.reorg(Math.min(FINAL_DEPTH - 1, Number(chain.tip.number) - 1), { toPool: false });
        });
      return null;
    case "intruder-forges-ban":
      if (forgeBan(world, fault)) strike();
      return null;
    case "intruder-forges-status":
      if (forgeStatus(world, fault)) strike();
      return null;
    // What befalls messages and calls, as long as it lasts.
    case "gossip-loss":
    case "gossip-delay":
    case "gossip-duplicate":
    case "gossip-partition":
    case "gossip-isolate":
    case "etcd-slow":
    case "etcd-request-lost":
    case "etcd-reply-lost":
    case "etcd-cut":
    case "etcd-watch-lag":
    case "pg-slow":
    case "pg-commit-unknown":
    case "pg-cut":
    case "chain-forgets-sends":
    case "rpc-slow":
    case "rpc-reply-lost":
    case "rpc-down":
    case "rpc-lies":
      weather.on.add(fault);
      return () => {};
  }
}

/** Adds nine times the plan's rate of transactions. */
function multiplyLoad(world: World, { id, forMs }: Fault): void {
  const stepMs = world.plan.stormMs / (9 * world.plan.transactions.length);
  for (let atMs = 0; atMs < forMs; atMs += Math.ceil(stepMs))
    for (const seat of world.nodes) {
      const cast = { atMs, node: seat.index, txId: `more-${id}-${atMs}`, value: 7n, mistake: null };
      world.clients.push(startClient(world, seat, cast));
    }
}

/** The node runs for a tenth of each second. */
function starve({ clock }: World, seat: NodeSeat, forMs: number): void {
  for (let atMs = 0; atMs < forMs; atMs += 1_000)
    clock.schedule(atMs, () => seat.process && clock.schedule(900, pause(seat.process)));
}

async function restartSlowly(world: World, seat: NodeSeat, { kind, forMs }: Fault): Promise<void> {
  const downMs = world.plan.deadlineMs + forMs;
  if (!(await seat.stop(downMs))) return;
  world.weather.strike(kind);
  world.clock.schedule(downMs, () => starve(world, seat, forMs));
}

function startDouble(world: World, first: NodeSeat, { atMs, extent }: Fault): () => void {
  // Every other time the first one stands still, so that they miss each other and both sign.
  if (extent < 0.5 && first.process !== null) world.clock.schedule(4_000, pause(first.process));
  const second = first.startDouble();
  for (const cast of world.plan.casts)
    if (cast.node === first.index && cast.mistake === null)
      startClient(world, second, { ...cast, atMs: Math.max(0, cast.atMs - atMs) });
  return () => second.retire();
}

async function upgrade(world: World, { kind, forMs }: Fault): Promise<void> {
  for (const seat of world.nodes) {
    await seat.stop(forMs);
    while (seat.service === null) await world.clock.sleep(200);
  }
  for (const seat of world.submitters) seat.crash(forMs, "upgraded");
  world.weather.strike(kind);
}

function pause(process: { pause(): void; resume(): void }): () => void {
  process.pause();
  return () => process.resume();
}

/** @returns sets the field to its other value */
function setting<Of, Key extends keyof Of>(of: Of, key: Key, now: Of[Key], then: Of[Key]) {
  of[key] = now;
  return (): void => void (of[key] = then);
}

const pickAt = <T>(items: readonly T[], at: number): T => items[at % items.length]!;
