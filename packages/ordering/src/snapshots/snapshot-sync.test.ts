import { type Charter, makeCharter, renewCharter, unwrap } from "@quorate/core";
import { SimClock, testCluster } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { encodeHead } from "../replicated/state-codec.ts";
import { withOwnSignature } from "./signatures.ts";
import { SnapshotSync } from "./snapshot-sync.ts";

const { set: first, nodes: former, verify } = testCluster({ trustees: 4, threshold: 3 });
const { nodes: present } = testCluster({ trustees: 4, threshold: 3, seed: 2 });
const renewed = unwrap(renewCharter(first, { validUntilSeconds: 0 }));
const second = unwrap(makeCharter({ ...renewed, trustees: present.map(({ trustee }) => trustee) }));
const signed = (...charters: Charter[]) => charters.map((charter) => ({ charter, signatures: [] }));

/** The contract has the second charter, and the first one's day of grace is over. A newcomer gets an offer. */
async function offer({ signers = 3, empty = 2, ownHeight = 0, charters = [first, second] }) {
  let snapshot = { root: "manifest/9/root", block: "hash", signatures: [] };
  for (const { peerId: self, signer } of former.slice(0, signers))
    snapshot = withOwnSignature(snapshot, { self, first, signer });
  const head = encodeHead({ height: 9, hash: "hash", charters: signed(...charters) });
  const snapshots = {
    has: (name) => name === snapshot.root || name === "head",
    readJson: () => ({ head: ["head"], layer: "layer/9/ids", files: [] }),
    read: () => Buffer.from(head),
  };
  const tell = vi.fn();
  const logger = { info: vi.fn(), error: vi.fn() };
  const sync = new SnapshotSync({
    self: present[0].peerId,
    first,
    verify,
    tell,
    logger,
    clock: new SimClock(),
    charters: { verified: () => signed(first, second), counting: () => [second] },
    tally: { head: { height: ownHeight, hash: "", charters: signed(first) } },
    state: { snapshots },
    own: { last: null },
    network: { isConnected: () => true },
    isEmpty: (peer) => present.slice(1, 1 + empty).some(({ peerId }) => peerId === peer),
    onWork: () => {},
  });
  sync.onOffer(former[0].peerId, { snapshots: [snapshot] });
  sync.onPruned();
  await sync.work(new AbortController().signal);
  return { isFetched: tell.mock.calls.length > 0, errors: logger.error.mock.calls.map(([m]) => m) };
}

test("former trustees certify a snapshot only as a quorum, and only while the log waits for its newcomers", async () => {
  expect(await offer({})).toEqual({ isFetched: true, errors: [] });
  for (const lacking of [{ signers: 2 }, { empty: 1 }, { ownHeight: 1 }])
    expect(await offer(lacking)).toEqual({ isFetched: false, errors: [] });
});

test("a snapshot may lag behind the contract's charters or lead them, but not contradict them", async () => {
  const third = unwrap(renewCharter(second, { validUntilSeconds: 0 }));
  for (const charters of [[first], [first, second, third]])
    expect(await offer({ charters })).toEqual({ isFetched: true, errors: [] });
  expect(await offer({ charters: [first, renewed] })).toEqual({
    isFetched: false,
    errors: [expect.stringContaining("a charter that the contract does not hold")],
  });
});
