import { setImmediate } from "node:timers/promises";
import { UnsupportedProtocolError } from "@libp2p/interface";
import { realClock } from "@quorate/testkit";
import { expect, it, vi } from "vitest";
import { Lane } from "./direct-link.ts";
import { eventually, testNode } from "./testing/test-kit.ts";

/** Two linked nodes. The receiver notes the first byte of each message, and is charged `workMs` for it. */
async function linked(workMs = (_byte: number) => 0) {
  const heard: number[] = [];
  const { gossip: receiver } = testNode(1);
  const onMessage = async (_from, [byte]) => {
    heard.push(byte);
    return workMs(byte);
  };
  receiver.link.listen(onMessage, () => {});
  await receiver.start();
  const { gossip: sender } = testNode(2, { dials: [receiver] });
  sender.link.listen(
    async () => 0,
    () => {},
  );
  await sender.start();
  const to = receiver.localPeerId;
  await eventually("they are connected", () => sender.link.isConnected(to));
  return { heard, link: sender.link, to };
}

it("consensus goes on while a peer's other messages have used up their budget", async () => {
  const { heard, link, to } = await linked((byte) => (byte === 1 ? 3_600_000 : 0));
  for (const byte of [1, 2]) link.send(to, Uint8Array.of(byte));
  await eventually("the costly message is handled", () => heard.length > 0);
  for (const byte of [3, 4]) link.sendConsensus(to, Uint8Array.of(byte));
  await expect.poll(() => heard).toEqual([1, 3, 4]);
});

it.each([
  [new UnsupportedProtocolError(), 1],
  [new Error("timeout"), 3],
])("a lane opens its stream again unless the peer lacks the protocol: %s", async (error, tries) => {
  const lane = new Lane("/test/1", realClock);
  const connection = { newStream: vi.fn(() => Promise.reject(error)) };
  for (const byte of [1, 2, 3]) {
    lane.write(connection, Uint8Array.of(byte));
    await setImmediate();
  }
  expect(connection.newStream).toHaveBeenCalledTimes(tries);
});
