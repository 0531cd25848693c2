import { expect, test } from "vitest";
import {
  charter,
  OPENED,
  signed,
  storedVotes,
  THREE_OF_FOUR,
  TX,
  verify,
} from "../testing/votes.ts";
import { backing, decideClaim, decideConfirm, validVotes, votedUnder } from "./claim.ts";
import { emptySnapshot } from "./tally.ts";

const LENIENT = { policy: "quarantine-and-continue" } as const;
const record = { ...OPENED, value: 7n };
const NO_WRITES = { txId: TX, newVotes: [], counts: new Map(), violations: [], bans: [] };

/** An id whose status and record say that 7 has reached the threshold. */
const reached = (votes: string, change = {}, set = THREE_OF_FOUR) => ({
  ...emptySnapshot(TX),
  status: "THRESHOLD_REACHED",
  record,
  votes: storedVotes(votes, set),
  ...change,
});
const guilty = (type: string) => ({ violations: new Map([["t-1", new Set([type])]]) });
const doubled = guilty("DOUBLE_VOTING");
const backed = { kind: "backed", value: 7n };
const dissent = { kind: "dissent" };
const unbacked = (validVotes: number, needed = 3) => ({ kind: "unbacked", validVotes, needed });

test.for([
  ["its trustee's vote on the id is valid", signed("1=7"), 1],
  ["a forgery is not", signed("1=7!"), 0],
  ["another trustee's vote is not", signed("2=7"), 0],
  ["a vote on another id is not", signed("1=7", THREE_OF_FOUR, { txId: "tx-2" }), 0],
])("R1: %s", ([, vote, count]) => {
  const votes = new Map([["t-1", vote]]);
  expect(validVotes({ txId: TX, votes }, THREE_OF_FOUR, verify)).toHaveLength(count);
});

test.for([
  ["rule 3: t votes back a value", "1=7 2=7 3=7", {}, backed],
  ["rule 3: t − 1 votes do not", "1=7 2=7 3=8", {}, unbacked(2)],
  ["rule 3: no votes back nothing", "", {}, unbacked(0)],
  ["R2: a forgery does not count", "1=7 2=7 3=7!", {}, unbacked(2)],
  ["R2: forged dissent does not count", "1=7 2=7 3=7 4=8!", {}, backed],
  ["R2: the record must name the value", "1=8 2=8 3=8", {}, unbacked(3)],
  ["R2: the record must exist", "1=7 2=7 3=7", { record: null }, unbacked(3)],
  ["R6: dissent stops a claim", "1=7 2=7 3=7 4=8", {}, dissent],
  ["R6: a double vote stops a claim", "1=7 2=7 3=7 4=7", doubled, dissent],
  ["R6: a bad signature does not", "1=7 2=7 3=7", guilty("INVALID_SIGNATURE"), backed],
  ["R6: quarantine ignores dissent", "4=8 1=7 2=7 3=7", {}, backed, charter(3, 4, LENIENT)],
  [
    "rule 1: a double voter does not count",
    "1=7 2=7 3=7",
    doubled,
    dissent,
    charter(3, 4, LENIENT),
  ],
  ["R8: two values with t votes", "1=7 2=7 3=8 4=8", {}, unbacked(2, 2), charter(2, 4, LENIENT)],
  ["R8: another value with t votes", "1=7 2=7 3=8 4=8", doubled, unbacked(2, 2), charter(2, 4)],
  ["R5: a claim survives dissent", "1=7 2=7 3=7 4=8", { ...doubled, claim: 7n }, backed],
  ["R5: a claim still needs t votes", "1=7 2=7 3=7!", { claim: 7n }, unbacked(2)],
  ["R5: a claim needs them for its own value", "1=7 2=7 3=7", { claim: 8n }, unbacked(0)],
])("%s", ([, votes, change, expected, set = THREE_OF_FOUR]) => {
  expect(backing(reached(votes, change, set), set, verify)).toEqual(expected);
});

const NEXT = charter(3, 4, { epoch: 2 });
test.for([
  ["t votes under the older charter suffice", "1=7 2=7 3=7", "4=8", THREE_OF_FOUR],
  ["t votes under the newer charter suffice", "", "1=7 2=7 3=7 4=8", NEXT],
  ["votes under two charters are not added up", "1=7 2=7", "3=7 4=7", null],
  ["votes for another value do not count", "1=8 2=8 3=8", "", null],
])("R10: %s", ([, older, newer, expected]) => {
  const votes = new Map([...storedVotes(older), ...storedVotes(newer, NEXT)]);
  expect(votedUnder({ txId: TX, votes }, 7n, [NEXT, THREE_OF_FOUR], verify)).toBe(expected);
});

const decision = { kind: "SUBMIT", value: 7n };
const writes = { ...NO_WRITES, status: "SUBMITTED", record, decision };
test.for([
  ["writes the decision", reached("1=7 2=7 3=7"), { kind: "claim", value: 7n, writes }],
  ["needs the votes, not only the status", reached("1=7 2=7"), unbacked(2)],
  ["needs the status", reached("1=7 2=7 3=7", { status: "COLLECTING" }), { kind: "not-ready" }],
  ["is made once", reached("1=7 2=7 3=7", { claim: 7n }), { kind: "not-ready" }],
])("R3: a claim %s", ([, snapshot, expected]) => {
  expect(decideClaim(snapshot, THREE_OF_FOUR, verify)).toEqual(expected);
});

const chain = { txHash: "", blockNumber: "5" };
const confirm = { ...NO_WRITES, status: "CONFIRMED", record: { ...record, chain }, decision: null };
test.for([
  ["follows a submission", { status: "SUBMITTED" }, confirm],
  ["follows a claim, whatever the status", { status: "ABORTED_BYZANTINE", claim: 7n }, confirm],
  ["does not precede the claim", {}, null],
  ["is written once", { status: "CONFIRMED", claim: 7n }, null],
  ["needs the record", { status: "SUBMITTED", record: null }, null],
])("R3: a confirmation %s", ([, change, expected]) => {
  expect(decideConfirm(reached("", change), chain)).toEqual(expected);
});
