import { LIMITS } from "@quorate/core";
import { SignerError } from "@quorate/core/ports";
import { memoryChainSigner } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { DeliveryWorld, GWEI } from "./world.ts";

const ids = (count: number) => Array.from({ length: count }, (_, i) => `tx-${i}`);
const ONCE_BY_THE_FIRST = { recorded: 1, again: 0, by: [1, 0, 0, 0] };

/** A result is sent, and the base fee jumps before the next block. */
async function spike(baseFeeWei: bigint) {
  const world = await new DeliveryWorld().start();
  world.decide(["a"]);
  await world.clock.advance(900);
  expect(world.chain.poolSize).toBe(1);
  world.chain.setBaseFee(baseFeeWei);
  return world;
}

test("after a fee spike the first trustee replaces its transaction, and no other pays", async () => {
  const world = await spike(20n * GWEI);
  await world.pass(100);
  expect(await world.paid()).toEqual(ONCE_BY_THE_FIRST);
  expect([world.chain.poolSize, world.problems()]).toEqual([0, ""]);
});

test("above the fee cap nothing is paid, no trustee takes a second nonce, and the node says why", async () => {
  const world = await spike(150n * GWEI);
  await world.pass(250);
  expect(await world.paid()).toMatchObject({ by: [0, 0, 0, 0] });
  expect(world.chain.poolSize).toBeLessThanOrEqual(4);
  expect(world.problems()).toMatch(/^delivery: .*raise sender\.feeCapGwei/);
  world.chain.setBaseFee(GWEI);
  await world.pass(20);
  expect([(await world.paid()).recorded, world.problems()]).toEqual([1, ""]);
});

test("a batch with more gas than a block is halved", async () => {
  const world = await new DeliveryWorld().start();
  world.chain.terms.blockGasLimit = 400_000n;
  world.decide(ids(30));
  await world.pass(25);
  expect(await world.paid()).toMatchObject({ recorded: 30, again: 0 });
});

test("more batches than a peer holds at once are all signed without a retry", async () => {
  const world = await new DeliveryWorld().start({ batchMax: 1 });
  world.decide(ids(8));
  await world.pass(1);
  expect(await world.paid()).toEqual({ recorded: 8, again: 0, by: [8, 0, 0, 0] });
});

test("a slow sender slows the signing, and so the intake of new ids", async () => {
  const world = await new DeliveryWorld().start({ batchMax: 1 });
  const simulate = world.chain.simulateDelivery.bind(world.chain);
  vi.spyOn(world.chain, "simulateDelivery").mockImplementation(async (...call) => {
    await world.clock.sleep(1_000);
    return await simulate(...call);
  });
  const asked = vi.spyOn(world.seats[0].exchange, "request");
  world.decide(ids(5));
  await world.pass(2);
  world.decide(ids(20).slice(5));
  await world.pass(4);
  expect(asked.mock.calls.length).toBeLessThan(12);
  await world.pass(20);
  expect(await world.paid()).toEqual({ recorded: 20, again: 0, by: [20, 0, 0, 0] });
});

test.each(["rejected", "unknown", "dropped"])(
  "where a nonce ahead is %s, the first trustee still delivers in every block",
  async (nonceAhead) => {
    const world = await new DeliveryWorld().start();
    world.chain.terms.nonceAhead = nonceAhead;
    const waiting = ids(12);
    // A result each second, and a block every other. At worst each result needs its own block.
    for (let second = 1; second <= 26; second++) {
      world.decide(waiting.splice(0, 1));
      await world.clock.advance(1_000);
      if (second % 2 === 0) world.chain.mine();
    }
    expect(await world.paid()).toMatchObject({ recorded: 12, again: 0 });
    expect([(await world.paid()).by.slice(1), world.problems()]).toEqual([[0, 0, 0], ""]);
  },
);

test("an id that the trustees refuse holds up no other for good", async () => {
  const world = await new DeliveryWorld().start();
  world.refused.add("tx-1");
  world.decide(ids(4));
  await world.pass(35);
  expect(await world.paid()).toMatchObject({ recorded: 3, again: 0 });
  expect(world.problems()).toContain("wait for trustees' signatures");
});

test("a result that the new charter can't sign is delivered under the previous one", async () => {
  const world = await new DeliveryWorld().start();
  world.addNewcomer();
  world.decide(["a"]);
  const asked = world.seats[2].deliverer.certificateOf("a", {
    signal: new AbortController().signal,
  });
  await world.pass(20);
  expect(await world.paid()).toEqual(ONCE_BY_THE_FIRST);
  expect((await asked).batch.charter).toBe(world.cluster.set.fingerprint);
});

test("an outage of the chain is reported, and after it the trustees take turns again", async () => {
  const world = await new DeliveryWorld().start();
  world.isChainDown = true;
  world.decide(["a"]);
  await world.pass(200);
  expect(world.problems()).toMatch(/^chain endpoint: /);
  world.isChainDown = false;
  // Slow blocks, so that the others can't see the first one's delivery at once.
  await world.clock.advance(12_000);
  await world.pass(100);
  expect([await world.paid(), world.problems()]).toEqual([ONCE_BY_THE_FIRST, ""]);
});

