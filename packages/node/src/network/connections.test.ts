import { Socket } from "node:net";
import { memoryMetrics } from "@quorate/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { eventually, testNode } from "./testing/test-kit.ts";

const MESSAGES = 200;
/** Noise's length and tag, yamux's header, and the message's own length. */
const FRAMING_BYTES = 2 + 16 + 12 + 2;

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
  const ports = [sender, receiver]
    .flatMap((node) => node.status().listening)
    .map((address) => Number(/\/tcp\/(\d+)/.exec(address)?.[1]));
  return { deliver, metrics, ports };
}

it("a message takes one write to its socket", async () => {
  const { deliver, ports } = await linked();
  const write = vi.spyOn(Socket.prototype, "write");
  onTestFinished(() => write.mockRestore());
  for (let i = 0; i < MESSAGES; i++) await deliver(new Uint8Array(300));
  // Other test files share this process, so look only at the sockets of these two nodes.
  const isOwn = (socket) => ports.includes(socket.localPort) || ports.includes(socket.remotePort);
  const sizes = write.mock.calls
    .filter((_, i) => isOwn(write.mock.contexts[i]))
    .map(([chunk]) => chunk.length);
  // The smaller writes are those of the new connection's services, such as identify and the DHT.
  expect(sizes.filter((size) => size >= 300)).toEqual(Array(MESSAGES).fill(300 + FRAMING_BYTES));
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
