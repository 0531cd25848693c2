// The deposit tracker on real chains. The test stores the voter's events, and steps the tracker.
import { writeFileSync } from "node:fs";
import { createNodeClient, NODE_API } from "@quorate/api";
import { guardCalls, logHashOf, logKeyOf } from "@quorate/bridge/chain";
import { SILENT } from "@quorate/core/ports";
import { createApiToken, createOpsServer } from "@quorate/platform/http";
import { observerSchema } from "@quorate/platform/settings";
import { createMetrics, systemClock } from "@quorate/platform/telemetry";
import { memoryMetrics, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { bridgeReporter } from "../../../packages/bridge/src/observer/report/bridge-reporter.ts";
import { bridgeReportOf } from "../../../packages/bridge/src/observer/report/deposit-report.ts";
import { ObserverState } from "../../../packages/bridge/src/observer/state.ts";
import { depositFileOf } from "../../../packages/bridge/src/observer/tracker/deposit-book.ts";
import { Inbox } from "../../../packages/bridge/src/observer/tracker/inbox.ts";
import { TrackerRunner } from "../../../packages/bridge/src/observer/tracker/tracker-runner.ts";
import {
  BURNS_ON_CHAIN,
  provider,
  REVERTS,
  useChains,
} from "../../../packages/bridge/src/relay/testing/stage.ts";
import { BridgeBoard } from "../../../packages/bridge/src/reports/bridge-board.ts";
import { problemsOfBridges } from "../../../packages/bridge/src/reports/bridge-problems.ts";
import { addDepositRoutes } from "../../../packages/bridge/src/reports/deposit-routes.ts";

const chains = await useChains();
const MINUTE = 60_000;

async function setUp(guard, { hasWatch = true } = {}) {
  const stage = await chains.setStage(guard);
  const real = systemClock();
  let aheadMs = 0;
  const clock = {
    ...real,
    nowMs: () => real.nowMs() + aheadMs,
    monotonicMs: () => real.monotonicMs() + aheadMs,
  };
  const endpoint = { calls: [], isDown: false };
  const { rpcUrls } = await provider(chains.destination, (method) => {
    endpoint.calls.push(method);
    return endpoint.isDown ? { error: { code: -32_603, message: "down" } } : null;
  });
  const { chainId } = chains.destination.anvil;
  const { token, entry } = createApiToken("observer", "vote");
  const tokenFile = scratchFile("vote.token");
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const server = createOpsServer({
    host: "127.0.0.1",
    port: 0,
    metrics: createMetrics(),
    logger: SILENT,
    version: "0",
    checks: () => [],
    tokens: () => [entry],
    api: NODE_API,
  });
  const board = new BridgeBoard(clock);
  addDepositRoutes(server.app, board, { chain: { rpcUrls, chainId }, clock, logger: SILENT });
  await server.start();
  onTestFinished(() => (board.close(), server.stop()));
  const url = `http://127.0.0.1:${server.app.server.address().port}`;
  const { source } = (await stage.configure()).config;
  const settings = observerSchema.parse({
    node: { url, tokenFile },
    source,
    destination: { chainId, consumer: stage.route.consumer },
    watch: hasWatch ? { rpcUrls, startBlock: 0 } : undefined,
    stateFile: scratchFile("observer.db"),
  });
  const route = { name: "dollars", settings };
  const state = new ObserverState(settings.stateFile, 0);
  const start = () => {
    const inbox = new Inbox();
    const environment = { clock, logger: SILENT, metrics: memoryMetrics() };
    return {
      inbox,
      environment,
      runner: new TrackerRunner(route, { inbox, voterState: () => state }, environment),
    };
  };
  let run = start();
  onTestFinished(() => (run.runner.close(), state.close()));
  const keyOf = ({ log }) => logKeyOf(stage.route, log);
  const bridges = () => {
    const fresh = new BridgeBoard(clock);
    fresh.close();
    const bridge = bridgeReportOf(run.runner);
    void fresh.exchange({ bridge, answers: [] });
    return fresh.view();
  };
  return {
    ...stage,
    endpoint,
    state,
    settings,
    keyOf,
    clock,
    bridges,
    runner: () => run.runner,
    metric: (name, labels) => run.environment.metrics.value(`observer_deposits_${name}`, labels),
    problems: () => problemsOfBridges({ bridges: bridges(), guards: [] }, clock.nowMs()),
    entryOf: (deposit) => run.runner.book.get(keyOf(deposit)),
    /** A deposit as the voter stores it. With `isOld` the tracker does not hear of it. */
    deposit: async (amount, { isOld = false, ...options } = {}) => {
      const deposit = await stage.deposit(amount, options);
      const { transactionHash } = deposit.log;
      const block = Number(await chains.source.rpc("eth_blockNumber"));
      const hash = logHashOf(stage.route, deposit.log);
      const seenMs = Math.floor(clock.nowMs());
      const event = { key: keyOf(deposit), hash, block, transactionHash, seenMs, attempt: 1 };
      state.storeVerified(transactionHash, [{ ...event, isOpen: options.attempt === null }], []);
      if (!isOld) run.inbox.addLogs([{ ...deposit.log, hash }]);
      return deposit;
    },
    /** Presents a deposit, and gives its events to the tracker as a watch does. */
    present: async ({ log }) => {
      const { hash } = await stage.bridge.present(log, 1);
      const { logs } = await chains.destination.rpc("eth_getTransactionReceipt", hash);
      run.inbox.addGuardTransaction({ transactionHash: hash, logs });
      return hash;
    },
    work: async (afterMs = 0, rounds = 1) => {
      aheadMs += afterMs;
      // As under its job, a failed round shows in the runner's report.
      for (let round = 0; round < rounds; round++)
        await run.runner.round(AbortSignal.any([])).catch(() => {});
    },
    restart: () => {
      run.runner.close();
      run = start();
    },
    /** Starts reporting. @returns a client of the node */
    connect: async () => {
      const stop = new AbortController();
      const reporting = bridgeReporter(run.runner, run.environment)(stop).catch(() => {});
      onTestFinished(() => (stop.abort(), reporting));
      await expect.poll(() => board.view()).toHaveLength(1);
      return createNodeClient({ url, token });
    },
  };
}

test.each([true, false])(
  "a missing relay is reported across a restart, until it pays (with a watch: %s)",
  async (hasWatch) => {
    const world = await setUp({}, { hasWatch });
    const deposit = await world.deposit(7n);
    await world.work();
    expect(world.entryOf(deposit)).toMatchObject({ stage: "payable", to: deposit.to, amount: 7n });
    expect(world.problems()).toEqual([]);
    world.restart();
    await world.work(19 * MINUTE);
    const cause =
      'a deposit of bridge "dollars" looks payable, but no relay has paid it: 1 unpaid, oldest 19 min (1 waiting for a relay)';
    expect(world.problems()).toMatchObject([{ alert: "DepositsUnpaid", cause }]);
    expect(world.metric("unpaid", { stage: "payable" })).toBe(1);
    expect(world.metric("payable_seconds")).toBeGreaterThan(19 * 60);
    await world.bridge.present(deposit.log, 1);
    await world.work(5 * MINUTE);
    expect(world.problems()).toEqual([]);
    expect(world.metric("unpaid", { stage: "payable" })).toBe(0);
    // The payment is checked once more, and then costs nothing.
    await world.work(61 * MINUTE);
    world.endpoint.calls.length = 0;
    await world.work(600 * MINUTE, 3);
    expect(world.endpoint.calls).toEqual([]);
  },
);

test("a hold and a recipient that reverts raise no alert, however old they are", async () => {
  const world = await setUp({ delaySeconds: 86_400 });
  const held = await world.deposit(500n);
  await world.present(held);
  const reverting = await world.deposit(1n, { code: REVERTS });
  await world.work();
  await world.work(600 * MINUTE);
  expect(world.entryOf(held).stage).toBe("held");
  expect(world.entryOf(reverting).detail.reason).toContain("TransferFailed");
  expect(world.problems()).toEqual([]);
});

test("a deposit that is not recorded is overdue after an hour, until it is", async () => {
  const world = await setUp({});
  const deposit = await world.deposit(1n, { attempt: null });
  await world.work();
  await world.work(59 * MINUTE);
  expect(world.problems()).toEqual([]);
  await world.work(2 * MINUTE);
  const cause = expect.stringMatching(/1 being recorded\. The oldest was seen 61 min ago/);
  expect(world.problems()).toMatchObject([{ alert: "DepositsOverdue", cause }]);
  expect(world.bridges()).toMatchObject([{ isOverdue: true }]);
  await world.record(deposit.log);
  await world.work(5 * MINUTE);
  expect(world.problems()).toEqual([]);
});

test("a transaction whose receipt is never verified is overdue, although no deposit is listed", async () => {
  const world = await setUp({});
  const lead = { block: 1, transactionHash: `0x${"5e".repeat(32)}`, listings: {}, dueMs: 0 };
  const seenMs = Math.floor(world.clock.nowMs());
  world.state.scan.addLeads([{ ...lead, seenMs, isRecovered: false, failures: 0, problem: null }]);
  await world.work(59 * MINUTE);
  expect(world.problems()).toEqual([]);
  await world.work(2 * MINUTE);
  const cause = expect.stringContaining("a source transaction whose receipt");
  expect(world.problems()).toMatchObject([{ alert: "DepositsOverdue", cause }]);
});

test.each([
  ["a guard", {}],
  ["a consumer without a guard", null],
])("a deposit that a forgery has displaced at %s is reported at once", async (_, guard) => {
  const world = await setUp(guard, { hasWatch: guard !== null });
  const deposit = await world.deposit(5n, { attempt: null });
  const forged = { ...deposit.log, data: `0x${"1".padStart(64, "0")}` };
  await world.record(forged);
  await (world.bridge.present ?? world.bridge.pay)(forged, 1);
  world.state.closeEvent(world.keyOf(deposit));
  await world.work();
  expect(world.entryOf(deposit).stage).toBe("displaced");
  const cause = expect.stringContaining("1 displaced by a forged payment");
  const diagnosis = "deposit-displaced";
  expect(world.problems()).toMatchObject([{ alert: "DepositsOverdue", diagnosis, cause }]);
});

test("a held deposit stays listed when the start block is raised past it", async () => {
  const world = await setUp({});
  const held = await world.deposit(500n);
  await world.present(held);
  await world.work();
  world.state.followStartBlock(SILENT, 1_000_000);
  await world.work(MINUTE);
  expect(world.entryOf(held)?.stage).toBe("held");
});

test("payments that all revert are reported, until a later deposit is paid", async () => {
  const world = await setUp({});
  const afterRevert = async () => {
    const deposit = await world.deposit(1n, { code: REVERTS });
    await world.work();
    await world.work(6 * MINUTE);
    return deposit;
  };
  await afterRevert();
  expect(world.problems()).toEqual([]);
  await afterRevert();
  const cause = expect.stringMatching(/TransferFailed.* less than 0\.000000000000000001 native$/);
  expect(world.problems()).toMatchObject([{ alert: "PaymentsReverting", cause }]);
  expect(world.metric("reverting_seconds")).toBeGreaterThan(5 * 60);
  const dust = await world.deposit(1n);
  await world.present(dust);
  await world.work();
  expect(world.problems()).toEqual([]);
  // This guard does not scale amounts, so store the payment as one that was rounded down.
  world.runner().book.put({ ...world.entryOf(dust), amount: 0n });
  expect(world.problems(), "a payment of zero moves no tokens").toHaveLength(1);
  await world.present(await world.deposit(1n));
  await world.work();
  await afterRevert();
  expect(world.metric("unpaid", { stage: "reverts" })).toBe(3);
  expect([world.problems(), world.metric("reverting_seconds")]).toEqual([[], 0]);
});

test.each([
  ["an account", null, "payable"],
  ["a contract", BURNS_ON_CHAIN, "skipped"],
])(
  "a user who pays their own deposit does not hide an unpaid one to %s",
  async (_, code, stage) => {
    const world = await setUp({});
    const unpaid = await world.deposit(1n, { code });
    await world.work();
    await world.work(6 * MINUTE);
    await world.present(await world.deposit(1n));
    await world.work();
    await world.work(3 * MINUTE);
    expect(world.entryOf(unpaid).stage).toBe(stage);
    expect(world.problems()).toMatchObject([{ alert: "DepositsUnpaid" }]);
    expect(world.metric("payable_seconds")).toBeGreaterThan(9 * 60 - 1);
  },
);

test("a hold names the guardians that have not approved it, and a pause is reported", async () => {
  const guardians = [3, 4].map((at) => chains.destination.account(at));
  const addresses = guardians.map(({ address }) => address.toLowerCase());
  const world = await setUp({ guardians: addresses, approvalsRequired: 2, delaySeconds: 60 });
  const deposit = await world.deposit(500n);
  await world.present(deposit);
  const approval = guardCalls.approveHolds([logHashOf(world.route, deposit.log)]);
  await world.bridge.send(approval, guardians[0].privateKey);
  await world.work();
  const detail = { approvals: { given: 1, required: 2, missing: [addresses[1]] } };
  expect(world.entryOf(deposit)).toMatchObject({ stage: "held", detail });
  await chains.destination.rpc("anvil_mine", 2, 61);
  await world.work(5 * MINUTE);
  expect(world.entryOf(deposit)).toMatchObject({ stage: "unapproved", detail });
  expect(world.problems()).toMatchObject([{ alert: "ApprovalsMissing" }]);
  await world.bridge.send(guardCalls.pause());
  await world.work(5 * MINUTE);
  expect(world.problems()).toMatchObject([{ alert: "GuardPaused", severity: "critical" }]);
});

test("a deposit that the trustees are voting on costs no request, and one before the route's start is forgotten", async () => {
  const world = await setUp({});
  const deposit = await world.deposit(1n, { attempt: null });
  await world.work();
  world.endpoint.calls.length = 0;
  await world.work(10 * MINUTE);
  expect([world.entryOf(deposit).stage, world.endpoint.calls]).toEqual(["voting", []]);
  const recorded = await world.deposit(1n);
  await world.work();
  world.state.followStartBlock(SILENT, 1_000_000);
  await world.work(MINUTE);
  expect([deposit, recorded].map(world.entryOf)).toEqual([undefined, undefined]);
});

test("a payment that a reorg removes is unpaid again", async () => {
  const world = await setUp({});
  const deposit = await world.deposit(1n);
  const snapshot = await chains.destination.rpc("evm_snapshot");
  const paidIn = await world.present(deposit);
  await world.work();
  expect(world.entryOf(deposit)).toMatchObject({ stage: "paid", paidIn });
  await chains.destination.rpc("evm_revert", snapshot);
  await chains.destination.rpc("anvil_mine", 2);
  await world.work(61 * MINUTE);
  expect(world.entryOf(deposit)).toMatchObject({ stage: "payable", paidIn: null });
});

test("deposits from before an upgrade, or during a rollback, are found in the guard's history", async () => {
  const world = await setUp({});
  for (const total of [3, 6]) {
    const paid = [];
    for (let count = 0; count < 3; count++) paid.push(await world.deposit(1n, { isOld: true }));
    for (const { log } of paid) await world.bridge.present(log, 1);
    const unpaid = await world.deposit(9n, { isOld: true });
    world.restart();
    await world.work();
    expect(world.runner().book.count("paid")).toBe(total);
    expect(world.entryOf(paid[0])).toMatchObject({ to: paid[0].to, amount: 1n, paidMs: null });
    await world.work(MINUTE, 2);
    await world.work(MINUTE);
    expect(world.entryOf(unpaid)).toMatchObject({ stage: "payable", to: unpaid.to, amount: 9n });
  }
});

test("events that the voter reads again in another order are all copied", async () => {
  const world = await setUp({});
  await world.deposit(1n);
  await world.work();
  world.state.restartAt(0);
  const second = await world.deposit(2n);
  await world.work();
  expect(world.entryOf(second).stage).toBe("payable");
});

test("a consumer without a guard is tracked by its spent keys", async () => {
  const world = await setUp(null, { hasWatch: false });
  const deposit = await world.deposit(1n);
  await world.work();
  expect(world.entryOf(deposit).stage).toBe("payable");
  await (await world.startRelay()).until(async () => (await deposit.balance()) === 1n);
  await world.work(MINUTE);
  expect(world.entryOf(deposit).stage).toBe("paid");
});

test("an outage or a damaged file is reported as such, and never as a missing relay", async () => {
  const world = await setUp({}, { hasWatch: false });
  await world.deposit(1n);
  await world.work();
  world.endpoint.isDown = true;
  await world.work(MINUTE);
  await world.work(10 * MINUTE);
  expect(world.problems()).toMatchObject([{ alert: "DepositsUntracked" }]);
  world.restart();
  writeFileSync(depositFileOf(world.settings.stateFile), "x".repeat(4_096));
  await world.work();
  await world.work(10 * MINUTE);
  expect(world.problems()[0].cause).toMatch(/observer\.deposits\.db .* move it/);
});

test("a node finds a deposit by source hash, recipient or id, and pages through all", async () => {
  const world = await setUp({ allowanceWei: 10n ** 6n });
  const deposits = [await world.deposit(1n), await world.deposit(2n), await world.deposit(3n)];
  const [first, second] = deposits;
  await world.present(first);
  await world.work();
  const node = await world.connect();
  const keysOf = async (query) => (await node.deposits(query)).deposits.map(({ key }) => key);
  const key = world.keyOf(second);
  const { transactionHash } = second.log;
  for (const search of [transactionHash, ` ${second.to.toUpperCase()} `, key.slice(2), `${key}:1`])
    expect(await keysOf({ search }), search).toEqual([key]);
  for (const search of ["0x12", "<b>%", `0x${"0".repeat(64)}`])
    expect(await keysOf({ search }), search).toEqual([]);
  const page = await node.deposits({ limit: 2 });
  expect(page.deposits[0].amount.text).toBe("0.000000000000000003 native");
  const rest = await node.deposits({ limit: 2, after: page.next });
  const all = [...page.deposits, ...rest.deposits].map((one) => one.key);
  expect([all, rest.next]).toEqual([deposits.map(world.keyOf).reverse(), null]);
  expect(await keysOf({ only: "unpaid" })).toEqual(all.slice(0, 2));
});
