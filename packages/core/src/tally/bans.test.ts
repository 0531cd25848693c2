import { expect, test } from "vitest";
import { doubleVotingEvidence, minorityEvidence } from "../evidence/evidence.ts";
import { charter, TX, verified } from "../testing/votes.ts";
import { hasEnded, provenOffence } from "./bans.ts";

const set = charter(3, 4, { epoch: 2 });
const minority = minorityEvidence(verified("4=8", set), [], set);
const double = doubleVotingEvidence(verified("4=7", set), verified("4=8", set));

test.for([
  ["a minority ban holds under its charter", minority, 2, false],
  ["a minority ban holds at a node that is a charter behind", minority, 1, false],
  ["a minority ban ends with the next charter", minority, 3, true],
  ["a proof bans for ever", double, 3, false],
])("R7: %s", ([, evidence, epoch, isOver]) => {
  expect(hasEnded({ evidence }, { set: charter(3, 4, { epoch }) })).toBe(isOver);
});

test("R7: an offender's own signatures give a violation and a ban of grade PROOF", () => {
  const who = { peerId: "key", nodeId: null };
  const proof = { ...who, grade: "PROOF", evidence: double };
  expect(provenOffence({ ...who, txId: TX }, double, 5)).toEqual({
    violation: { ...proof, txId: TX, type: "DOUBLE_VOTING", detectedAtMs: 5 },
    ban: { ...proof, reason: "DOUBLE_VOTING", bannedAtMs: 5 },
  });
});
