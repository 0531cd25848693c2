import {
  openFrame,
  parseBytes32,
  parseEpoch,
  parseNodeId,
  parseTxId,
  parseValue,
  signFrame,
  unwrap,
  voteToJson,
} from "@quorate/core";
import { createVoteSigner } from "@quorate/crypto-sodium";
import { expect, test } from "vitest";
import { DUPLICATE, type Found, RECORDED } from "./find.ts";
import { judge, recordKey, type Truth } from "./judge.ts";

const CLUSTER = "chaos-unit";
const CHARTER = unwrap(parseBytes32(`0x${"c4".repeat(32)}`));
const NAMES = ["trustee-1", "trustee-2", "trustee-3"];
const signers = NAMES.map((_, i) => createVoteSigner(new Uint8Array(32).fill(i + 1)));

function vote(txId: string, value: string, nodeId: string): string {
  const signer = signers[NAMES.indexOf(nodeId)];
  if (signer === undefined) throw new Error("no such trustee");
  const said = {
    charter: CHARTER,
    epoch: unwrap(parseEpoch(1)),
    txId: unwrap(parseTxId(txId)),
    value: unwrap(parseValue(value)),
    nodeId: unwrap(parseNodeId(nodeId)),
    issuedAtMs: 1,
  };
  const [signed] = unwrap(openFrame(signFrame([said], (message) => signer.sign(message)))).votes;
  if (signed === undefined) throw new Error("no vote");
  return JSON.stringify(voteToJson(signed, `peer-${nodeId}`));
}

const event = (txId: string, value: bigint, topic: string = RECORDED) => ({
  topic,
  key: recordKey(CLUSTER, txId),
  value,
  tx: "0x01",
});

const truth: Truth = {
  clusterId: CLUSTER,
  charter: CHARTER,
  threshold: 2,
  trustees: new Map(
    NAMES.map((name, i) => [
      name,
      { peerId: `peer-${name}`, key: Buffer.from(signers[i]?.publicKey ?? []).toString("hex") },
    ]),
  ),
  suspects: new Set(["trustee-3"]),
  guilty: new Set(),
  values: new Map([
    ["good", "7"],
    ["bad", "8"],
  ]),
  mustAbort: new Set(["bad"]),
  accepted: new Map([["good/trustee-1", "7"]]),
  foreignHashes: null,
};

/** One decided and recorded transaction, and one that was aborted. */
const whole = (): { -readonly [K in keyof Found]: Found[K] } => ({
  statuses: new Map([
    ["good", "CONFIRMED"],
    ["bad", "ABORTED_BYZANTINE"],
  ]),
  decisions: new Map([
    ["good", "SUBMIT:7"],
    ["bad", "ABORT:DOUBLE_VOTING"],
  ]),
  votes: new Map([
    ["good/trustee-1", vote("good", "7", "trustee-1")],
    ["good/trustee-2", vote("good", "7", "trustee-2")],
    ["bad/trustee-3", vote("bad", "8", "trustee-3")],
  ]),
  counts: new Map([
    ["good/7", "2"],
    ["bad/8", "1"],
  ]),
  records: new Map([
    ["good", JSON.stringify({ value: "7" })],
    ["bad", JSON.stringify({ value: null })],
  ]),
  bans: new Map(),
  violations: new Map([["bad/peer-trustee-3/MINORITY_VOTE", "{}"]]),
  logs: [event("good", 7n)],
  mined: new Map([["0", "0x01"]]),
  hidden: new Set(),
  submissions: [{ tx_id: "good", value: "7", state: "FINALIZED", tx: "0x01" }],
  slots: [{ nonce: "0", state: "FINALIZED_OK", hashes: ["0x00", "0x01"] }],
  history: 3,
  nextNonce: 1n,
  usedNonces: 1n,
});

const without = <K, V>(map: ReadonlyMap<K, V>, key: K): ReadonlyMap<K, V> =>
  new Map([...map].filter(([one]) => one !== key));
