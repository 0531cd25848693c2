import { SILENT } from "@quorate/core/ports";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { scratchFile } from "@quorate/testkit";
import { keccak256, parseTransaction, toFunctionSelector, toHex } from "viem";
import { describe, expect, test } from "vitest";
import { logHashOf, logKeyOf } from "../chain/consumer/ids.ts";
import { guardCalls } from "../chain/guard/guard-calls.ts";
import { composeRelay } from "./compose.ts";
import { relayTransaction } from "./relay-transaction.ts";
import {
  BURNS,
  BURNS_AND_ACCEPTS,
  BURNS_ON_CHAIN,
  GWEI,
  openRelay,
  provider,
  REVERTS,
  useChains,
} from "./testing/stage.ts";

const { source, destination, deployRecorder, setStage } = await useChains();
const { rpc } = destination;
const HOUR_MS = 3_600_000;
const signal = new AbortController().signal;

const mine = (blocks = 1) => rpc("anvil_mine", blocks);
const mineAt = async (gwei) => {
  await rpc("anvil_setNextBlockBaseFeePerGas", toHex(gwei * GWEI));
  await mine();
};
const pooled = async () =>
  Object.values((await rpc("txpool_content")).pending).flatMap(Object.values);
const isPaid = async (...deposits) =>
  (await Promise.all(deposits.map(({ balance }) => balance()))).every((wei) => wei > 0n);
const refusal = (message) => ({ error: { code: -32_000, message } });
const passDelay = async () => {
  await rpc("evm_increaseTime", 3_601);
  await mine();
};
const relayOne = ({ settings }, transactionHash) => {
  const environment = { clock: systemClock(), logger: SILENT, metrics: createMetrics() };
  const request = { transactionHash, attemptsMax: 300, onProgress: () => {}, signal };
  return relayTransaction(settings, composeRelay(settings, environment), request);
};

