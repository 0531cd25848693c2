import { ChainError, type SenderLease } from "@quorate/core/ports";
import { FencedError } from "@quorate/core/runtime";
import { valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test, vi } from "vitest";
import {
  ADDRESS,
  failing,
  faultAt,
  logged,
  names,
  nextOf,
  SEVEN,
  tx,
} from "../../testing/fixtures.ts";
import { ETHER, SenderWorld } from "../../testing/sender-world.ts";

let world: SenderWorld;
let lease: SenderLease;

beforeEach(async () => {
  world = new SenderWorld();
  lease = await world.start();
});

/** "a" waits for a nonce, and this is the reason. */
async function expectHeld(why: string): Promise<void> {
  await world.expectStates(0, "CERTIFIED");
  expect([world.problems.text, world.chain.sent]).toEqual([expect.stringContaining(why), []]);
}

describe("sending", () => {
  test("queued results are batched, sent, included and finalized, each once, and not before they are deep enough", async () => {
    await world.queue("a", "b", "c");
    await world.expectStates(0, { a: "ASSIGNED", c: "ASSIGNED" });
    expect(world.chain.sent).toHaveLength(2);
    await world.expectStates(1, "INCLUDED");
    await world.expectStates(1, "INCLUDED");
    expect(world.newest.isIdle).toBe(false);
    await world.expectPaid(1, ["a", "b", "c"]);
    expect(world.chain.sent).toHaveLength(2);
    const { metrics } = world;
    expect([
      metrics.value("submission_attempts_total", { kind: "ORIGINAL" }),
      metrics.value("submission_sends_total", { outcome: "accepted" }),
      metrics.value("blockchain_submissions_total", { outcome: "finalized" }),
    ]).toEqual([2, 2, 3]);
    for (const stage of ["broadcast", "included", "finalized"])
      expect(metrics.observations("submission_latency_seconds", { stage })).toHaveLength(3);
    await world.heads(1);
    expect(world.newest.isIdle).toBe(true);
  });

  test("the money that unmined transactions may cost is not spent twice", async () => {
    await world.queue("a");
    const [{ gasLimit, attempts }] = await world.slots();
    const costWei = gasLimit * attempts[0].maxFeePerGasWei;
    const balance = vi.spyOn(world.chain, "balanceWei").mockResolvedValue(2n * costWei - 1n);
    await world.queue("b");
    await world.expectStates(0, { b: "CERTIFIED" });
    balance.mockResolvedValue(2n * costWei);
    world.resume();
    await world.clock.advance(5_000);
    await world.expectStates(0, { b: "ASSIGNED" });
  });

  test("a mined transaction leaves the window, although its receipt can't be read yet", async () => {
    vi.spyOn(world.chain, "receipt").mockResolvedValue(null);
    await world.queue(...names(8));
    expect(await world.nonces()).toHaveLength(3);
    world.chain.mine();
    world.resume();
    await world.clock.advance(1);
    expect(await world.nonces()).toHaveLength(4);
  });

  test("a failed estimate is an outage, and does not make the batches smaller", async () => {
    const outage = new ChainError("RPC_ERROR", "it is down", { retryable: true });
    vi.spyOn(world.chain, "simulateDelivery").mockRejectedValue(outage);
    await world.queue("a", "b");
    await expectHeld("it is down");
    expect(world.batchSize.max).toBe(2);
  });

  test("each unmined transaction is resent at its interval, and the oldest one's age shows", async () => {
    await world.queue("a", "b", "c");
    await world.clock.advance(2_000);
    expect(world.chain.sent).toHaveLength(2);
    await world.clock.advance(5_500);
    const { sent } = world.chain;
    expect(sent.slice(2)).toEqual(sent.slice(0, -2));
    expect(sent.length).toBeGreaterThan(2);
    expect(world.metrics.value("submitter_head_of_line_seconds")).toBeCloseTo(7.5, 1);
  });

  test("nothing is sent that was not read back committed: a commit that fails sends nothing", async () => {
    world.storeFault = failing("assign");
    await world.queue("a");
    await world.clock.advance(30_000);
    await expectHeld("away");
  });

  test("a commit whose reply is lost is found and sent later, with the bytes that were committed", async () => {
    world.storeFault = failing("assign", "after", 1);
    await world.queue("a");
    expect(world.chain.sent).toEqual([]);
    await world.expectPaid(7);
    expect(new Set(world.chain.sent).size).toBe(1);
  });

  test.each([{ fail: true }, { drop: true }, { loseReply: true }])(
    "a send with the fault %j is repeated with the same bytes, though no block comes",
    async (fault) => {
      world.chainFault = faultAt("send", fault, 2);
      await world.queue("a");
      await world.clock.advance(7_000);
      await world.expectPaid(3);
      expect([new Set(world.chain.sent).size, await world.count()]).toEqual([1, 1n]);
    },
  );

  test("what was queued while nothing could be read is sent soon, though no block comes", async () => {
    world.chainFault = (operation) => (operation === "send" ? null : { fail: true });
    await world.queue("a");
    await world.clock.advance(8_000);
    expect(world.chain.sent).toEqual([]);
    world.chainFault = () => null;
    await world.clock.advance(5_000);
    expect(world.chain.sent).toHaveLength(1);
    await world.expectStates(0, "ASSIGNED");
  });

  test("no more nonces are in flight than the window allows", async () => {
    await world.queue(...names(10));
    expect(await world.count("pending")).toBe(3n);
    await world.emptyHeads(5);
    expect(await world.count("pending")).toBe(3n);
    await world.expectPaid(6, names(10));
  });

  test("it tells of each batch, and once of its pause at a full window", async () => {
    await world.queue(...names(10));
    await world.emptyHeads(2);
    expect(world.pace).toEqual(["sent", "sent", "sent", "paused"]);
  });

  test("a failure is a pause too", async () => {
    const assign = world.submissions.assign.bind(world.submissions);
    vi.spyOn(world.submissions, "assign")
      .mockImplementationOnce(assign)
      .mockRejectedValue(new Error("away"));
    await world.queue(...names(10));
    expect(world.pace).toEqual(["sent", "paused"]);
  });

  test("without money nothing is signed, and it goes on when there is some", async () => {
    world.chain.fund(ADDRESS, -ETHER);
    await world.queue("a");
    await expectHeld("holds 0 wei");
    world.chain.fund(ADDRESS, ETHER);
    await world.clock.advance(1_000);
    expect([world.problems.text, world.chain.sent.length]).toEqual([null, 1]);
  });

  test("a batch that the contract refuses is not signed", async () => {
    world.chain.revertReason = "not the submitter";
    await world.queue("a");
    await expectHeld("not the submitter");
  });
});

