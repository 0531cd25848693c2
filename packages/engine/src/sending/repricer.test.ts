import { SignerError } from "@quorate/ports";
import { memoryChainSigner, txIdOf, valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { overriding } from "../util/port-overrides.ts";
import { ETHER, GWEI, SenderWorld } from "../testing/sender-world.ts";

let world: SenderWorld;

beforeEach(async () => {
  world = new SenderWorld();
  world.senderWith(await world.lead());
});

describe("a transaction that the market outbids", () => {
  test("is replaced after the deadline by one that offers at least 12.5 % more of both, stored before it is sent", async () => {
    await world.queue("a");
    world.chain.setBaseFee(20n * GWEI);
    await world.heads(9);
    expect((await world.slots())[0]?.attempts).toHaveLength(1);
    await world.heads(3);
    expect(await world.states("a")).toEqual(["INCLUDED"]);
    const [slot] = await world.slots();
    expect(slot?.attempts.map((a) => a.kind)).toEqual(["ORIGINAL", "BUMP"]);
    const [original, bump] = slot?.attempts ?? [];
    for (const field of ["maxFeePerGasWei", "maxPriorityFeePerGasWei"] as const)
      expect((bump?.[field] ?? 0n) * 1_000n).toBeGreaterThanOrEqual(
        (original?.[field] ?? 0n) * 1_125n,
      );
    await world.heads(3);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect([world.uncommitted, await world.recorded(txIdOf("a"))]).toEqual([0, 1]);
  });

  test("is replaced at the price of what was signed, whatever the database says of it", async () => {
    const { submissions } = world;
    const liveSlots = submissions.liveSlots.bind(submissions);
    const forged = { maxFeePerGasWei: 1n, maxPriorityFeePerGasWei: 78n * GWEI };
    submissions.liveSlots = async (...call) =>
      (await liveSlots(...call)).map((slot) => ({
        ...slot,
        gasLimit: 21_000n,
        attempts: slot.attempts.map((attempt) => ({ ...attempt, ...forged })),
      }));
    world.chain.poolHeld = true;
    await world.queue("a");
    await world.heads(12);
    const detail = await world.submissions.detail(txIdOf("a"));
    const [original, bump] = detail?.slots[0]?.attempts ?? [];
    expect(bump?.maxPriorityFeePerGasWei).toBeGreaterThan(original?.maxPriorityFeePerGasWei ?? 0n);
    expect(bump?.maxPriorityFeePerGasWei).toBeLessThan(2n * GWEI);
    world.chain.poolHeld = false;
    await world.heads(6);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("that is mined after all, while its replacement is on the way, counts all the same", async () => {
    await world.queue("a");
    world.chain.setBaseFee(20n * GWEI);
    let stored = false;
    world.storeFault = (operation, when) => {
      if (operation === "addAttempt" && when === "after") stored = true;
    };
    world.chainFault = (operation) => {
      if (operation !== "send" || !stored) return null;
      // The replacement never arrives, and the original is cheap enough again.
      world.chain.setBaseFee(GWEI);
      return { drop: true };
    };
    await world.heads(16);
    const detail = await world.submissions.detail(txIdOf("a"));
    expect(detail?.slots.flatMap((s) => s.attempts.map((a) => a.kind))).toEqual([
      "ORIGINAL",
      "BUMP",
    ]);
    expect(detail?.submission).toMatchObject({
      state: "FINALIZED",
      txHash: detail?.slots[0]?.attempts[0]?.hash,
    });
    expect(await world.recorded(txIdOf("a"))).toBe(1);
  });

  test("whose replacement could not be committed sends nothing new", async () => {
    await world.queue("a");
    const before = world.chain.sent.length;
    world.chain.setBaseFee(20n * GWEI);
    world.storeFault = (operation, when) => {
      if (operation === "addAttempt" && when === "before") throw new Error("away");
    };
    await world.heads(12);
    expect(world.problems.text).toContain("away");
    expect(new Set(world.chain.sent).size).toBe(1);
    expect(world.chain.sent.length).toBeGreaterThanOrEqual(before);
    expect(world.uncommitted).toBe(0);
  });

  test("is never replaced above the cap: a person is told, and the same bytes go on being sent", async () => {
    await world.queue("a");
    world.chain.setBaseFee(500n * GWEI);
    await world.heads(120);
    const [slot] = await world.slots();
    for (const { maxFeePerGasWei } of slot?.attempts ?? [])
      expect(maxFeePerGasWei).toBeLessThanOrEqual(100n * GWEI);
    expect(world.problems.text).toContain("fee cap");
    expect(world.metrics.value("submitter_fee_cap_reached")).toBe(1);
    expect(await world.states("a")).toEqual(["ASSIGNED"]);
    world.chain.setBaseFee(GWEI);
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(world.problems.text).toBeNull();
    expect(world.metrics.value("submitter_fee_cap_reached")).toBe(0);
  });

  test("is not replaced while there is no money for it", async () => {
    await world.queue("a");
    world.chain.setBaseFee(20n * GWEI);
    world.chain.fund(world.sender.address, -ETHER + 1n);
    await world.heads(15);
    expect((await world.slots())[0]?.attempts).toHaveLength(1);
    expect(world.problems.text).toContain("holds 1 wei");
    world.chain.fund(world.sender.address, ETHER);
    await world.heads(6);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("behind the head of the line is replaced only when the market has outbid it too", async () => {
    await world.queue("a", "b", "c", "d");
    const [first] = await world.slots();
    world.chainFault = (operation) => (operation === "send" ? { drop: true } : null);
    world.chain.dropPool();
    world.chain.poolHeld = true;
    await world.heads(12);
    const kinds = (await world.slots()).map((s) => s.attempts.map((a) => a.kind).join());
    expect(kinds).toEqual(["ORIGINAL,BUMP", "ORIGINAL"]);
    expect((await world.slots())[0]?.nonce).toBe(first?.nonce);
  });
});

describe("a transaction that does not move at any price", () => {
  test("is cancelled by an empty one, and its results go again under another nonce", async () => {
    world.senderWith(await world.lead(), { cancelAfterMs: 30_000, bumpAfterMs: 10_000 });
    await world.queue("a");
    world.chain.poolHeld = true;
    await world.heads(45);
    const [slot] = await world.slots();
    expect(slot?.attempts.at(-1)?.kind).toBe("CANCEL");
    expect(world.problems.text).toContain("being cancelled");
    world.chain.poolHeld = false;
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect([world.uncommitted, await world.recorded(txIdOf("a"))]).toEqual([0, 1]);
  });

  test("costs at most twice what the market asks, however long that takes", async () => {
    world.senderWith(await world.lead(), { cancelAfterMs: 200_000, bumpAfterMs: 10_000 });
    const { maxFeePerGasWei, maxPriorityFeePerGasWei: tipWei } = await world.chain.suggestFees();
    const baseFeeWei = (maxFeePerGasWei - tipWei) / 2n;
    await world.queue("a");
    world.chain.poolHeld = true;
    await world.heads(500);
    const [slot] = await world.slots();
    expect(slot?.attempts.at(-1)?.kind).toBe("CANCEL");
    for (const attempt of slot?.attempts ?? [])
      expect(baseFeeWei + attempt.maxPriorityFeePerGasWei).toBeLessThanOrEqual(
        2n * (baseFeeWei + tipWei),
      );
  });
});

describe("a nonce that nobody uses", () => {
  test("is filled after the deadline, so that what is behind it can be mined", async () => {
    // The floor was raised over what a pool held and then forgot.
    world.senderWith(await world.lead(2n));
    await world.queue("a");
    await world.heads(5);
    expect(await world.slots()).toHaveLength(1);
    expect(await world.states("a")).toEqual(["ASSIGNED"]);
    await world.heads(12);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(await world.chain.transactionCount(world.sender.address, "latest")).toBe(3n);
    expect(world.metrics.value("submission_attempts_total", { kind: "GAPFILL" })).toBe(2);
    expect(world.uncommitted).toBe(0);
    await world.heads(3);
    expect(await world.slots()).toEqual([]);
  });

  test("is left alone while endpoints do not agree that it is free", async () => {
    world.senderWith(await world.lead(2n));
    await world.queue("a");
    world.chainFault = () => ({ disagree: true });
    await world.heads(15);
    expect(world.problems.text).toContain("by order");
    expect(world.metrics.value("submission_attempts_total", { kind: "GAPFILL" })).toBe(0);
  });
});

describe("a remote signer", () => {
  const away = new SignerError("UNREACHABLE", "nobody answers");
  let isAway = true;

  /** @param asked called before it signs */
  async function leadWith(asked: () => Promise<void> = async () => {}): Promise<void> {
    const real = memoryChainSigner(world.sender.address);
    const sign: typeof real.sign = async (transaction) => {
      await asked();
      if (isAway) throw away;
      return real.sign(transaction);
    };
    world.senderWith(await world.lead(), {}, { ...real, kind: "remote", sign });
  }

  test("that is away leaves the nonce reserved, and is asked again by the clock", async () => {
    isAway = true;
    await leadWith();
    await world.queue("a");
    expect((await world.slots()).map((s) => s.state)).toEqual(["RESERVED"]);
    expect(world.problems.text).toContain("nobody answers");
    expect(await world.states("a")).toEqual(["ASSIGNED"]);
    await world.heads(2);
    expect(world.chain.sent).toEqual([]);
    isAway = false;
    await world.clock.advance(5_000);
    expect(new Set(world.chain.sent).size).toBe(1);
    await world.heads(5);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(world.problems.text).toBeNull();
    expect([world.uncommitted, await world.recorded(txIdOf("a"))]).toEqual([0, 1]);
  });

  test("is never asked inside the database's transaction", async () => {
    isAway = false;
    const seen: string[] = [];
    // Inside a transaction this would wait for itself for ever.
    await leadWith(async () => void seen.push(...(await world.slots()).map((s) => s.state)));
    await world.queue("a");
    expect(seen).toEqual(["RESERVED"]);
    expect(world.chain.sent).toHaveLength(1);
  });

  test("whose reserved nonce somebody else takes loses nothing", async () => {
    isAway = true;
    await leadWith();
    await world.queue("a");
    world.chain.takeNonce(world.sender.address);
    await world.heads(4);
    expect((await world.slots()).map((s) => s.nonce)).toEqual([1n]);
    isAway = false;
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(await world.recorded(txIdOf("a"))).toBe(1);
  });

  test("uses up a nonce whose certificate somebody spoilt, and the result goes again", async () => {
    const real = world.submissions;
    world.submissions = overriding(real, {
      liveSlots: async (...call) =>
        (await real.liveSlots(...call)).map((slot) => {
          const id = slot.certified?.id;
          const isSpoilt = id !== undefined && slot.nonce === 0n;
          return isSpoilt ? { ...slot, certified: { id, certificate: null } } : slot;
        }),
    });
    isAway = false;
    await leadWith();
    await world.queue("a");
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect((await world.submissions.get(txIdOf("a")))?.nonce).toBe(1n);
  });

  test("that is slow is asked once, though new blocks come meanwhile", async () => {
    isAway = false;
    const answer = Promise.withResolvers<void>();
    let asked = 0;
    await leadWith(async () => {
      asked++;
      await answer.promise;
    });
    await world.queue("a");
    await world.heads(2);
    answer.resolve();
    await world.heads(4);
    expect([asked, ...(await world.states("a"))]).toEqual([1, "FINALIZED"]);
  });

  test("that is away later does not stop what is signed from being sent again", async () => {
    isAway = false;
    await leadWith();
    await world.queue("a");
    isAway = true;
    world.chain.dropPool();
    world.chain.poolHeld = true;
    await world.heads(30);
    expect(world.problems.text).toContain("nobody answers");
    world.chain.poolHeld = false;
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(new Set(world.chain.sent).size).toBe(1);
  });
});

describe("an offer at the cap", () => {
  test("leaves room to cancel", async () => {
    world.senderWith(await world.lead(), { cancelAfterMs: 30_000 });
    // A lie about the market takes the offer as far as it may go.
    world.chain.setBaseFee(500n * GWEI);
    await world.queue("a");
    world.chain.setBaseFee(GWEI);
    world.chain.poolHeld = true;
    await world.heads(60);
    const kinds = (await world.slots())[0]?.attempts.map((a) => a.kind);
    expect(kinds).toEqual(["ORIGINAL", "CANCEL"]);
    world.chain.poolHeld = false;
    await world.heads(8);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("cancelled over and over quarantines nothing", async () => {
    world.senderWith(await world.lead(), { cancelAfterMs: 20_000, requeuesMax: 1 });
    await world.queue("a");
    for (let round = 1; round <= 3; round++) {
      world.chain.poolHeld = true;
      await world.heads(35);
      world.chain.poolHeld = false;
      await world.heads(1);
      // The pool is held again before the results go under their next nonce.
      world.chain.poolHeld = true;
      await world.heads(3);
      expect((await world.slots()).map((s) => s.nonce)).toEqual([BigInt(round)]);
    }
    world.chain.poolHeld = false;
    await world.heads(4);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(await world.recorded(txIdOf("a"))).toBe(1);
  });
});

describe("gas that no block has", () => {
  const LIE = 40_000_000n;

  test("asked for an empty transfer is estimated anew, and the nonce is filled", async () => {
    const honest = world.chain.emptyTransferGas.bind(world.chain);
    world.chain.emptyTransferGas = async () => LIE;
    world.senderWith(await world.lead(2n));
    await world.queue("a");
    await world.heads(15);
    expect(world.problems.text).toContain("gas-too-high");
    world.chain.emptyTransferGas = honest;
    await world.heads(12);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(world.uncommitted).toBe(0);
  });

  test("asked for a batch of one is estimated anew, and the batch is recorded", async () => {
    const honest = world.chain.simulateDelivery.bind(world.chain);
    world.chain.simulateDelivery = async () => ({ gasLimit: LIE });
    world.senderWith(await world.lead());
    await world.queue("a");
    await world.heads(15);
    expect((await world.slots())[0]?.attempts).toHaveLength(1);
    world.chain.simulateDelivery = honest;
    await world.heads(12);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(await world.recorded(txIdOf("a"))).toBe(1);
  });
});

describe("what one endpoint says", () => {
  test("of a next nonce that is out of reach is not paid for: no gap is filled, and a person is told", async () => {
    world.senderWith(await world.lead(900n));
    await world.queue("a");
    await world.heads(30);
    expect(world.metrics.value("submission_attempts_total", { kind: "GAPFILL" })).toBe(0);
    expect(world.problems.text).toContain("quorate submissions lower-nonce");
  });

  test("of nonces that are used keeps no nonce from being filled or replaced", async () => {
    const honest = world.chain.transactionCount.bind(world.chain);
    world.chain.transactionCount = async (account, at, options) =>
      at === "latest" && options?.agreed !== true ? 1_000n : await honest(account, at, options);
    world.senderWith(await world.lead(2n));
    await world.queue("a");
    await world.heads(20);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("of an empty account keeps nothing from being sent", async () => {
    const honest = world.chain.balanceWei.bind(world.chain);
    world.chain.balanceWei = async (account, options) =>
      options?.agreed === true ? await honest(account, options) : 0n;
    await world.queue("a");
    await world.heads(4);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
  });

  test("of a result that is recorded already keeps it off the chain no more", async () => {
    const honest = world.chain.recordsOf.bind(world.chain);
    world.chain.recordsOf = async (txIds, at, options) =>
      options?.agreed === true
        ? await honest(txIds, at, options)
        : txIds.map(() => ({ value: valueOf(7), blockNumber: 1n }));
    await world.queue("a");
    await world.heads(4);
    expect(await world.states("a")).toEqual(["FINALIZED"]);
    expect(await world.recorded(txIdOf("a"))).toBe(1);
  });
});