describe("a relay", () => {
  test("pays what is recorded, at any attempt, and closes it", async () => {
    const { deposit, record, startRelay } = await setStage();
    const first = await deposit(5n);
    const late = await deposit(6n, { attempt: null });
    const relay = await startRelay();
    await relay.until(async () => (await isPaid(first)) && relay.inStage("unrecorded") === 1);
    expect(await relay.metrics()).toContain('relay_open_logs{stage="unrecorded"} 1');
    await record(late.log, { attempt: 450 });
    await relay.until(() => {
      relay.skip(HOUR_MS);
      return relay.state.isEmpty;
    });
    expect([await first.balance(), await late.balance()]).toEqual([5n, 6n]);
    expect(await relay.count("latest")).toBe(2);
  });

  test("pays past recipients that revert or burn gas, and loses one capped transaction", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n, { code: REVERTS });
    await deposit(1n, { code: BURNS });
    const sly = await deposit(1n, { code: BURNS_ON_CHAIN });
    const honest = await deposit(7n);
    const relay = await startRelay({ sender: { paymentGasMax: 200_000 } });
    await relay.until(async () => relay.inStage("parked") === 1 && (await isPaid(honest)));
    relay.kill();

    const again = openRelay(relay);
    again.skip(HOUR_MS / 2);
    for (let steps = 0; steps < 3; steps++) await again.step();
    expect([again.inStage("refused"), again.inStage("parked")]).toEqual([2, 1]);
    expect(await again.count("pending")).toBe(2);
    expect(again.state.gasOfDay(Date.now())).toBeLessThan(2n * 200_000n);

    await rpc("anvil_setCode", sly.to, "0x");
    again.skip(HOUR_MS);
    await again.until(() => isPaid(sly));
  });

  test("keeps half of the day's gas from a recipient that fails again and again", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n, { code: BURNS_ON_CHAIN });
    const sender = { paymentGasMax: 200_000, dailyGasMax: 800_000, parkMs: 1_000 };
    const relay = await startRelay({ sender });
    await relay.until(async () => (await relay.count("latest")) >= 2);
    for (let steps = 0; steps < 30; steps++) {
      relay.skip(HOUR_MS / 10);
      await relay.step();
    }
    expect(relay.state.gasOfDay(Date.now())).toBeLessThanOrEqual(400_000n);
    const honest = await deposit(7n);
    await relay.until(() => isPaid(honest));
  });

  test("parks a payment twice as long after its second failure", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n, { code: BURNS_ON_CHAIN });
    const relay = await startRelay();
    const parkedFor = async (failures) => {
      const parked = () => relay.state.due("parked", Number.MAX_SAFE_INTEGER, 1)[0];
      await relay.until(() => parked()?.failures === failures);
      return Math.round((parked().parkedUntilMs - parked().stageSinceMs) / HOUR_MS);
    };
    expect(await parkedFor(1)).toBe(1);
    relay.skip(HOUR_MS);
    expect(await parkedFor(2)).toBe(2);
  });

  test("keeps half of the day's gas from recipients that burn gas and then accept", async () => {
    const { deposit, startRelay } = await setStage();
    const burners = [];
    for (let i = 0; i < 4; i++) burners.push(await deposit(1n, { code: BURNS_AND_ACCEPTS }));
    const relay = await startRelay({ sender: { dailyGasMax: 2_000_000 } });
    await relay.until(() => relay.inStage("parked") === 2 && relay.inStage("sent") === 0);
    const honest = await deposit(7n);
    await relay.until(() => isPaid(honest));
    expect(await relay.count("latest")).toBe(3);
    relay.skip(25 * HOUR_MS);
    await relay.until(() => isPaid(...burners));
  });

  test("stops at the day's gas, also after a restart, and goes on the next day", async () => {
    const { deposit, startRelay } = await setStage();
    const deposits = [await deposit(1n), await deposit(2n)];
    const relay = await startRelay({ sender: { paymentGasMax: 200_000, dailyGasMax: 250_000 } });
    await relay.until(() => relay.inStage("recorded") === 1 && relay.inStage("sent") === 0);
    relay.kill();
    const again = openRelay(relay);
    await again.until(() => again.problem("sending").includes("sender.dailyGasMax"));
    expect(await again.count("pending")).toBe(1);
    again.skip(25 * HOUR_MS);
    await again.until(() => isPaid(...deposits));
    expect(again.problem("sending")).toBe("works");
  });

  test("replaces its transaction in a fee spike, but never above the cap", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    await rpc("evm_setAutomine", false);
    const relay = await startRelay({ sender: { bumpAfterMs: 2_000, feeCapGwei: 100 } });
    await relay.until(() => relay.inStage("sent") === 1);
    await relay.until(() => mineAt(200n).then(() => relay.problem("sending").includes("fee cap")));
    expect(await one.balance()).toBe(0n);
    await relay.until(() => mineAt(50n).then(() => relay.state.isEmpty));
    expect(await one.balance()).toBe(1n);
    expect(await relay.count("latest")).toBe(1);
  });

  test("keeps a log until its payment is final, and pays again what a reorg removes", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(3n);
    const relay = await startRelay({ destination: { finality: 5 } });
    const snapshot = await rpc("evm_snapshot");
    await relay.until(() => relay.inStage("paid") === 1);
    await rpc("evm_revert", snapshot);
    await mine(10);
    expect(await one.balance()).toBe(0n);
    await relay.until(async () => (await isPaid(one)) && relay.inStage("paid") === 1);
    await mine(5);
    await relay.until(() => relay.state.isEmpty);
    expect(await one.balance()).toBe(3n);
  });

  test("fills a nonce that a reorg has left unused", async () => {
    const { bridge, deposit, record, startRelay } = await setStage();
    const first = await deposit(1n);
    const second = await deposit(2n, { attempt: null });
    const relay = await startRelay({ sender: { bumpAfterMs: 2_000 } });
    const snapshot = await rpc("evm_snapshot");
    await relay.until(() => isPaid(first));
    await record(second.log);
    await rpc("evm_setAutomine", false);
    await relay.until(async () => (await relay.count("pending")) === 2);
    await rpc("anvil_dropAllTransactions");
    await rpc("evm_revert", snapshot);
    await rpc("evm_setAutomine", true);
    await bridge.pay(first.log, 1);
    await record(second.log);
    await relay.until(() => isPaid(second));
    expect(await relay.count("latest")).toBe(2);
  });

  test("sends nothing twice after a kill with a lost file", async () => {
    const { deposit, startRelay } = await setStage();
    const deposits = [await deposit(1n), await deposit(2n)];
    await rpc("evm_setAutomine", false);
    const relay = await startRelay();
    await relay.until(() => relay.inStage("sent") === 2);
    relay.kill();
    const settings = { ...relay.settings, stateFile: scratchFile("new.db") };
    const again = openRelay({ ...relay, settings });
    await again.until(() => again.inStage("recorded") === 2);
    await mine();
    await again.until(() => again.state.isEmpty);
    expect(await isPaid(...deposits)).toBe(true);
    expect(await again.count("pending")).toBe(2);
  });

  test("outbids what an earlier process has left stuck in the pool", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    await rpc("evm_setAutomine", false);
    const relay = await startRelay({ sender: { bumpAfterMs: 2_000 } });
    await relay.until(() => relay.inStage("sent") === 1);
    relay.kill();
    await mineAt(50n);
    const again = openRelay(relay);
    expect(again.inStage("sent")).toBe(0);
    await again.until(() => mineAt(50n).then(() => again.state.isEmpty));
    expect([await one.balance(), await again.count("pending")]).toEqual([1n, 1]);
  });

  test("raises its offer, and cancels nothing, while the pending block has its own payment", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    await rpc("evm_setAutomine", false);
    const relay = await startRelay({ sender: { bumpAfterMs: 2_000 } });
    await relay.until(() => relay.inStage("sent") === 1);
    const [first] = await pooled();
    await relay.until(async () => (await pooled())[0].hash !== first.hash);
    await mine();
    expect(await one.balance()).toBe(1n);
  });

  test("parks nothing when another relay is faster, and a standby relay sends nothing", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(4n);
    await rpc("evm_setAutomine", false);
    const racing = [await startRelay(), await startRelay()];
    const standby = await startRelay({ sender: { standbyMs: 600_000 } });
    await standby.until(() => standby.inStage("recorded") === 1);
    // Neither sees the other's transaction, until both send theirs again.
    for (const relay of racing) {
      await relay.until(() => relay.inStage("sent") === 1);
      await rpc("anvil_dropAllTransactions");
    }
    for (const relay of racing) await relay.until(async () => (await relay.count("pending")) === 1);
    await mine();
    standby.skip(600_000);
    for (const relay of [...racing, standby]) await relay.until(() => relay.state.isEmpty);
    expect(await one.balance()).toBe(4n);
    expect(await standby.count("pending")).toBe(0);
    const metrics = (await Promise.all(racing.map((relay) => relay.metrics()))).join();
    expect(metrics).toContain('relay_transactions_total{outcome="reverted"} 1');
    expect(metrics).not.toContain('relay_steps_total{stage="parked"} 1');
  });

  test("pays a new deposit before it has looked at a backlog of old ones", async () => {
    const { route, startBlock, deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    const relay = await startRelay();
    const old = Array.from({ length: 200 }, (_, ordinal) => {
      const log = { ...one.log, transactionHash: keccak256("0x"), ordinal };
      return { ...log, key: logKeyOf(route, log) };
    });
    relay.state.add(old, startBlock, Date.now());
    await relay.until(async () => (await relay.count("pending")) === 1);
    expect(relay.inStage("new")).toBeGreaterThan(100);
  });

  test("reads the source again when a final block of it is replaced", async () => {
    const { deposit, startRelay } = await setStage();
    const snapshot = await source.rpc("evm_snapshot");
    await deposit(1n, { attempt: null });
    const relay = await startRelay();
    await relay.until(() => relay.inStage("unrecorded") === 1);
    await source.rpc("evm_revert", snapshot);
    const other = await deposit(2n);
    await source.rpc("anvil_mine", 1);
    await relay.until(async () => (await isPaid(other)) && relay.state.isEmpty);
  });

  test("pays only what source.where keeps, up to source.endBlock, and keeps a passed end", async () => {
    const { deposit, startRelay } = await setStage();
    const [stranger, kept] = [await deposit(1n), await deposit(2n)];
    const endBlock = Number(await source.rpc("eth_blockNumber"));
    const late = await deposit(3n);
    const relay = await startRelay({ source: { endBlock, where: { to: [kept.to, late.to] } } });
    await relay.until(async () => (await isPaid(kept)) && relay.state.isEmpty);
    relay.kill();
    await expect(relayOne(relay, late.log.transactionHash)).rejects.toThrow(
      "after source.endBlock",
    );
    await expect(relayOne(relay, stranger.log.transactionHash)).rejects.toThrow("source.where");

    delete relay.settings.source.endBlock;
    const again = openRelay(relay);
    await again.step();
    again.kill();
    expect(again.problem("end")).toContain(`--lift-end ${endBlock}`);
    expect(await relay.count("pending")).toBe(1);
    await openRelay(relay, endBlock).until(() => isPaid(late));
    expect(await stranger.balance()).toBe(0n);
  });

  test("waits for finality anew when a reorg moves a payment to a later block", async () => {
    const { bridge, deposit, startRelay } = await setStage();
    const one = await deposit(3n);
    const relay = await startRelay({ destination: { finality: 5 } });
    const snapshot = await rpc("evm_snapshot");
    await relay.until(() => relay.inStage("paid") === 1);
    await rpc("evm_revert", snapshot);
    await mine(10);
    await bridge.pay(one.log, 1);
    await relay.steps(2);
    expect(relay.inStage("paid")).toBe(1);
  });

  test("keeps no more transactions unmined than its window allows", async () => {
    const { deposit, startRelay } = await setStage();
    for (let i = 0; i < 3; i++) await deposit(1n);
    await rpc("evm_setAutomine", false);
    const relay = await startRelay({ sender: { windowMax: 2 } });
    await relay.until(() => relay.inStage("sent") + relay.inStage("recorded") === 3);
    expect(relay.inStage("sent")).toBe(2);
  });

  test("leaves a payment to other relays until its standby has passed", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    const relay = await startRelay({ sender: { standbyMs: HOUR_MS } });
    await relay.steps(3);
    expect([relay.inStage("recorded"), await relay.count("pending")]).toEqual([1, 0]);
    relay.skip(HOUR_MS);
    await relay.until(() => isPaid(one));
  });

  test("reads earlier blocks when source.startBlock is lowered", async () => {
    const { startBlock, deposit, startRelay } = await setStage();
    await deposit(1n, { attempt: null });
    await source.rpc("anvil_mine", 1);
    const later = Number(await source.rpc("eth_blockNumber"));
    const relay = await startRelay({ source: { startBlock: later } });
    await relay.steps(2);
    expect(relay.state.isEmpty).toBe(true);
    relay.kill();
    relay.settings.source.startBlock = startBlock;
    const again = openRelay(relay);
    await again.steps(3);
    expect(again.inStage("unrecorded")).toBe(1);
  });

  test("logs a payment with its amount and recipient", async () => {
    const { deposit, startRelay } = await setStage();
    const { to } = await deposit(600_000n);
    const relay = await startRelay();
    await relay.readUnit();
    await relay.until(() => relay.logged.some(({ message }) => message === "a deposit is paid"));
    expect(relay.logged.at(-1)).toMatchObject({
      amount: "0.0000000000006 native",
      recipient: to.toLowerCase(),
      presentedIn: expect.stringMatching(/^0x\w{64}$/),
    });
  });

  test("pays a deposit that has reverted for lack of funds soon after they come", async () => {
    const { route, deposit, startRelay } = await setStage();
    const deposits = [await deposit(600_000n), await deposit(600_000n)];
    const relay = await startRelay();
    await relay.until(
      async () => (await relay.count("latest")) === 2 && relay.inStage("sent") === 0,
    );
    expect([relay.inStage("refused"), relay.inStage("parked")]).toEqual([1, 0]);
    await rpc("anvil_setBalance", route.consumer, toHex(600_000n));
    await relay.steps(3);
    await mine();
    expect(await isPaid(...deposits)).toBe(true);
  });

  test("parks a recipient that keeps reverting just after its simulation", async () => {
    const { deposit, startRelay } = await setStage();
    const { to } = await deposit(1n);
    await rpc("evm_setAutomine", false);
    const relay = await startRelay();
    const parked = [];
    for (let i = 0; i < 4; i++) {
      await rpc("anvil_setCode", to, "0x");
      await relay.until(() => relay.inStage("sent") === 1);
      await rpc("anvil_setCode", to, REVERTS);
      await mine();
      await relay.until(() => relay.inStage("sent") === 0);
      parked.push(relay.inStage("parked"));
    }
    expect(parked).toEqual([0, 0, 0, 1]);
    expect(relay.problem("parked")).toContain("parked payments: 1.");
  });

  test("names a sender.usualGasMax with which the delayed payments are sent at once", async () => {
    const { deposit, startRelay } = await setStage();
    const deposits = [await deposit(1n), await deposit(2n)];
    const sender = { usualGasMax: 21_000, paymentGasMax: 200_000, dailyGasMax: 500_000 };
    const relay = await startRelay({ sender });
    await relay.until(() => relay.inStage("parked") === 1 && relay.inStage("sent") === 0);
    await relay.steps(2);
    expect(relay.problem("parked")).toBe("works");
    const [, advised] = /set sender.usualGasMax to (\d+)/.exec(relay.problem("costly payments"));
    relay.kill();
    relay.settings.sender.usualGasMax = Number(advised);
    const again = openRelay(relay);
    await again.step();
    await mine();
    expect(await isPaid(...deposits)).toBe(true);
    expect(again.problem("costly payments")).toBe("works");
  });

  test("ends with advice if the consumer does not fit", async () => {
    const { route, startRelay } = await setStage();
    const stepWith = async (changes) => (await startRelay(changes)).step();
    await expect(stepWith({ destination: { function: undefined } })).rejects.toThrow(
      "is not a guard: set destination.function",
    );
    await expect(stepWith({ destination: { consumer: `0x${"12".repeat(20)}` } })).rejects.toThrow(
      "has no QuorateGuard or QuorateLogConsumer",
    );
    await expect(stepWith({ source: { address: `0x${"12".repeat(20)}` } })).rejects.toThrow(
      `its source contract is ${route.source}`,
    );
  });
});

