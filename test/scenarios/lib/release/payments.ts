import assert from "node:assert/strict";
import {
  FIRST_ATTEMPT,
  type GuardedBridge,
  logHashOf,
  type ObservedLog,
} from "@quorate/bridge/chain";
import { pad } from "viem";
import { CURRENT, type Release } from "../../../upgrade/lib/releases.ts";
import { type RelayProcess, startRelay } from "../bridge/relay-process.ts";
import type { AdditionSteps } from "./addition.ts";
import { type ObservedBridge, observeBridge, startSource } from "./observed-bridge.ts";
import { upgradeObservers } from "./observers.ts";
import type { OldCluster } from "./old-cluster.ts";
import type { OldObserver } from "./old-observer.ts";

/** It covers all usual deposits, and no large one. */
const ALLOWANCE_WEI = 10n ** 18n;
const LARGE_WEI = 2n * ALLOWANCE_WEI;
/** Both outlast a drill. So no hold matures, and the forgery is not refuted, until a chain's clock is moved. */
const DELAY_SECONDS = 7_200;
const MARGIN_SECONDS = 3_600;
const THIEF = `0x${"bad0".repeat(10)}` as const;

/**
 * The observers of a guard, with a relay and a watch. Both have open work whenever their release
 * changes: the relay a hold and unmined payments, and the watch a forged payment that the source
 * can't refute yet. The watch must pause when the source can, and not before.
 */
export async function payments(drill: OldCluster): Promise<AdditionSteps> {
  const route = await GuardedRoute.start(drill);
  await route.holdAndForge();
  const observers = await upgradeObservers(drill, route.scene);
  return {
    whileMixed: async () => {
      // The short form is content with the upgrade and rollback of the watch's observer.
      await (drill.stage.context.short ? observers.resume() : observers.whileMixed());
      await route.replaceWhileSending(CURRENT);
      await route.replaceWhileSending(drill.old);
    },
    afterUpgrade: observers.afterUpgrade,
    // It comes last, because it moves the clock of the cluster's chain.
    afterRestore: async () => {
      await route.matureHolds();
      await route.refuteForgery();
      await route.expectPaidOnce();
    },
  };
}

interface Parts {
  readonly scene: ObservedBridge;
  readonly bridge: GuardedBridge;
  readonly relay: RelayProcess;
  /** The relay's account. */
  readonly payer: string;
}

/** A guard on the drill's chain, with the old release's relay, and its watch in the first observer. */
class GuardedRoute {
  readonly scene: ObservedBridge;
  readonly #drill: OldCluster;
  readonly #bridge: GuardedBridge;
  readonly #relay: RelayProcess;
  readonly #payer: string;
  readonly #watcher: OldObserver;

  constructor(drill: OldCluster, { scene, bridge, relay, payer }: Parts) {
    this.scene = scene;
    this.#drill = drill;
    this.#bridge = bridge;
    this.#relay = relay;
    this.#payer = payer;
    this.#watcher = scene.all[0];
  }

  static async start(drill: OldCluster): Promise<GuardedRoute> {
    const { old, stage, cluster } = drill;
    const [payer, guardian, owner] = cluster.servers.anvil.accounts.slice(-3);
    const { anvil, options } = await startSource(drill);
    // A deployed guard is never upgraded, so it has the old release's bytecode.
    const { deployGuardedBridge } = await old.load("bridge/src/chain/index.ts");
    const bridge: GuardedBridge = await deployGuardedBridge({
      ...options,
      owner: owner.address,
      guardians: [guardian.address],
      delaySeconds: DELAY_SECONDS,
      allowanceWei: ALLOWANCE_WEI,
      refillSeconds: 1,
    });
    const watch = { privateKey: guardian.privateKey, marginMs: 1_000 * MARGIN_SECONDS };
    const scene = await observeBridge(drill, anvil, bridge, watch);
    const relay = await startRelay({
      name: "relay",
      directory: cluster.directory,
      release: old,
      route: bridge.route,
      sourceUrls: [anvil.rpcUrl],
      destinationUrls: [cluster.places.rpcUrl],
      privateKey: payer.privateKey,
    });
    stage.context.atEnd(() => relay.process().kill());
    return new GuardedRoute(drill, { scene, bridge, relay, payer: payer.address });
  }

