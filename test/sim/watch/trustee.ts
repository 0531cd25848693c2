// One trustee's watch: the real runner, guardian and sender, with their files.

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { IDLE_POLL_MS, observerSchema } from "@quorate/platform/settings";
import { quietMetrics } from "@quorate/testkit";
import { privateKeyToAddress } from "viem/accounts";
import { EVENT, VAULT, word } from "../../../packages/bridge/src/deposits/testing/entry.ts";
import { ROUTE } from "../../../packages/bridge/src/observer/testing/stage.ts";
import { watchFileOf } from "../../../packages/bridge/src/observer/watch/watch-file.ts";
import { WatchRunner } from "../../../packages/bridge/src/observer/watch/watch-runner.ts";
import type { WatchState } from "../../../packages/bridge/src/observer/watch/watch-state.ts";
import { Endpoints, type Setting } from "./endpoints.ts";
import { isWithin, type Restart, type WatchPlan } from "./plan.ts";
import { GWEI } from "./pool.ts";

export const POLL_MS = 15_000;
const MARGIN_MS = 10_000;

const KEYS = [word(7), word(8)];
const ADDRESSES = KEYS.map((key) => privateKeyToAddress(key).toLowerCase());
/** "Just funded" passes the watch's own check of funds, with little to spare. */
const GAS_PRICES = { rich: 10_000n, "just funded": 5n, poor: 0n, unarmed: 10_000n };

export class Trustee {
  readonly plan: WatchPlan;
  readonly address: string;
  readonly endpoints: Endpoints;
  readonly #setting: Setting;
  readonly #settings;
  readonly #log: (line: string) => void;
  #run: { runner: WatchRunner; stop: AbortController; ended: Promise<void> } | null = null;

  constructor(setting: Setting, place: number, directory: string, log: (line: string) => void) {
    const { plan } = setting;
    this.plan = plan.watches[place] as WatchPlan;
    this.address = ADDRESSES[place] as string;
    this.#setting = setting;
    this.#log = (line) => log(`watch ${place + 1}: ${line}`);
    const balance = 100_000n * GWEI * GAS_PRICES[this.plan.guardian];
    this.endpoints = new Endpoints(setting, this.plan, { address: this.address, balance });
    const { guard } = setting.chains;
    if (this.plan.guardian === "unarmed") guard.strangers.add(this.address);
    else guard.guardians = [...guard.guardians, this.address];
    const keyFile = join(directory, `${place}.key`);
    writeFileSync(keyFile, KEYS[place] as string, { mode: 0o600 });
    const { hasDefaultSettings } = this.plan;
    const defaults = { idlePollMs: this.plan.neverIdles ? 50 : IDLE_POLL_MS };
    const both = { ...(hasDefaultSettings ? defaults : { pollMs: POLL_MS }), startBlock: 0 };
    this.#settings = observerSchema.parse({
      source: {
        ...both,
        chainId: ROUTE.sourceChainId,
        address: VAULT,
        event: EVENT,
        rpcUrls: this.endpoints.urlsOf("source"),
        quiet: plan.source === "idle, and declared quiet",
        // It is the voter's, and may lie past deposits that the guard still pays.
        // A watch approves no deposit before it.
        startBlock: plan.approvals === undefined ? 50 : 0,
      },
      destination: { chainId: ROUTE.destinationChainId, consumer: ROUTE.consumer },
      watch: {
        ...both,
        rpcUrls: this.endpoints.urlsOf("destination"),
        quiet: plan.destination === "quiet",
        marginMs: hasDefaultSettings ? undefined : MARGIN_MS,
        keyFile,
      },
      stateFile: join(directory, `${place}.db`),
    });
  }

  get marginMs(): number {
    return this.#settings.watch.marginMs;
  }

  /** How far its wall clock is ahead at present. */
  get clockErrorMs(): number {
    const { clock, plan } = this.#setting;
    const jump = this.plan.clockJump;
    return jump !== undefined && isWithin(jump, clock.monotonicMs() - plan.historyMs)
      ? jump.byMs
      : 0;
  }

  /** Null while its process is down. */
  state(): WatchState | null {
    return this.#run?.runner.state() ?? null;
  }

  start(): void {
    const { clock } = this.#setting;
    const bootMs = clock.monotonicMs();
    // Each process has a monotonic clock of its own, and with it new budgets of requests.
    const own = {
      nowMs: () => clock.nowMs() + this.clockErrorMs,
      monotonicMs: () => clock.monotonicMs() - bootMs,
      sleep: clock.sleep.bind(clock),
      schedule: clock.schedule.bind(clock),
    };
    const say = (message: string, fields?: object): void =>
      this.#log(`${message} ${JSON.stringify(fields)}`);
    const logger = { debug() {}, info: say, warn: say, error: say, child: () => logger };
    const environment = { clock: own, logger, metrics: quietMetrics, post: this.endpoints.post };
    const runner = new WatchRunner(null, this.#settings, environment);
    const stop = new AbortController();
    runner.open();
    this.#run = { runner, stop, ended: runner.run(stop.signal) };
  }

  async stop(lost: Restart["lost"] = []): Promise<void> {
    this.#run?.stop.abort();
    await this.#run?.ended;
    this.#run = null;
    for (const chain of lost) rmSync(watchFileOf(this.#settings.stateFile, chain), { force: true });
  }
}
