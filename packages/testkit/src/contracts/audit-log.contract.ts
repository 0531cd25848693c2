import { REPUTATION, scoreAt } from "@quorate/core";
import type { AuditLog, AuditRow, VoteRow } from "@quorate/core/ports";
import { beforeEach, describe, expect, test } from "vitest";
import type { AuditRecords } from "../database/memory-audit-log.ts";
import {
  ban,
  EPOCH,
  part,
  receipt,
  START_MS,
  transaction,
  trustee,
  violation,
  vote,
} from "./audit-rows.ts";
import { ABORTED, expectAborted, expectRefused, fail, range } from "./laws.ts";

/** One database, empty at first, as one test sees it. */
export interface AuditLogWorld {
  readonly log: AuditLog;
  /** The same database as another process would open it. */
  readonly other: AuditLog;
  /** All that is recorded; lists in any order. */
  records(): Promise<AuditRecords>;
}

let world: AuditLogWorld;
let log: AuditLog;

/** The contract of AuditLog: to be run on each implementation. */
export function auditLogContract(name: string, makeWorld: () => Promise<AuditLogWorld>): void {
  describe(`AuditLog contract: ${name}`, () => {
    beforeEach(async () => {
      world = await makeWorld();
      ({ log } = world);
    });
    describe("position", positionLaws);
    describe("another etcd", lineageLaws);
    describe("rows", rowLaws);
    describe("reputation", reputationLaws);
  });
}

async function append(...rows: readonly AuditRow[]): Promise<void> {
  const revision = rows.reduce((most, row) => (row.revision > most ? row.revision : most), 0n);
  expect(await log.append(await log.position(), { revision, rows })).toBe("appended");
}

/** What the log says of a peer, with its score: by default as it was at the last penalty. */
async function reputation(letter: string, atMs?: number) {
  const all = await log.reputations();
  const row = all.find(({ peerId }) => peerId === trustee(letter).peerId) ?? fail();
  return { ...row, score: scoreAt(row.state, atMs ?? row.state.penaltyAtMs) };
}

const everything = async () => [await world.records(), await log.reputations()];
const silence = (revision: bigint, tx: string, letter: string) =>
  violation(revision, tx, letter, "SILENT_FAILURE");
const dissent = (revision: bigint, tx: string, letter: string) =>
  violation(revision, tx, letter, "MINORITY_VOTE");

function positionLaws(): void {
  test("is null before the first batch, and the batch's revision after it", async () => {
    await expectAborted(
      log.position(ABORTED),
      log.append(null, { revision: 1n, rows: [] }, ABORTED),
    );
    expect(await log.position()).toBeNull();
    expect(await log.append(null, { revision: 12n, rows: [] })).toBe("appended");
    expect([await log.position(), await world.other.position()]).toEqual([12n, 12n]);
    expect(await log.append(12n, { revision: 12n, rows: [] })).toBe("appended");
  });

  test("a batch that expects another is stale; one that goes back or holds later rows is refused", async () => {
    await append(vote(5n, "tx-a", "A"));
    const rows = [vote(9n, "tx-b", "A")];
    for (const expected of [null, 4n, 6n])
      expect(await log.append(expected, { revision: 9n, rows })).toBe("stale");
    await expectRefused(log.append(5n, { revision: 4n, rows: [] }));
    await expectRefused(log.append(5n, { revision: 8n, rows }));
    expect([await log.position(), (await world.records()).votes.length]).toEqual([5n, 1]);
  });

  test("of projectors that append at once exactly one wins each step", async () => {
    const batch = { revision: 3n, rows: [vote(3n, "tx-a", "A")] };
    const calls = [log, world.other, log, world.other].map((each) => each.append(null, batch));
    expect((await Promise.all(calls)).sort()).toEqual(["appended", "stale", "stale", "stale"]);
    expect(await reputation("A")).toMatchObject({ totalVotes: 1 });
  });

  test("rows of a partial batch are recorded and the position stays", async () => {
    await append(vote(1n, "tx-a", "A"));
    const rows = [vote(5n, "tx-b", "A")];
    expect(await log.append(1n, { revision: 5n, rows, partial: true })).toBe("appended");
    expect([await log.position(), (await world.records()).votes.length]).toEqual([1n, 2]);
  });
}

