import { framePartsOf, verifyPart } from "@quorate/core";
import { votes } from "@quorate/testkit";
import { expect, test } from "vitest";
import { clusterOf } from "../testing/bench.ts";
import { verifyBlockPart } from "./heard-votes.ts";

const cluster = clusterOf({ trustees: 4, threshold: 3 });
const { set, verify } = cluster;
const frameOf = (ids: string, node = 0, by = cluster) =>
  votes(
    by,
    node,
    ids.split("").map((txId) => ({ txId, value: 7 })),
  );
const partOf = (some) => framePartsOf(some, verify)[0];
const among = (all) => (said) => all.find(({ vote }) => vote.txId === said.txId);
const plain = (all) =>
  all?.map(({ vote, peerId, proof: { leaf, index, size, path, signature } }) => {
    return { vote, peerId, leaf, index, size, path, signature };
  });

const frame = frameOf("abcdefg");
const part = partOf([frame[1], frame[2], frame[5]]);
const withVote = (edit) => ({ votes: part.votes.with(1, { ...part.votes[1], ...edit }) });

test("a part of a frame that was heard is those very votes", () => {
  const found = verifyBlockPart(part, set, verify, among(frame));
  expect(found.map((one) => frame.indexOf(one))).toEqual([1, 2, 5]);
});

const EDITS = {
  nothing: {},
  value: withVote({ value: 8n }),
  time: withVote({ issuedAtMs: 1 }),
  id: withVote({ txId: "d" }),
  trustee: withVote({ nodeId: cluster.nodes[1].nodeId }),
  order: { votes: part.votes.toReversed() },
  indexes: { indexes: [1, 3, 5] },
  "order and indexes": { votes: part.votes.toReversed(), indexes: part.indexes.toReversed() },
  size: { size: 8 },
  path: { path: partOf([frame[0], frame[2], frame[5]]).path },
  "path's spelling": { path: `${part.path}\n` },
  signature: { signature: frameOf("x")[0].proof.signature },
};

const HEARD = {
  "its frame": among(frame),
  "some of its frame": among(frame.slice(0, 3)),
  "the same votes in another frame": among(frameOf("abcdefh")),
  "votes of two frames": among([...frame.slice(0, 3), ...frameOf("abcdefh")]),
  "another trustee's": among(frameOf("abcdefg", 1)),
  "always one vote": () => frame[1],
  "unverified copies": among(frame.map(({ vote, proof }) => ({ vote, proof }))),
};

test.for(Object.keys(EDITS))("what was heard changes no verdict on a part: changed %s", (name) => {
  const edited = { ...part, ...EDITS[name] };
  const expected = plain(verifyPart(edited, set, verify));
  expect(expected !== undefined).toBe(name === "nothing");
  for (const [what, heard] of Object.entries(HEARD))
    expect(plain(verifyBlockPart(edited, set, verify, heard)), what).toEqual(expected);
});

test("votes that were heard under a rival charter, or by another verifier, prove nothing", () => {
  const rival = clusterOf({ trustees: 4, threshold: 4 });
  const all = frameOf("ab", 0, rival);
  expect(verifyBlockPart(partOf(all), rival.set, verify, among(all))).toEqual(all);
  expect(verifyBlockPart(partOf(all), set, verify, among(all))).toBe(null);
  expect(verifyBlockPart(part, set, () => false, among(frame))).toBe(null);
});
