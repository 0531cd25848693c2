import { ChainError } from "@quorate/ports";
import { txIdOf, valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { SenderWorld } from "../testing/sender-world.ts";

const FAIL = { fail: true };
const AWAY = new ChainError("RPC_ERROR", "rpc.example: HTTP 401", { retryable: true });
/** Deeper than the state that endpoints keep. */
const FINAL_DEPTH = 60;

let world: SenderWorld;

describe("on a chain whose endpoints have no state of final blocks", () => {
  beforeEach(() => {
    world = new SenderWorld({ finality: { kind: "confirmations", blocks: FINAL_DEPTH } });
    world.chain.terms.stateBlocks = 30;
    world.chain.mine(100);
  });

  test("a nonce that a stranger took is given up when that is final, and not before", async () => {
    world.senderWith(await world.lead());
    world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
    await world.queue("a");
    world.chain.takeNonce(world.sender.address);
    world.chainFault = () => null;
    await world.heads(FINAL_DEPTH - 1);
    expect((await world.slots()).map((slot) => slot.nonce)).toEqual([0n]);
    await world.heads(2 * FINAL_DEPTH);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect([await world.recorded(txIdOf("a")), world.problems.text]).toEqual([1, null]);
  });

  test("a stranger's transaction that a reorg takes back costs the nonce nothing", async () => {
    world.senderWith(await world.lead());
    world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
    await world.queue("a");
    world.chain.takeNonce(world.sender.address);
    await world.heads(20);
    world.chain.reorg(25);
    world.chainFault = () => null;
    await world.heads(FINAL_DEPTH + 10);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    const detail = await world.submissions.detail(txIdOf("a"));
    expect(detail?.slots.map(({ nonce, state }) => [nonce, state])).toEqual([[0n, "FINALIZED_OK"]]);
  });

  test.each([
    ["the block's own", null],
    ["that of a chain below, far behind", 5n],
    ["that of a chain below, far ahead", 10n ** 9n],
  ])(
    "a queued result that the contract holds already is settled once that is final, where its block number is %s",
    async (_what, blockBelow) => {
      world.chain.terms.blockBelow = blockBelow;
      world.senderWith(await world.lead());
      world.chain.plant(txIdOf("a"), valueOf(7));
      await world.queue("a");
      await world.heads(FINAL_DEPTH - 2);
      expect(await world.states("a")).toEqual(["CERTIFIED"]);
      await world.heads(45);
      expect(await world.states("a")).toEqual(["FINALIZED"]);
      expect(world.chain.sent).toEqual([]);
    },
  );
});

describe("a final block that leaves the chain", () => {
  const frozen = async () => (await world.submissions.senderState(world.sender))?.frozen?.reason;
  beforeEach(async () => {
    world = new SenderWorld();
    world.senderWith(await world.lead());
    world.chain.mine(10);
    await world.queue("a", "b", "c", "d", "e", "f", "g", "h");
    await world.heads(3);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("freezes the sender until an operator looks", async () => {
    world.chain.poolHeld = true;
    world.chain.reorg(4);
    await world.heads(5);
    expect(await frozen()).toContain("is no longer on the chain");
  });

  test("freezes it at the next look when the freeze could not be stored", async () => {
    world.chain.poolHeld = true;
    world.chain.reorg(4);
    let failures = 0;
    world.storeFault = (operation, when) => {
      if (operation !== "freeze" || when !== "before" || failures > 0) return;
      failures++;
      throw new Error("away");
    };
    await world.heads(8);
    expect(failures).toBe(1);
    expect(await frozen()).toContain("is no longer on the chain");
  });

  test("by the word of one lying endpoint freezes nothing", async () => {
    world.chainFault = () => ({ disagree: true });
    await world.heads(5);
    expect(await frozen()).toBeUndefined();
  });
});

describe("what a chain owes", () => {
  test("a final block: that it names none is said within a minute, with the setting to change", async () => {
    world = new SenderWorld({ finality: { kind: "finalized" } });
    world.senderWith(await world.lead());
    await world.queue("a");
    await world.heads(30);
    expect(world.problems.text).toBeNull();
    await world.heads(30);
    expect(world.problems.text).toContain("set chain.finality to a number of confirmations");
  });

  test("a new block while something waits for one, and none while nothing does", async () => {
    world = new SenderWorld();
    world.senderWith(await world.lead());
    await world.heads(1);
    await world.clock.advance(3_600_000);
    expect(world.problems.text).toBeNull();
    await world.queue("a");
    await world.clock.advance(30_000);
    expect(world.problems.text).toBeNull();
    await world.clock.advance(30_000);
    expect(world.problems.text).toContain("name no new block");
    await world.heads(3);
    expect([world.problems.text, await world.states("a")]).toEqual([null, ["FINALIZED"]]);
  });

  test.each([
    ["all reads", () => void (world.chainFault = (asked) => (asked === "read" ? FAIL : null))],
    ["the newest block alone", () => void (world.chain.head = () => Promise.reject(AWAY))],
  ])(
    "nothing while endpoints fail at %s: their failure is said, and no advice about finality",
    async (_what, fail) => {
      world = new SenderWorld();
      world.senderWith(await world.lead());
      await world.queue("a");
      const seen = new Set<string>();
      fail();
      for (let i = 0; i < 60; i++) {
        await world.clock.advance(5_000);
        seen.add(world.problems.text ?? "");
      }
      world.chainFault = () => null;
      await world.clock.advance(20_000);
      seen.add(world.problems.text ?? "");
      const texts = [...seen].join();
      expect(texts).toContain("ask the provider, or add another endpoint");
      expect(texts).not.toContain("chain.finality");
    },
  );
});
