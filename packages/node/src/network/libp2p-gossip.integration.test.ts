import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { addressOf, deadline, eventually, startedNode } from "./testing/test-kit.ts";

const started = async (...given: Parameters<typeof startedNode>) =>
  (await startedNode(...given)).gossip;

it("twelve nodes on one host that all dial at once get a mesh", async () => {
  const all = await Promise.all(Array.from({ length: 12 }, (_, i) => started(i + 1)));
  for (const one of all)
    for (const other of all) one.setAddresses(other.localPeerId, [addressOf(other)]);
  await Promise.all(all.map((one) => one.waitForPeers(11, { signal: deadline(60_000) })));
  await eventually("every mesh has its lower bound", () =>
    all.every((one) => one.status().mesh.length >= 4),
  );
});

it("trustees without each other's address find it in the DHT", async () => {
  const dials = [await started(1, { relay: false })];
  const [b, c] = await Promise.all([started(2, { dials }), started(3, { dials })]);
  await b.waitForPeers(2, { signal: deadline(30_000) });
  expect(b.status().subscribers).toContain(c.localPeerId);
});

it("an address that is dead, broken or another trustee's is passed over", async () => {
  const [a, b, c] = await Promise.all([started(1), started(2), started(3)]);
  const useless = ["/ip4/127.0.0.1/tcp/1", "/ip4/::1/tcp/99999", addressOf(c)];
  a.setAddresses(b.localPeerId, [...useless, addressOf(b)]);
  await a.waitForPeers(1, { signal: deadline() });
  expect(a.status().subscribers).toEqual([b.localPeerId]);
});

it("a peer has a round trip time, and is dropped when its cable is cut", async () => {
  const [a, b] = await Promise.all([started(1), started(2)]);
  const sockets: Socket[] = [];
  const cable = createServer((near) => {
    const far = connect(Number(addressOf(b).split("/")[4]), "127.0.0.1");
    for (const socket of [near, far]) sockets.push(socket.on("error", () => {}));
    near.pipe(far).pipe(near);
  });
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  await once(cable.listen(0, "127.0.0.1"), "listening");
  const through = `/ip4/127.0.0.1/tcp/${(cable.address() as AddressInfo).port}`;
  a.setAddresses(b.localPeerId, [through]);
  // The two may find a direct way too.
  const roundTrips = () =>
    a
      .status()
      .connections.flatMap((one) =>
        one.address.startsWith(`${through}/`) ? [one.roundTripMs] : [],
      );
  await expect.poll(roundTrips, { timeout: 20_000 }).toEqual([expect.any(Number)]);
  cable.close();
  for (const socket of sockets) socket.unpipe().pause();
  await expect.poll(roundTrips, { timeout: 45_000 }).toEqual([]);
}, 70_000);
