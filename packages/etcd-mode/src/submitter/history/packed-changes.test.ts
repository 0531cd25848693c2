import { isGenuinePart } from "@quorate/core";
import { claimsOf } from "@quorate/ledger";
import { votes } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { CLUSTER, names } from "../../../../engine/src/testing/fixtures.ts";
import { withVerifiedVotes } from "../verified-changes.ts";
import { rowsOf } from "./history-rows.ts";
import { packChanges, unpackChanges } from "./packed-changes.ts";

const { set, verify } = CLUSTER;
const frameOf = (trustee) =>
  votes(
    CLUSTER,
    trustee,
    names(7).map((txId) => ({ txId, value: 7 })),
  );
const [a, b, c] = [0, 1, 2].map(frameOf);
/** Three frames, interleaved and out of order. One has too few votes to share a proof. */
const MIXED = [b[5], a[3], c[6], a[0], b[1], b[2], a[6], a[4]];
const CLAIM = { kind: "claim", txId: a[0].vote.txId, value: 7n };

/** A revision as delivery passes it on, and as the history thread receives it. */
function crossing(signed) {
  const changes = signed.map(({ vote, proof, peerId }) => ({
    kind: "vote",
    txId: vote.txId,
    vote: { vote, proof },
    peerId,
  }));
  const stored = { revision: 9n, changes: changes.toSpliced(2, 0, CLAIM) };
  const sent = withVerifiedVotes(stored, new Map([[set.epoch, set]]), verify);
  const there = vi.fn(verify);
  const received = unpackChanges(structuredClone(packChanges(sent)), there);
  return { sent, received, there };
}

const forged = { ...a[1], vote: { ...a[1].vote, value: 8n }, proof: { ...a[1].proof } };

test.each([
  ["genuine votes", MIXED],
  ["a forged vote among them", [...MIXED, forged]],
  ["one trustee's votes under two peer ids", [...MIXED, { ...a[1], peerId: b[0].peerId }]],
  ["no vote", []],
])("a revision with %s gives the same rows and ledger entries in another thread", (_, signed) => {
  const { sent, received, there } = crossing(signed);
  for (const [ofReceived, ofSent] of [[{ verify: there }, CLUSTER], []]) {
    const rows = rowsOf(received, new Set(), ofReceived);
    expect(new Set(rows)).toEqual(new Set(rowsOf(sent, new Set(), ofSent)));
  }
  expect(claimsOf(received.changes, there)).toEqual(claimsOf(sent.changes, verify));
});

const verdicts = ({ received, there }) =>
  claimsOf(received.changes, there).flatMap(({ part }) =>
    part ? isGenuinePart(part, set, there) : [],
  );

test("genuine votes cross by frame", () => {
  const kinds = crossing(MIXED).received.changes.map(({ kind }) => kind);
  expect(kinds).toEqual(["part", "part", "part", "claim"]);
});

test("history does not verify again what delivery has verified", () => {
  const crossed = crossing(MIXED);
  expect(verdicts(crossed)).toEqual([true, true, true]);
  expect(crossed.there).not.toHaveBeenCalled();
});

test("a forged vote does not become genuine by crossing", () => {
  expect(verdicts(crossing([b[0], forged]))).toEqual([true, false]);
});
