// A relay between a scripted source and a scripted guard, in simulated time. Its sender is a
// stand-in whose transactions end as the test says. `stage.ts` has real chains and the real sender.

import { writeFileSync } from "node:fs";
import { recordKeyOf } from "@quorate/core";
import { relaySchema } from "@quorate/platform/settings";
import { memoryLogger, memoryMetrics, SimClock, scratchFile } from "@quorate/testkit";
import { decodeFunctionData, encodeFunctionResult, parseAbi, toFunctionSelector } from "viem";
import { onTestFinished } from "vitest";
import { attemptIdOf, logHashOf, logKeyOf } from "../../chain/consumer/ids.ts";
import {
  EVENT,
  inSimulatedTime,
  Provider,
  postTo,
  rawLog,
  TOPIC,
  VAULT,
  word,
} from "../../deposits/testing/entry.ts";
import { composeRelay } from "../compose.ts";
import { STAGES } from "../entry.ts";
import { Relay } from "../relay.ts";
import { relayTransaction } from "../relay-transaction.ts";
import { RelayState } from "../state.ts";

export const POLL_MS = 2_000;
export const DELAY_MS = 600_000;
export const GUARDIANS = [`0x${"01".repeat(20)}`, `0x${"02".repeat(20)}`];
const CONSUMER = `0x${"bb".repeat(20)}`;
const ROUTE = { sourceChainId: 1, source: VAULT, destinationChainId: 2, consumer: CONSUMER };
const STATES = ["open", "held", "matured", "paid", "displaced"];
const LOG = "(bytes32 transactionHash, uint32 ordinal, bytes32[] topics, bytes data)";
const FUNCTIONS = new Map(
  parseAbi([
    "function recorder() view returns (address)",
    "function clusterId() view returns (string)",
    "function sourceChainId() view returns (uint256)",
    "function source() view returns (address)",
    "function sourceEvent() view returns (bytes32)",
    "function firstSourceBlock() view returns (uint64)",
    "function paused() view returns (bool)",
    "function moves() view returns (uint32)",
    "function delaySeconds() view returns (uint32)",
    "function approvalsRequired() view returns (uint8)",
    "function approversOf(bytes32) view returns (address[])",
    "function recordsOf(bytes32[]) view returns ((uint256, uint64, bool)[])",
    `function stateOf(${LOG}) view returns (uint8, uint256, bool)`,
    `function present(${LOG}, uint256)`,
  ]).map((item) => [toFunctionSelector(item), [item]]),
);
const { signal } = new AbortController();

const decode = (data) => decodeFunctionData({ abi: FUNCTIONS.get(data.slice(0, 10)), data });

/** The guard's views. A test changes its fields, and those of its deposits. */
class ScriptedGuard {
  chain = { final: 10, fork: 0, logs: [], others: 0, isSaturated: false };
  deposits = [];
  isPaused = false;
  firstSourceBlock = 0;
  /** Undefined makes it a basic guard. */
  approvalsRequired = undefined;

  depositOf({ transactionHash, ordinal }) {
    return this.deposits.find(
      ({ log }) => log.transactionHash === transactionHash && log.ordinal === ordinal,
    );
  }

  view = (data) => {
    const abi = FUNCTIONS.get(data.slice(0, 10));
    const result = abi && this.#resultOf(decode(data));
    return result === undefined ? "0x" : encodeFunctionResult({ abi, result });
  };