function lineageLaws(): void {
  /** What an etcd said that is replaced by a snapshot of it from before revision 4. */
  const before = [
    vote(1n, "tx-a", "A"),
    transaction(1n, "tx-a", "COLLECTING"),
    ban(2n, "B", "OPINION"),
    vote(4n, "tx-a", "C"),
    transaction(4n, "tx-open", "THRESHOLD_REACHED", 7n),
    transaction(5n, "tx-a", "SUBMITTED", 7n),
    transaction(6n, "tx-a", "CONFIRMED", 7n),
  ];
  const replaced = { id: "restored", reason: "a snapshot was restored" };
  const last = { position: 6n, restarts: 0 };
  const restart = async () => expect(await log.beginLineage(last, replaced)).toBe("begun");
  beforeEach(async () => {
    for (const row of before) await append(row);
  });

  test("is adopted where none was noted, unless by one told of another position or lineage", async () => {
    for (const other of [{ position: 5n }, { restarts: 1 }])
      expect(await log.beginLineage({ ...last, ...other }, replaced)).toBe("stale");
    expect(await log.lineage()).toEqual({ id: null, restarts: 0 });
    expect(await log.beginLineage(last, { id: "first", reason: null })).toBe("begun");
    expect(await world.other.lineage()).toEqual({ id: "first", restarts: 0 });
    expect(await log.position()).toBe(6n);
  });

  test("drops the bookmark, and keeps a rollback until it is replaced", async () => {
    expect(await log.continuity()).toEqual({ bookmark: null, rollback: null });
    await log.append(6n, { revision: 6n, rows: [], bookmark: "first" });
    await log.append(5n, { revision: 6n, rows: [], bookmark: "stale" });
    await log.append(6n, { revision: 6n, rows: [] });
    expect(await world.other.continuity()).toEqual({ bookmark: "first", rollback: null });
    expect(await log.newestIds(5)).toEqual(["tx-a", "tx-open"]);
    expect(await log.newestIds(1)).toEqual(["tx-a"]);

    const rollback = { atMs: 1_000, loss: "two ids", isInLedger: false };
    expect(await log.beginLineage(last, { ...replaced, rollback })).toBe("begun");
    expect(await world.other.continuity()).toEqual({ bookmark: null, rollback });
    expect(await log.newestIds(5)).toEqual([]);
    const entered = { ...rollback, isInLedger: true };
    await log.append(null, { revision: 2n, rows: [], bookmark: "second", rollback: entered });
    expect(await log.continuity()).toEqual({ bookmark: "second", rollback: entered });
  });

  test("makes the position null, and its revisions are taken as they are", async () => {
    await restart();
    expect(await log.lineage()).toEqual({ id: "restored", restarts: 1 });
    expect(await world.other.position()).toBeNull();
    expect(await log.append(6n, { revision: 7n, rows: [] })).toBe("stale");
    expect(await log.append(null, { revision: 2n, rows: [] })).toBe("appended");
    expect(await log.position()).toBe(2n);
  });

  test("that says the same again, or has a decision or a vote otherwise, changes nothing", async () => {
    const known = await everything();
    await restart();
    for (const row of before) if (row.revision < 4n) await append(row);
    expect(await everything()).toEqual(known);
    await append(vote(3n, "tx-a", "C", 8n), transaction(4n, "tx-a", "ABORTED_BYZANTINE", 7n));
    expect(await everything()).toEqual(known);
  });

  test("is followed in what was not decided, and in what it decides later with smaller revisions", async () => {
    await restart();
    await append(transaction(2n, "tx-open", "COLLECTING", 8n));
    await append(vote(2n, "tx-b", "A"), transaction(3n, "tx-b", "CONFIRMED", 8n));
    const rows = (await world.records()).transactions.map((row) => `${row.txId} ${row.status}`);
    expect(rows.sort()).toEqual(["tx-a CONFIRMED", "tx-b CONFIRMED", "tx-open COLLECTING"]);
  });
}