describe("after its clock was ahead, a relay", () => {
  test("pays a deposit that it first saw meanwhile", async () => {
    const { deposit, record, startRelay } = await setStage();
    const one = await deposit(1n, { attempt: null });
    const relay = await startRelay();
    relay.setWallError(8 * HOUR_MS);
    await relay.until(() => relay.inStage("unrecorded") === 1);
    relay.setWallError(0);
    await relay.step();
    // Only a log that has waited for a while is searched up to this attempt.
    await record(one.log, { attempt: 10 });
    relay.skip(60_000);
    await relay.step();
    expect(relay.inStage("sent")).toBe(1);
  });

  test("keeps a payment parked for the usual time, and no longer", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n, { code: BURNS_ON_CHAIN });
    const relay = await startRelay();
    relay.setWallError(8 * HOUR_MS);
    await relay.until(() => relay.inStage("parked") === 1);
    relay.setWallError(0);
    const sent = [];
    for (const hours of [0, 0.6, 0.6]) {
      relay.skip(hours * HOUR_MS);
      await relay.step();
      sent.push(relay.inStage("sent"));
    }
    expect(sent).toEqual([0, 0, 1]);
  });
});

describe("with a faulty provider, a relay", () => {
  /** A relay whose one payment waits in the pool. From then on, `fault.answerOf` can replace answers. */
  async function sendThroughProvider() {
    const { deposit, startRelay } = await setStage();
    await deposit(1n);
    await rpc("evm_setAutomine", false);
    const fault = { answerOf: () => null };
    const faulty = await provider(destination, (...request) => fault.answerOf(...request));
    const relay = await startRelay({ destination: faulty });
    await relay.until(() => relay.inStage("sent") === 1);
    return { relay, fault };
  }

  /** Answers the second request for the head after a receipt. The first one only verifies the receipt. */
  function atHeadAfterReceipt(answerOf) {
    let headsLeft = Infinity;
    return (method, params) => {
      if (method === "eth_getTransactionReceipt") headsLeft = 2;
      const isHead = method === "eth_getBlockByNumber" && params[0] === "latest";
      return isHead && --headsLeft === 0 ? answerOf() : null;
    };
  }

  test("does not judge its transaction at a head that is older than the receipt", async () => {
    const { relay, fault } = await sendThroughProvider();
    const result = await rpc("eth_getBlockByNumber", "latest", false);
    await mine();
    fault.answerOf = atHeadAfterReceipt(() => ({ result }));
    await relay.step();
    expect(await relay.metrics()).toContain('relay_transactions_total{outcome="success"} 1');
    expect(relay.inStage("sent")).toBe(1);
  });

  test("does not park a payment whose receipt is from a block that a reorg has removed", async () => {
    const { relay, fault } = await sendThroughProvider();
    const snapshot = await rpc("evm_snapshot");
    await mine();
    fault.answerOf = atHeadAfterReceipt(async () => {
      await rpc("evm_revert", snapshot);
      await rpc("anvil_dropAllTransactions");
      await mine(2);
      return null;
    });
    await relay.step();
    expect(await relay.metrics()).toContain('relay_steps_total{stage="sent"} 2');
  });

  test("examines a mined payment again when the first read of it fails", async () => {
    const { relay, fault } = await sendThroughProvider();
    await mine();
    const isSpent = toFunctionSelector("isSpent(bytes32)");
    fault.answerOf = (method, [call]) =>
      method === "eth_call" && call.data.startsWith(isSpent) ? { result: "0x" } : null;
    await relay.step();
    expect(relay.problem("logs")).toContain("is behind");
    fault.answerOf = () => null;
    await relay.step();
    expect(relay.state.isEmpty).toBe(true);
  });

  test("books only the gas that its transactions have used", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n);
    let isDown = false;
    let estimates = 0;
    // The outage begins between the first simulation and its transaction.
    const failing = await provider(destination, (method) => {
      if (isDown) return refusal("internal error");
      isDown = method === "eth_estimateGas" && ++estimates === 1;
      return null;
    });
    const relay = await startRelay({ destination: failing });
    await relay.until(() => isDown);
    expect([relay.inStage("recorded"), relay.state.gasOfDay(Date.now())]).toEqual([1, 0n]);
    isDown = false;
    await relay.until(() => relay.state.isEmpty);
    const { gasUsed } = await rpc("eth_getBlockByNumber", "latest", false);
    expect(relay.state.gasOfDay(Date.now())).toBe(BigInt(gasUsed));
  });

  test("parks a failing payment whose receipts it can't read", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n, { code: BURNS_ON_CHAIN });
    const indexing = await provider(destination, (method) =>
      method === "eth_getTransactionReceipt"
        ? refusal("transaction indexing is in progress")
        : null,
    );
    const relay = await startRelay({ destination: indexing });
    await relay.until(async () => {
      relay.skip(10_000);
      return relay.inStage("parked") === 1 || (await relay.count("latest")) > 3;
    });
    expect(await relay.count("latest")).toBe(3);
  });

  test("shows how long a deposit has waited for its receipt", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n);
    const pruned = await provider(source, (method) =>
      method.includes("Receipt") ? { result: null } : null,
    );
    const relay = await startRelay({ source: pruned });
    await relay.until(() => relay.problem("receipts")?.includes("1 transactions wait") === true);
    relay.skip(HOUR_MS);
    const [, seconds] = /relay_oldest_seconds{stage="new"} (\S+)/.exec(await relay.metrics());
    expect(Number(seconds)).toBeGreaterThanOrEqual(3_600);
  });

  test("outlasts the empty answers of a node that lacks the block", async () => {
    const { deposit, record, startRelay } = await setStage();
    const one = await deposit(1n, { attempt: null });
    let isBehind = false;
    const lagging = await provider(destination, (method) =>
      isBehind && method === "eth_call" ? { result: "0x" } : null,
    );
    const relay = await startRelay({ destination: lagging });
    await relay.until(() => relay.inStage("unrecorded") === 1);
    isBehind = true;
    await relay.step();
    expect(relay.problem("destination")).toContain("is behind");
    isBehind = false;
    await record(one.log);
    await relay.until(() => isPaid(one));
  });

  test("pays a backlog under a rate limit that one round exceeds", async () => {
    const { deposit, startRelay } = await setStage();
    const deposits = [];
    for (let i = 0; i < 6; i++) deposits.push(await deposit(1n));
    let [left, atMs, refused] = [0, 0, 0];
    const limited = await provider(destination, () => {
      left = Math.min(5, left + (performance.now() - atMs) / 25);
      atMs = performance.now();
      if (left < 1) return ++refused && refusal("too many requests");
      left--;
      return null;
    });
    const relay = await startRelay({ destination: limited });
    await relay.until(() => isPaid(...deposits));
    expect([refused > 0, await relay.count("latest")]).toEqual([true, 6]);
  });

  test("offers its least tip where a lower one is refused without a reason", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    const tips = [];
    const gnosis = await provider(destination, (method, [raw]) => {
      if (method !== "eth_sendRawTransaction") return null;
      tips.push(parseTransaction(raw).maxPriorityFeePerGas);
      return tips.at(-1) < 7n * GWEI ? refusal("Filtered") : null;
    });
    const relay = await startRelay({ destination: gnosis, sender: { leastTipGwei: 7 } });
    await relay.until(() => isPaid(one));
    expect(tips).toEqual([7n * GWEI]);
  });

  test("estimates the gas again when it is refused as too low", async () => {
    const { deposit, startRelay } = await setStage();
    await deposit(1n);
    const limits = new Map();
    const rollup = await provider(destination, (method, [raw]) => {
      if (method === "eth_estimateGas") return { result: toHex(limits.size === 0 ? 1e5 : 22e4) };
      if (method !== "eth_sendRawTransaction") return null;
      limits.set(raw, parseTransaction(raw).gas);
      return refusal("intrinsic gas too low");
    });
    const relay = await startRelay({ destination: rollup, sender: { bumpAfterMs: 2_000 } });
    await relay.until(() => limits.size === 2);
    expect([...limits.values()]).toEqual([200_000n, 440_000n]);
  });

  test("replaces a stuck transaction although its simulation gets no answer", async () => {
    const { deposit, startRelay } = await setStage();
    const one = await deposit(1n);
    await rpc("evm_setAutomine", false);
    let isLimited = false;
    const limited = await provider(destination, (method) =>
      isLimited && method === "eth_estimateGas" ? refusal("too many requests") : null,
    );
    const relay = await startRelay({ destination: limited, sender: { bumpAfterMs: 2_000 } });
    await relay.until(() => relay.inStage("sent") === 1);
    isLimited = true;
    await mineAt(50n);
    relay.skip(2_000);
    await relay.step();
    await mineAt(50n);
    expect(await one.balance()).toBe(1n);
  });
});

