import { txIdOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { ETHER, GWEI, SenderWorld } from "../testing/sender-world.ts";

/** Before it would be replaced for having waited. */
const SOON_MS = 5_000;

let world: SenderWorld;

beforeEach(async () => {
  world = new SenderWorld({ batchMax: 40 });
  world.senderWith(await world.lead());
});

const ids = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `tx-${i}`);

const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;

/** What was signed for the nonces that a result had, oldest first. */
async function signedFor(id: string): Promise<readonly string[]> {
  const detail = await world.submissions.detail(txIdOf(id));
  return (detail?.slots ?? []).map(({ attempts }) => attempts.map(({ kind }) => kind).join());
}

async function expectAllOnce(of: readonly string[]): Promise<void> {
  expect(await world.states(...of)).toEqual(of.map(() => "FINALIZED"));
  expect(world.chain.duplicates()).toEqual([]);
  expect(world.uncommitted).toBe(0);
  expect(world.problems.text).toBeNull();
}

test("a tip that endpoints refuse is replaced soon, and once, by the least that they take", async () => {
  world.chain.terms.leastTipWei = 30n * GWEI;
  await world.queue("a");
  await world.clock.advance(SOON_MS);
  const [slot] = await world.slots();
  expect(slot?.attempts.map((a) => a.maxPriorityFeePerGasWei)).toEqual([GWEI, 30n * GWEI]);
  await world.heads(4);
  await expectAllOnce(["a"]);
  await world.queue("b");
  expect((await world.slots())[0]?.attempts).toHaveLength(1);
});

test("a refusal in words never heard is answered by a better offer, before the nonce is given up", async () => {
  const send = world.chain.send.bind(world.chain);
  world.chain.send = async (raw, options) => {
    const slots = await world.slots();
    const attempt = slots.flatMap(({ attempts }) => attempts).find((a) => sameBytes(a.raw, raw));
    return attempt?.maxPriorityFeePerGasWei === GWEI
      ? { kind: "unknown", detail: "Filtered" }
      : send(raw, options);
  };
  await world.queue("a");
  await world.heads(20);
  expect(await signedFor("a")).toEqual(["ORIGINAL,BUMP"]);
  await expectAllOnce(["a"]);
});

test("where gas is free nothing is offered, no money is needed, and the same bytes go on being sent", async () => {
  world.chain.setBaseFee(0n);
  world.chain.terms.marketTipWei = 0n;
  world.chain.fund(world.sender.address, -ETHER);
  world.chain.poolHeld = true;
  await world.queue("a");
  await world.heads(300);
  const [slot] = await world.slots();
  expect(slot?.attempts.map((a) => a.maxFeePerGasWei)).toEqual([0n]);
  expect(world.chain.sent.length).toBeGreaterThan(50);
  world.chain.poolHeld = false;
  await world.heads(4);
  await expectAllOnce(["a"]);
});

describe("batches", () => {
  test("that a block has no room for go in smaller ones", async () => {
    world.chain.terms.blockGasLimit = 600_000n;
    await world.queue(...ids(40));
    await world.heads(20);
    await expectAllOnce(ids(40));
  });

  test.each([
    ["costs more than an endpoint's cap", { costCapWei: ETHER / 1_000n }],
    ["has more gas than a block by now", { blockGasLimit: 700_000n }],
  ])(
    "of which one %s are cancelled soon, and their results go in smaller ones",
    async (_what, terms) => {
      // The estimate says nothing of it: it is learnt from the refusal.
      world.storeFault = (operation, when) => {
        if (operation === "assign" && when === "after") Object.assign(world.chain.terms, terms);
      };
      await world.queue(...ids(40));
      await world.clock.advance(SOON_MS);
      expect(await signedFor("tx-0")).toEqual(["ORIGINAL,CANCEL"]);
      await world.heads(30);
      await expectAllOnce(ids(40));
      const [first, ...later] = await signedFor("tx-39");
      expect(first).toBe("ORIGINAL,CANCEL");
      expect(later.at(-1)).toBe("ORIGINAL");
    },
  );

  test("grow again while they are taken", async () => {
    world.chain.terms.blockGasLimit = 600_000n;
    await world.queue(...ids(40));
    await world.heads(20);
    world.chain.terms.blockGasLimit = 30_000_000n;
    for (let i = 0; i < 30; i++) {
      await world.queue(...ids(40).map((id) => `${id}-${i}`));
      await world.heads(4);
    }
    await world.queue(...ids(40).map((id) => `${id}-last`));
    expect(Math.max(...(await world.slots()).map(({ items }) => items.length))).toBeGreaterThan(20);
  });
});

