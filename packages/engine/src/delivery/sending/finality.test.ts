import { ChainError } from "@quorate/core/ports";
import { beforeEach, describe, expect, test } from "vitest";
import { ADDRESS, FINALIZED, faultAt, HOUR_MS, SEVEN, tx } from "../../testing/fixtures.ts";
import { SenderWorld } from "../../testing/sender-world.ts";
import { Finality } from "./finality.ts";

let world: SenderWorld;

beforeEach(() => {
  world = new SenderWorld();
});

describe("on a chain whose endpoints have no state of final blocks", () => {
  const FINAL_DEPTH = 60;

  beforeEach(async () => {
    world.finality = { kind: "confirmations", blocks: FINAL_DEPTH };
    world.chain.terms.stateBlocks = 30;
    world.chain.mine(100);
    await world.start();
  });

  test("a nonce that a stranger took is given up when that is final, and not before", async () => {
    await world.queueUnsent("a");
    world.chain.takeNonce(ADDRESS);
    await world.heads(FINAL_DEPTH - 1);
    expect(await world.nonces()).toEqual([0n]);
    await world.expectPaid(2 * FINAL_DEPTH);
    expect(world.problems.text).toBeNull();
  });

  test("a stranger's transaction that a reorg takes back costs the nonce nothing", async () => {
    await world.queueUnsent("a");
    world.chain.takeNonce(ADDRESS);
    await world.heads(20);
    world.chain.reorg(25);
    await world.expectPaid(FINAL_DEPTH + 10);
    expect(await world.slotsOf()).toMatchObject([{ nonce: 0n, state: "FINALIZED_OK" }]);
  });

  // Null: the block's own number. The others are those of a chain below, far behind and far ahead.
  test.each([null, 5n, 10n ** 9n])(
    "a queued result that the contract holds already is settled once that is final (block number %s)",
    async (blockBelow) => {
      world.chain.terms.blockBelow = blockBelow;
      world.chain.plant(tx("a"), SEVEN);
      await world.queue("a");
      await world.expectStates(FINAL_DEPTH - 2, "CERTIFIED");
      await world.expectStates(45, "FINALIZED");
      expect(world.chain.sent).toEqual([]);
    },
  );
});

describe("what a chain owes", () => {
  test("a final block: that it names none is said within a minute, with the setting to change", async () => {
    world.finality = FINALIZED;
    await world.start();
    await world.queue("a");
    await world.heads(30);
    expect(world.problems.text).toBeNull();
    await world.heads(30);
    expect(world.problems.text).toContain("set chain.finality to a number of confirmations");
  });

  test("a new block while something waits for one, and none while nothing does", async () => {
    await world.start();
    await world.heads(1);
    await world.clock.advance(HOUR_MS);
    expect(world.problems.text).toBeNull();
    await world.queue("a");
    await world.clock.advance(30_000);
    expect(world.problems.text).toBeNull();
    await world.clock.advance(30_000);
    expect(world.problems.text).toContain("report no new block");
    await world.expectPaid(3);
    expect(world.problems.text).toBeNull();
  });

  const away = new ChainError("RPC_ERROR", "rpc.example: HTTP 401", { retryable: true });
  test.each([
    ["all reads", () => void (world.chainFault = faultAt("read", { fail: true }))],
    ["the newest block alone", () => void (world.chain.head = () => Promise.reject(away))],
  ])("nothing while %s fail: that is said, and no advice about finality", async (_what, fail) => {
    await world.start();
    await world.queue("a");
    let texts = "";
    fail();
    for (let i = 0; i < 64; i++) {
      if (i === 60) world.chainFault = () => null;
      await world.clock.advance(5_000);
      texts += world.problems.text;
    }
    expect(texts).toContain("ask the provider, or add another endpoint");
    expect(texts).not.toContain("chain.finality");
  });
});

describe("on a chain that the test writes", () => {
  /** The account's count is 1 from block 11 on, 2 from block 12 on, and so on. */
  function setUp() {
    const state = { final: 10n, head: 10n, forkedFrom: 99n };
    const blockAt = async (number) => ({ number, hash: `${number} ${number >= state.forkedFrom}` });
    const chain = {
      blockAt,
      finalizedHead: (mode) => blockAt(mode === FINALIZED ? state.final : state.head),
      transactionCount: async (_address, at) => at - 10n,
    };
    const finality = new Finality(FINALIZED, ADDRESS, chain);
    const refresh = (changes) => (Object.assign(state, changes), finality.refresh({}));
    return { finality, refresh };
  }

  test("a nonce is used for good once a block that showed it is final, and still on the chain", async () => {
    const { finality, refresh } = setUp();
    const used = [];
    for (const changes of [
      { head: 11n },
      { head: 12n },
      { head: 14n, final: 12n },
      { head: 15n, final: 13n },
      { head: 16n, final: 14n, forkedFrom: 14n },
      { head: 17n, final: 16n },
    ])
      used.push(await finality.usedNonces(await refresh(changes), {}));
    expect(used).toEqual([0n, 0n, 2n, 2n, 2n, 6n]);
  });
});
