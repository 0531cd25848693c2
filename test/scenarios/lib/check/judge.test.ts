import { encodeVote, voteToJson } from "@quorate/core";
import { testCluster, unsignedVote, votes } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { readVote, writeVote } from "../../../kit/signed-bytes.ts";
import { DUPLICATE, type Found, RECORDED } from "./find.ts";
import { judge, recordKey, type Truth } from "./judge.ts";

const CLUSTER = "chaos-unit";
const cluster = testCluster({ trustees: 3, threshold: 2 });

/** A vote of a trustee, from 1 up, as etcd holds it. */
const vote = (by: number, txId: string, value: number, changes = {}): string =>
  JSON.stringify({
    ...voteToJson(votes(cluster, by - 1, [{ txId, value }])[0]!, "peer"),
    ...changes,
  });
const mapOf = (entries: Record<string, string>) => new Map(Object.entries(entries));
const event = (txId: string, value: bigint, topic: string = RECORDED) => ({
  topic,
  key: recordKey(CLUSTER, txId),
  value,
  tx: "0x01",
});

const truth: Truth = {
  clusterId: CLUSTER,
  charter: cluster.set.fingerprint,
  threshold: 2,
  trustees: new Map(
    cluster.set.trustees.map(({ nodeId, publicKey }) => [
      nodeId,
      { peerId: `peer-${nodeId}`, key: Buffer.from(publicKey).toString("hex") },
    ]),
  ),
  suspects: new Set(["node-003"]),
  guilty: new Set(),
  values: mapOf({ good: "7", bad: "8" }),
  mustAbort: new Set(["bad"]),
  accepted: mapOf({ "good/node-001": "7" }),
  maySendTwice: false,
  foreignHashes: null,
};

const row = (value: string, state: string, tx: string | null) => ({
  tx_id: "good",
  value,
  state,
  tx,
});
const slot = (nonce: string, state: string, ...hashes: string[]) => ({ nonce, state, hashes });

/** One decided and recorded transaction, and one that was aborted. */
const whole = {
  statuses: mapOf({ good: "CONFIRMED", bad: "ABORTED_BYZANTINE" }),
  decisions: mapOf({ good: "SUBMIT:7", bad: "ABORT:DOUBLE_VOTING" }),
  votes: mapOf({
    "good/node-001": vote(1, "good", 7),
    "good/node-002": vote(2, "good", 7),
    "bad/node-003": vote(3, "bad", 8),
  }),
  counts: mapOf({ "good/7": "2", "bad/8": "1" }),
  records: mapOf({ good: '{"value":"7"}', bad: '{"value":null}' }),
  bans: mapOf({}),
  violations: mapOf({ "bad/peer-node-003/MINORITY_VOTE": "{}" }),
  logs: [event("good", 7n)],
  mined: mapOf({ 0: "0x01" }),
  hidden: new Set<string>(),
  submissions: [row("7", "FINALIZED", "0x01")],
  slots: [slot("0", "FINALIZED_OK", "0x00", "0x01")],
  history: 3,
  nextNonce: 1n,
  usedNonces: 1n,
  forks: null,
} satisfies Found;

type Maps = "statuses" | "decisions" | "votes" | "counts" | "bans" | "violations" | "mined";

/** One of the maps with an entry set, or without it. */
function put(name: Maps, key: string, value: string | null): Partial<Found> {
  const map = new Map(whole[name]);
  if (value === null) map.delete(key);
  else map.set(key, value);
  return { [name]: map };
}
const ban = (grade: string) => put("bans", "peer-node-001", JSON.stringify({ grade }));
const also = (log: ReturnType<typeof event>) => ({ logs: [...whole.logs, log] });

test("a run in which everything holds breaks no law", () => {
  const report = judge(truth, whole);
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
  const { figures } = judge(truth, { ...whole, logs: [], submissions: [] });
  expect(figures).toMatchObject({ missing: 1, stuck: 1 });
});

test("after a takeover a value may be sent twice, and not recorded twice", () => {
  const breaches = (log: ReturnType<typeof event>) =>
    judge({ ...truth, maySendTwice: true }, { ...whole, ...also(log) }).violations;
  expect(breaches(event("good", 7n, DUPLICATE))).toEqual([]);
  expect(breaches(event("good", 7n))).toHaveLength(1);
});

test("each cluster and each transaction has a key of its own", () => {
  const keys = ["a", "b"].flatMap((txId) => [recordKey("one", txId), recordKey("two", txId)]);
  expect(new Set(keys).size).toBe(4);
});

test("somebody else's transaction under the sender's key is known when it is told", () => {
  const slots = [...whole.slots, slot("1", "FINALIZED_FOREIGN", "0x02")];
  const found = { ...whole, ...put("mined", "1", "0xf0"), slots };
  expect(judge({ ...truth, foreignHashes: ["0xF0"] }, found).violations).toEqual([]);
  expect(judge(truth, found).violations).toHaveLength(2);
});