function rowLaws(): void {
  test("a part gives a row to each of its new votes, and the first vote on an id stays", async () => {
    const single = vote(1n, "tx-a", "A");
    const wide = vote(2n, "tx-b", "A", 2n ** 64n - 1n);
    const late = { ...vote(2n, "tx-c", "A"), issuedAtMs: Date.parse("9999-12-30T01:02:03.457Z") };
    await append(single, part(vote(2n, "tx-a", "A", 8n), wide, late), vote(3n, "tx-b", "A", 9n));
    const read = ({ proofJson, ...row }: VoteRow) => ({ ...row, proof: JSON.parse(proofJson) });
    expect((await world.records()).votes.map(read)).toEqual([
      read(single),
      { ...read(wide), proof: { value: "18446744073709551615", index: 2 } },
      { ...read(late), proof: { value: "7", index: 4 } },
    ]);
    expect(await reputation("A")).toMatchObject({ totalVotes: 3, lastSeenMs: late.issuedAtMs });
  });

  test("each kind is recorded as given, also of a peer that is no trustee", async () => {
    const outsider = { ...violation(2n, "tx-a", "C", "INVALID_SIGNATURE"), nodeId: null };
    const records = {
      votes: [vote(1n, "tx-a", "A", 2n ** 64n - 1n)],
      violations: [violation(1n, "tx-a", "B", "DOUBLE_VOTING"), outsider],
      bans: [ban(1n, "B", "PROOF"), { ...ban(2n, "C", "OPINION"), nodeId: null }],
      transactions: [transaction(3n, "tx-a", "THRESHOLD_REACHED")],
      receipts: [receipt(5n, "A", 0), receipt(5n, "A", 1), receipt(5n, "B", 0)],
    };
    await append(...Object.values(records).flat());
    expect(await world.records()).toEqual(records);
  });

  test("rows that come again, as after a snapshot, add nothing", async () => {
    const twice = [vote(1n, "tx-a", "A"), silence(2n, "tx-a", "B"), receipt(5n, "A", 0)];
    const steps = [transaction(2n, "tx-a", "PENDING"), transaction(6n, "tx-a", "SUBMITTED", 7n)];
    const rows = [...twice, ...twice, ...steps, ban(3n, "B", "OPINION")];
    await append(...rows);
    const known = await everything();
    expect((await world.records()).receipts).toEqual([receipt(5n, "A", 0)]);
    expect(await log.append(6n, { revision: 10n, rows })).toBe("appended");
    expect(await everything()).toEqual(known);
    expect(await reputation("A")).toMatchObject({ totalVotes: 1 });
    expect(await reputation("B")).toMatchObject({ violationsCount: 1 });
  });

  test("a recorded vote is never replaced", async () => {
    await append(vote(1n, "tx-a", "A", 7n));
    await append(vote(2n, "tx-a", "A", 8n));
    expect((await world.records()).votes.map(({ value }) => value)).toEqual([7n]);
  });

  test("a transaction stands at its newest revision, in whatever order they come", async () => {
    const [a, b] = [transaction(4n, "tx-a", "CONFIRMED"), transaction(6n, "tx-b", "CONFIRMED")];
    await append(transaction(1n, "tx-a", "PENDING"), a);
    await append(transaction(4n, "tx-b", "PENDING"));
    await append(transaction(2n, "tx-a", "COLLECTING"), b);
    expect((await world.records()).transactions).toEqual([a, b]);
  });

  test("a ban gives way only to one that lasts longer", async () => {
    await append(ban(1n, "A", "OPINION"), ban(1n, "B", "OPINION"));
    const longer = [ban(2n, "A", "PROOF"), { ...ban(2n, "B", "OPINION"), reason: "again" }];
    await append(...longer);
    await append(ban(3n, "A", "OPINION"), { ...ban(3n, "B", "OPINION"), epoch: EPOCH });
    expect((await world.records()).bans).toEqual(longer);
  });

  test("what PostgreSQL can't hold does not stop history: far times, NUL, broken Unicode", async () => {
    const json = JSON.stringify({ text: "a\0b\uD800c", path: "C:\\u0000" });
    await append(
      { ...violation(1n, "tx-a", "A", "SILENT_FAILURE"), evidenceJson: json },
      { ...vote(1n, "tx-a", "A"), issuedAtMs: 8_640_000_000_000_000, proofJson: json },
      { ...ban(1n, "A", "OPINION"), evidenceJson: json, reason: "a\0b" },
    );
    const records = await world.records();
    const counts = Object.values(records).map((list) => list.length);
    // Votes, violations, bans, receipts, transactions.
    expect(counts).toEqual([1, 1, 1, 0, 0]);
    expect(await reputation("A")).toMatchObject({ totalVotes: 1, violationsCount: 1 });
    expect(JSON.parse(records.violations[0]?.evidenceJson ?? "").path).toBe("C:\\u0000");
  });
}