describe("with a guard, a relay", () => {
  test("presents a hold again when it has matured, and waits out a pause", async () => {
    const { bridge, deposit, startRelay } = await setStage({});
    const large = await deposit(500n);
    const relay = await startRelay();
    await relay.until(() => relay.inStage("held") === 1);
    await bridge.send(guardCalls.pause());
    const small = await deposit(5n);
    await relay.until(() => relay.inStage("paused") === 2);
    await bridge.send(guardCalls.resume());
    await relay.until(async () => (await isPaid(small)) && relay.inStage("held") === 1);
    expect(await large.balance()).toBe(0n);
    await passDelay();
    await relay.until(() => relay.state.isEmpty);
    expect(await large.balance()).toBe(500n);
    expect(await relay.count("latest")).toBe(3);
  });

  test("releases a hold that has matured before its own transaction was examined", async () => {
    const { deposit, startRelay } = await setStage({});
    await deposit(500n);
    const relay = await startRelay();
    await relay.until(() => relay.inStage("sent") === 1);
    await mine();
    await passDelay();
    await relay.step();
    expect(await relay.metrics()).toContain('relay_steps_total{stage="sent"} 2');
  });

  test("follows a move, and pays a deposit whose KEY a thief had spent", async () => {
    const { bridge, route, deposit, record, startRelay } = await setStage({});
    const robbed = await deposit(9n, { attempt: null });
    const thief = toHex(0xbadn << 64n, { size: 32 });
    const topics = [robbed.log.topics[0], thief];
    const dust = { ...robbed.log, topics, data: toHex(1n, { size: 32 }) };
    await record(dust);
    expect(await bridge.present(dust, 1)).toMatchObject({ kind: "done" });
    const relay = await startRelay();
    await relay.until(() => relay.inStage("displaced") === 1);
    // By then its next look is far away.
    relay.skip(HOUR_MS);
    await relay.step();

    const recorder = await deployRecorder();
    await record(robbed.log, { to: recorder });
    const forged = [{ key: logKeyOf(route, dust), logHash: logHashOf(route, dust) }];
    const move = guardCalls.move(recorder, "dev", forged);
    await bridge.send(guardCalls.announce(move));
    await passDelay();
    expect(await bridge.send(move)).toMatchObject({ kind: "done" });
    await relay.step();
    expect(relay.inStage("displaced")).toBe(0);
    await relay.until(() => relay.state.isEmpty);
    expect(await robbed.balance()).toBe(9n);
  });

  test("pays a log in the guard's first source block", async () => {
    // The vault's deployment takes one block.
    const firstSourceBlock = Number(await source.rpc("eth_blockNumber")) + 2;
    const { deposit, startRelay } = await setStage({ firstSourceBlock });
    const one = await deposit(1n);
    expect(Number(await source.rpc("eth_blockNumber"))).toBe(firstSourceBlock);
    const relay = await startRelay();
    await relay.until(async () => /{stage="(closed|excluded)"} 1/.test(await relay.metrics()));
    expect(await one.balance()).toBe(1n);
  });

  test("leaves out a log before the guard's first source block", async () => {
    const { deposit, startRelay } = await setStage({ firstSourceBlock: 1_000_000 });
    await deposit(1n);
    const relay = await startRelay();
    await relay.until(async () => (await relay.metrics()).includes('{stage="excluded"} 1'));
    expect(await relay.count("pending")).toBe(0);
  });
});