test("the bytes written down here are the product's, and read back as one vote only", () => {
  const own = unsignedVote(cluster, 1, { txId: "tx", value: 2n ** 64n - 2n });
  const spoken = { ...own, epoch: BigInt(own.epoch), issuedAtMs: BigInt(own.issuedAtMs) };
  expect([...writeVote(spoken)]).toEqual([...encodeVote(own)]);
  expect(readVote(writeVote(spoken))).toEqual(spoken);
  expect(readVote(Buffer.concat([writeVote(spoken), Buffer.of(0)]))).toBeNull();
});

test.for([1, 2, 3, 5, 7, 8, 13])("a vote of a frame of %i verifies, and no other word", (size) => {
  const specs = Array.from({ length: size }, (_, value) => ({ txId: "tx", value }));
  const { leaf } = JSON.parse(vote(1, "tx", 99));
  for (const [value, signed] of votes(cluster, 0, specs).entries()) {
    const spoken = (changes: object) => {
      const json = JSON.stringify({ ...voteToJson(signed, "peer"), ...changes });
      const votes = mapOf({ "tx/node-001": json });
      return judge(truth, { ...whole, votes }).spoken.get("tx/node-001");
    };
    expect([{}, { leaf }, { size: size + 1 }].map(spoken)).toEqual([
      `${value}`,
      undefined,
      undefined,
    ]);
  }
});

/** For each law, ways to break it: what else is found, or is known of the run. */
const BREACHES: Record<string, Record<string, Partial<Found & Truth>>> = {
  "votes are signed": {
    "a vote stands under another name": put("votes", "good/node-003", vote(1, "good", 7)),
    "its value is not as signed": put("votes", "good/node-002", vote(2, "good", 7, { value: "9" })),
  },
  "counts are votes": {
    "a counter is one too high": put("counts", "good/7", "3"),
    "a counter counts nothing": put("counts", "good/9", "1"),
  },
  "t votes stand behind a decision": { "one is missing": put("votes", "good/node-002", null) },
  "decisions are what was voted": { "one is not": { values: mapOf({ good: "6", bad: "8" }) } },
  "aborted when it must": { "it is decided": { mustAbort: new Set(["bad", "good"]) } },
  "claims are written once": {
    "the claim is for another value": put("decisions", "good", "SUBMIT:8"),
    "an aborted transaction has a claim": put("decisions", "bad", "SUBMIT:8"),
  },
  "no transaction is aborted without reason": {
    "an honest transaction is aborted": { mustAbort: new Set() },
    "one vote led to an abort for silence": put("decisions", "bad", "ABORT:SILENT_FAILURE"),
  },
  "everything ends": {
    "a transaction stays open": put("statuses", "good", "COLLECTING"),
    "a transaction is gone": put("statuses", "good", null),
  },
  "once on the chain": {
    "a key is recorded twice": also(event("good", 7n)),
    "the contract refused a second record": also(event("good", 7n, DUPLICATE)),
  },
  "nothing foreign on the chain": { "a key belongs to no transaction": also(event("other", 7n)) },
  "no effect without a claim": { "another value is on the chain": { logs: [event("good", 8n)] } },
  "no effect of the aborted": { "an aborted transaction is on the chain": also(event("bad", 8n)) },
  "confirmed is on the chain": { "a confirmed one is not": { logs: [] } },
  "one row a transaction": {
    "PostgreSQL has two rows": { submissions: [...whole.submissions, ...whole.submissions] },
  },
  "PostgreSQL agrees": {
    "a confirmed submission is not final there": { submissions: [row("7", "INCLUDED", null)] },
    "another value is queued": { submissions: [row("8", "FINALIZED", null)] },
  },
  "PostgreSQL names the recording transaction": {
    "it names another one": { submissions: [row("7", "FINALIZED", "0x02")] },
  },
  "nothing unknown under the sender's key": { "the chain has one more": put("mined", "1", "0x03") },
  "a nonce ends as the blocks say": {
    "one was never mined": { slots: [...whole.slots, slot("1", "FINALIZED_OK", "0x03")] },
    "its own transaction is called foreign": { slots: [slot("0", "FINALIZED_FOREIGN", "0x01")] },
    "a foreign one is called its own": { slots: [slot("0", "FINALIZED_OK", "0x02")] },
    "one is still signed": { slots: [slot("0", "SIGNED", "0x01")] },
  },
  "every taken nonce is used": { "the last one is not filled": { nextNonce: 2n } },
  "every nonce ends well": {
    "one is reverted on a calm chain": { slots: [slot("0", "FINALIZED_REVERTED", "0x01")] },
  },
  "one history": { "two nodes differ in a block": { forks: [3] } },
  "history has every vote": { "one is missing": { history: 2 } },
  "no honest trustee is banned": { "it is by proof": ban("PROOF"), "by opinion": ban("OPINION") },
  "no honest trustee is accused": {
    "one is": put("violations", "good/peer-node-001/SILENT_FAILURE", "{}"),
  },
  "the guilty are banned": { "one is not": { guilty: new Set(["node-003"]) } },
  "accepted vote lost": { "it is not there": { accepted: mapOf({ "good/node-003": "7" }) } },
};

describe.for(Object.entries(BREACHES))("%s", ([law, ways]) => {
  test.for(Object.entries(ways))("seen when %s", ([, changes]) => {
    const { violations } = judge({ ...truth, ...changes }, { ...whole, ...changes });
    expect(violations.map((text) => text.split(":")[0])).toContain(law);
  });
});