test("a trustee without money says so, and takes the last turn until it is funded", async () => {
  const world = await new DeliveryWorld().start();
  world.chain.fund(world.seats[0].address, -(10n ** 18n));
  world.decide(["a"]);
  await world.pass(15);
  expect(world.problems()).toContain(`fund ${world.seats[0].address}`);
  expect(await world.paid()).toEqual({ recorded: 1, again: 0, by: [0, 1, 0, 0] });
  world.chain.fund(world.seats[0].address, 10n ** 18n);
  await world.pass(15);
  world.decide(["b"]);
  await world.pass(100);
  expect(await world.paid()).toMatchObject({ recorded: 2, again: 0, by: [1, 1, 0, 0] });
});

test("a trustee whose paying key can't sign says so while it is idle, and takes the last turn", async () => {
  const world = new DeliveryWorld();
  world.probeFirstSigner = () => Promise.reject(new SignerError("UNREACHABLE", "no answer"));
  await world.start();
  await world.pass(1);
  expect(world.problems()).toContain("the paying key can't sign: no answer");
  world.decide(["a"]);
  await world.pass(15);
  expect(await world.paid()).toEqual({ recorded: 1, again: 0, by: [0, 1, 0, 0] });
});

test("a command's transaction that waits in the pool keeps its nonce", async () => {
  const world = await new DeliveryWorld().start();
  const { chain, seats } = world;
  await world.pass(1);
  chain.poolHeld = true;
  const { hash, raw } = await memoryChainSigner(seats[0].address).sign({
    chainId: chain.chainId,
    nonce: 0n,
    to: seats[0].address,
    data: "0x",
    valueWei: 0n,
    gasLimit: 21_000n,
    fees: await chain.suggestFees(),
  });
  await chain.send(raw);
  world.decide(["a"]);
  await world.pass(28);
  chain.poolHeld = false;
  await world.pass(5);
  expect((await chain.receipt(hash))?.status).toBe("success");
  expect(await world.paid()).toMatchObject({ recorded: 1, by: [2, 0, 0, 0] });
});

test("a store that can't be opened is reported, and used once it can", async () => {
  const world = new DeliveryWorld();
  const { openStore } = world;
  world.openStore = () => expect.fail("the file is damaged");
  await world.start();
  world.decide(["a"]);
  await world.pass(5);
  expect(world.problems()).toContain("the file is damaged");
  world.openStore = openStore;
  await world.pass(10);
  expect([await world.paid(), world.problems()]).toEqual([ONCE_BY_THE_FIRST, ""]);
});

test("each quarantined result is reported while the store holds it", async () => {
  const world = new DeliveryWorld();
  const opened = vi.spyOn(world, "openStore");
  const [seat] = (await world.start()).seats;
  const store = opened.mock.results[0].value;
  const said = () => [seat.metrics.value("delivery_quarantined"), world.problems()];
  for (const txId of ["a", "b"]) {
    const list = vi.spyOn(store, "list").mockImplementation(async ({ states }) => ({
      submissions: states.includes("QUARANTINED") ? [{ txId, reason: "it reverts" }] : [],
      next: null,
    }));
    await world.pass(11);
    expect(said()).toEqual([1, expect.stringContaining(`delivery: ${txId} is quarantined`)]);
    list.mockRestore();
    await world.pass(11);
    expect(said()).toEqual([0, ""]);
  }
});

test.each([true, false])(
  "a trustee names its paying account if it delivers: %s",
  async (delivers) => {
    const [{ courier, address }] = (await new DeliveryWorld().start({ delivers })).seats;
    expect(courier.payer()).toEqual(delivers ? { address, balanceWei: 10n ** 18n } : null);
  },
);

test("a trustee that does not deliver still has aborts signed, and watches open results", async () => {
  const world = await new DeliveryWorld().start({ delivers: false });
  world.decide(["a"], "ABORT");
  world.decide(ids(100));
  await world.pass(55);
  expect([world.abortSigners.size, world.watched.size, world.chain.sent]).toEqual([3, 100, []]);
});

// If the watch moved on, its results would be pushed out before they are final, and none would be confirmed.
test("a backlog's oldest results stay watched until they are confirmed, and then the next ones", async () => {
  const world = await new DeliveryWorld().start({ delivers: false });
  const backlog = ids(2 * LIMITS.viewTransactionsMax);
  world.decide(backlog);
  for (let at = 0; at < backlog.length; at += LIMITS.watchedResultsMax) {
    const oldest = backlog.slice(at, at + LIMITS.watchedResultsMax);
    world.watched.clear();
    await world.pass(25);
    expect([...world.watched].join()).toBe(oldest.join());
    world.confirm(oldest);
  }
});

