import { expect, test } from "vitest";
import { A, all, C, D, E, say, signedBy, trustee, verify, X, Y } from "./testing/trustee.ts";
import { isPrepared } from "./votes.ts";

const quorum = all("PREPARE", 1, X);
const state = trustee().state();

test("c PREPAREs of one round prove a lock, once the committee is known", () => {
  expect(isPrepared(quorum, state, verify)).toBe(true);
  expect(isPrepared(quorum, { ...state, committee: null }, verify)).toBe(false);
});

test.for([
  ["no statement", []],
  ["more than c statements", [...quorum, say(A, "PREPARE", 1, X)]],
  ["one signer twice", quorum.with(2, say(C, "PREPARE", 1, X))],
  ["a third party", quorum.with(2, say(E, "PREPARE", 1, X))],
  ["another type", quorum.with(2, say(D, "COMMIT", 1, X))],
  ["another round", quorum.with(2, say(D, "PREPARE", 2, X))],
  ["another block", quorum.with(2, say(D, "PREPARE", 1, Y))],
  ["another height", quorum.with(2, signedBy({ ...quorum[2], height: 2 }))],
  ["a forgery", quorum.with(2, { ...quorum[2], signature: "no" })],
])("a certificate with %s proves no lock", ([, statements]) => {
  expect(isPrepared(statements, state, verify)).toBe(false);
});
