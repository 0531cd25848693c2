import { describe, expect, test } from "vitest";
import type { Call, Refusal } from "./lib/recording.ts";
import { at, type FIXTURES, LOST, Tape } from "./lib/tape.ts";

/** The wrong step, the fixture, the guard that must refuse it, and how it is planted. */
type Planted = readonly [string, (typeof FIXTURES)[number], RegExp, (tape: Tape) => Call];

const VOTING: readonly Planted[] = [
  [
    "a counter that counts a vote nobody gave",
    "consensus",
    /the rules decide otherwise/,
    (t) => t.edit(t.vote(2), { counts: [{ value: "1", count: 3 }] }),
  ],
  [
    "THRESHOLD_REACHED with one vote too few",
    "consensus",
    /the rules decide otherwise.*COLLECTING.*THRESHOLD_REACHED/s,
    (t) =>
      t.edit(t.vote(3), {
        status: "THRESHOLD_REACHED",
        record: { ...t.vote(1).record, value: "1" },
      }),
  ],
  [
    "a decision that is taken back",
    "consensus",
    /the decision is written once/,
    (t) => {
      const { revision = 0, record } = t.decision();
      t.edit(t.status("CONFIRMED"), { version: revision + 1, revision: revision + 2 });
      return t.add(t.decision(), {
        version: revision,
        revision: revision + 1,
        status: "ABORTED_BYZANTINE",
        record: { ...record, value: null, reason: "SPLIT_VOTE" },
        claims: null,
        aborts: "SPLIT_VOTE",
      });
    },
  ],
  [
    "a vote that is written over",
    "consensus",
    /a vote is written once/,
    (t) => {
      const votes = [{ ...t.vote(2).votes[0], value: "2" }];
      return t.edit(t.vote(3), { votes, counts: [{ value: "2", count: 1 }] });
    },
  ],
  [
    "the vote of a trustee that is banned",
    "double-vote",
    /no vote is recorded of a trustee that is banned/,
    (t) => {
      const votes = [{ nodeId: t.ban().bans[0]?.nodeId, value: "1" }];
      return t.add(t.vote(1), { txId: "another-tx", votes, revision: 9_999 });
    },
  ],
  [
    "a ban without its violation",
    "double-vote",
    /the rules decide otherwise/,
    (t) => t.edit(t.ban(), { violations: [] }),
  ],
  [
    "a claim of what was aborted",
    "double-vote",
    /only what has reached its threshold is claimed/,
    (t) => {
      const last = t.all("commit").at(-1)!;
      const record = { ...t.decision().record, reason: null, value: "1" };
      const claim = {
        votes: [],
        counts: [],
        status: "SUBMITTED",
        claims: "1",
        aborts: null,
        record,
      };
      return t.add(last, { ...claim, version: last.revision, revision: 9_999 });
    },
  ],
  [
    "a claim before the settle window is over",
    "silent",
    /a claim waits for the settle window/,
    (t) => t.edit(t.decision(), { beganAt: t.status("THRESHOLD_REACHED").beganAt + 100_000 }),
  ],
  [
    "silence that is judged before its deadline",
    "silent",
    /silence is judged once the deadline has passed/,
    (t) => {
      const judging = t.first("commit", ({ record }) => record?.absent);
      return t.edit(judging, { beganAt: t.first("commit").beganAt + 100_000 });
    },
  ],
  [
    "a wrong counter in a commit whose reply was lost",
    "consensus",
    /the rules decide otherwise/,
    (t) => t.edit(t.vote(2), { ...LOST, counts: [{ value: "1", count: 3 }] }),
  ],
];

const SUBMISSION: readonly Planted[] = [
  [
    "a second live nonce of one result",
    "consensus",
    /it has no other live nonce/,
    (t) => {
      const attempts = [{ kind: "ORIGINAL", hash: "0xab", bytes: "cd" }];
      return t.add(t.first("assign"), { nonce: 1, attempts });
    },
  ],
  [
    "an end of a nonce that nobody saw on the chain",
    "consensus",
    /nobody saw such a receipt or count/,
    (t) => t.remove((call) => call.op === "receipt" && call.agreed).first("markFinalized"),
  ],
  [
    "a result that goes again before its nonce is gone for good",
    "foreign",
    /nobody saw such a receipt or count/,
    (t) => foreignEnd(t.remove(({ op }) => op === "transactionCount")),
  ],
  [
    "a new nonce while the old one may still be mined",
    "foreign",
    /it has no other live nonce/,
    (t) => {
      const taken = t.all("reserve", ({ txIds }) => txIds?.includes(foreignEnd(t).items[0]!.txId));
      return t.edit(taken.at(-1)!, at(taken[0]!.endedAt! + 1));
    },
  ],
  [
    "a write of a leader that was deposed",
    "consensus",
    /a later leader's epoch stands/,
    (t) => {
      const [lead, including] = [t.first("becomeLeader"), t.first("markIncluded")];
      t.add(lead, { run: { ...lead.run }, lease: 2, ...at(including.beganAt - 1) });
      return including;
    },
  ],
  [
    "CONFIRMED at inclusion, before finality",
    "consensus",
    /only what is FINALIZED is confirmed/,
    (t) => t.edit(t.status("CONFIRMED"), at(t.first("markIncluded").endedAt!)),
  ],
  [
    "a nonce for what nobody has signed for",
    "consensus",
    /a nonce is taken only for what is CERTIFIED/,
    (t) => t.without(t.first("certify")).first("assign"),
  ],
  [
    "a nonce for what was certified only before it was queued",
    "consensus",
    /a nonce is taken only for what is CERTIFIED/,
    (t) => {
      t.edit(t.first("enqueue"), at(t.first("certify").endedAt! + 1));
      return t.first("assign");
    },
  ],
];

