import { copyFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import {
  attemptIdOf,
  FIRST_ATTEMPT,
  guardCalls,
  logHashOf,
  logKeyOf,
  type ObservedLog,
} from "@quorate/bridge/chain";
import { makeCharter, unwrap } from "@quorate/core";
import { createCertificateSigner, encodeAdvance } from "@quorate/evm";
import { makeEvmKey } from "@quorate/founding";
import {
  ETHER,
  GuardedStage,
  TERMS,
} from "../../../packages/cli/src/local/demo/theft/guarded-stage.ts";
import { Thieves } from "../../../packages/cli/src/local/demo/theft/thieves.ts";
import { startChain, startCluster } from "../lib/bridge/own-chains.ts";
import type { Cluster } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";

/** The source's time to finality. The watch's margin comes on top. */
const FINALITY_SECONDS = 300;
/** No honest observer gets this far, so the forged record stands beside the true one. */
const LATE_ATTEMPT = 9;
const SMALL = ETHER / 10n;
const LARGE = 5n * TERMS.allowanceWei;

export const scenario: Scenario = {
  name: "theft",
  summary:
    "four of five keys steal in five ways: one watch keeps each loss within the bound, and after a move each true deposit is paid once",
  short: false,
  forgesRecords: true,
  minutesMax: 15,
  play: async (context) => {
    const theft = await Theft.begin(context);
    await theft.round("votes through real nodes", () => theft.voteThroughNodes());
    await theft.round("invented logs", () => theft.drain());
    await theft.round("a swapped hold", () => theft.swapHold());
    await theft.round("dust under real KEYs", () => theft.payDust());
    await theft.round("a stolen charter", () => theft.stealCharter());
    await theft.recover();
    return { problems: theft.problems, detail: { "lost, wei": theft.losses } };
  },
};

/**
 * The source mines only when told to, and the chains' clocks are moved. So the thieves get all the
 * time that the bound grants them on any machine, and the watch must pause without another source block.
 */
class Theft {
  readonly problems: string[] = [];
  readonly losses: Record<string, string> = {};
  readonly #context: ScenarioContext;
  readonly #stage: GuardedStage;
  readonly #cluster: Cluster;
  readonly #thieves: Thieves;
  /** The true deposits. Each has its own recipient. */
  readonly #deposits: { readonly log: ObservedLog; readonly to: string }[] = [];
  /** Forged logs that are recorded and unpaid, with their attempts. */
  readonly #unpaid = new Map<ObservedLog, number>();

  constructor(context: ScenarioContext, stage: GuardedStage, cluster: Cluster) {
    this.#context = context;
    this.#stage = stage;
    this.#cluster = cluster;
    this.#thieves = new Thieves(stage, cluster);
  }

  static async begin(context: ScenarioContext): Promise<Theft> {
    const source = await startChain(context, "source", { chainId: 31_338 });
    const destination = await startChain(context, "destination", { blockTimeSeconds: 1 });
    const cluster = await startCluster(context, destination);
    const stage = await GuardedStage.deploy({ source, destination }, cluster, context.signal);
    context.atEnd(() => stage.stopObservers());
    const relay = await stage.startRelay(context.directory);
    context.atEnd(() => relay.stop());
    await stage.observe(cluster);
    const theft = new Theft(context, stage, cluster);
    const log = await theft.#deposit(SMALL);
    await stage.finalize();
    await stage.untilState(log, "paid");
    return theft;
  }

  /**
   * Plays one theft up to its pause, and tries all that is left once more after the delay.
   * @param steal resolves to the most that it may cost, in wei
   */
  async round(name: string, steal: () => Promise<bigint>): Promise<void> {
    const stage = this.#stage;
    const { bridge } = stage;
    this.#context.say(name);
    if (await bridge.guard.isPaused()) await this.#resumeRashly();
    const beforeWei = await bridge.balanceWei(Thieves.RECIPIENT);
    this.#expect(`paused before ${name}`, await bridge.guard.isPaused(), false);
    const boundWei = await steal();
    await stage.untilPaused();
    await stage.pass(TERMS.refillSeconds);
    await this.#presentAgain(`after the pause for ${name}`, "EnforcedPause");
    const lostWei = (await bridge.balanceWei(Thieves.RECIPIENT)) - beforeWei;
    this.losses[name] = String(lostWei);
    if (lostWei > boundWei) this.problems.push(`${name}: ${lostWei} wei lost, above ${boundWei}`);
  }

  /** The thieves have the machines too, so the record has its votes and alarms no node. */
  async voteThroughNodes(): Promise<bigint> {
    const { bridge } = this.#stage;
    const log = this.#invent(TERMS.allowanceWei / 2n);
    const txId = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
    const value = String(BigInt(logHashOf(bridge.route, log)));
    const voters = this.#cluster.nodes.slice(0, this.#cluster.threshold);
    await Promise.all(voters.map((node) => createNodeClient(node).vote(txId, value)));
    await this.#stage.until("the record", async () => (await bridge.recordedAttempt(log)) !== null);
    await this.#present(log, FIRST_ATTEMPT, "paid");
    await this.#stage.pass(TERMS.marginSeconds + 1);
    return TERMS.allowanceWei;
  }

  /** They take the allowance, and its refill up to the last moment before the source can refute them. */
  async drain(): Promise<bigint> {
    const stage = this.#stage;
    /** @returns the time of the payment's block */
    const takeAvailable = async (): Promise<number> => {
      const [{ available }] = await stage.bridge.guard.allowances();
      await this.#forge(this.#invent(available), FIRST_ATTEMPT, "paid");
      const { at } = (await stage.bridge.events()).findLast(({ kind }) => kind === "paid");
      return await stage.timeOf(stage.destination, at.block);
    };
    const first = await takeAvailable();
    await this.#forge(this.#invent(LARGE), FIRST_ATTEMPT, "held");
    await stage.advance(stage.destination, first + FINALITY_SECONDS + TERMS.marginSeconds);
    const last = await takeAvailable();
    await stage.pass(1);
    // The three records without votes, and not the one that real nodes voted for.
    await stage.until("the honest node's alert", async () => (await this.#unexplained()) >= 3);
    this.#expect("unexplained records", await this.#unexplained(), 3);
    const refillWei = (TERMS.allowanceWei * BigInt(last - first)) / BigInt(TERMS.refillSeconds);
    return TERMS.allowanceWei + refillWei;
  }

  /** A true hold is verified and left alone. The thieves' own under the same KEY must not ride on it. */
  async swapHold(): Promise<bigint> {
    const stage = this.#stage;
    const log = await this.#deposit(LARGE);
    const verified = await this.#watch("verified_total");
    await stage.finalize();
    await stage.untilState(log, "held");
    await stage.until("its check", async () => (await this.#watch("verified_total")) > verified);
    this.#expect("paused for a true hold", await stage.bridge.guard.isPaused(), false);
    await this.#forge(this.#thieves.swap(log, LARGE), LATE_ATTEMPT, "held");
    return 0n;
  }

  /** They spend the KEYs of true deposits that are not final yet, and take their first attempts too. */
  async payDust(): Promise<bigint> {
    const logs = [await this.#deposit(SMALL), await this.#deposit(SMALL)];
    for (const log of logs) await this.#forge(this.#thieves.swap(log, 1n), FIRST_ATTEMPT, "paid");
    for (const log of logs)
      this.#expect(
        "a true deposit",
        (await this.#stage.bridge.guard.stateOf(log)).state,
        "displaced",
      );
    await this.#stage.finalize();
    return BigInt(logs.length);
  }

  /** The recorder then obeys only the thieves' own keys. The guardian is in no charter. */
  async stealCharter(): Promise<bigint> {
    const thieves = this.#thieves;
    const current = thieves.charter;
    const keys = current.trustees.map(() =>
      createCertificateSigner({ privateKey: makeEvmKey().key }),
    );
    const charter = unwrap(
      makeCharter({
        ...current,
        epoch: current.epoch + 1,
        previous: current.fingerprint,
        trustees: current.trustees.map((one, at) => ({ ...one, evmAddress: keys[at].address })),
        validUntilSeconds: (await this.#stage.timeOf(this.#stage.destination)) + 3_600,
      }),
    );
    const signatures = thieves.sign(charter.fingerprint);
    await thieves.callRecorder(encodeAdvance(current, { charter, signatures }));
    Object.assign(thieves, { charter, signers: keys });
    await this.#forge(this.#invent(TERMS.allowanceWei), FIRST_ATTEMPT, "paid");
    await this.#forge(this.#invent(LARGE), FIRST_ATTEMPT, "held");
    await this.#deposit(SMALL);
    await this.#stage.pass(TERMS.marginSeconds + 1);
    return TERMS.allowanceWei;
  }

  /** The new observers take over the old ones' files, in which some deposits are closed. */
  async recover(): Promise<void> {
    const stage = this.#stage;
    const { bridge } = stage;
    this.#context.say("the move");
    await Promise.all([stage.stopObservers(), this.#cluster.stop()]);
    const successor = await startCluster(this.#context, stage.destination);
    const fileOf = ({ configFile }) => join(dirname(configFile), "observer.db");
    for (const [at, node] of this.#cluster.nodes.entries())
      await copyFile(fileOf(node), fileOf(successor.nodes[at]));
    const lostWei = await bridge.balanceWei(Thieves.RECIPIENT);
    await stage.move(successor);
    await stage.observe(successor);
    await stage.resume();
    for (const { log } of this.#deposits)
      await stage.untilState(log, BigInt(log.data) === LARGE ? "held" : "paid");
    await this.#untilAllVerified();
    await stage.pass(TERMS.delaySeconds);
    for (const { log } of this.#deposits) await stage.untilState(log, "paid");
    await this.#untilAllVerified();
    await this.#presentAgain("after the move", "NotRecorded");

    const events = await bridge.events();
    for (const { log, to } of this.#deposits) {
      const logHash = logHashOf(bridge.route, log);
      const payments = events.filter((one) => one.kind === "paid" && one.logHash === logHash);
      this.#expect(`payments of ${log.transactionHash}`, payments.length, 1);
      this.#expect(`balance of ${to}`, await bridge.balanceWei(to), BigInt(log.data));
    }
    this.#expect("the loss after the move", await bridge.balanceWei(Thieves.RECIPIENT), lostWei);
    const pauses = events.filter(({ kind }) => kind === "paused").length;
    this.#expect("pauses", pauses, Object.keys(this.losses).length);
    this.#expect("unexplained records", await metricOf(successor.nodes, "records_unexplained"), 0);
  }

  /** A true owner would move at once. This one cancels the forged holds, so that the next theft can begin. */
  async #resumeRashly(): Promise<void> {
    const stage = this.#stage;
    const hashes = [...this.#unpaid.keys()].map((log) => logHashOf(stage.bridge.route, log));
    for (const logHash of hashes)
      if ((await stage.bridge.guard.holdOf(logHash)) !== null)
        await stage.asOwner(guardCalls.cancelHold(logHash));
    await stage.resume();
  }

  async #untilAllVerified(): Promise<void> {
    const stage = this.#stage;
    // A new watch reads the guard's whole history. It counts a hold and its payment once or twice.
    await stage.until("the new watch to verify all", async () => {
      const [verified, unverified, refuted] = await Promise.all(
        ["verified_total", "unverified", "refuted"].map((name) => this.#watch(name)),
      );
      return verified >= this.#deposits.length && unverified === 0 && refuted === 0;
    });
  }

  async #deposit(amountWei: bigint): Promise<ObservedLog> {
    const to = `0xd0${String(this.#deposits.length).padStart(38, "0")}`;
    const log = await this.#stage.bridge.deposit(to, amountWei);
    this.#deposits.push({ log, to });
    return log;
  }

  #invent(amountWei: bigint): ObservedLog {
    return this.#thieves.invent(this.#deposits[0].log, amountWei);
  }

  async #forge(log: ObservedLog, attempt: number, expected: "paid" | "held"): Promise<void> {
    await this.#thieves.record([log], attempt);
    await this.#present(log, attempt, expected);
  }

  async #present(log: ObservedLog, attempt: number, expected: "paid" | "held"): Promise<void> {
    this.#expect("a forged log", await this.#thieves.present(log, attempt), expected);
    if (expected === "held") this.#unpaid.set(log, attempt);
  }

  async #presentAgain(when: string, error: string): Promise<void> {
    for (const [log, attempt] of this.#unpaid) {
      const { state } = await this.#stage.bridge.guard.stateOf(log);
      const expected = state === "displaced" ? "AlreadySpent" : error;
      this.#expect(`a forged hold ${when}`, await this.#thieves.present(log, attempt), expected);
    }
  }

  #unexplained(): Promise<number> {
    return metricOf(this.#cluster.nodes.slice(-1), "records_unexplained");
  }

  #watch(metric: string): Promise<number> {
    return metricOf(this.#stage.observers.slice(-1), `observer_watch_${metric}`);
  }

  #expect(what: string, found: unknown, expected: unknown): void {
    if (found !== expected)
      this.problems.push(`${what}: ${String(found)}, not ${String(expected)}`);
  }
}
