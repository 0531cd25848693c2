import { expect, it } from "vitest";
import { deadline, testNode, TRUSTEES } from "./testing/test-kit.ts";

it("a peer that was connected for the log gets gossip once it is a trustee", async () => {
  const { gossip: trustee } = testNode(1);
  const learnerId = TRUSTEES[1];
  trustee.setAuthors([trustee.localPeerId]);
  trustee.link.setPeers([learnerId]);
  await trustee.start();
  const { gossip: learner } = testNode(2, { dials: [trustee] });
  await learner.start();
  await learner.waitForPeers(1, { signal: deadline() });
  // A heartbeat later, its subscription has long arrived.
  await expect.poll(() => learner.status().mesh, { timeout: 20_000 }).toHaveLength(1);
  expect(await trustee.publish(Uint8Array.of(1))).toEqual({ recipients: 0 });
  trustee.setAuthors(TRUSTEES);
  await trustee.waitForPeers(1, { signal: deadline() });
  expect(await trustee.publish(Uint8Array.of(2))).toEqual({ recipients: 1 });
});
