// A watch between two scripted chains with three providers each, in simulated time.

import { rmSync } from "node:fs";
import type { Hex } from "@quorate/core/ports";
import { observerSchema } from "@quorate/platform/settings";
import { memoryLogger, quietMetrics, SimClock } from "@quorate/testkit";
import { logHashOf, logKeyOf } from "../../chain/consumer/ids.ts";
import type { Claim } from "../../deposits/rules/verdict.ts";
import {
  EVENT,
  inSimulatedTime,
  Provider,
  postTo,
  type RawLog,
  type ScriptedChain,
  VAULT,
} from "../../deposits/testing/entry.ts";
import { composeWatch, type WatchedSettings } from "../watch/compose-watch.ts";
import type { ApprovalOutcome, ApprovingGuardian, PauseOutcome } from "../watch/guardian.ts";
import { Watch } from "../watch/watch.ts";
import { openWatchFile, watchFileOf } from "../watch/watch-file.ts";
import { ScriptedGuard } from "./scripted-guard.ts";
import { ROUTE, signal } from "./stage.ts";

export const GUARDIAN = `0x${"99".repeat(20)}`;
export const STEP_MS = 20_000;
const MARGIN_MS = 3 * STEP_MS;
/** The source's final block is so many steps old. */
const FINALITY_STEPS = 2;
/** After so many steps the source's final block is later than a payment by more than the margin. */
export const MARGIN_STEPS = FINALITY_STEPS + MARGIN_MS / STEP_MS + 1;
const FIRST_FINAL = 3;

export function claimOn(log: RawLog, ordinal = 0): Claim {
  const observed = { ...log, ordinal };
  const { transactionHash } = log;
  return {
    key: logKeyOf(ROUTE, observed),
    logHash: logHashOf(ROUTE, observed),
    transactionHash,
    ordinal,
  };
}

export class WatchStage {
  readonly clock = new SimClock();
  readonly guard = new ScriptedGuard(() => this.clock.nowMs());
  readonly source: ScriptedChain;
  sourceProviders: Provider[];
  guardProviders: Provider[];
  /** How often the watch has paused. */
  pauses = 0;
  /** Why a pause fails. Null while it works. */
  pauseProblem: string | null = null;
  /** The log hashes of each approval that the watch has sent. */
  readonly batches: (readonly Hex[])[] = [];
  /** Why an approval fails. Null while it works. */
  slotSurcharge = 0n;
  approvalProblem: string | null = null;
  /** Replaces the guardian's usual way to approve a batch. */
  approveInstead: ((logHashes: readonly Hex[]) => ApprovalOutcome) | null = null;
  /** Why the route gets no approvals. Null while it does. */
  routeProblem: string | null = null;
  readonly settings: WatchedSettings;
  #run: ReturnType<WatchStage["open"]> | null = null;

  constructor(logs: RawLog[], stateFile: string) {
    const startMs = this.clock.nowMs();
    const timeOf = (block: number): number =>
      Math.floor((startMs + (block - FIRST_FINAL - FINALITY_STEPS) * STEP_MS) / 1_000);
    this.source = { final: FIRST_FINAL, fork: 0, logs, others: 0, isSaturated: false, timeOf };
    this.sourceProviders = this.newSourceProviders();
    this.guardProviders = this.newGuardProviders();
    // Nothing connects to these: the stage takes each request in the process.
    const urls = [1, 2, 3, 4, 5, 6].map((port) => `http://127.0.0.1:${port}`);
    const source = { chainId: 1, address: VAULT, event: EVENT, startBlock: 0, recheckMs: 0 };
    this.settings = observerSchema.parse({
      source: {
        idlePollMs: 50,
        ...source,
        rpcUrls: urls.slice(0, 3),
      },
      destination: { chainId: ROUTE.destinationChainId, consumer: ROUTE.consumer },
      watch: { rpcUrls: urls.slice(3), startBlock: 0, marginMs: MARGIN_MS },
      stateFile,
    }) as WatchedSettings;
  }

  get running(): ReturnType<WatchStage["open"]> {
    this.#run ??= this.open();
    return this.#run;
  }

  newSourceProviders(): Provider[] {
    return [1, 2, 3].map(() => new Provider(this.source));
  }

  newGuardProviders(): Provider[] {
    const own = { chainId: ROUTE.destinationChainId, serveCall: this.guard.view };
    return [1, 2, 3].map(() => Object.assign(new Provider(this.guard.chain), own));
  }

  /** The detail of one of the watch's own checks. */
  check(name: string): string | undefined {
    return this.running.problems.checks().find((one) => one.name === name)?.detail;
  }

  /** In each step time passes, each chain gets a block, and the watch polls twice. */
  async step(times = 1): Promise<void> {
    for (let left = times; left > 0; left--) {
      await this.clock.advance(STEP_MS);
      this.source.final++;
      this.guard.mine();
      const steps = Object.values(this.running.watch.steps());
      await inSimulatedTime(this.clock, async () => {
        for (const step of [...steps, ...steps]) await step(signal);
      });
    }
  }

  /** The next step starts the watch again. */
  stop(lost: readonly ("source" | "guard")[] = []): void {
    for (const file of Object.values(this.#run?.files ?? {})) file.close();
    this.#run = null;
    for (const chain of lost) rmSync(watchFileOf(this.settings.stateFile, chain), { force: true });
  }

  get environment() {
    const { clock } = this;
    const post = postTo(() => [...this.sourceProviders, ...this.guardProviders], clock);
    return { clock, logger: memoryLogger(), metrics: quietMetrics, post };
  }

  open() {
    const { environment, guard } = this;
    const guardian: ApprovingGuardian = {
      address: GUARDIAN,
      pause: async () => this.#pause(),
      probe: async () => null,
      approve: async (logHashes) => this.#approve(logHashes),
      probeApproval: async () => null,
      readSlotSurcharge: async () => this.slotSurcharge,
    };
    const connections = composeWatch(this.settings, guardian, environment);
    const fileOf = (chain: "source" | "guard") =>
      openWatchFile(watchFileOf(this.settings.stateFile, chain), {});
    const files = { source: fileOf("source"), guard: fileOf("guard") };
    const { firstSourceBlock } = guard;
    const objectionToRoute = (): string | null => this.routeProblem;
    const watch = new Watch(this.settings, {
      ...connections,
      firstSourceBlock,
      files,
      objectionToRoute,
    });
    return { ...connections, files, watch };
  }

  #approve(logHashes: readonly Hex[]): ApprovalOutcome {
    if (logHashes.length === 0) return { kind: "pending" };
    if (this.approveInstead !== null) return this.approveInstead(logHashes);
    if (this.approvalProblem !== null) return { kind: "failed", problem: this.approvalProblem };
    this.batches.push(logHashes);
    this.guard.mine({ kind: "approved", by: GUARDIAN, logHashes });
    return { kind: "approved", logHashes, transactionHash: "0x", gasUsed: 0n, costWei: 0n };
  }

  #pause(): PauseOutcome {
    if (this.pauseProblem !== null) return { kind: "failed", problem: this.pauseProblem };
    if (this.guard.isPaused) return { kind: "refused", problem: "it is paused" };
    this.pauses++;
    this.guard.mine({ kind: "paused" });
    return { kind: "paused", transactionHash: "0x" };
  }
}
