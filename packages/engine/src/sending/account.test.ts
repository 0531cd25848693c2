import { parseEvmAddress, unwrap } from "@quorate/core";
import type { SenderLease } from "@quorate/ports";
import { memoryChainSigner, txIdOf, valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { submitterMetrics } from "../telemetry/metrics.ts";
import { ETHER, SenderWorld } from "../testing/sender-world.ts";
import { FencedError } from "../util/fenced-error.ts";
import { type AccountDependencies, leadAccount, refreshAccount } from "./account.ts";

let world: SenderWorld;

beforeEach(() => {
  world = new SenderWorld();
});

function dependencies(): AccountDependencies {
  const { chain, submissions, logger, problems } = world;
  return { chain, submissions, logger, problems, metrics: submitterMetrics(world.metrics) };
}

async function lead(): Promise<SenderLease> {
  const lease = await leadAccount(world.sender, dependencies(), { signal: world.signal });
  world.senderWith(lease);
  return lease;
}

const refresh = (lease: SenderLease) =>
  refreshAccount(lease, dependencies(), { signal: world.signal });
const state = () => world.submissions.senderState(world.sender);
const isReported = (): boolean =>
  world.logger.records.some(({ message }) => message.includes("the database does not"));

describe("a database that has lost what was sent", () => {
  beforeEach(async () => {
    await world.queue("a", "b");
    await lead();
    await world.heads(6);
    expect(await world.states("a", "b")).toEqual(["FINALIZED", "FINALIZED"]);
    world.submissions = world.newStore();
  });

  test.each([
    ["restored", true],
    ["empty", false],
  ])("%s, pays for nothing twice and goes on without an operator", async (_, knowsSender) => {
    if (knowsSender) await world.submissions.becomeLeader(world.sender, 0n);
    await lead();
    await world.queue("a");
    await world.queue("c");
    await world.heads(12);
    expect(await world.states("a", "c")).toEqual(["FINALIZED", "FINALIZED"]);
    expect(await world.chain.transactionCount(world.sender.address, "latest")).toBe(2n);
    expect([world.chain.duplicates(), isReported()]).toEqual([[], knowsSender]);
  });

  test("sends nothing for a result that the contract holds with another value", async () => {
    const sent = world.chain.sent.length;
    world.chain.plant(txIdOf("c"), valueOf(8));
    await lead();
    await world.queue("c");
    await world.heads(15);
    expect(await world.states("c")).toEqual(["QUARANTINED"]);
    expect(world.chain.sent).toHaveLength(sent);
  });
});

test("nonces that another program uses are skipped and reported, and cost no value", async () => {
  const lease = await lead();
  await refresh(lease);
  expect(isReported()).toBe(false);
  for (let i = 0; i < 100; i++) world.chain.takeNonce(world.sender.address);
  await world.queue("a");
  await refresh(lease);
  expect([(await state())?.nextNonce, isReported()]).toEqual([100n, true]);
  expect(world.metrics.value("submitter_foreign_nonces_total")).toBeGreaterThanOrEqual(99);
  await world.queue("b", "c");
  await world.heads(12);
  expect(await world.states("a", "b", "c")).toEqual(["FINALIZED", "FINALIZED", "FINALIZED"]);
  expect(world.chain.duplicates()).toEqual([]);
});

test("a nonce that a stranger takes from under a slot is counted", async () => {
  await lead();
  await world.queue("a");
  world.chain.takeNonce(world.sender.address);
  await world.heads(20);
  expect(world.metrics.value("submitter_foreign_nonces_total")).toBe(1);
});

test("a database far behind the chain sends at once, also where finality is far", async () => {
  world = new SenderWorld({ finality: { kind: "confirmations", blocks: 64 } });
  for (let i = 0; i < 100; i++) world.chain.takeNonce(world.sender.address);
  world.chain.mine(200);
  await lead();
  await world.queue("a");
  expect(await world.states("a")).toEqual(["ASSIGNED"]);
});

test("a frozen sender skips no nonce", async () => {
  const lease = await lead();
  await world.submissions.freeze(world.sender, "endpoints lie");
  world.chain.takeNonce(world.sender.address);
  await refresh(lease);
  expect((await state())?.nextNonce).toBe(0n);
});

test("no nonce is skipped by one endpoint's word, or by a deposed leader", async () => {
  const lease = await world.lead();
  world.chain.takeNonce(world.sender.address);
  world.chainFault = () => ({ disagree: true });
  await expect(refresh(lease)).rejects.toThrow("by order");
  world.chainFault = () => null;
  await world.lead(0n);
  await expect(refresh(lease)).rejects.toBeInstanceOf(FencedError);
  expect((await state())?.nextNonce).toBe(0n);
});

test("a nonce that a lie has put out of reach is not taken, so an operator can lower it", async () => {
  world.senderWith(await world.lead(900n));
  await world.queue("a");
  await world.heads(15);
  expect([await world.states("a"), world.chain.sent]).toEqual([["CERTIFIED"], []]);
  expect(world.problems.text).toContain("lower-nonce");
  await world.submissions.freeze(world.sender, "an endpoint lied");
  expect(await world.submissions.lowerNonce(world.sender, 0n, "ada")).toBe(0n);
  await world.submissions.unfreeze(world.sender, "ada");
  await lead();
  await world.heads(5);
  expect(await world.states("a")).toEqual(["FINALIZED"]);
});

test.for(["before", "while"])(
  "a count that is false for a moment, %s a nonce is taken, strands no result",
  async (when) => {
    world.chain.mine(5);
    const lease = await lead();
    const { chain } = world;
    const [count, fees] = [chain.transactionCount.bind(chain), chain.suggestFees.bind(chain)];
    chain.transactionCount = async (address, at, options) =>
      at === "latest" ? 900n : count(address, at, options);
    if (when === "before") await refresh(lease);
    else chain.suggestFees = (options) => refresh(lease).then(() => fees(options));
    await world.queue("a");
    await world.heads(1);
    Object.assign(chain, { transactionCount: count, suggestFees: fees });
    await world.submissions.freeze(world.sender, "an endpoint lied");
    expect(await world.submissions.lowerNonce(world.sender, 0n, "ada")).toBe(0n);
  },
);

test("a result that a reorg takes back after a restore is sent again", async () => {
  world.chain.mine(5);
  await lead();
  await world.queue("a");
  // The old leader ends.
  await world.lead();
  world.chain.mine();
  world.submissions = world.newStore();
  await lead();
  await world.queue("a");
  world.chain.reorg(1);
  await world.heads(200);
  expect([await world.states("a"), world.chain.duplicates()]).toEqual([["FINALIZED"], []]);
});

test("a freeze is reported, and holds results back until an operator ends it", async () => {
  const lease = await lead();
  await world.submissions.freeze(world.sender, "maintenance");
  await world.queue("a");
  await world.heads(12);
  await refresh(lease);
  expect(await world.states("a")).toEqual(["CERTIFIED"]);
  expect(world.problems.text).toContain("frozen: maintenance");
  expect(world.metrics.value("submitter_frozen")).toBe(1);
  await world.submissions.unfreeze(world.sender, "ada");
  await refresh(lease);
  expect([world.problems.text, world.metrics.value("submitter_frozen")]).toEqual([null, 0]);
  await world.heads(15);
  expect(await world.states("a")).toEqual(["FINALIZED"]);
});

test("another account delivers what is stuck under the nonce of the first, once", async () => {
  await lead();
  world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
  await world.queue("a");
  expect(await world.states("a")).toEqual(["ASSIGNED"]);
  // The first account's leader ends.
  await world.lead();
  world.chainFault = () => null;
  const address = unwrap(parseEvmAddress(`0x${"cc".repeat(20)}`));
  world.chain.fund(address, ETHER);
  const lease = await world.submissions.becomeLeader({ ...world.sender, address }, 0n);
  world.senderWith(lease, {}, memoryChainSigner(address));
  await world.heads(8);
  expect([await world.states("a"), world.chain.duplicates()]).toEqual([["FINALIZED"], []]);
});
