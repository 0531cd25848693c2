import { describe, expect, test } from "vitest";
import { at, FIXTURES, LOST, Tape } from "./lib/tape.ts";

test.each(FIXTURES)("%s: every step of a real run is a step of the model", (name) => {
  const report = new Tape(name).check();
  expect(report).toMatchObject({ ok: true, refusals: [], counts: { beyondTheModel: 0 } });
  expect(report.counts.commits).toBeGreaterThan(4);
});

test("a certificate that is stored before its result is queued changes nothing", () => {
  const tape = new Tape("consensus");
  const { endedAt } = tape.first("certify");
  tape.edit(tape.first("enqueue"), at(endedAt! + 1));
  tape.add(tape.first("certify"), at(endedAt! + 2));
  expect(tape.check()).toMatchObject({ ok: true, refusals: [] });
});

test.each([
  ["never came", LOST],
  ["came late", { endedAt: Number.MAX_SAFE_INTEGER }],
])("nor does one whose reply %s, if its leader was deposed before the queueing", (_, reply) => {
  const tape = new Tape("consensus");
  const [lead, certify] = [tape.first("becomeLeader"), tape.first("certify")];
  const { beganAt } = certify;
  const deposed = { run: { ...lead.run }, lease: 0 };
  tape.add(lead, deposed);
  tape.add(certify, { ...deposed, beganAt, ...reply });
  tape.edit(lead, at(beganAt + 1));
  tape.edit(tape.first("enqueue"), at(beganAt + 2));
  tape.edit(certify, at(beganAt + 3));
  expect(tape.check()).toMatchObject({ ok: true, refusals: [] });
});

/** The submitter is killed when its claim is on the way. */
function killAtClaim(t: Tape): void {
  const claim = t.edit(t.decision(), LOST);
  t.remove(({ run, beganAt }) => run === claim.run && beganAt > claim.beganAt);
}

/** Loses a commit's reply, and adds an earlier rival that had none either. */
const rival = (t: Tape, count: number, changes: object) => {
  const real = t.vote(count);
  return t.add(t.edit(real, LOST), { ...LOST, beganAt: real.beganAt - 1, ...changes });
};

describe("calls without a reply", () => {
  // The second column: how many commits must be found to have taken effect.
  test.each<[string, number, (tape: Tape) => unknown]>([
    ["a commit is known by what follows it", 1, (t) => t.edit(t.vote(2), LOST)],
    ["a rival that counts too much is none", 1, (t) => rival(t, 2, { counts: t.vote(3).counts })],
    [
      "a rival whose vote is written later is none",
      1,
      (t) => rival(t, 2, { votes: t.vote(3).votes }),
    ],
    [
      "a rival that only the model can rule out is none",
      1,
      (t) => rival(t, 4, { status: "COLLECTING", record: null }),
    ],
    [
      "all votes before a claim are known, though the claim counts none",
      5,
      (t) => [1, 2, 3, 4, 5].map(t.vote).map((call) => t.edit(call, LOST)),
    ],
    ["a last commit may have taken effect or not", 0, (t) => t.edit(t.status("CONFIRMED"), LOST)],
    ["a claim is known by what trustees signed for it", 1, killAtClaim],
    [
      "a claim is known by what was queued",
      1,
      (t) => t.without(t.status("CONFIRMED")).edit(t.decision(), LOST),
    ],
    [
      "a claim is known after another lost reply",
      2,
      (t) => [t.edit(t.vote(5), LOST), killAtClaim(t)],
    ],
    [
      "what a deposed leader wrote was refused",
      0,
      (t) => {
        const lead = t.first("becomeLeader");
        const deposed = { run: { ...lead.run }, lease: 0 };
        t.add(lead, { ...deposed, ...at(lead.beganAt - 1) });
        t.add(t.first("certify"), { ...deposed, ...LOST });
      },
    ],
    [
      "of two that queue a result the earlier one did",
      0,
      (t) => {
        const lost = t.edit(t.first("enqueue"), { ...LOST, as: undefined });
        t.add(lost, { ...LOST, run: { ...lost.run }, beganAt: t.first("certify").endedAt! + 1 });
      },
    ],
    [
      "an assignment is known by the bytes that were read back",
      0,
      (t) => {
        t.edit(t.first("liveSlots"), at(t.first("assign").endedAt!));
        t.edit(t.first("assign"), { ...LOST, txIds: undefined });
      },
    ],
  ])("%s", (_, inferred, change) => {
    const tape = new Tape("consensus");
    change(tape);
    expect(tape.check()).toMatchObject({ ok: true, refusals: [], counts: { inferred } });
  });

  test("a rival that began after the next commit is none", () => {
    const tape = new Tape("silent");
    const late = rival(tape, 4, { beganAt: tape.all("commit").at(-1)!.beganAt });
    const report = tape.check();
    expect(late.beganAt).toBeGreaterThan(tape.decision().beganAt);
    expect(report).toMatchObject({ refusals: [], counts: { inferred: 1 } });
  });
});

describe("what was not followed is not taken for right", () => {
  test("a transaction whose charter no process told, whatever it holds", () => {
    const tape = new Tape("consensus");
    tape.edit(tape.vote(2), { counts: [{ value: "1", count: 99 }] });
    const report = tape.remove(({ op }) => op === "readConfig").check();
    const unfollowed = [expect.stringMatching(/no process told their charter/)];
    expect(report).toMatchObject({ ok: false, refusals: [], unfollowed });
  });

  test("runs that recorded no step", () => {
    const report = new Tape("consensus").remove(() => true).check();
    const unfollowed = [expect.stringMatching(/^nothing was followed/)];
    expect(report).toMatchObject({ ok: false, refusals: [], unfollowed });
  });
});
