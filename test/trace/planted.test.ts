import { describe, expect, test } from "vitest";
import { checkRecording } from "./lib/check-trace.ts";
import { FIXTURES, PLANTED } from "./lib/planted.ts";
import { renderReport } from "./lib/report.ts";
import { Tape } from "./lib/tape.ts";

describe("what real runs recorded", () => {
  test.each(FIXTURES)("%s: every step is a step of the model", (name) => {
    const report = Tape.fixture(name).check();
    expect(report).toMatchObject({ ok: true, refusals: [], unfollowed: [] });
    expect(report.clusters).toMatchObject([{ unknownSets: 0, beyondTheModel: 0 }]);
    expect(report.clusters[0]?.commits).toBeGreaterThan(4);
  });

  test("a commit whose reply was lost is known by what follows it", () => {
    const tape = Tape.fixture("consensus");
    const second = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 2);
    const end = tape.endOf(second);
    tape.replace(end.spot, { ...end.line, outcome: { kind: "unknown", why: "TIMEOUT" } });
    expect(tape.check()).toMatchObject({ ok: true, clusters: [{ inferred: 1, unresolved: 0 }] });
  });

  test.each([
    ["counts more than the next one counts on", "consensus", 2],
    ["has a vote that is written later", "consensus", 2],
    ["began after the next one", "silent", 4],
  ] as const)("of two commits without a reply, one that %s is none", (why, fixture, count) => {
    const tape = Tape.fixture(fixture);
    const real = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === count);
    const third = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 3);
    const end = tape.endOf(real);
    const outcome = { kind: "unknown", why: "TIMEOUT" } as const;
    tape.replace(end.spot, { ...end.line, outcome });
    const { counts, votes } = third.line.step;
    const isLate = why.startsWith("began");
    const { at } = isLate ? tape.last("etcd.commit").line : real.line;
    const change = why.startsWith("counts") ? { counts } : { votes };
    const step = { ...real.line.step, ...(isLate ? {} : change) };
    // Its file is read first.
    tape.addRun("a-rival", real.spot.file, () => [
      { line: "begin", at, call: 1, step },
      { line: "end", at, call: 1, outcome },
    ]);
    const report = tape.check();
    expect(report).toMatchObject({ refusals: [], clusters: [{ inferred: 1, unresolved: 1 }] });
  });

  test("a claim stands on the last of several commits without a reply", () => {
    const tape = Tape.fixture("consensus");
    const claim = tape.begin("etcd.commit", ({ decision }) => decision?.kind === "SUBMIT");
    const lost = [1, 2, 3, 4, 5].map((count) =>
      tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === count),
    );
    expect(claim.line.step.counts).toEqual([]);
    for (const { spot, line } of lost.map((call) => tape.endOf(call)))
      tape.replace(spot, { ...line, outcome: { kind: "unknown", why: "TIMEOUT" } });
    expect(tape.check()).toMatchObject({ refusals: [], clusters: [{ inferred: 5 }] });
  });

  test("a commit whose process was killed at once may have taken effect or not", () => {
    const tape = Tape.fixture("consensus");
    const last = tape.begin("etcd.commit", ({ status }) => status === "CONFIRMED");
    const { call } = last.line;
    tape.remove(
      (line, file) =>
        file === last.spot.file &&
        ((line.line === "end" && line.call >= call) || line.line === "stop"),
    );
    expect(tape.check()).toMatchObject({ ok: true, clusters: [{ unresolved: 1, cutShort: 1 }] });
  });

  test("a claim whose reply was lost is known by what trustees signed for it", () => {
    const tape = Tape.fixture("consensus");
    const claim = tape.begin("etcd.commit", ({ decision }) => decision?.kind === "SUBMIT");
    const end = tape.endOf(claim);
    tape.replace(end.spot, { ...end.line, outcome: { kind: "unknown", why: "TIMEOUT" } });
    const isLater = (line: object): boolean =>
      "call" in line && Number(line.call) > claim.line.call;
    tape.remove((line, file) => file === claim.spot.file && isLater(line));
    expect(tape.check()).toMatchObject({ refusals: [], clusters: [{ unresolved: 1 }] });
  });

  test("what a deposed leader wrote without a reply was refused", () => {
    const tape = Tape.fixture("consensus");
    const lead = tape.begin("pg.lead");
    const certifying = tape.begin("pg.certify");
    const { at } = tape.endOf(certifying).line;
    const step = { ...certifying.line.step, lease: "0" };
    tape.addRun("submitter-0.ndjson", lead.spot.file, () => [
      { line: "begin", at: lead.line.at - 2, call: 0, step: lead.line.step },
      { line: "end", at: lead.line.at - 1, call: 0, outcome: { kind: "leads", lease: "0" } },
      { line: "begin", at: at + 1, call: 1, step },
      { line: "end", at: at + 2, call: 1, outcome: { kind: "unknown", why: "TIMEOUT" } },
    ]);
    expect(tape.check()).toMatchObject({ ok: true, refusals: [] });
  });

  test("of two lost replies to who queued a result, the earlier one is the one that did", () => {
    const tape = Tape.fixture("consensus");
    const queueing = tape.begin("pg.enqueue");
    const end = tape.endOf(queueing);
    const outcome = { kind: "unknown", why: "TIMEOUT" } as const;
    tape.replace(end.spot, { ...end.line, outcome });
    const { at } = tape.endOf(tape.begin("pg.certify")).line;
    tape.addRun("submitter-0.ndjson", queueing.spot.file, () => [
      { line: "begin", at: at + 1, call: 0, step: queueing.line.step },
      { line: "end", at: at + 2, call: 0, outcome },
    ]);
    expect(tape.check().refusals).toEqual([]);
  });

  test("of two lost replies in a row, the claim's is still known", () => {
    const tape = Tape.fixture("consensus");
    const claim = tape.begin("etcd.commit", ({ decision }) => decision?.kind === "SUBMIT");
    const { version } = claim.line.step;
    const before = tape.last(
      "etcd.commit",
      (step) => step.decision === null && BigInt(step.version) < BigInt(version),
    );
    expect(tape.endOf(before).line.outcome).toMatchObject({ revision: version });
    for (const { spot, line } of [claim, before].map((call) => tape.endOf(call)))
      tape.replace(spot, { ...line, outcome: { kind: "unknown", why: "TIMEOUT" } });
    tape.remove(
      (line, file) =>
        file === claim.spot.file && "call" in line && Number(line.call) > claim.line.call,
    );
    expect(tape.check().refusals).toEqual([]);
  });

  test("a lost assignment is known by the bytes that were read back", () => {
    const tape = Tape.fixture("consensus");
    const taking = tape.begin("pg.assign");
    const end = tape.endOf(taking);
    const sent = tape.begin("chain.send");
    tape.replace(end.spot, { ...end.line, outcome: { kind: "unknown", why: "TIMEOUT" } });
    tape.insertSight(end.spot, { what: "stored", nonce: "0", bytes: sent.line.step.bytes });
    expect(tape.check()).toMatchObject({ ok: true, clusters: [{ nonces: 1 }] });
  });
});