const ban = (nodeId: string, grade: string) =>
  new Map([[`peer-${nodeId}`, JSON.stringify({ grade, reason: "DOUBLE_VOTING" })]]);

test("a run in which everything holds breaks no law", () => {
  const report = judge(truth, whole());
  expect(report.violations).toEqual([]);
  expect(report.figures).toMatchObject({
    signaturesVerified: 3,
    acceptedLost: 0,
    recordedOnChain: 1,
    duplicates: 0,
    missing: 0,
    stuck: 0,
  });
});

test("what is not there is counted as missing and stuck", () => {
  const { figures } = judge(truth, { ...whole(), logs: [], submissions: [] });
  expect(figures).toMatchObject({ missing: 1, stuck: 1 });
});

test("each cluster and each transaction has a key of its own", () => {
  const keys = ["a", "b"].flatMap((txId) => [recordKey("one", txId), recordKey("two", txId)]);
  expect(new Set(keys).size).toBe(4);
});

test("somebody else's transaction under the sender's key is known when it is told", () => {
  const found = {
    ...whole(),
    mined: new Map([...whole().mined, ["1", "0xf0"]]),
    slots: [...whole().slots, { nonce: "1", state: "FINALIZED_FOREIGN", hashes: ["0x02"] }],
  };
  expect(judge({ ...truth, foreignHashes: ["0xF0"] }, found).violations).toEqual([]);
  expect(judge(truth, found).violations).toHaveLength(2);
});

