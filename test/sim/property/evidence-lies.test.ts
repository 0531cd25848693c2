import { type EvidenceFile, toBase64 } from "@quorate/core";
import { nodeAt } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { cluster, INPUTS, judge, lying, refused, textOf } from "./evidence-cases.ts";

const fileOf = (type: keyof typeof INPUTS): EvidenceFile => JSON.parse(textOf(INPUTS[type]));
const double = fileOf("DOUBLE_VOTING");
const quiet = fileOf("SILENT_FAILURE");
const lesser = fileOf("MINORITY_VOTE");
const [charter] = double.charters;
const other = nodeAt(cluster, 0);
const NO_SIGNATURE = toBase64(new Uint8Array(64));

/** The file with other values at some paths, and signed anew. */
function changed(file: EvidenceFile, changes: Readonly<Record<string, unknown>>): string {
  return lying(JSON.stringify(file), (copy) => {
    for (const [path, value] of Object.entries(changes)) {
      const keys = path.split(".");
      const last = keys.pop()!;
      const holder = keys.reduce<object>((node, key) => Reflect.get(node, key), copy);
      Reflect.set(holder, last, value);
    }
    return copy;
  });
}

describe("a node that signs a lie into a file", () => {
  it("signs what is otherwise good: the lies below fail by themselves", () => {
    for (const file of [double, quiet, lesser]) expect(judge(changed(file, {})).ok).toBe(true);
  });

  it.each<[string, EvidenceFile, Record<string, unknown>]>([
    ["accused is not", double, { "accused.nodeId": other.nodeId }],
    ["accused is not", double, { "accused.peerId": other.peerId }],
    ["accused is not", double, { "accused.publicKey": "00".repeat(32) }],
    ["grade is not", lesser, { grade: "PROOF" }],
    ["grade is not", quiet, { grade: "PROOF" }],
    ["rule is not", double, { rule: "It must be so." }],
    ["finding is not", double, { finding: double.finding.replace("two", "ten") }],
    ["the evidence is of", double, { id: double.id.replace("tx/", "ty/") }],
    ["is of DOUBLE_VOTING, not of", double, { id: lesser.id }],
    ["type is not", double, { type: "MINORITY_VOTE" }],
    ["can't be a charter", double, { "charters.0.threshold": 5 }],
    ["is under charter", double, { "charters.0.validUntil": 1 }],
    ["have no signatures", double, { "charters.0.signatures": [`0x${"11".repeat(64)}1b`] }],
    ["belong to its cluster", double, { clusterId: "other" }],
    ["does not need", double, { "charters.1": { ...charter, epoch: 2 } }],
    ["order of their epochs", double, { "charters.1": charter }],
    ["epoch 1 is not there", double, { "charters.0.epoch": 2 }],
    ["in none of the file's charters", double, { "exportedBy.nodeId": other.nodeId }],
    [
      "signature is not valid",
      double,
      { "exportedBy.nodeId": other.nodeId, "exportedBy.peerId": other.peerId },
    ],
    ["must come with the tally", lesser, { tally: null }],
    ["must come without the tally", double, { tally: lesser.tally }],
    ["one a trustee", lesser, { "tally.votes": lesser.tally!.votes.toReversed() }],
    ["does not hold the votes", lesser, { "tally.votes": lesser.tally!.votes.slice(1) }],
    ["001 is another trustee's", lesser, { "tally.votes.0.vote": lesser.tally!.votes[1]!.vote }],
    ["is listed as a voter", quiet, { "tally.votes": quiet.tally!.votes.slice(1) }],
    ["transaction's times", quiet, { "tally.record.openedAtMs": 1 }],
    ["transaction's times", quiet, { "tally.record.deadlineAtMs": 1 }],
    ["was banned when tx opened", quiet, { "tally.record.excluded": ["node-004"] }],
    ["does not name node-004 as absent", quiet, { "tally.record.absent": [] }],
    ["does not name node-004 as absent", quiet, { "tally.record.absent": null }],
    ["both as a voter and as absent", quiet, { "evidence.voted": ["node-001", "node-004"] }],
    ["named twice", quiet, { "evidence.voted": ["node-001", "node-001"] }],
    ["an outage is held against", quiet, { "tally.record.absent": ["node-003", "node-004"] }],
    ["is not a trustee", quiet, { "evidence.nodeId": "node-009" }],
    ["for another transaction", quiet, { id: quiet.id.replace("tx/", "ty/") }],
    ["not the one that was signed", double, { "evidence.first.value": "3" }],
    ["keys", double, { "evidence.note": "x" }],
    ["canonical form", quiet, { "tally.record.note": "x" }],
    ["001: signature is not by node-001", quiet, { "tally.votes.0.vote.signature": NO_SIGNATURE }],
    ["second vote: signature is not by", double, { "evidence.second.signature": NO_SIGNATURE }],
  ])("is caught: %s", (said, file, changes) => {
    expect(refused(changed(file, changes))).toContain(said);
  });
});
