import { parseEvmAddress, unwrap } from "@quorate/core";
import { ChainError, type SenderLease } from "@quorate/core/ports";
import { FencedError } from "@quorate/core/runtime";
import { valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { submitterMetrics } from "../../shared/monitoring/metrics.ts";
import { ADDRESS, logged, submissionsOf, tx } from "../../testing/fixtures.ts";
import { ETHER, SenderWorld } from "../../testing/sender-world.ts";
import { type AccountDependencies, leadAccount, refreshAccount } from "./account.ts";

let world: SenderWorld;

beforeEach(() => void (world = new SenderWorld()));

function dependencies(reported = { used: 0n }): AccountDependencies {
  const { chain, submissions, logger, problems, metrics } = world;
  return { chain, submissions, logger, problems, reported, metrics: submitterMetrics(metrics) };
}

const lead = async () => world.senderWith(await leadAccount(world.sender, dependencies(), world));
const refresh = (lease: SenderLease) => refreshAccount(lease, dependencies(), world);
const nextNonce = async () => (await world.submissions.senderState(world.sender))?.nextNonce;
const foreignNonces = () => world.metrics.value("submitter_foreign_nonces_total") ?? 0;
const isReported = () => logged(world.logger).join().includes("the database does not");

async function expectLowered(): Promise<void> {
  await world.submissions.freeze(world.sender, "an endpoint lied");
  expect(await world.submissions.lowerNonce(world.sender, 0n, "ada")).toBe(0n);
}

describe("a database that has lost what was sent", () => {
  beforeEach(async () => {
    await world.queue("a", "b");
    await lead();
    await world.expectPaid(6, ["a", "b"]);
    world.submissions = submissionsOf(world);
  });

  test.each(["restored", "empty"])("%s, pays for nothing twice and goes on", async (kind) => {
    if (kind === "restored") await world.lead(0n);
    await lead();
    for (const id of ["a", "c"]) await world.queue(id);
    await world.expectPaid(12, ["a", "c"]);
    expect([await world.count(), isReported()]).toEqual([2n, kind === "restored"]);
  });

  test("sends nothing for a result that the contract holds with another value", async () => {
    const sent = world.chain.sent.length;
    world.chain.plant(tx("c"), valueOf(8));
    await lead();
    await world.queue("c");
    await world.expectStates(15, { c: "QUARANTINED" });
    expect(world.chain.sent).toHaveLength(sent);
  });
});

test("nonces that another program uses are skipped and reported, and cost no value", async () => {
  const lease = await lead();
  await refresh(lease);
  expect(isReported()).toBe(false);
  for (let i = 0; i < 100; i++) world.chain.takeNonce(ADDRESS);
  await world.queue("a");
  await refresh(lease);
  expect([await nextNonce(), isReported()]).toEqual([100n, true]);
  expect(foreignNonces()).toBeGreaterThanOrEqual(99);
  await world.queue("b", "c");
  await world.expectPaid(12, ["a", "b", "c"]);
});

test("a nonce that a stranger takes from under a slot is counted", async () => {
  await lead();
  await world.queue("a");
  world.chain.takeNonce(ADDRESS);
  await world.heads(20);
  expect(foreignNonces()).toBe(1);
});

test("a database far behind the chain sends at once, also where finality is far", async () => {
  world.finality = { kind: "confirmations", blocks: 64 };
  for (let i = 0; i < 100; i++) world.chain.takeNonce(ADDRESS);
  world.chain.mine(200);
  await lead();
  await world.queue("a");
  await world.expectStates(0, "ASSIGNED");
});

test("no nonce is skipped by one endpoint's word, by a deposed leader, or while frozen, where each is still counted once", async () => {
  const deposed = await world.lead();
  world.chain.takeNonce(ADDRESS);
  world.chainFault = () => ({ disagree: true });
  await expect(refresh(deposed)).rejects.toThrow("by order");
  world.chainFault = () => null;
  const lease = await world.lead(0n);
  await expect(refresh(deposed)).rejects.toBeInstanceOf(FencedError);
  await world.submissions.freeze(world.sender, "endpoints lie");
  const [own, counted] = [dependencies(), foreignNonces()];
  await refreshAccount(lease, own, world);
  world.chain.takeNonce(ADDRESS);
  for (let i = 0; i < 2; i++) await refreshAccount(lease, own, world);
  expect([await nextNonce(), foreignNonces() - counted]).toEqual([0n, 2]);
});

test("a nonce that a lie has put out of reach is not taken and no gap is filled, so an operator can lower it", async () => {
  await world.start({}, 900n);
  await world.queue("a");
  await world.expectStates(30, "CERTIFIED");
  const fills = world.metrics.value("submission_attempts_total", { kind: "GAPFILL" });
  expect([world.chain.sent, fills]).toEqual([[], 0]);
  expect(world.problems.text).toContain("quorate submissions lower-nonce");
  await expectLowered();
  await world.submissions.unfreeze(world.sender, "ada");
  await lead();
  await world.expectPaid(5);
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
    await expectLowered();
  },
);

test("a result that a reorg takes back after a restore is sent again", async () => {
  world.chain.mine(5);
  await lead();
  await world.queue("a");
  // The old leader ends.
  await world.lead();
  world.chain.mine();
  world.submissions = submissionsOf(world);
  await lead();
  await world.queue("a");
  world.chain.reorg(1);
  await world.expectPaid(200);
});

test("a frozen sender signs nothing and says so, until an operator unfreezes it", async () => {
  const lease = await lead();
  await world.submissions.freeze(world.sender, "maintenance");
  await world.queue("a");
  await world.expectStates(12, "CERTIFIED");
  await refresh(lease);
  expect(world.problems.text).toContain("frozen: maintenance");
  expect([world.chain.sent, world.metrics.value("submitter_frozen")]).toEqual([[], 1]);
  await world.submissions.unfreeze(world.sender, "ada");
  await refresh(lease);
  expect([world.problems.text, world.metrics.value("submitter_frozen")]).toEqual([null, 0]);
  await world.expectPaid(15);
});

test("a frozen sender pays for no gap, and a new leader of it skips no nonce", async () => {
  await world.start({}, 3n);
  await world.submissions.freeze(world.sender, "endpoints lie");
  await world.heads(60);
  world.chain.nonceFloor = async () => 9n;
  await lead();
  await world.heads(60);
  expect([await nextNonce(), world.chain.sent]).toEqual([3n, []]);
  await world.submissions.unfreeze(world.sender, "ada");
  await world.heads(60);
  expect(await world.count()).toBe(3n);
});

test("a frozen sender fills the gaps that hold up what it has signed", async () => {
  await world.start({}, 3n);
  await world.queue("a");
  await world.expectStates(0, "ASSIGNED");
  await world.submissions.freeze(world.sender, "key rotation");
  await world.expectPaid(60);
});

test("another account delivers what is stuck under the nonce of the first, once", async () => {
  await lead();
  await world.queueUnsent("a");
  await world.expectStates(0, "ASSIGNED");
  // The first account's leader ends.
  await world.lead();
  const address = unwrap(parseEvmAddress(`0x${"cc".repeat(20)}`));
  world.chain.fund(address, ETHER);
  world.senderWith(await world.submissions.becomeLeader({ ...world.sender, address }, 0n));
  await world.expectStates(8, "FINALIZED");
  expect(world.chain.duplicates()).toEqual([]);
});

test.each([
  [false, 5n, 3n],
  [true, 5n, 5n],
  [true, "disputed", 3n],
])(
  "with a shared key: %s, 3 mined nonces and %s pending, the next is %s",
  async (isKeyShared, pending, next) => {
    const lease = await world.lead();
    vi.spyOn(world.chain, "transactionCount").mockImplementation(async (_, at, options) => {
      if (at === "latest") return 3n;
      if (!options.agreed) return 9n;
      if (pending !== "disputed") return pending;
      throw new ChainError("RPC_DISAGREE", "the pools differ", { retryable: true });
    });
    await refreshAccount(lease, { ...dependencies(), isKeyShared }, world);
    expect([await nextNonce(), foreignNonces()]).toEqual([next, Number(next)]);
    expect(logged(world.logger, "error")).toHaveLength(isKeyShared ? 0 : 1);
  },
);