test("what reaches no endpoint is sent on as it is, never dearer and never cancelled", async () => {
  world.chainFault = (operation) => (operation === "send" ? { fail: true } : null);
  await world.queue("a");
  await world.heads(300);
  expect(await signedFor("a")).toEqual(["ORIGINAL"]);
  expect(world.problems.text).toContain("no endpoint takes the transaction of nonce 0");
  world.chainFault = () => null;
  await world.heads(7);
  await expectAllOnce(["a"]);
});

test("a batch that is refused for its gas, whatever is estimated, does not hold its nonce for good", async () => {
  const send = world.chain.send.bind(world.chain);
  let refused = true;
  world.chain.send = async (raw, options) => {
    const slots = await world.slots();
    const attempt = slots.flatMap(({ attempts }) => attempts).find((a) => sameBytes(a.raw, raw));
    return refused && attempt?.kind !== "CANCEL"
      ? { kind: "gas-too-low", detail: "intrinsic gas too low" }
      : send(raw, options);
  };
  await world.queue("a");
  await world.heads(130);
  expect((await signedFor("a"))[0]).toBe("ORIGINAL,CANCEL");
  refused = false;
  await world.heads(12);
  await expectAllOnce(["a"]);
});

test("one result that is too dear for the endpoints' cap waits, and a person is told why", async () => {
  world.chain.terms.costCapWei = 1n;
  await world.queue("a");
  await world.heads(50);
  expect(await signedFor("a")).toEqual(["ORIGINAL"]);
  expect(world.problems.text).toContain("cost-capped");
  world.chain.terms.costCapWei = null;
  await world.heads(8);
  await expectAllOnce(["a"]);
});

describe("where an empty transfer takes more gas than usual", () => {
  test("a nonce is cancelled all the same", async () => {
    world.chain.terms.transferGas = 700_000n;
    await world.queue("a");
    world.chain.poolHeld = true;
    await world.heads(150);
    world.chain.poolHeld = false;
    await world.heads(12);
    await expectAllOnce(["a"]);
    const { slots: [first, second] = [] } = (await world.submissions.detail(txIdOf("a"))) ?? {};
    const cancellation = first?.attempts.findLast(({ kind }) => kind === "CANCEL");
    expect(cancellation && (await world.chain.receipt(cancellation.hash))).toMatchObject({
      status: "success",
      gasUsed: 700_000n,
    });
    // The batch of the cancelled nonce was not mined: its result went again.
    expect(second?.attempts.map(({ kind }) => kind)).toEqual(["ORIGINAL"]);
  });

  /** The nonce's last transaction is a cancellation, signed before an empty transfer took so much. */
  async function cancelBefore(transferGas: bigint): Promise<void> {
    await world.queue("a");
    world.chain.poolHeld = true;
    while (!(await signedFor("a"))[0]?.endsWith("CANCEL")) await world.heads(1);
    world.chain.dropPool();
    world.chain.terms.transferGas = transferGas;
  }

  test("a cancellation that is refused for it leaves the batch on offer", async () => {
    await cancelBefore(30_000n);
    const before = world.chain.sent.length;
    await world.heads(4);
    const [slot] = await world.slots();
    const kinds = new Map(slot?.attempts.map(({ hash, kind }) => [hash, kind]));
    expect(world.chain.sent.slice(before).map((hash) => kinds.get(hash))).toEqual([
      "CANCEL",
      "BUMP",
    ]);
    world.chain.poolHeld = false;
    await world.heads(4);
    await expectAllOnce(["a"]);
  });

  test("a cancellation that is refused for it, as the batch is, is signed again with enough", async () => {
    await cancelBefore(700_000n);
    world.chain.poolHeld = false;
    await world.heads(20);
    const [first, second] = await signedFor("a");
    expect(first).toMatch(/BUMP,CANCEL,CANCEL$/);
    expect(second).toBe("ORIGINAL");
    await expectAllOnce(["a"]);
  });
});
