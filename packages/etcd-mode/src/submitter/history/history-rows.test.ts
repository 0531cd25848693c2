import { readPart, unwrap, voteFromJson, votesOfPart } from "@quorate/core";
import { votes } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER, names } from "../../../../engine/src/testing/fixtures.ts";
import { rowsOf } from "./history-rows.ts";

const frame = votes(
  CLUSTER,
  1,
  names(6).map((txId) => ({ txId, value: 7 })),
);
const plain = ({ vote, proof }) => ({ vote, proof });

/** Each vote as history has it, and how many parts that took. */
function kept(signed, sharing) {
  const changes = signed.map((vote) => ({
    kind: "vote",
    txId: vote.vote.txId,
    vote,
    peerId: frame[0].peerId,
  }));
  const { part = [], vote = [] } = Object.groupBy(
    rowsOf({ revision: 1n, changes }, new Set(), sharing),
    ({ kind }) => kind,
  );
  const shared = part.flatMap(({ partJson }) =>
    votesOfPart(unwrap(readPart(JSON.parse(partJson), "")).part),
  );
  const read = [
    ...shared,
    ...vote.map(({ proofJson }) => unwrap(voteFromJson(JSON.parse(proofJson)))),
  ];
  return [read, part.length];
}

test("after the upgrade a frame's votes share one proof, from which each can be rebuilt", () => {
  const some = frame.slice(1).map(plain);
  expect(kept(some, CLUSTER)).toEqual([some, 1]);
  expect(kept(some)).toEqual([some, 0]);
});

test("a few votes, and those beside a forged one, keep their own proofs", () => {
  const two = frame.slice(0, 2).map(plain);
  expect(kept(two, CLUSTER)).toEqual([two, 0]);
  const forged = frame
    .map(plain)
    .with(2, { ...plain(frame[2]), proof: { ...frame[2].proof, path: "" } });
  expect(kept(forged, CLUSTER)).toEqual([forged, 0]);
});