describe("after a reorg", () => {
  beforeEach(async () => {
    await world.queue("a");
    await world.expectStates(1, "INCLUDED");
  });

  test.each([false, true])("the same bytes are sent again (back in pool: %s)", async (toPool) => {
    const [first] = await world.attempts();
    world.chain.reorg(1, { toPool });
    await world.noticeHead();
    await world.expectStates(0, "ASSIGNED");
    expect(world.chain.sent).toEqual([first?.hash, first?.hash]);
    expect(await world.attempts()).toMatchObject([{ raw: first?.raw }]);
    await world.expectPaid(4);
  });

  test("an inclusion in another block than before is noted with that block", async () => {
    world.chain.reorg(1, { toPool: true });
    world.chain.mine();
    await world.noticeHead();
    const { number: blockNumber, hash: blockHash } = world.chain.tip;
    expect(await world.slots()).toMatchObject([{ included: { blockNumber, blockHash } }]);
  });
});

describe("others on the same chain", () => {
  test("a key that holds the same value already counts as final", async () => {
    world.chain.plant(tx("a"), SEVEN);
    await world.queue("a");
    await world.expectStates(0, "CERTIFIED");
    world.chain.mine(2);
    await world.clock.advance(10_000);
    await world.expectStates(0, "FINALIZED");
    expect(world.chain.sent).toEqual([]);
  });

  test("a key that holds another value is quarantined, and its batch goes on", async () => {
    world.chain.plant(tx("a"), valueOf(8));
    await world.queue("a", "b");
    await world.expectStates(11, { a: "QUARANTINED", b: "FINALIZED" });
    expect(await world.chain.recordsOf([tx("a")], "latest")).toMatchObject([{ value: 8n }]);
  });

  test("what somebody else delivers first is final, and the own transaction after it no fault", async () => {
    await world.queueUnsent("a", "b");
    await world.deliver("a");
    await world.heads(1);
    await world.clock.advance(15_000);
    await world.expectStates(4, { a: "FINALIZED", b: "FINALIZED" });
    expect([world.problems.text, await world.slots()]).toEqual([null, []]);
    expect(logged(world.logger, "error")).toEqual([]);
    expect(world.metrics.value("blockchain_submissions_total", { outcome: "finalized" })).toBe(2);
  });

  test("an account that is emptied for good stops nothing that another account delivers", async () => {
    await world.queueUnsent("a", "b", "c");
    world.chain.fund(ADDRESS, -ETHER);
    await world.expectStates(10, { a: "ASSIGNED", c: "ASSIGNED" });
    for (const id of ["a", "c"]) await world.deliver(id);
    await world.expectStates(40, { a: "FINALIZED", b: "FINALIZED", c: "FINALIZED" });
    expect(await world.count()).toBe(0n);
  });

  test("a nonce that somebody else took is given up only when that is final, and its results go again", async () => {
    world.chainFault = faultAt("send", { fail: true });
    await world.queue("a", "b");
    world.chain.plant(tx("b"), valueOf(8));
    world.chain.takeNonce(ADDRESS);
    await world.noticeHead();
    expect(await world.nonces()).toEqual([0n]);
    await world.expectStates(2, { a: "ASSIGNED", b: "QUARANTINED" });
    expect(await world.nonces()).toEqual([1n]);
    world.chainFault = () => null;
    await world.expectStates(8, "FINALIZED");
    expect(world.uncommitted).toBe(0);
  });
});