describe("with an approval guard, a relay", () => {
  const REFILL_SECONDS = 1_000_000;

  /** Matured holds without approvals, at a guard whose allowance of 100 wei is used up. */
  async function holdUnapproved(...amounts) {
    const stage = await setStage({ approvalsRequired: 1, refillSeconds: REFILL_SECONDS });
    const deposits = [];
    for (const amount of [100n, ...amounts]) {
      deposits.push(await stage.deposit(amount));
      await stage.bridge.present(deposits.at(-1).log, 1);
    }
    await passDelay();
    const relay = await stage.startRelay();
    await relay.steps(3);
    expect(relay.inStage("held")).toBe(amounts.length);
    const approve = ({ log }) =>
      stage.bridge.send(
        guardCalls.approveHolds([logHashOf(stage.route, log)]),
        destination.account(3).privateKey,
      );
    return { ...stage, relay, approve, holds: deposits.slice(1) };
  }
  const refill = async () => {
    await rpc("evm_increaseTime", REFILL_SECONDS);
    await mine();
  };

  test("shows a wait for approvals, sends nothing, and pays soon after they come", async () => {
    const { relay, approve, holds } = await holdUnapproved(500n);
    const { transactionHash } = holds[0].log;
    relay.skip(24 * HOUR_MS);
    await relay.step();
    expect(relay.problem("approvals")).toContain(transactionHash);
    expect(await relay.metrics()).toContain("relay_unapproved_holds 1");
    expect(await relayOne(relay, transactionHash)).toMatchObject([
      { stage: "held", detail: expect.stringContaining("approval of 1 more") },
    ]);
    expect(await relay.count("pending")).toBe(0);

    await approve(holds[0]);
    relay.skip(15_000);
    await relay.step();
    await mine();
    expect([await holds[0].balance(), relay.problem("approvals")]).toEqual([500n, "works"]);
  });

  test("pays unapproved holds from the allowance without a revert", async () => {
    const { relay, holds } = await holdUnapproved(60n, 60n);
    await refill();
    await relay.until(() => relay.inStage("held") === 1 && relay.inStage("sent") === 0);
    expect(await relay.count("latest")).toBe(1);
    await refill();
    await relay.until(() => isPaid(...holds));
  });

  test("does not park a hold that has lost the allowance, however often", async () => {
    const { bridge, relay, deposit, approve, holds } = await holdUnapproved(60n);
    const [entry] = relay.state.due("held", Number.MAX_SAFE_INTEGER, 1);
    relay.state.update({ ...entry, failures: 10 });
    await refill();
    await rpc("evm_setAutomine", false);
    await relay.until(() => relay.inStage("sent") === 1);
    await rpc("anvil_dropAllTransactions");
    await rpc("evm_setAutomine", true);
    await bridge.present((await deposit(60n)).log, 1);
    await relay.until(() => relay.inStage("sent") === 0);
    expect([relay.inStage("held"), await relay.count("latest")]).toEqual([1, 1]);
    await approve(holds[0]);
    await relay.until(() => isPaid(...holds));
  });

  test("does not blame the guardians for an approved hold whose recipient reverts", async () => {
    const { relay, approve, holds } = await holdUnapproved(500n);
    await rpc("anvil_setCode", holds[0].to, REVERTS);
    await approve(holds[0]);
    await relay.steps(3);
    expect([relay.inStage("refused"), relay.problem("approvals")]).toEqual([1, "works"]);
  });

  test("closes a settled deposit, and sends nothing for it", async () => {
    const { bridge, relay, holds } = await holdUnapproved(500n);
    const settle = guardCalls.settle(holds[0].log);
    await bridge.send(guardCalls.announce(settle));
    await passDelay();
    expect(await bridge.send(settle)).toMatchObject({ kind: "done" });
    await relay.until(() => relay.state.isEmpty);
    expect([await relay.count("pending"), relay.problem("approvals")]).toEqual([0, "works"]);
  });
});

