import { beforeEach, expect, test, vi } from "vitest";
import { queuedRow } from "../../testing/fixtures.ts";
import { SenderWorld } from "../../testing/sender-world.ts";

let world: SenderWorld;
let reads: () => number[];

beforeEach(async () => {
  world = new SenderWorld();
  await world.start();
  await world.clock.advance(1);
  const spies = ["suggestFees", "balanceWei", "simulateDelivery"].map((name) =>
    vi.spyOn(world.chain, name),
  );
  reads = () => spies.map((spy) => spy.mock.calls.length);
});

/** What a certifier tells the sender before it stores the certificate of this id. */
function announce(id: string): void {
  const { txId, value } = queuedRow(id);
  const charter = world.cluster.set;
  world.newest.noteAsking(world);
  world.newest.noteSigned(
    { certificate: world.signed([{ txId, value }], charter), charter },
    world,
  );
}

test("an idle sender reads fees, balance and gas before the certificate is stored, and only then", async () => {
  announce("a");
  expect([reads(), world.chain.sent]).toEqual([[1, 1, 1], []]);
  await world.queue("a");
  expect(reads()).toEqual([1, 1, 1]);
  await world.expectPaid(3);
});

test("old answers are read again", async () => {
  announce("a");
  await world.clock.advance(2_000);
  await world.queue("a");
  expect(reads()).toEqual([2, 2, 2]);
});

test("an estimate serves no other certificate", async () => {
  announce("other");
  await world.queue("a");
  expect(reads()).toEqual([1, 1, 2]);
});

test("nothing is read ahead while a transaction is in flight, which may lower the balance", async () => {
  await world.queue("a");
  announce("b");
  expect(reads()).toEqual([1, 1, 1]);
  await world.expectPaid(3);
  announce("b");
  expect(reads()).toEqual([2, 2, 2]);
});

test("an answer that has failed is not used twice", async () => {
  vi.mocked(world.chain.suggestFees).mockRejectedValueOnce(new Error("reset"));
  announce("a");
  await world.queue("a");
  await world.expectPaid(4);
});

test("the contract is not read again when the estimate has found all results new", async () => {
  const recordsOf = vi.spyOn(world.chain, "recordsOf");
  vi.mocked(world.chain.simulateDelivery).mockResolvedValueOnce({
    gasLimit: 500_000n,
    isNew: true,
  });
  await world.queue("a");
  expect([world.chain.sent.length, recordsOf.mock.calls.length]).toEqual([1, 0]);
});