test("a receipt that can't be read holds up its nonce alone, which is sent on and replaced all the same", async () => {
  await world.queue("a", "b", "c");
  const [first, second] = world.chain.sent;
  const read = world.chain.receipt.bind(world.chain);
  const error = new ChainError("RPC_ERROR", "indexing is in progress", { retryable: true });
  world.chain.receipt = (hash) => (hash === second ? read(hash) : Promise.reject(error));
  world.chain.dropPool();
  await world.emptyHeads(15);
  expect(world.problems.text).toContain("indexing is in progress");
  expect(await world.signedFor()).toEqual(["ORIGINAL,BUMP"]);
  expect(world.chain.sent.filter((hash) => hash === first).length).toBeGreaterThan(2);
  await world.expectStates(5, { a: "ASSIGNED", c: "FINALIZED" });
  world.chain.receipt = read;
  await world.expectPaid(1);
});

describe("a certificate", () => {
  test("goes again under another nonce as it is: no trustee is asked", async () => {
    await world.queueUnsent("a");
    world.chain.takeNonce(ADDRESS);
    world.certify = () => Promise.reject(new Error("trustees were asked"));
    await world.expectPaid(8);
    const slots = await world.slotsOf();
    expect(slots.map(({ nonce }) => nonce)).toEqual([0n, 1n]);
    expect(new Set(slots.map(({ certified }) => certified?.id)).size).toBe(1);
  });

  test("that somebody wrote into PostgreSQL reaches no chain: its result is signed anew", async () => {
    const away = vi.spyOn(world, "certify").mockResolvedValue();
    await world.queue("a");
    const { batch } = world.signed([{ txId: tx("a"), value: SEVEN }], world.cluster.set);
    await world.submissions.certify(lease, { batch, signatures: [] });
    world.resume();
    await world.clock.advance(1);
    await world.expectStates(0, "QUEUED");
    const message = "a stored certificate is not signed by enough trustees; it is not sent";
    expect([logged(world.logger).includes(message), world.chain.sent]).toEqual([true, []]);
    away.mockRestore();
    await world.certify();
    await world.expectPaid(5);
  });

  test("that can't be read holds up no other: its result is queued again", async () => {
    await world.lead();
    await world.queue("a");
    await world.queue("b");
    const peekCertified = world.submissions.peekCertified.bind(world.submissions);
    let spoilt: string | null = null;
    world.submissions.peekCertified = async (...call) =>
      (await peekCertified(...call)).map((batch) =>
        batch.id === (spoilt ??= batch.id) ? { id: batch.id, certificate: null } : batch,
      );
    world.certify = async () => {};
    await world.start();
    await world.clock.advance(10);
    await world.expectStates(0, { a: "QUEUED", b: "ASSIGNED" });
    const record = expect.objectContaining({ level: "error", fields: { batch: spoilt } });
    expect(world.logger.records).toContainEqual(record);
  });

  test("under a charter that counts no more is replaced by one under the next", async () => {
    await world.lead();
    await world.queue("a");
    const next = nextOf(world.cluster, { threshold: 3 }).set;
    world.chain.putInForce(next);
    world.counting = [next];
    await world.start();
    await world.expectPaid(5);
    expect((await world.submissions.certificateOf(tx("a")))?.batch.charter).toBe(next.fingerprint);
  });
});

describe("leadership", () => {
  test("a deposed leader stops before it signs or sends anything more", async () => {
    await world.lead();
    await world.queue("a");
    expect([world.ends, world.chain.sent]).toEqual([[expect.any(FencedError)], []]);
    await world.expectStates(0, "CERTIFIED");
  });

  test("a leader that is deposed between the commit and the send sends nothing", async () => {
    world.storeFault = failing("isLeader");
    await world.queue("a");
    const next = await world.lead();
    world.storeFault = () => {};
    await world.clock.advance(10_000);
    expect([world.ends, world.chain.sent]).toEqual([[expect.any(FencedError)], []]);
    // The next leader finds the slot and sends the bytes that are committed.
    world.senderWith(next);
    await world.clock.advance(1);
    expect([world.chain.sent.length, world.uncommitted]).toEqual([1, 0]);
  });

  test("two leaders that both believe in themselves record every result once", async () => {
    await world.queue(...names(4));
    await world.start({}, 0n);
    await world.queue("tx-4");
    await world.expectPaid(5, names(5));
    expect([world.ends, await world.count()]).toEqual([[expect.any(FencedError)], 3n]);
  });
});
