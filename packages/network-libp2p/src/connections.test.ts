import { Socket } from "node:net";
import { memoryMetrics } from "@quorate/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { eventually, testNode } from "./testing/test-kit.ts";

const MESSAGES = 200;

/** Two linked nodes. `deliver` sends a message from the first to the second, and waits for it. */
async function linked() {
  const metrics = [memoryMetrics(), memoryMetrics()];
  const [sender, receiver] = metrics.map((own, i) => testNode(i + 1, { metrics: own }).gossip);
  let arrival = Promise.withResolvers<Uint8Array>();
  const onMessage = async (_from, data) => {
    arrival.resolve(data);
    return 0;
  };
  for (const node of [sender, receiver]) {
    node.link.listen(onMessage, () => {});
    await node.start();
  }
  const to = receiver.localPeerId;
  sender.setAddresses(to, receiver.status().listening);
  await eventually("they are connected", () => sender.link.isConnected(to));
  const deliver = (data: Uint8Array) => {
    arrival = Promise.withResolvers();
    sender.link.sendConsensus(to, data);
    return arrival.promise;
  };
  await deliver(Uint8Array.of(1));
  return { deliver, metrics };
}

it("a message takes one write to its socket", async () => {
  const { deliver } = await linked();
  const write = vi.spyOn(Socket.prototype, "write");
  onTestFinished(() => write.mockRestore());
  for (let i = 0; i < MESSAGES; i++) await deliver(new Uint8Array(300));
  // The other writes are those of the new connection's services, such as identify and the DHT.
  expect(write.mock.calls.length).toBeGreaterThanOrEqual(MESSAGES);
  expect(write.mock.calls.length).toBeLessThan(1.5 * MESSAGES);
});

it("a message that Noise must split arrives whole, and both ends count its bytes once", async () => {
  const { deliver, metrics } = await linked();
  const data = Uint8Array.from({ length: 700_000 }, (_, i) => i % 251);
  expect(Buffer.compare(await deliver(data), data)).toBe(0);
  const sizes = metrics.map((own) =>
    ["out", "in"].map((direction) => own.value("peer_bytes_total", { direction }) / data.length),
  );
  expect(sizes).toEqual([
    [expect.closeTo(1, 1), expect.closeTo(0, 1)],
    [expect.closeTo(0, 1), expect.closeTo(1, 1)],
  ]);
});