  #resultOf({ functionName, args: [argument] = [] }) {
    if (functionName === "recordsOf")
      return argument.map((key) => {
        const found = this.deposits.find(({ recordKey }) => recordKey === key);
        return [BigInt(found?.logHash ?? 0), 0n, found !== undefined];
      });
    if (functionName === "approversOf")
      return this.deposits.find(({ logHash }) => logHash === argument).approvers;
    if (functionName === "stateOf") {
      const { state, heldUntilMs, isUnreadable } = this.depositOf(argument);
      const heldUntil = BigInt(Math.floor(heldUntilMs / 1_000));
      return isUnreadable ? undefined : [STATES.indexOf(state), heldUntil, this.isPaused];
    }
    return {
      recorder: `0x${"cc".repeat(20)}`,
      clusterId: "dev",
      sourceChainId: 1n,
      source: VAULT,
      sourceEvent: TOPIC,
      firstSourceBlock: BigInt(this.firstSourceBlock),
      paused: this.isPaused,
      moves: 0,
      delaySeconds: DELAY_MS / 1_000,
      approvalsRequired: this.approvalsRequired,
    }[functionName];
  }
}

/** Stands in for `CallSender`. */
class ScriptedSender {
  /** The unmined transactions. */
  pool = [];
  /** Every transaction, with its deposit, attempt and gas limit. */
  sent = [];
  problem = null;
  isWaitingForStranger = false;
  /** What `send` throws. */
  failure = null;
  /** Whether each transaction succeeds before the next poll. */
  minesAtOnce = false;
  #endings = [];
  #guard;
  #clock;

  constructor(guard, clock) {
    this.#guard = guard;
    this.#clock = clock;
  }

  get unmined() {
    return this.pool.length + this.#endings.length;
  }

  get oldest() {
    return this.pool[0];
  }

  readSlotSurcharge = async () => 0n;

  async simulate({ data }) {
    const { refusal, isPreempted, gas } = this.#guard.depositOf(decode(data).args[0]);
    if (refusal !== null) return { kind: "refused", reason: refusal };
    if (isPreempted) return { kind: "preempted" };
    return { kind: "passes", gasNeeded: gas, gasLimit: gas + 20_000n };
  }