test("a node's metrics tell what it has sent, and an empty account shows before its turn", async () => {
  const world = await new DeliveryWorld().start();
  const [first, , , last] = world.seats;
  world.chain.fund(last.address, -(10n ** 18n));
  world.decide(["a"]);
  await world.pass(15);
  expect(first.metrics.value("delivery_attempts_total", { kind: "ORIGINAL" })).toBe(1);
  expect(first.metrics.value("delivery_results_total", { outcome: "finalized" })).toBe(1);
  for (const stage of ["broadcast", "included", "finalized"])
    expect(first.metrics.observations("delivery_latency_seconds", { stage })).toHaveLength(1);
  expect(world.seats.map(({ metrics }) => metrics.value("delivery_able"))).toEqual([1, 1, 1, 0]);
  expect(last.courier.checks().filter(({ ok }) => !ok)).toMatchObject([{ name: "account" }]);
});

test("the cost that alerts compare a balance with follows a fork's gas prices", async () => {
  const world = await new DeliveryWorld().start();
  const cost = () => world.seats[0].metrics.value("delivery_least_cost_ether");
  await world.pass(1);
  const before = cost();
  world.chain.terms.resultGas = 117_000n;
  await world.clock.advance(620_000);
  expect(cost() / before).toBeCloseTo(3);
});

test("a result whose claim has expired leaves the sender's queue", async () => {
  const world = await new DeliveryWorld().start();
  world.refused.add("a");
  world.decide(["a"]);
  await world.pass(15);
  expect(world.problems()).toContain("wait for trustees' signatures");
  world.expire("a");
  await world.pass(90);
  expect(world.problems()).toBe("");
});

test("an idle courier checks healthy endpoints every 36 rounds, and failing ones every 10 s", async () => {
  const world = await new DeliveryWorld().start({ idlePollMs: 2_000 });
  await world.pass(35);
  const reports = vi.spyOn(world.chain, "endpointReports");
  await world.pass(160);
  expect(reports).toHaveBeenCalledTimes(2 * world.seats.length);
  world.isChainDown = true;
  await world.pass(80);
  expect(world.problems()).toContain("chain endpoint");
  world.isChainDown = false;
  await world.pass(10);
  expect(world.problems()).toBe("");
});

test("a courier keeps its node awake while a result is decided", async () => {
  const world = await new DeliveryWorld().start({ idlePollMs: 2_000 });
  await world.pass(35);
  const areIdle = () => world.seats.map(({ idlePace }) => idlePace.isIdle);
  expect(areIdle()).toEqual([true, true, true, true]);
  world.decide(["a"]);
  expect(areIdle()).toEqual([false, false, false, false]);
});

/** Each cause begins or ends for the first trustee. */
const CAUSES = {
  "an empty account": async (world: DeliveryWorld, _store, isOn: boolean) => {
    const { address } = world.seats[0];
    world.chain.fund(address, isOn ? -(await world.chain.balanceWei(address)) : 10n ** 18n);
  },
  "a key that can't sign": async (world: DeliveryWorld, _store, isOn: boolean) => {
    world.probeFirstSigner = async () => {
      if (isOn) throw new SignerError("UNREACHABLE", "no answer");
    };
  },
  "a freeze": async (world: DeliveryWorld, store, isOn: boolean) => {
    const sender = { chainId: world.chain.chainId, address: world.seats[0].address };
    await (isOn ? store.freeze(sender, "by the operator") : store.unfreeze(sender, "operator"));
  },
};

test.each(Object.entries(CAUSES))(
  "%s costs a trustee its turn each time, and its end gives the turn back",
  async (_, setCause) => {
    const world = new DeliveryWorld();
    const opened = vi.spyOn(world, "openStore").mock.results;
    await world.start();
    const [{ metrics, courier }] = world.seats;
    const by = [0, 0, 0, 0];
    for (const [step, isOn] of [true, false, true, false].entries()) {
      await setCause(world, opened[0].value, isOn);
      await world.pass(21);
      const isHealthy = courier.checks().every(({ ok }) => ok);
      expect([metrics.value("delivery_able"), isHealthy]).toEqual(isOn ? [0, false] : [1, true]);
      world.decide([`tx-${step}`]);
      await world.pass(6);
      world.confirm([`tx-${step}`]);
      by[isOn ? 1 : 0]++;
      expect(await world.paid()).toEqual({ recorded: step + 1, again: 0, by });
    }
  },
);

test("an idle courier notices each change of its balance, and each failure of its key", async () => {
  const world = await new DeliveryWorld().start({ idlePollMs: 5_000 });
  const [{ metrics, idlePace }] = world.seats;
  await world.pass(35);
  for (const setCause of [CAUSES["an empty account"], CAUSES["a key that can't sign"]])
    for (const isOn of [true, false, true, false]) {
      await setCause(world, null, isOn);
      await world.pass(isOn ? 41 : 11);
      expect([idlePace.isIdle, metrics.value("delivery_able")]).toEqual([true, isOn ? 0 : 1]);
    }
});

test("an idle courier checks its endpoints as soon as it wakes, each time", async () => {
  const world = await new DeliveryWorld().start({ idlePollMs: 50_000 });
  const reports = vi.spyOn(world.chain, "endpointReports");
  for (let times = 0; times < 2; times++) {
    await world.pass(45);
    reports.mockClear();
    world.seats[0].idlePace.noteWork();
    await world.clock.advance(1);
    expect(reports).toHaveBeenCalledOnce();
  }
});