function reputationLaws(): void {
  test("votes are counted, and the newest tells when a peer was last seen", async () => {
    await append(vote(3n, "tx-b", "A"), vote(1n, "tx-a", "A"), vote(2n, "tx-a", "B"));
    await append(vote(4n, "tx-c", "A"));
    const state = { penalty: 0, penaltyAtMs: 0, proven: false };
    const counts = { totalVotes: 3, violationsCount: 0, absences: 0, lastSeenMs: START_MS + 4 };
    expect(await reputation("A")).toEqual({ ...trustee("A"), state, score: 1, ...counts });
  });

  test.each(["DOUBLE_VOTING", "INVALID_SIGNATURE"] as const)(
    "%s takes all, for ever",
    async (type) => {
      await append(vote(1n, "tx-a", "A"), violation(2n, "tx-a", "A", type));
      for (const atMs of [undefined, 100 * START_MS])
        expect(await reputation("A", atMs)).toMatchObject({ score: 0, violationsCount: 1 });
    },
  );

  test("a minority vote halves the score, and its ban takes no more", async () => {
    await append(dissent(1n, "tx-a", "A"), dissent(1n, "tx-a", "B"), ban(1n, "B", "OPINION"));
    for (const letter of "AB") expect((await reputation(letter)).score).toBeCloseTo(0.5);
  });

  test("one stretch of absence takes a tenth, however many ids it misses and however long it lasts", async () => {
    const old = vote(1n, "tx-old", "A");
    await append(old, ...range(30).map((index) => silence(2n, `tx-${index}`, "A")));
    // A vote that history reads again is no return.
    await append({ ...old, revision: 3n });
    await append({ ...silence(4n, "tx-late", "A"), detectedAtMs: 2 * START_MS });
    const counts = { violationsCount: 31, absences: 1 };
    expect(await reputation("A", 2 * START_MS)).toMatchObject({ score: 0.9, ...counts });
  });

  test("ids that had opened before a trustee's return belong to the stretch that has ended", async () => {
    const missed = (revision: bigint, openedAt: number) => ({
      ...silence(revision, `tx-${revision}`, "A"),
      evidenceJson: JSON.stringify({ openedAtMs: START_MS + openedAt }),
    });
    await append(missed(10n, 0), vote(11n, "tx-a", "A"), missed(12n, 2));
    await append(vote(13n, "tx-b", "A"), missed(20n, 10));
    expect(await reputation("A")).toMatchObject({ score: 0.9, absences: 1 });
    await append(missed(22n, 12));
    expect(await reputation("A")).toMatchObject({ score: expect.closeTo(0.8), absences: 2 });
  });

  test("each stretch takes a tenth, never more than there is, and time gives it back", async () => {
    const stretches = range(12).map((index) => [
      silence(BigInt(2 * index + 1), `tx-${index}`, "A"),
      vote(BigInt(2 * index + 2), `back-${index}`, "A"),
    ]);
    await append(...stretches.slice(0, 3).flat());
    expect((await reputation("A")).score).toBeCloseTo(0.7);
    await append(...stretches.slice(3).flat());
    expect(await reputation("A")).toMatchObject({ score: 0, violationsCount: 12 });
    expect((await reputation("A", START_MS + REPUTATION.halfLifeMs)).score).toBeCloseTo(0.5, 3);
  });

  test("how changes are cut into batches does not change the score", async () => {
    const offences = [silence, dissent, silence, silence, dissent];
    const rowsOf = (letter: string) =>
      offences.map((offence, index) => offence(BigInt(index + 1), `tx-${index}`, letter));
    await append(...rowsOf("A"), ...rowsOf("B").slice(0, 2));
    await append(...rowsOf("B").slice(2, 3), vote(6n, "tx-z", "C"));
    await append(...rowsOf("B").slice(3), vote(7n, "tx-y", "C"));
    // The silences are one stretch: (1 - 0.1) / 2 / 2 = 0.225.
    expect((await reputation("A")).score).toBeCloseTo(0.225, 6);
    expect((await reputation("B")).score).toBe((await reputation("A")).score);
  });

  test("what does not verify lowers nobody's score", async () => {
    const forged = [violation(1n, "tx-a", "A", "DOUBLE_VOTING"), dissent(1n, "tx-a", "A")];
    await append(...forged.map((row) => ({ ...row, verified: false })));
    expect(await reputation("A")).toMatchObject({ score: 1, violationsCount: 0 });
    expect((await world.records()).violations).toHaveLength(2);
  });

  test("a decided transaction makes up for a hundredth, for each that voted the decided value by then", async () => {
    const step = (revision: bigint, status: string) => transaction(revision, "tx-a", status, 7n);
    const blame = ["A", "B", "C", "D"].map((letter) => dissent(1n, "tx-z", letter));
    // C's vote is later than the decision, in the same batch: it does not count.
    const votes = [vote(2n, "tx-a", "A"), vote(2n, "tx-a", "B", 8n), vote(5n, "tx-a", "C")];
    const steps = [step(2n, "COLLECTING"), step(4n, "SUBMITTED"), step(6n, "CONFIRMED")];
    await append(...blame, ...votes, ...steps);
    await append(step(7n, "CONFIRMED"), transaction(7n, "tx-b", "SUBMITTED"));
    await append(vote(8n, "tx-a", "D"));
    await append(step(9n, "CONFIRMED"));
    const penalties = (await log.reputations()).map(({ state }) => state.penalty);
    expect(penalties).toEqual([0.5 * REPUTATION.goodConductFactor, 0.5, 0.5, 0.5]);
  });

  test("an aborted transaction makes up for nothing", async () => {
    await append(violation(1n, "tx-z", "A", "MINORITY_VOTE"), vote(2n, "tx-a", "A", 7n));
    await append(transaction(3n, "tx-a", "ABORTED_BYZANTINE", 7n));
    expect((await reputation("A")).state.penalty).toBe(0.5);
  });

  test("how any history is cut into batches changes no state at all", async () => {
    const rowsOf = (letter: string): readonly AuditRow[] => [
      violation(1n, `${letter}-1`, letter, "SILENT_FAILURE"),
      vote(2n, `${letter}-2`, letter, 7n),
      transaction(3n, `${letter}-2`, "SUBMITTED", 7n),
      violation(3n, `${letter}-3`, letter, "MINORITY_VOTE"),
      vote(4n, `${letter}-4`, letter, 7n),
      ban(4n, letter, "OPINION"),
      violation(5n, `${letter}-5`, letter, "SILENT_FAILURE"),
      transaction(6n, `${letter}-4`, "CONFIRMED", 7n),
      violation(7n, `${letter}-6`, letter, "SILENT_FAILURE"),
    ];
    const [a, b, c] = [rowsOf("A"), rowsOf("B"), rowsOf("C")];
    // B's rows come one revision at a time, C's in two batches, A's all at once (in the last).
    for (let at = 1n; at <= 7n; at++) {
      const others =
        at === 4n ? c.slice(0, 6) : at === 7n ? [...c.slice(6), ...a.toReversed()] : [];
      await append(...b.filter(({ revision }) => revision === at), ...others);
    }
    const [first, ...rest] = (await log.reputations()).map(({ state }) => state);
    expect(rest).toEqual([first, first]);
    expect(first?.penalty).toBeGreaterThan(0.5);
  });

  test("when a peer was last seen does not depend on how changes are cut either", async () => {
    const old = (by: string) => ({ ...vote(3n, `${by}-v`, by), issuedAtMs: START_MS - 9 });
    const rowsOf = (letter: string) => [
      silence(2n, `${letter}-b`, letter),
      { ...silence(2n, `${letter}-a`, letter), detectedAtMs: START_MS - 5 },
    ];
    await append(...rowsOf("A"), old("A"), ...rowsOf("C"));
    for (const row of [...rowsOf("B"), old("B"), ...rowsOf("D")])
      await log.append(await log.position(), { revision: 9n, rows: [row] });
    const seen = (await log.reputations()).map(({ lastSeenMs }) => lastSeenMs - START_MS);
    expect(seen).toEqual([-9, -9, -5, -5]);
  });

  test("a peer that never voted was last seen at its violation", async () => {
    await append(violation(4n, "tx-c", "A", "SILENT_FAILURE"));
    const state = { penalty: 0.1, penaltyAtMs: START_MS + 4, proven: false };
    expect(await log.reputations()).toEqual([
      {
        ...trustee("A"),
        state,
        totalVotes: 0,
        violationsCount: 1,
        absences: 1,
        lastSeenMs: START_MS + 4,
      },
    ]);
  });
}
