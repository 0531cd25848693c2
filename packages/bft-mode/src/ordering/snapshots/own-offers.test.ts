import { expect, test } from "vitest";
import { OwnOffers } from "./own-offers.ts";

const snapshotOf = (root: string) => ({
  root,
  block: root,
  signatures: ["self", "other"].map((from) => ({ from, signature: from })),
});
const HOLDINGS = { recent: [snapshotOf("new")], certified: snapshotOf("old"), wantsFull: false };

test("only a peer that keeps up, and has said so on this connection, gets a brief offer", () => {
  const linked = ["level", "lagging", "asking", "reconnected", "silent"];
  const signatures = {};
  const offers = new OwnOffers({
    self: "self",
    network: { linked },
    tellIfDue: (peers, { snapshots }) => {
      for (const peer of peers)
        signatures[peer] = snapshots.flatMap((one) => one.signatures).length;
    },
  });
  for (const peer of linked.slice(0, -1)) offers.onOffer(peer, { snapshots: [], wantsFull: false });
  offers.onOffer("asking", { snapshots: [], wantsFull: true });
  offers.onConnect("reconnected");
  offers.sendChanged(HOLDINGS, ["lagging"]);
  expect(linked.map((peer) => signatures[peer])).toEqual([1, 4, 4, 4, 4]);
});