const ORDER: readonly Planted[] = [
  [
    "a ban that nobody is recorded to have written",
    "double-vote",
    /nobody recorded writing this ban/,
    (t) => {
      const { nodeId, peerId } = t.first("readConfig").trustees[0]!;
      const ban = { nodeId, peerId, reason: "MINORITY_VOTE", grade: "OPINION" };
      return t.add(t.first("watch"), { revision: 9_999, peerId, ban });
    },
  ],
  [
    "the queueing of what was aborted",
    "double-vote",
    /only what etcd's write-once decision says is queued/,
    (t) => {
      const { txId, revision: decisionRevision } = t.decision();
      const step = { op: "enqueue", txId, value: "1", decisionRevision, as: "queued" };
      return t.add(t.first("becomeLeader"), { ...step, lease: undefined });
    },
  ],
  [
    "a commit on a snapshot that was no longer the newest",
    "consensus",
    /the status key's guard/,
    (t) => t.edit(t.vote(3), { version: t.vote(1).revision }),
  ],
  ["a step that is missing", "consensus", /a step is missing/, (t) => t.without(t.vote(2)).vote(3)],
  [
    "a send before the assignment was committed",
    "consensus",
    /only bytes that are known to be committed are sent/,
    (t) => t.edit(t.first("send"), at(t.first("assign").beganAt)),
  ],
  [
    "bytes that nobody stored",
    "consensus",
    /only stored bytes are sent/,
    (t) => t.edit(t.first("send"), { bytes: "ef" }),
  ],
  [
    "an inclusion of somebody else's transaction",
    "consensus",
    /an inclusion names an attempt that is stored for its nonce/,
    (t) => t.edit(t.first("markIncluded"), { hash: "0x12" }),
  ],
  [
    "a signature for a value before it is claimed",
    "consensus",
    /a value is signed for only when the submitter has claimed it/,
    (t) => t.edit(t.first("answer"), at(t.decision().beganAt - 1)),
  ],
  [
    "a signature for a claim that was lost, and came too late to be applied",
    "double-vote",
    /a value is signed for only when the submitter has claimed it/,
    (t) => {
      const claim = { bans: [], violations: [], status: "SUBMITTED", claims: "1", aborts: null };
      t.add(t.decision(), { ...claim, ...LOST, beganAt: 0 });
      return t.sign("1");
    },
  ],
  [
    "a signature for the abort of what is claimed",
    "consensus",
    /no abort is signed of what was claimed/,
    (t) => t.sign(null),
  ],
  [
    "a trustee that signs an abort, and then a value",
    "double-vote",
    /a trustee signs one outcome for each id/,
    // What is added later is read first.
    (t) => [t.sign("1"), t.sign(null)][0]!,
  ],
  [
    "a certificate with a signature too few",
    "consensus",
    /a batch is certified with 4 trustees' signatures, and 3 had signed/,
    (t) => t.without(t.first("answer")).first("certify"),
  ],
];

const foreignEnd = (tape: Tape) =>
  tape.first("markFinalized", ({ state }) => state === "FINALIZED_FOREIGN");

describe.each<[Refusal["by"], readonly Planted[]]>([
  ["TraceVoting", VOTING],
  ["TraceSubmission", SUBMISSION],
  ["order", ORDER],
])("%s refuses a wrong step in a real record, at that step", (by, planted) => {
  test.each(planted)("%s", (_, fixture, guard, plant) => {
    const tape = new Tape(fixture);
    const { place } = plant(tape);
    const { ok, refusals } = tape.check();
    expect(ok).toBe(false);
    const found = refusals.map((one) => ({ by: one.by, guard: one.guard, place: one.call.place }));
    expect(found).toContainEqual({ by, guard: expect.stringMatching(guard), place });
    // Nothing before the planted step is refused.
    expect(found[0]?.place).toBe(place);
  });
});
