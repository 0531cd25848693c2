import { changeThreshold, unwrap } from "@quorate/core";
import { ChainError, type Hex, type SenderLease } from "@quorate/ports";
import { txIdOf, valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { FencedError } from "../util/fenced-error.ts";
import { overriding } from "../util/port-overrides.ts";
import type { SubmissionSender } from "./submission-sender.ts";
import { ETHER, SenderWorld } from "../testing/sender-world.ts";

let world: SenderWorld;
let lease: SenderLease;
let sender: SubmissionSender;

beforeEach(async () => {
  world = new SenderWorld();
  lease = await world.lead();
  sender = world.senderWith(lease);
});

const address = (): SenderLease["address"] => world.sender.address;

const rawOf = async (hash: Hex | undefined): Promise<Uint8Array | undefined> =>
  (await world.slots()).flatMap((slot) => slot.attempts).find((a) => a.hash === hash)?.raw;

describe("sending", () => {
  test("queued results are batched, sent, included and finalized, each once", async () => {
    await world.queue("a", "b", "c");
    expect(world.chain.sent).toHaveLength(2);
    expect(await world.states("a", "c")).toEqual(["ASSIGNED", "ASSIGNED"]);
    await world.heads(1);
    expect(await world.states("a")).toEqual(["INCLUDED"]);
    await world.heads(2);
    expect(await world.states("a", "b", "c")).toEqual(Array(3).fill("FINALIZED"));
    expect(world.chain.sent).toHaveLength(2);
    expect(world.uncommitted).toBe(0);
  });

  test("nothing is sent that was not read back committed: a commit that fails sends nothing", async () => {
    world.storeFault = (operation, when) => {
      if (operation === "assign" && when === "before") throw new Error("away");
    };
    await world.queue("a");
    expect(world.problems.text).toContain("away");
    await world.clock.advance(30_000);
    expect(world.chain.sent).toEqual([]);
    expect(await world.states("a")).toEqual(["CERTIFIED"]);
  });

  test("a commit whose reply is lost is found and sent later, with the bytes that were committed", async () => {
    let losses = 1;
    world.storeFault = (operation, when) => {
      if (operation === "assign" && when === "after" && losses-- > 0) throw new Error("lost");
    };
    await world.queue("a");
    expect(world.chain.sent).toEqual([]);
    await world.heads(7);
    expect(new Set(world.chain.sent).size).toBe(1);
    expect(world.uncommitted).toBe(0);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test.each([
    ["fails", { fail: true }],
    ["is swallowed", { drop: true }],
    ["loses its answer", { loseReply: true }],
  ])(
    "a send that %s is repeated with the same bytes, though no block comes",
    async (_what, fault) => {
      let faults = 2;
      world.chainFault = (operation) => (operation === "send" && faults-- > 0 ? fault : null);
      await world.queue("a");
      await world.clock.advance(7_000);
      await world.heads(3);
      expect(await world.states("a")).toEqual(["FINALIZED"]);
      expect(new Set(world.chain.sent).size).toBe(1);
      expect(await world.chain.transactionCount(address(), "latest")).toBe(1n);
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
    expect(await world.states("a")).toEqual(["ASSIGNED"]);
  });

  test("no more nonces are in flight than the window allows", async () => {
    world.chain.poolHeld = true;
    await world.queue("a", "b", "c", "d", "e", "f", "g", "h", "i", "j");
    expect(await world.chain.transactionCount(address(), "pending")).toBe(3n);
    await world.heads(5);
    expect(await world.chain.transactionCount(address(), "pending")).toBe(3n);
    world.chain.poolHeld = false;
    await world.heads(6);
    expect((await world.submissions.counts()).FINALIZED).toBe(10);
    expect(world.uncommitted).toBe(0);
  });

  test("without money nothing is signed, and it goes on when there is some", async () => {
    world.chain.fund(address(), -ETHER);
    await world.queue("a");
    expect(world.problems.text).toContain("holds 0 wei");
    expect(world.chain.sent).toEqual([]);
    expect(await world.states("a")).toEqual(["CERTIFIED"]);
    world.chain.fund(address(), ETHER);
    await world.clock.advance(1_000);
    expect(world.problems.text).toBeNull();
    expect(world.chain.sent).toHaveLength(1);
  });

  test("a batch that the contract refuses is not signed", async () => {
    world.chain.revertReason = "not the submitter";
    await world.queue("a");
    expect(world.problems.text).toContain("not the submitter");
    expect([world.chain.sent, await world.states("a")]).toEqual([[], ["CERTIFIED"]]);
  });

  test("a frozen sender signs nothing", async () => {
    await world.submissions.freeze(world.sender, "maintenance");
    await world.queue("a");
    await world.heads(3);
    expect(world.chain.sent).toEqual([]);
  });
});

describe("reorgs", () => {
  test.each([
    ["forgets its transactions", false],
    ["returns them to the pool", true],
  ])("after a reorg that %s the same bytes are sent, and it ends final", async (_what, toPool) => {
    await world.queue("a");
    await world.heads(1);
    const [first] = world.chain.sent;
    const raw = await rawOf(first);
    expect(await world.states("a")).toEqual(["INCLUDED"]);
    world.chain.poolHeld = true;
    world.chain.reorg(1, { toPool });
    await world.noticeHead();
    expect(await world.states("a")).toEqual(["ASSIGNED"]);
    expect(world.chain.sent).toEqual([first, first]);
    expect(await rawOf(first)).toEqual(raw);
    world.chain.poolHeld = false;
    await world.heads(4);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(await world.recorded(txIdOf("a"))).toBe(1);
    expect(world.uncommitted).toBe(0);
  });

  test("an inclusion in another block than before is noted with that block", async () => {
    await world.queue("a");
    await world.heads(1);
    world.chain.reorg(1, { toPool: true });
    world.chain.mine();
    await world.noticeHead();
    const [slot] = await world.slots();
    expect(slot?.included?.blockNumber).toBe(world.chain.tip.number);
    expect(slot?.included?.blockHash).toBe(world.chain.tip.hash);
  });

  test("nothing is final before it is deep enough", async () => {
    await world.queue("a");
    await world.heads(2);
    expect(await world.states("a")).toEqual(["INCLUDED"]);
    await world.heads(1);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });
});

describe("others on the same chain", () => {
  test("a key that holds the same value already counts as final", async () => {
    world.chain.plant(txIdOf("a"), valueOf(7));
    await world.queue("a");
    expect(await world.states("a")).toEqual(["CERTIFIED"]);
    world.chain.mine(2);
    await world.clock.advance(10_000);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(world.chain.sent).toEqual([]);
  });

  test("a key that holds another value is quarantined, and its batch goes on", async () => {
    world.chain.plant(txIdOf("a"), valueOf(8));
    await world.queue("a", "b");
    await world.heads(11);
    expect(await world.states("a", "b")).toEqual(["QUARANTINED", "FINALIZED"]);
    expect((await world.chain.recordsOf([txIdOf("a")], "latest"))[0]?.value).toBe(8n);
  });

  test("what somebody else delivers first is final, and the own transaction after it no fault", async () => {
    world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
    await world.queue("a", "b");
    world.chainFault = () => null;
    await world.deliver("a");
    await world.heads(1);
    await world.clock.advance(15_000);
    await world.heads(4);
    expect(await world.states("a", "b")).toEqual(["FINALIZED", "FINALIZED"]);
    expect([world.problems.text, await world.slots()]).toEqual([null, []]);
    expect(world.logger.records.filter(({ level }) => level === "error")).toEqual([]);
    expect(world.metrics.value("blockchain_submissions_total", { outcome: "finalized" })).toBe(2);
  });

  test("an account that is emptied for good stops nothing that another account delivers", async () => {
    world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
    await world.queue("a", "b", "c");
    world.chain.fund(address(), -ETHER);
    world.chainFault = () => null;
    await world.heads(10);
    expect(await world.states("a", "c")).toEqual(["ASSIGNED", "ASSIGNED"]);
    await world.deliver("a");
    await world.deliver("c");
    await world.heads(40);
    expect(await world.states("a", "b", "c")).toEqual(Array(3).fill("FINALIZED"));
    expect(await world.chain.transactionCount(address(), "latest")).toBe(0n);
  });

  test("a nonce that somebody else took is given up only when that is final, and its results go again", async () => {
    world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
    await world.queue("a", "b");
    world.chain.plant(txIdOf("b"), valueOf(8));
    world.chain.takeNonce(address());
    await world.noticeHead();
    expect((await world.slots()).map((slot) => slot.nonce)).toEqual([0n]);
    await world.heads(2);
    expect((await world.slots()).map((slot) => slot.nonce)).toEqual([1n]);
    expect(await world.states("a", "b")).toEqual(["ASSIGNED", "QUARANTINED"]);
    world.chainFault = () => null;
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(world.uncommitted).toBe(0);
  });
});

test("a receipt that can't be read holds up its nonce alone, which is sent on and replaced all the same", async () => {
  await world.queue("a", "b", "c");
  const [first, second] = world.chain.sent;
  const read = world.chain.receipt.bind(world.chain);
  const indexing = new ChainError("RPC_ERROR", "transaction indexing is in progress", {
    retryable: true,
  });
  world.chain.receipt = async (hash, options) => {
    if (hash !== second) throw indexing;
    return read(hash, options);
  };
  world.chain.dropPool();
  world.chain.poolHeld = true;
  await world.heads(15);
  expect(world.problems.text).toContain("transaction indexing is in progress");
  const [slot] = await world.slots();
  expect(slot?.attempts.map(({ kind }) => kind)).toEqual(["ORIGINAL", "BUMP"]);
  expect(world.chain.sent.filter((hash) => hash === first).length).toBeGreaterThan(2);
  world.chain.poolHeld = false;
  await world.heads(5);
  expect(await world.states("a", "c")).toEqual(["ASSIGNED", "FINALIZED"]);
  world.chain.receipt = read;
  await world.heads(1);
  expect(await world.states("a")).toEqual(["FINALIZED"]);
});

describe("a certificate", () => {
  test("goes again under another nonce as it is: no trustee is asked", async () => {
    world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
    await world.queue("a");
    world.chain.takeNonce(address());
    world.chainFault = () => null;
    // Whoever would sign again is away.
    world.counting = [world.cluster.set];
    world.certify = () => Promise.reject(new Error("trustees were asked"));
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    const detail = await world.submissions.detail(txIdOf("a"));
    expect(detail?.slots.map(({ nonce }) => nonce)).toEqual([0n, 1n]);
    expect(new Set(detail?.slots.map(({ certified }) => certified?.id)).size).toBe(1);
  });

  test("that somebody wrote into PostgreSQL reaches no chain: its result is signed anew", async () => {
    await world.submissions.freeze(world.sender, "for the test");
    const honest = world.certify.bind(world);
    world.certify = async () => {
      const items = await world.submissions.peekQueued(lease, 10);
      const { batch } = world.signed(items, world.cluster.set);
      await world.submissions.certify(lease, { batch, signatures: [] });
    };
    await world.queue("a");
    world.certify = async () => {};
    await world.submissions.unfreeze(world.sender, "ada");
    sender.resume();
    await world.clock.advance(1);
    expect(world.chain.sent).toEqual([]);
    expect(await world.states("a")).toEqual(["QUEUED"]);
    expect(world.logger.records).toContainEqual(
      expect.objectContaining({
        message: "a stored certificate is not signed by enough trustees; it is not sent",
      }),
    );
    await honest();
    await world.heads(5);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("that can't be read holds up no other: its result is queued again", async () => {
    world = new SenderWorld({ batchMax: 1 });
    const real = world.submissions;
    let spoilt: string | null = null;
    world.submissions = overriding(real, {
      peekCertified: async (...call) =>
        (await real.peekCertified(...call)).map((batch) => {
          spoilt ??= batch.id;
          return batch.id === spoilt ? { id: batch.id, certificate: null } : batch;
        }),
    });
    lease = await world.lead();
    sender = world.senderWith(lease);
    world.certify = async () => {};
    await world.queue("a", "b");
    const honest = SenderWorld.prototype.certify.bind(world);
    await honest();
    sender.resume();
    await world.clock.advance(10);
    expect(await world.states("a", "b")).toEqual(["QUEUED", "ASSIGNED"]);
    expect(world.logger.records).toContainEqual(
      expect.objectContaining({ level: "error", fields: { batch: spoilt } }),
    );
  });

  test("under a charter that counts no more is replaced by one under the next", async () => {
    await world.submissions.freeze(world.sender, "for the test");
    await world.queue("a");
    const terms = { validUntilSeconds: 4_000_000_000, threshold: 3 };
    const next = unwrap(changeThreshold(world.cluster.set, terms));
    world.chain.putInForce(next);
    world.counting = [next];
    await world.submissions.unfreeze(world.sender, "ada");
    sender.resume();
    await world.heads(5);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    const certificate = await world.submissions.certificateOf(txIdOf("a"));
    expect(certificate?.batch.charter).toBe(next.fingerprint);
  });
});

describe("leadership", () => {
  test("a deposed leader stops before it signs or sends anything more", async () => {
    await world.submissions.becomeLeader(lease, 0n);
    await world.queue("a");
    expect(world.ends).toEqual([expect.any(FencedError)]);
    expect(world.chain.sent).toEqual([]);
    expect(await world.states("a")).toEqual(["CERTIFIED"]);
  });

  test("a leader that is deposed between the commit and the send sends nothing", async () => {
    world.storeFault = (operation, when) => {
      if (operation === "isLeader" && when === "before") throw new Error("stop here");
    };
    await world.queue("a");
    const next = await world.submissions.becomeLeader(lease, 0n);
    world.storeFault = () => {};
    await world.clock.advance(10_000);
    expect(world.ends).toEqual([expect.any(FencedError)]);
    expect(world.chain.sent).toEqual([]);
    // The next leader finds the slot and sends the bytes that are committed.
    world.senderWith(next);
    await world.clock.advance(1);
    expect(world.chain.sent).toHaveLength(1);
    expect(world.uncommitted).toBe(0);
  });

  test("two leaders that both believe in themselves record every result once", async () => {
    await world.queue("a", "b", "c", "d");
    world.senderWith(await world.submissions.becomeLeader(lease, 0n));
    await world.queue("e");
    await world.heads(5);
    expect(world.ends).toEqual([expect.any(FencedError)]);
    expect((await world.submissions.counts()).FINALIZED).toBe(5);
    expect(await world.chain.transactionCount(address(), "latest")).toBe(3n);
  });
});