  /** The trustees vote for the invented log through their nodes, so its record alarms none of them. */
  async holdAndForge(): Promise<void> {
    const { stage, nodes } = this.#drill;
    stage.say("the guard holds a deposit, and pays a forged one");
    await this.scene.deposit(1, LARGE_WEI);
    const [{ topics }] = await this.#bridge.deposits();
    const forged: ObservedLog = {
      transactionHash: pad("0x01"),
      ordinal: 0,
      topics: [topics[0], pad(THIEF)],
      data: pad("0x01"),
    };
    const txId = this.scene.announce(forged);
    await stage.vote(txId, nodes);
    await stage.reached(txId, "confirmed");
    await this.#bridge.present(forged, FIRST_ATTEMPT);
    assert.equal(await this.#bridge.balanceWei(THIEF), 1n, "the forged log was not paid");
    await this.#awaitPresented();
    await this.#awaitVerified(1);
  }

  /** Kills relay and watch while payments wait in the chain's pool, and starts a release on their files. */
  async replaceWhileSending(release: Release): Promise<void> {
    const { stage, chain } = this.#drill;
    await this.#awaitPresented();
    await this.#relay.process().pause();
    const deposits = [...(await this.scene.deposit(1, LARGE_WEI)), ...(await this.scene.deposit())];
    await this.scene.awaitConfirmed();
    await chain.halt();
    await this.#relay.process().resume();
    await this.#until("unmined payments", async () => (await chain.pooledOf(this.#payer)) > 0);

    stage.say(`relay and watch: kill with unmined payments, start ${release.version}`);
    await this.#watcher.end("kill");
    await Promise.all([this.#relay.restart({ release }), this.#watcher.start(release)]);
    await this.#until("the new relay to know the older hold", async () => {
      return (await this.#relay.metric("open_logs", { stage: "held" })) > 0;
    });
    await chain.run();
    await this.#awaitPresented();
    await this.#awaitVerified(deposits.length);
  }

  /** Today's relay must pay the holds that either release has made. */
  async matureHolds(): Promise<void> {
    const { stage, chain } = this.#drill;
    await this.#awaitPresented();
    stage.say(`the holds mature, and the relay is upgraded to ${CURRENT.version}`);
    const holds = await this.#countOf("held");
    await this.#relay.process().kill();
    await chain.call("evm_increaseTime", DELAY_SECONDS);
    await chain.mine();
    await Promise.all([this.#relay.restart({ release: CURRENT }), this.#watcher.start(CURRENT)]);
    await this.#until("a payment of each deposit", async () => {
      return (await this.#countOf("paid")) > this.scene.source.owed.size;
    });
    await this.#awaitVerified(holds);
    await this.#until("the relay to close all logs", async () => {
      const closed = await this.#relay.metric("steps_total", { stage: "closed" });
      return closed >= holds && (await this.#relay.metric("open_logs")) === 0;
    });
  }

  async refuteForgery(): Promise<void> {
    this.#drill.stage.say("the source refutes the forged payment");
    await this.scene.source.skip(2 * MARGIN_SECONDS);
    await this.scene.until("the upgraded watch to pause the guard", async () => {
      const isPaused = await this.#bridge.guard.isPaused();
      return isPaused && (await this.#watcher.metric("watch_refuted")) === 1;
    });
  }

  async expectPaidOnce(): Promise<void> {
    const bridge = this.#bridge;
    const { stage } = this.#drill;
    const events = await bridge.events();
    for (const log of await bridge.deposits()) {
      const logHash = logHashOf(bridge.route, log);
      const paid = events.filter((event) => event.kind === "paid" && event.logHash === logHash);
      assert.equal(paid.length, 1, `payments of ${log.transactionHash}`);
    }
    for (const [to, wei] of this.scene.source.owed)
      assert.equal(await bridge.balanceWei(to), wei, `the balance of ${to}`);
    const deposits = this.scene.source.owed.size;
    stage.figures["the guard"] = { deposits, holds: await this.#countOf("held") };
  }

  /** Until the guard has paid or held each deposit, and the forged log. */
  #awaitPresented(): Promise<void> {
    return this.#until("the relay to present each deposit", async () => {
      const presented = (await this.#countOf("paid")) + (await this.#countOf("held"));
      return presented > this.scene.source.owed.size;
    });
  }

  /** Until the running watch has verified so many claims, doubts only the forged one, and can pause. */
  #awaitVerified(count: number): Promise<void> {
    const { metric } = this.#watcher;
    return this.#until(
      `the watch to verify ${count} claims, and to keep the forged one open`,
      async () =>
        (await metric("watch_verified_total")) >= count &&
        (await metric("watch_unverified")) === 1 &&
        (await metric("watch_can_pause")) === 1,
    );
  }

  async #countOf(kind: "paid" | "held"): Promise<number> {
    return (await this.#bridge.events()).filter((event) => event.kind === kind).length;
  }

  /** Rejects as soon as the relay has ended, or the guard is paused. */
  #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    return this.scene.until(what, async () => {
      const relay = this.#relay.process();
      if (relay.exit()) throw new Error(`the relay has ended: ${await relay.logTail()}`);
      const hasCome = await holds();
      assert(!(await this.#bridge.guard.isPaused()), "the watch has paused without a refutation");
      return hasCome;
    });
  }
}
