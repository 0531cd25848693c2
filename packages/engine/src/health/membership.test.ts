import { type Charter, type Epoch, removeTrustee, unwrap } from "@quorate/core";
import { nodeAt, testCluster } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { describeMembership, type Membership } from "./membership.ts";

const cluster = testCluster({ trustees: 4, threshold: 3 });
const stranger = nodeAt(testCluster({ trustees: 5, threshold: 3 }), 4);
const first = cluster.set;
const second = unwrap(removeTrustee(first, nodeAt(cluster, 3).nodeId, { validUntilSeconds: 1 }));

function membership(sets: readonly Charter[], open: readonly Epoch[] = []): Membership {
  const set = sets.at(-1) ?? first;
  return { set, sets: new Map(sets.map((s) => [s.epoch, s])), openEpochs: new Set(open) };
}

describe("what a node says of its membership", () => {
  const gone = nodeAt(cluster, 3);

  test("a trustee is one", () => {
    const { nodeId, peerId } = nodeAt(cluster, 0);
    expect(describeMembership(nodeId, peerId, membership([first]))).toBe(
      "trustee node-001 of epoch 1",
    );
  });

  test("who was never admitted says how it is done", () => {
    const said = describeMembership(stranger.nodeId, stranger.peerId, membership([first]));
    expect(said).toBe(
      `this node's key (${stranger.peerId}) is not in the trustee set of epoch 1; to join, hand its card.json to a trustee, who proposes it: quorate trustee add card.json`,
    );
  });

  test("who runs under another name is told the right one", () => {
    const said = describeMembership(stranger.nodeId, gone.peerId, membership([first]));
    expect(said).toContain("is that of trustee node-004 in epoch 1, not of node-005");
  });

  test("who was removed is told to run on, and then that it may stop", () => {
    const drains = describeMembership(
      gone.nodeId,
      gone.peerId,
      membership([first, second], [first.epoch]),
    );
    expect(drains).toContain("not in the trustee set of epoch 2, but transactions");
    const over = describeMembership(gone.nodeId, gone.peerId, membership([first, second]));
    expect(over).toContain("it may be stopped");
  });
});
