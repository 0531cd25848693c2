import { testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { changeOfEvent } from "./changes.ts";
import { keysOf } from "./keys.ts";
import { writeVote } from "./vote-value.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const keys = keysOf(cluster.set.clusterId);
const heard = vote(cluster, 1, "tx", 7);

function voteRead(value: string) {
  const key = keys.vote(heard.vote.txId, heard.vote.nodeId);
  const event = { isDelete: false, key, value: Buffer.from(value), revision: 2, version: 1 };
  const change = changeOfEvent(keys, event, { expected: () => heard });
  return change?.kind === "vote" ? change.vote : change?.kind;
}

test("the expected vote is handed back only when exactly that is stored", () => {
  expect(voteRead(writeVote(heard, heard.peerId))).toBe(heard);
  const { proof } = heard;
  const others = [
    vote(cluster, 1, "tx", 8),
    { ...heard, proof: { ...proof, signature: new Uint8Array(64) } },
    { ...heard, proof: { ...proof, path: Buffer.alloc(32).toString("base64") } },
  ];
  for (const other of others)
    expect(voteRead(writeVote(other, heard.peerId))).toEqual({
      vote: other.vote,
      proof: other.proof,
    });
  const text = writeVote(heard, heard.peerId);
  for (const other of ["{}", "", text.slice(0, -1), `${text}}`, text.repeat(9)])
    expect(voteRead(other)).toBe("unreadable");
});
