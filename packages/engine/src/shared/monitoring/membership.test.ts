import { onlySet, nodeAt, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER, nextOf } from "../../testing/fixtures.ts";
import { describeMembership } from "./membership.ts";

const [trustee, gone] = [nodeAt(CLUSTER, 0), nodeAt(CLUSTER, 4)];
const stranger = nodeAt(testCluster({ trustees: 6, threshold: 4 }), 5);
const first = CLUSTER.set;
const second = nextOf(CLUSTER, { trustees: first.trustees.slice(0, 4) }).set;
const HOW_TO_JOIN = `this node's key (${stranger.peerId}) is not in the trustee set of epoch 1; to join, hand its card.json to a trustee, who proposes it: quorate trustee add card.json`;
const part = (text: string): unknown => expect.stringContaining(text);

test.each([
  [trustee, trustee, first, [], "trustee node-001 of epoch 1"],
  [stranger, stranger, first, [], HOW_TO_JOIN],
  [gone, stranger, first, [], part("quorate trustee replace node-005 card.json")],
  [stranger, gone, first, [], part("belongs to trustee node-005 in epoch 1, not to node-006")],
  [gone, gone, second, [first.epoch], part("not in the trustee set of epoch 2, but transactions")],
  [gone, gone, second, [], part("it may be stopped")],
])(
  "a node says whether it is a trustee, and what to do if not: %#",
  (name, key, set, open, said) => {
    const sets = new Map([...onlySet(first), ...onlySet(set)]);
    const membership = { set, sets, openEpochs: () => new Set(open) };
    expect(describeMembership(name.nodeId, key.peerId, membership)).toEqual(said);
  },
);
