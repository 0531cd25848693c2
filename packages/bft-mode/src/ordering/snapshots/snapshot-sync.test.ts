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
async function offer({
  signers = former.slice(0, 3),
  empty = present.slice(1),
  own = [first],
  charters = [first, second],
  contract = [first, second],
}) {
  let snapshot = { root: "manifest/9/root", block: "hash", signatures: [] };
  for (const { peerId: self, signer } of signers)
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
    charters: { verified: () => signed(...contract), counting: () => contract.slice(-1) },
    tally: { head: { height: 1, hash: "", charters: signed(...own) } },
    state: { snapshots },
    own: { last: null },
    network: { isConnected: () => true },
    isEmpty: (peer) => empty.some(({ peerId }) => peerId === peer),
    onWork: () => {},
  });
  sync.onOffer(former[0].peerId, { snapshots: [snapshot] });
  sync.onPruned();
  await sync.work(new AbortController().signal);
  return { isFetched: tell.mock.calls.length > 0, errors: logger.error.mock.calls.map(([m]) => m) };
}

const FETCHED = { isFetched: true, errors: [] };
const IGNORED = { isFetched: false, errors: [] };
const successorOf = (charter, nodes) => {
  const next = unwrap(renewCharter(charter, { validUntilSeconds: 0 }));
  return unwrap(makeCharter({ ...next, trustees: nodes.map(({ trustee }) => trustee) }));
};

test("former trustees certify a snapshot only as a quorum, and only while the log waits for its newcomers", async () => {
  expect(await offer({})).toEqual(FETCHED);
  expect(await offer({ signers: former.slice(0, 2) })).toEqual(IGNORED);
  expect(await offer({ own: [first, second] })).toEqual(IGNORED);
});

test("former keys, a liar and two lost disks forge no snapshot while one trustee may have blocks", async () => {
  const signers = [...former.slice(0, 3), present[1]];
  expect(await offer({ signers, empty: [present[2]] })).toEqual(IGNORED);
  expect(await offer({ signers, empty: present.slice(2) })).toEqual(FETCHED);
});

test("a trustee that has stayed and has no blocks has lost them, and is no late newcomer", async () => {
  const contract = [first, successorOf(first, [former[3], ...present.slice(0, 3)])];
  const empty = [former[3], ...present];
  expect(await offer({ contract, empty, charters: [first] })).toEqual(IGNORED);
  expect(await offer({ contract, empty, charters: [first], signers: former })).toEqual(FETCHED);
});

test("another charter can replace a newcomer that never comes", async () => {
  const contract = [first, second, successorOf(second, [former[3], ...present.slice(0, 3)])];
  expect(await offer({ contract, signers: former, empty: present.slice(1, 3) })).toEqual(FETCHED);
});

test("a snapshot may lag behind the contract's charters or lead them, but not contradict them", async () => {
  const third = unwrap(renewCharter(second, { validUntilSeconds: 0 }));
  for (const charters of [[first], [first, second, third]])
    expect(await offer({ charters })).toEqual(FETCHED);
  expect(await offer({ charters: [first, renewed] })).toEqual({
    isFetched: false,
    errors: [expect.stringContaining("a charter that the contract does not hold")],
  });
});
