import { expect, test } from "vitest";
import { sign } from "./signing.ts";
import { emptyJournal } from "./state.ts";
import { A, committee, say, trustee } from "./testing/trustee.ts";
import { Transition } from "./transition.ts";

/** Signs in a round, with a journal that holds a PREPARE of round 2. */
function signAfterPrepare(type, round: number) {
  const { state, context } = trustee();
  const journal = { ...emptyJournal(1), statements: [say(A, "PREPARE", 2)] };
  const next = new Transition({ ...state(), journal, round }, committee, context);
  return sign(next, { type, hash: "", prepared: 0 });
}

test.for([
  ["another type in the same round", "COMMIT", 2],
  ["the same type in a later round", "PREPARE", 3],
])("a trustee may sign %s", ([, type, round]) => {
  expect(signAfterPrepare(type, round)).toEqual(say(A, type, round));
});

test.for([
  ["one type twice in a round", "PREPARE", 2],
  ["in a round that it has left", "COMMIT", 1],
])("a trustee never signs %s", ([, type, round]) => {
  expect(() => signAfterPrepare(type, round)).toThrow();
});