  async send(call, gasLimit) {
    if (this.failure !== null) throw this.failure;
    const [log, attempt] = decode(call.data).args;
    const hash = word(1_000 + this.sent.length);
    const transaction = { call, hash, deposit: this.#guard.depositOf(log), attempt, gasLimit };
    this.pool.push(transaction);
    this.sent.push(transaction);
    if (this.minesAtOnce) this.mine();
  }

  async tend(onEnding) {
    for (const ending of this.#endings.splice(0)) onEnding(ending);
  }

  /**
   * Ends the pool's transactions in a new block.
   * @param outcome `success`, `reverted`, `cancelled` or `lost`
   * @param changes to their receipts
   */
  mine(outcome = "success", changes = {}) {
    const block = ++this.#guard.chain.final;
    for (const { call, hash, deposit } of this.pool.splice(0)) {
      if (outcome === "success") this.#present(deposit);
      const status = outcome === "reverted" ? outcome : "success";
      const place = { blockNumber: BigInt(block), blockHash: word(block) };
      const receipt = { hash, status, gasUsed: deposit.gas, ...place, ...changes };
      const kind = outcome === "cancelled" || outcome === "lost" ? outcome : "mined";
      this.#endings.push({ kind, call, receipt: kind === "lost" ? null : receipt });
    }
  }

  #present(deposit) {
    if (deposit.isLarge && deposit.state === "open")
      Object.assign(deposit, { state: "held", heldUntilMs: this.#clock.nowMs() + DELAY_MS });
    else Object.assign(deposit, { state: "paid", heldUntilMs: 0 });
  }
}

/** A payment is final after two further blocks. @param changes to the settings `source` and `sender` */
export function setScriptedStage(changes = {}) {
  const clock = new SimClock();
  const source = { final: 0, fork: 0, logs: [], others: 0, isSaturated: false };
  const guard = new ScriptedGuard();
  const destination = Object.assign(new Provider(guard.chain), {
    chainId: 2,
    serveBlock: (block) => ({ ...block, baseFeePerGas: 1, gasLimit: 30_000_000 }),
    serveCall: (data) => guard.view(data),
  });
  const providers = [new Provider(source), destination];
  const payerKeyFile = scratchFile("relay.key");
  writeFileSync(payerKeyFile, `0x${"11".repeat(32)}`, { mode: 0o600 });
  // Nothing connects to these URLs: the stage takes each request in the process.
  const settings = relaySchema.parse({
    source: {
      idlePollMs: 50,
      rpcUrls: ["http://127.0.0.1:1"],
      chainId: 1,
      address: VAULT,
      event: EVENT,
      startBlock: 0,
      recheckMs: 0,
      ...changes.source,
    },
    destination: { rpcUrls: ["http://127.0.0.1:2"], chainId: 2, consumer: CONSUMER, finality: 2 },
    sender: changes.sender ?? {},
    payerKeyFile,
  });
  const [logger, metrics] = [memoryLogger(), memoryMetrics()];
  const sender = new ScriptedSender(guard, clock);
  const post = postTo(() => providers, clock);
  const connections = { ...composeRelay(settings, { clock, logger, metrics, post }), sender };
  const state = new RelayState(":memory:", 0, "a route");
  onTestFinished(() => state.close());
  let relay = new Relay(settings, state, connections);

  const simulate = async (work) => {
    let settled;
    await inSimulatedTime(clock, async () => void ([settled] = await Promise.allSettled([work()])));
    if (settled.status === "rejected") throw settled.reason;
    return settled.value;
  };
  const record = (deposit, attempt = 1) => {
    deposit.recordKey = recordKeyOf("dev", attemptIdOf(deposit.key, attempt));
  };
  const entryOf = ({ key }) =>
    STAGES.flatMap((stage) => state.due(stage, Number.MAX_SAFE_INTEGER, 1_000)).find(
      (entry) => entry.key === key,
    );

  return {
    clock,
    source,
    sourceProvider: providers[0],
    guard,
    destination,
    sender,
    settings,
    state,
    logger,
    record,
    entryOf,
    /** Undefined once the relay has forgotten the deposit. */
    stageOf: (deposit) => entryOf(deposit)?.stage,
    /**
     * Makes a final deposit in a new block. `beside` is the last deposit, if this one shares its
     * transaction, and `after` if it shares only its block. With the attempt null it is not recorded.
     */
    deposit: ({ attempt = 1, beside = null, after = null, ...more } = {}) => {
      const before = (beside ?? after)?.log;
      const ordinal = beside === null ? 0 : before.ordinal + 1;
      const raw = before
        ? rawLog(before.blockNumber, 100_000 + source.logs.length, before.logIndex + 1)
        : rawLog(++source.final, source.final);
      if (beside !== null) raw.transactionHash = before.transactionHash;
      source.logs.push(raw);
      const log = { ...raw, ordinal };
      const ids = { key: logKeyOf(ROUTE, log), logHash: logHashOf(ROUTE, log) };
      const usual = { state: "open", heldUntilMs: 0, approvers: [], refusal: null, gas: 100_000n };
      const deposit = { log, ...ids, ...usual, ...more };
      guard.deposits.push(deposit);
      if (attempt !== null) record(deposit, attempt);
      return deposit;
    },
    /** Lets time pass, and then reads and pays once. @returns the pause that the relay asks for */
    step: async (afterMs = POLL_MS) => {
      await clock.advance(afterMs);
      return await simulate(() => relay.read(signal).then(() => relay.pay(signal)));
    },
    audit: () => simulate(() => relay.audit(signal)),
    /** Starts another relay on the same state. */
    restart: (liftEnd) => void (relay = new Relay(settings, state, connections, liftEnd)),
    relayOne: (transactionHash, more = {}) => {
      const request = { transactionHash, attemptsMax: 3, onProgress: () => {}, signal, ...more };
      return simulate(() => relayTransaction(settings, connections, request));
    },
    failingChecks: () => connections.problems.checks().flatMap(({ name, ok }) => (ok ? [] : name)),
    problem: (name) => connections.problems.checks().find((check) => check.name === name)?.detail,
    metric: (name, labels) => {
      relay.measure();
      return metrics.value(`relay_${name}`, labels);
    },
  };
}
