import { expect, it } from "vitest";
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
  const dials = [await started(1)];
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