describe("relaying one transaction", () => {
  test("says what became of its log", async () => {
    const { deposit, configure } = await setStage({});
    const relay = await configure();
    const outcomeOf = async ({ log }) => (await relayOne(relay, log.transactionHash))[0];
    const one = await deposit(8n, { attempt: 250 });
    const sent = expect.stringMatching(/^0x[0-9a-f]{64}$/);
    expect(await outcomeOf(one)).toMatchObject({ stage: "paid", presentedIn: sent });
    expect(await outcomeOf(one)).toMatchObject({ stage: "paid", presentedIn: null });
    expect(await one.balance()).toBe(8n);
    expect(await outcomeOf(await deposit(500n))).toMatchObject({ stage: "held" });
    expect(await outcomeOf(await deposit(1n, { attempt: null }))).toMatchObject({
      stage: "unrecorded",
    });
    expect(await outcomeOf(await deposit(1n, { code: REVERTS }))).toMatchObject({
      stage: "refused",
    });
  });

  test("raises a refused tip for as many rounds as that takes", async () => {
    const { deposit, configure } = await setStage();
    const { log } = await deposit(1n);
    const tips = new Set();
    const polygon = await provider(destination, (method, [raw]) => {
      if (method === "eth_feeHistory" || method === "eth_maxPriorityFeePerGas")
        return { result: "0x1" };
      if (method !== "eth_sendRawTransaction") return null;
      tips.add(parseTransaction(raw).maxPriorityFeePerGas);
      return tips.size <= 8 ? refusal("transaction underpriced") : null;
    });
    const relay = await configure({ destination: polygon });
    expect(await relayOne(relay, log.transactionHash)).toMatchObject([{ stage: "paid" }]);
  });

  test("does not name its cancellation as the payment", async () => {
    const { bridge, deposit, configure } = await setStage();
    const { log } = await deposit(1n);
    const censoring = await provider(destination, async (method, [raw]) => {
      if (method !== "eth_sendRawTransaction") return null;
      if (parseTransaction(raw).data !== undefined) return { result: keccak256(raw) };
      await bridge.pay(log, 1);
      return null;
    });
    const sender = { bumpAfterMs: 100, cancelAfterMs: 100 };
    const relay = await configure({ destination: censoring, sender });
    expect(await relayOne(relay, log.transactionHash)).toMatchObject([
      { stage: "paid", presentedIn: null },
    ]);
  });

  test("names a hash of another chain, an early one, one without the event, and an empty account", async () => {
    const { deposit, configure } = await setStage();
    const relay = await configure();
    const { log } = await deposit(1n);
    const firstOf = async (chain, block) =>
      (await chain.rpc("eth_getBlockByNumber", block, false)).transactions[0];
    await expect(relayOne(relay, await firstOf(destination, "latest"))).rejects.toThrow(
      "It is of another chain",
    );
    await expect(relayOne(relay, await firstOf(source, "0x1"))).rejects.toThrow("has no log of");
    await expect(
      relayOne(await configure({ source: { finality: 1 } }), log.transactionHash),
    ).rejects.toThrow("try again later");
    await rpc("anvil_setBalance", relay.payer, "0x0");
    await expect(relayOne(relay, log.transactionHash)).rejects.toThrow(`Fund ${relay.payer}`);
  });
});

test("a single call is sent until it is mined, and refused the second time", async () => {
  const { route, deposit, configure } = await setStage({});
  const { settings } = await configure();
  const environment = { clock: systemClock(), logger: SILENT, metrics: createMetrics() };
  const { sender } = composeRelay(settings, environment);
  const call = { to: route.consumer, data: guardCalls.present((await deposit(1n)).log, 1) };
  expect(await sender.sendUntilMined(call, { signal })).toMatchObject({
    kind: "mined",
    receipt: { status: "success" },
  });
  expect(await sender.sendUntilMined(call, { signal })).toMatchObject({ kind: "refused" });
});
