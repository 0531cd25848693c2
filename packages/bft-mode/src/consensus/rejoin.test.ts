import { expect, test } from "vitest";
import { emptyJournal } from "./state.ts";
import {
  A,
  B,
  blockBy,
  C,
  certified,
  D,
  E,
  head,
  LOCKED,
  recall,
  say,
  trustee,
  X,
  X2,
  Y,
} from "./testing/trustee.ts";

// The laws are in "Rejoining" of docs/internals/trustees-log.md.

const finals = (block) => ({ kind: "finals", finals: [certified("COMMIT", block)] });

test.for([
  ["a statement that the journal has", say(A, "COMMIT", 2, X), "signing"],
  ["one of an earlier round", say(A, "COMMIT", 1, Y), "signing"],
  ["another trustee's statement", say(B, "COMMIT", 5, X), "signing"],
  ["one of a later round", say(A, "COMMIT", 3, X), "rejoining"],
  ["one for another block", say(A, "COMMIT", 2, Y), "rejoining"],
  ["one of a type that the journal lacks", say(A, "CHANGE", 2), "rejoining"],
  ["one of a later height", say(A, "COMMIT", 1, X2), "rejoining"],
])("a peer recalls %s", ([, newest, standing]) => {
  const statements = [say(A, "PREPARE", 3, Y), say(A, "COMMIT", 2, X)];
  const own = trustee({ journal: { ...LOCKED, statements }, recalledBy: [B] });
  own.hear(C, recall(newest));
  expect(own.state().standing).toBe(standing);
});

test("a recalled statement of an earlier height does not outdate the journal", () => {
  const own = trustee({ height: 2, journal: emptyJournal(2) });
  own.hear(D, recall(say(A, "COMMIT", 5, X)));
  expect(own.state().standing).toBe("signing");
});

test.for([
  ["the same peer again", B, recall()],
  ["a third party", E, recall()],
  ["an answer to an earlier process", C, { ...recall(), nonce: "old" }],
  ["a heartbeat", C, head(1)],
])("%s is not one of the c − 1 answers", ([, from, packet]) => {
  const own = trustee({ recalledBy: [B] });
  own.hear(from, packet);
  expect(own.state().standing).toBe("asking");
});

test("a trustee drops an outdated journal and announces its rejoin at once, and only once", () => {
  const own = trustee();
  const packet = head(1, { standing: "rejoining", nonce: "n" });
  expect(own.hear(D, recall(say(A, "PREPARE", 1, X)))).toEqual([
    { kind: "persist", journal: null },
    { kind: "send", to: null, packet },
  ]);
  expect(own.hear(B, recall(say(A, "PREPARE", 1, X)))).toEqual([]);
});

test("a node outside the committee does not rejoin", () => {
  expect(trustee({ journal: null, committee: [E, B, C, D] }).state().standing).toBe("asking");
});

test.for([
  ["its nonce ends a rejoin", null, ["other", "n"], "signing", emptyJournal(2)],
  ["another nonce does not end a rejoin", null, ["other"], "rejoining", null],
  ["its nonce leaves a signing trustee's journal", LOCKED, ["n"], "signing", LOCKED],
])("a final block with %s", ([, before, rejoins, standing, journal]) => {
  const own = trustee({ journal: before });
  own.hear(B, finals({ ...X, rejoins }));
  expect(own.state()).toMatchObject({ standing, journal });
});

test("a peer's nonce waits until a final block has it, and only a trustee's does", () => {
  const own = trustee();
  for (const from of [B, C, E]) own.hear(from, head(1, { standing: "rejoining", nonce: from }));
  own.hear(B, finals({ ...X, rejoins: [B] }));
  expect([B, C, E].map((peer) => own.state().peers.get(peer).rejoin)).toEqual([null, C, null]);
});

test.for([
  ["an own block above the journal shows that it is outdated", A, 0, "rejoining"],
  ["an own block at the journal's height does not", A, 1, "signing"],
  ["another trustee's block does not", C, 0, "signing"],
])("%s", ([, proposer, height, standing]) => {
  const own = trustee({ journal: emptyJournal(height) });
  own.hear(B, finals(blockBy(proposer)));
  expect(own.state().standing).toBe(standing);
});

test("a peer that has started is told its newest statement", () => {
  const own = trustee();
  const newest = say(B, "COMMIT", 1, X);
  own.tell(say(B, "PREPARE", 1, X), newest);
  expect(own.hear(B, head(1, { standing: "asking", nonce: "of-b" }))).toEqual([
    { kind: "send", to: B, packet: { ...recall(newest), nonce: "of-b" } },
  ]);
});