describe("what was not followed is not taken for right", () => {
  test("a transaction whose trustee set nobody told, whatever it holds", () => {
    const tape = Tape.fixture("consensus");
    const second = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 2);
    tape.edit(second, { counts: [{ value: "1", count: 99 }] });
    tape.remove((line) => line.line === "saw" && line.sight.what === "config");
    const { ok, refusals, unfollowed } = tape.check();
    expect(refusals).toEqual([]);
    expect(ok).toBe(false);
    expect(unfollowed).toEqual([expect.stringMatching(/no process told their trustee set/)]);
  });

  test("runs that recorded no step", () => {
    const tape = Tape.fixture("consensus");
    tape.remove((line) => line.line !== "start");
    const report = tape.check();
    expect(report).toMatchObject({ ok: false, refusals: [] });
    expect(report.unfollowed).toEqual([expect.stringMatching(/^nothing was followed/)]);
    expect(renderReport(report)).not.toContain("every step is a step of the model");
  });

  test("a recording of nothing", () => {
    const report = checkRecording({ runs: [], files: 1, lines: 0, torn: [] });
    expect(report).toMatchObject({ ok: false, refusals: [] });
  });
});

describe("a wrong step that is planted into what a real run recorded is refused, at that step", () => {
  test.each(PLANTED.map((planted) => [planted.name, planted] as const))(
    "%s",
    (_, { fixture, plant, by, guard }) => {
      const tape = Tape.fixture(fixture);
      const spot = plant(tape);
      const { ok, refusals } = tape.check();
      expect(ok).toBe(false);
      const here = refusals.filter(({ place }) => {
        const { file, line } = tape.place(spot);
        return place.file === file && place.line === line;
      });
      expect(here, JSON.stringify(refusals, null, 1)).toContainEqual(
        expect.objectContaining({ by, guard: expect.stringMatching(guard) }),
      );
      // The first that is told is a planted one: nothing before it is refused.
      expect(refusals[0]?.place).toEqual(tape.place(spot));
    },
  );
});
