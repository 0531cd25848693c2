import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  DEPOSIT_EVENT,
  guardAbi,
  guardCalls,
  type ObservedLog,
  type Route,
} from "@quorate/bridge/chain";
import { scratchFile } from "@quorate/testkit";
import { encodeFunctionData } from "viem";
import { vi } from "vitest";
import * as bridge from "./chain/bridge.ts";
import { wordOf } from "./chain/evm.ts";
import { ProfileChain } from "./chain/profile-chain.ts";
import type { ChainProfile } from "./profiles/chain-profile.ts";
import { VirtualWorld } from "./virtual-world.ts";

export interface Deposit extends ObservedLog {
  readonly to: string;
  readonly wei: bigint;
}

/** More than any profile's finality. */
const BLOCKS_BEFORE = 48;
/** With the blocks of deposits, the past is about as long as the provider model's chain. */
const BLOCKS_BETWEEN = 6;

/**
 * One cell's world: a guarded bridge between two chains of one profile.
 *
 *     deployed ─ playPast ─► with deposits and records ─ a user starts ─► blocks come by themselves
 */
export class Stage {
  readonly world = new VirtualWorld();
  readonly profile: ChainProfile;
  readonly source: ProfileChain;
  readonly destination: ProfileChain;
  readonly recorder: string;
  readonly route: Route;
  readonly deposits: Deposit[] = [];
  /** The block of the guard's deployment. The other contracts are one block older. */
  readonly deployedAt: number;
  readonly #directory = dirname(scratchFile("any"));

  constructor(profile: ChainProfile) {
    this.profile = profile;
    this.source = new ProfileChain("source", bridge.SOURCE_CHAIN_ID, profile);
    this.destination = new ProfileChain("destination", bridge.DESTINATION_CHAIN_ID, profile);
    this.skip(BLOCKS_BEFORE);
    const vault = this.source.transact(bridge.deployVault())[0]!.created!;
    this.recorder = this.destination.transact(bridge.deployRecorder())[0]!.created!;
    const [guard] = this.destination.transact(bridge.deployGuard(this.recorder, vault));
    this.deployedAt = guard!.block;
    this.route = {
      sourceChainId: bridge.SOURCE_CHAIN_ID,
      source: vault,
      destinationChainId: bridge.DESTINATION_CHAIN_ID,
      consumer: guard!.created!,
    };
    this.source.openEndpoints(this.world);
    this.destination.openEndpoints(this.world);
  }

  /** A block full of deposits, and two single ones. All are recorded, and final on both chains. */
  playPast({ arePaid }: { readonly arePaid: boolean }): void {
    for (const count of [this.profile.burst ?? 4, 1, 1]) {
      const deposits = this.deposit(count);
      this.record(deposits);
      if (arePaid) this.present(deposits);
      this.skip(BLOCKS_BETWEEN);
    }
  }

  /** Makes the past final. From then on blocks come at the profile's pace. */
  open(): void {
    this.skip(Math.max(this.profile.quietBlocks ?? 0, this.source.blocksToFinality));
    this.source.keepMining();
    this.destination.keepMining();
  }

  /** `doctor` names a rate limit and does not wait for it, so each of its runs gets a window. */
  async awaitFreshLimit(): Promise<void> {
    if (this.profile.limitWindowMs) await this.world.pass(this.profile.limitWindowMs);
  }

  /** Empty blocks on both chains. Call it only while no user runs. */
  skip(blocks: number): void {
    for (let made = 0; made < blocks; made++) {
      vi.advanceTimersByTime(this.source.blockMs);
      this.source.node.mine();
      this.destination.node.mine();
    }
  }

  /** In one block, each to a new recipient. */
  deposit(count: number, wei = 5n): Deposit[] {
    const recipients = Array.from(
      { length: count },
      (_, index) => `0x${wordOf(0xa0_000 + this.deposits.length + index).slice(-40)}`,
    );
    const calls = recipients.map((to) => bridge.deposit(this.route.source, to, wei));
    const deposits = this.source.transact(...calls).map(({ hash, logs: [log] }, index) => {
      const { topics, data } = log!;
      return { transactionHash: hash, ordinal: 0, topics, data, to: recipients[index]!, wei };
    });
    this.deposits.push(...deposits);
    return deposits;
  }

  record(logs: readonly ObservedLog[]): void {
    const results = logs.map((log) => bridge.resultOf(this.route, log));
    this.destination.transact(bridge.record(this.recorder, results));
  }

  present(logs: readonly ObservedLog[]): void {
    const to = this.route.consumer;
    this.destination.transact(...logs.map((log) => ({ to, data: guardCalls.present(log, 1) })));
  }

  /** Thieves have the guard pay or hold another amount for a true deposit. */
  forge(deposit: Deposit, wei: bigint): ObservedLog {
    const forged = { ...deposit, data: wordOf(wei) };
    this.record([forged]);
    this.present([forged]);
    return forged;
  }

  get isPaused(): boolean {
    const call = { to: this.route.consumer, data: PAUSED };
    return Number(this.destination.node.answer("eth_call", [call, "latest"])) === 1;
  }

  /** @returns the file's path */
  save(name: string, content: string | object): string {
    const text = typeof content === "string" ? content : JSON.stringify(content);
    writeFileSync(this.pathOf(name), text, { mode: 0o600 });
    return this.pathOf(name);
  }

  pathOf(name: string): string {
    return join(this.#directory, name);
  }

  /** The section `source` of an observer's or a relay's configuration. */
  get sourceSettings() {
    return {
      ...this.source.endpointSettings,
      chainId: this.route.sourceChainId,
      address: this.route.source,
      event: DEPOSIT_EVENT,
      startBlock: this.deployedAt - 2,
      finality: this.finality,
    };
  }

  get finality(): number | "finalized" {
    return this.profile.settings?.finality ?? "finalized";
  }

  /** `leastTipGwei`, where the profile needs that setting. */
  get tipSettings(): { leastTipGwei?: number } {
    const { leastTipGwei } = this.profile.settings ?? {};
    return leastTipGwei === undefined ? {} : { leastTipGwei };
  }
}

const PAUSED = encodeFunctionData({ abi: guardAbi, functionName: "paused" });
