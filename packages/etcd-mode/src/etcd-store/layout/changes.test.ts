import { isVerifiedBy, verifyPart } from "@quorate/core";
import { testCluster, vote, votes } from "@quorate/testkit";
import { expect, test } from "vitest";
import { changeOf, changeOfEvent, changesOfEvents } from "./changes.ts";
import { keysOf } from "./keys.ts";
import { LostProofs } from "./lost-proofs.ts";
import { Proofs, writeProofs } from "./proofs.ts";
import { writeSharingVote, writeVote } from "./vote-value.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const keys = keysOf(cluster.set.clusterId);
const heard = vote(cluster, 1, "tx", 7);

test.each([
  ["alone", []],
  ["beside shared proofs", sharingPuts("0".repeat(24))],
])("the expected vote is handed back only when exactly that is stored: %s", (_, beside) => {
  const voteRead = (value: string) => {
    const key = keys.vote(heard.vote.txId, heard.vote.nodeId);
    const event = { isDelete: false, key, value: Buffer.from(value), revision: 2, version: 1 };
    const [change] = changesOfEvents(keys, [event, ...beside], { expected: () => heard });
    return change?.kind === "vote" ? change.vote : change?.kind;
  };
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

test("votes that share a proof are the expected ones only when exactly that proof is stored", () => {
  const name = "0".repeat(24);
  const frame = votes(
    cluster,
    1,
    ["a", "b", "c", "d", "e"].map((txId) => ({ txId, value: 7 })),
  );
  const some = frame.slice(1, 4);
  const expected = (txId) => frame.find((one) => one.vote.txId === txId);
  const read = (proofs, edit = (text) => text) => {
    const puts = some.map((one) => [
      keys.vote(one.vote.txId, one.vote.nodeId),
      edit(writeSharingVote(one, name)),
    ]);
    if (proofs !== null) puts.push([keys.proofs(name), proofs]);
    const events = puts.map(([key, value]) => ({ key, value: Buffer.from(value), version: 1 }));
    return changesOfEvents(keys, events, { expected }).map((change) =>
      change.kind === "vote" ? some.includes(change.vote) : change.kind,
    );
  };
  const text = writeProofs(some);
  expect(read(text)).toEqual([true, true, true]);
  expect(read(text.replace(/"path":"../, '"path":"AA'))).toEqual([false, false, false]);
  const unreadable = Array(3).fill("unreadable");
  const padded = [`\n${text}`, `${text}\n${" ".repeat(300_000)}`];
  for (const other of [...padded, null, "", "[]", "{", text.replace('"size":5', '"size":500')])
    expect(read(other)).toEqual(unreadable);
  expect(read(text, (one) => one.replace('"7"', '"8"'))).toEqual(unreadable);
});

test("votes that were not expected are verified together, and stay unverified if that fails", () => {
  const verifiedIn = (set) =>
    changesOfEvents(keys, sharingPuts("0".repeat(24)), {
      verifyPart: (part) => verifyPart(part, set, cluster.verify),
    }).map((change) => isVerifiedBy(change.vote, cluster.verify));
  expect(verifiedIn(cluster.set)).toEqual([true, true, true]);
  expect(verifiedIn({ ...cluster.set, byNodeId: new Map() })).toEqual([false, false, false]);
});

/** One revision in which three votes share proofs. */
function sharingPuts(name, txIds = ["a", "b", "c"]) {
  const frame = votes(
    cluster,
    1,
    txIds.map((txId, i) => ({ txId, value: 70 + i })),
  );
  return [
    ...frame.map((one) => [keys.vote(one.vote.txId, one.vote.nodeId), writeSharingVote(one, name)]),
    [keys.proofs(name), writeProofs(frame)],
  ].map(([key, value]) => ({ key, value: Buffer.from(value), version: 1, isDelete: false }));
}

test("a watch and a read make the same of a vote that shares a proof, however it is spoilt", () => {
  const [first, second, third, proofs] = sharingPuts("0".repeat(24));
  const text = second.value.toString();
  const proofsOf = (name) => (proofs.key.endsWith(name) ? new Proofs(proofs.value) : undefined);
  for (let at = 0; at <= text.length; at++)
    for (const [cut, put] of [
      [1, ""],
      [1, "1"],
      [0, '"'],
      [0, " "],
      [0, '","value":"72'],
    ]) {
      const value = Buffer.from(text.slice(0, at) + put + text.slice(at + cut));
      const [, watched] = changesOfEvents(keys, [first, { ...second, value }, third, proofs], {});
      const read = changeOf(keys, { key: Buffer.from(second.key), value, version: "1" }, proofsOf);
      expect(JSON.stringify(watched, bigints)).toBe(JSON.stringify(read, bigints));
    }
});

const bigints = (_, value) => (typeof value === "bigint" ? String(value) : value);

test("deleted proofs are reported with the votes that still name them", () => {
  const lost = new LostProofs(keys);
  const reported = (events) =>
    changesOfEvents(keys, events, {}, lost).flatMap(({ lostVotes }) => lostVotes ?? []);
  const removal = (event) => ({ ...event, isDelete: true, version: 0 });
  const [first, second, third, proofs] = sharingPuts("0".repeat(24));
  expect(reported([first, second, third, proofs])).toEqual([]);
  expect(reported([removal(proofs)])).toEqual([3]);
  const overwritten = { ...second, value: Buffer.from("{}"), version: 2 };
  expect(reported([removal(proofs), removal(first), overwritten])).toEqual([1]);
  expect(reported([removal(proofs), removal(third)])).toEqual([]);
});

test("the purge of an id's votes is one change", () => {
  const removals = ["a", "b"].flatMap((txId) =>
    cluster.nodes.map(({ nodeId }) => ({ key: keys.vote(txId, nodeId), isDelete: true })),
  );
  expect(changesOfEvents(keys, removals, {})).toEqual([
    { kind: "archived", txId: "a" },
    { kind: "archived", txId: "b" },
  ]);
});

test("proofs that are written again are reported", () => {
  const event = { key: keys.proofs("0".repeat(24)), value: Buffer.alloc(0) };
  const kinds = [1, 2].map((version) => changeOfEvent(keys, { ...event, version }, {})?.kind);
  expect(kinds).toEqual([undefined, "unreadable"]);
});