const BROKEN: readonly {
  readonly law: string;
  readonly how: string;
  readonly found?: Partial<Found>;
  readonly truth?: Partial<Truth>;
}[] = [
  {
    law: "votes are signed",
    how: "a vote stands under another trustee's name",
    found: {
      votes: new Map([...whole().votes, ["good/trustee-3", vote("good", "7", "trustee-1")]]),
    },
  },
  {
    law: "votes are signed",
    how: "a vote's readable value is not the signed one",
    found: {
      votes: new Map([
        ...whole().votes,
        [
          "good/trustee-2",
          JSON.stringify({ ...JSON.parse(vote("good", "7", "trustee-2")), value: "9" }),
        ],
      ]),
    },
  },
  {
    law: "counts are votes",
    how: "a counter is one too high",
    found: { counts: new Map([...whole().counts, ["good/7", "3"]]) },
  },
  {
    law: "counts are votes",
    how: "a counter counts nothing",
    found: { counts: new Map([...whole().counts, ["good/9", "1"]]) },
  },
  {
    law: "t votes stand behind a decision",
    how: "a vote is missing",
    found: { votes: without(whole().votes, "good/trustee-2") },
  },
  {
    law: "decisions are what was voted",
    how: "another value is decided",
    truth: { values: new Map([...truth.values, ["good", "6"]]) },
  },
  {
    law: "aborted when it must",
    how: "a transaction of Byzantine trustees is decided",
    truth: { mustAbort: new Set(["bad", "good"]) },
  },
  {
    law: "claims are written once",
    how: "the claim is for another value",
    found: { decisions: new Map([...whole().decisions, ["good", "SUBMIT:8"]]) },
  },
  {
    law: "claims are written once",
    how: "an aborted transaction has a claim",
    found: { decisions: new Map([...whole().decisions, ["bad", "SUBMIT:8"]]) },
  },
  {
    law: "no transaction is aborted without reason",
    how: "an honest transaction is aborted",
    truth: { mustAbort: new Set() },
  },
  {
    law: "no transaction is aborted without reason",
    how: "one vote led to an abort for silence",
    found: { decisions: new Map([...whole().decisions, ["bad", "ABORT:SILENT_FAILURE"]]) },
  },
  {
    law: "everything ends",
    how: "a transaction stays open",
    found: { statuses: new Map([...whole().statuses, ["good", "COLLECTING"]]) },
  },
  {
    law: "everything ends",
    how: "a transaction is gone",
    found: { statuses: without(whole().statuses, "good") },
  },
  {
    law: "once on the chain",
    how: "a key is recorded twice",
    found: { logs: [...whole().logs, ...whole().logs] },
  },
  {
    law: "once on the chain",
    how: "the contract refused a second record",
    found: { logs: [...whole().logs, event("good", 7n, DUPLICATE)] },
  },
  {
    law: "nothing foreign on the chain",
    how: "a key belongs to no transaction",
    found: { logs: [...whole().logs, event("other", 7n)] },
  },
  {
    law: "no effect without a claim",
    how: "another value is on the chain",
    found: { logs: [event("good", 8n)] },
  },
  {
    law: "no effect of the aborted",
    how: "an aborted transaction is on the chain",
    found: { logs: [...whole().logs, event("bad", 8n)] },
  },
  { law: "confirmed is on the chain", how: "a confirmed one is not", found: { logs: [] } },
  {
    law: "one row a transaction",
    how: "PostgreSQL has two rows",
    found: { submissions: [...whole().submissions, ...whole().submissions] },
  },
  {
    law: "PostgreSQL agrees",
    how: "a confirmed submission is not final there",
    found: { submissions: [{ tx_id: "good", value: "7", state: "INCLUDED", tx: null }] },
  },
  {
    law: "PostgreSQL agrees",
    how: "another value is queued",
    found: { submissions: [{ tx_id: "good", value: "8", state: "FINALIZED", tx: null }] },
  },
  {
    law: "PostgreSQL names the recording transaction",
    how: "it names another one",
    found: { submissions: [{ tx_id: "good", value: "7", state: "FINALIZED", tx: "0x02" }] },
  },
  {
    law: "nothing unknown under the sender's key",
    how: "the chain has one transaction more",
    found: { mined: new Map([...whole().mined, ["1", "0x03"]]) },
  },
  {
    law: "a nonce ends as the blocks say",
    how: "one was never mined",
    found: { slots: [...whole().slots, { nonce: "1", state: "FINALIZED_OK", hashes: ["0x03"] }] },
  },
  {
    law: "a nonce ends as the blocks say",
    how: "its own transaction is called foreign",
    found: { slots: [{ nonce: "0", state: "FINALIZED_FOREIGN", hashes: ["0x01"] }] },
  },
  {
    law: "a nonce ends as the blocks say",
    how: "a foreign one is called its own",
    found: { slots: [{ nonce: "0", state: "FINALIZED_OK", hashes: ["0x02"] }] },
  },
  {
    law: "a nonce ends as the blocks say",
    how: "one is still signed",
    found: { slots: [{ nonce: "0", state: "SIGNED", hashes: ["0x01"] }] },
  },
  {
    law: "every taken nonce is used",
    how: "nobody filled the last one",
    found: { nextNonce: 2n },
  },
  {
    law: "every nonce ends well",
    how: "one is reverted on a calm chain",
    found: { slots: [{ nonce: "0", state: "FINALIZED_REVERTED", hashes: ["0x01"] }] },
  },
  { law: "history has every vote", how: "one is missing", found: { history: 2 } },
  {
    law: "no honest trustee is banned",
    how: "one is, by proof",
    found: { bans: ban("trustee-1", "PROOF") },
  },
  {
    law: "no honest trustee is banned",
    how: "one is, by opinion",
    found: { bans: ban("trustee-1", "OPINION") },
  },
  {
    law: "no honest trustee is accused",
    how: "one is",
    found: { violations: new Map([["good/peer-trustee-1/SILENT_FAILURE", "{}"]]) },
  },
  {
    law: "the guilty are banned",
    how: "one is not",
    truth: { guilty: new Set(["trustee-3"]) },
  },
  {
    law: "accepted vote lost",
    how: "a vote that was answered RECORDED is not there",
    truth: { accepted: new Map([["good/trustee-3", "7"]]) },
  },
];

for (const { law, how, found, truth: changed } of BROKEN)
  test(`${law}: seen when ${how}`, () => {
    const { violations } = judge({ ...truth, ...changed }, { ...whole(), ...found });
    expect(violations.map((text) => text.split(":")[0])).toContain(law);
  });
