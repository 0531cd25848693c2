import { REPUTATION, scoreAt } from "@quorate/core";
import { type AuditLog, type AuditRow, StoreError } from "@quorate/ports";
import { beforeEach, describe, expect, test } from "vitest";

import {
  ban,
  EPOCH,
  receipt,
  START_MS,
  transaction,
  trustee,
  violation,
  vote,
} from "../database/audit-rows.ts";
import type { AuditRecords } from "../database/memory-audit-log.ts";

/** One database, empty at first, as one test sees it. */
export interface AuditLogWorld {
  readonly log: AuditLog;
  /** The same database as another process would open it. */
  readonly other: AuditLog;
  /** All that is recorded; lists in any order. */
  records(): Promise<AuditRecords>;
}

/** The contract of AuditLog: to be run on each implementation. */
export function auditLogContract(name: string, makeWorld: () => Promise<AuditLogWorld>): void {
  describe(`AuditLog contract: ${name}`, () => {
    let world: AuditLogWorld;
    let log: AuditLog;

    beforeEach(async () => {
      world = await makeWorld();
      log = world.log;
    });

    async function append(...rows: readonly AuditRow[]): Promise<void> {
      const expected = await log.position();
      const revision = rows.reduce((most, row) => (row.revision > most ? row.revision : most), 0n);
      expect(await log.append(expected, { revision, rows })).toBe("appended");
    }

    /** What the log says of a peer, with its score: by default as it was at the last penalty. */
    async function reputation(letter: string, atMs?: number) {
      const row = (await log.reputations()).find(({ peerId }) => peerId === trustee(letter).peerId);
      if (row === undefined) throw new Error(`nothing is known of ${letter}`);
      return { ...row, score: scoreAt(row.state, atMs ?? row.state.penaltyAtMs) };
    }

    describe("position", () => {
      test("is null before the first batch, and the batch's revision after it", async () => {
        expect(await log.position()).toBeNull();
        expect(await log.append(null, { revision: 12n, rows: [] })).toBe("appended");
        expect(await log.position()).toBe(12n);
        expect(await world.other.position()).toBe(12n);
        expect(await log.append(12n, { revision: 12n, rows: [] })).toBe("appended");
      });

      test("a batch that expects another position is stale and changes nothing", async () => {
        await append(vote(5n, "tx-a", "A"));
        const batch = { revision: 9n, rows: [vote(9n, "tx-b", "A")] };
        expect(await log.append(null, batch)).toBe("stale");
        expect(await log.append(4n, batch)).toBe("stale");
        expect(await log.append(6n, batch)).toBe("stale");
        expect(await log.position()).toBe(5n);
        expect((await world.records()).votes).toHaveLength(1);
      });

      test("of projectors that append at once exactly one wins each step", async () => {
        const batch = { revision: 3n, rows: [vote(3n, "tx-a", "A")] };
        const calls = [log, world.other, log, world.other].map((each) => each.append(null, batch));
        const outcomes = await Promise.all(calls);
        expect(outcomes.toSorted()).toEqual(["appended", "stale", "stale", "stale"]);
        expect(await reputation("A")).toMatchObject({ totalVotes: 1 });
      });

      test("a batch that goes back, or holds rows past its revision, is refused", async () => {
        await append(vote(5n, "tx-a", "A"));
        const backwards = log.append(5n, { revision: 4n, rows: [] });
        await expect(backwards).rejects.toBeInstanceOf(StoreError);
        await expect(backwards).rejects.toMatchObject({ code: "REFUSED", retryable: false });
        const beyond = log.append(5n, { revision: 6n, rows: [vote(7n, "tx-b", "A")] });
        await expect(beyond).rejects.toMatchObject({ code: "REFUSED", retryable: false });
        expect(await log.position()).toBe(5n);
      });

      test("an aborted signal rejects with its reason and changes nothing", async () => {
        const reason = new Error("stopped");
        const options = { signal: AbortSignal.abort(reason) };
        await expect(log.position(options)).rejects.toBe(reason);
        await expect(log.append(null, { revision: 1n, rows: [] }, options)).rejects.toBe(reason);
        expect(await log.position()).toBeNull();
      });
    });

    describe("another etcd", () => {
      /** What an etcd said that is replaced by a snapshot of it from before revision 4. */
      const before = [
        vote(1n, "tx-a", "A"),
        transaction(1n, "tx-a", "COLLECTING"),
        ban(2n, "B", "OPINION"),
        vote(4n, "tx-a", "C"),
        transaction(5n, "tx-a", "SUBMITTED", 7n),
        transaction(6n, "tx-a", "CONFIRMED", 7n),
      ] as const;
      const replaced = { id: "restored", reason: "a snapshot was restored" };

      async function restart(): Promise<void> {
        const { restarts } = await log.lineage();
        const position = await log.position();
        expect(await log.beginLineage({ position, restarts }, replaced)).toBe("begun");
      }

      test("is adopted where none was noted, and nothing else changes", async () => {
        await append(...before);
        expect(await log.lineage()).toEqual({ id: null, restarts: 0 });
        const at = { position: 6n, restarts: 0 };
        expect(await log.beginLineage(at, { id: "first", reason: null })).toBe("begun");
        expect(await world.other.lineage()).toEqual({ id: "first", restarts: 0 });
        expect(await log.position()).toBe(6n);
      });

      test("makes the position null, and its revisions are taken as they are", async () => {
        await append(...before);
        await restart();
        expect(await log.lineage()).toEqual({ id: "restored", restarts: 1 });
        expect(await world.other.position()).toBeNull();
        expect(await log.append(6n, { revision: 7n, rows: [] })).toBe("stale");
        expect(await log.append(null, { revision: 2n, rows: [] })).toBe("appended");
        expect(await log.position()).toBe(2n);
      });

      test("whoever was told of another position or lineage begins none", async () => {
        await append(...before);
        expect(await log.beginLineage({ position: 5n, restarts: 0 }, replaced)).toBe("stale");
        expect(await log.beginLineage({ position: 6n, restarts: 1 }, replaced)).toBe("stale");
        expect(await log.lineage()).toEqual({ id: null, restarts: 0 });
        expect(await log.position()).toBe(6n);
      });

      test("that says the same again adds nothing and moves nothing back", async () => {
        for (const row of before) await append(row);
        const known = [await world.records(), await log.reputations()];
        await restart();
        for (const row of before) if (row.revision < 4n) await append(row);
        expect([await world.records(), await log.reputations()]).toEqual(known);
      });

      test("what it decides later is recorded, with smaller revisions than before", async () => {
        await append(...before);
        await restart();
        await append(vote(2n, "tx-b", "A"), transaction(3n, "tx-b", "CONFIRMED", 8n));
        const { transactions } = await world.records();
        expect(transactions.map(({ txId, status }) => `${txId} ${status}`).sort()).toEqual([
          "tx-a CONFIRMED",
          "tx-b CONFIRMED",
        ]);
      });

      test("what was not decided follows it wherever it goes", async () => {
        await append(transaction(9n, "tx-a", "THRESHOLD_REACHED", 7n));
        await restart();
        await append(transaction(2n, "tx-a", "COLLECTING", 8n));
        expect((await world.records()).transactions[0]).toMatchObject({ status: "COLLECTING" });
      });

      test("a decision or a vote that it has otherwise changes nothing", async () => {
        await append(...before);
        const known = await world.records();
        await restart();
        await append(vote(2n, "tx-a", "C", 8n), transaction(3n, "tx-a", "ABORTED_BYZANTINE", 7n));
        expect(await world.records()).toEqual(known);
      });

      test("rows of a partial batch are recorded and the position stays", async () => {
        await append(vote(1n, "tx-a", "A"));
        const rows = [vote(5n, "tx-b", "A")];
        expect(await log.append(1n, { revision: 5n, rows, partial: true })).toBe("appended");
        expect(await log.position()).toBe(1n);
        expect((await world.records()).votes).toHaveLength(2);
      });
    });

    describe("rows", () => {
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
        const rows = [
          vote(1n, "tx-a", "A"),
          vote(1n, "tx-a", "A"),
          violation(2n, "tx-a", "B", "SILENT_FAILURE"),
          violation(2n, "tx-a", "B", "SILENT_FAILURE"),
          transaction(2n, "tx-a", "PENDING"),
          ban(3n, "B", "OPINION"),
          receipt(5n, "A", 0),
          receipt(5n, "A", 0),
          transaction(6n, "tx-a", "SUBMITTED", 7n),
        ];
        await append(...rows);
        const before = await world.records();
        const known = await log.reputations();
        expect(before).toMatchObject({ receipts: [receipt(5n, "A", 0)] });
        expect(await log.append(6n, { revision: 10n, rows })).toBe("appended");
        expect(await world.records()).toEqual(before);
        expect(await log.reputations()).toEqual(known);
        expect(await reputation("A")).toMatchObject({ totalVotes: 1 });
        expect(await reputation("B")).toMatchObject({ violationsCount: 1 });
      });

      test("a recorded vote is never replaced", async () => {
        await append(vote(1n, "tx-a", "A", 7n));
        await append(vote(2n, "tx-a", "A", 8n));
        expect((await world.records()).votes.map(({ value }) => value)).toEqual([7n]);
      });

      test("a transaction stands at its newest revision, in whatever order they come", async () => {
        await append(transaction(1n, "tx-a", "PENDING"), transaction(4n, "tx-a", "CONFIRMED"));
        await append(transaction(4n, "tx-b", "PENDING"));
        await append(transaction(2n, "tx-a", "COLLECTING"), transaction(6n, "tx-b", "CONFIRMED"));
        expect((await world.records()).transactions).toEqual([
          transaction(4n, "tx-a", "CONFIRMED"),
          transaction(6n, "tx-b", "CONFIRMED"),
        ]);
      });

      test("a ban gives way only to one that lasts longer", async () => {
        await append(ban(1n, "A", "OPINION"), ban(1n, "B", "OPINION"));
        const longer = [ban(2n, "A", "PROOF"), { ...ban(2n, "B", "OPINION"), reason: "again" }];
        await append(...longer);
        await append(ban(3n, "A", "OPINION"), { ...ban(3n, "B", "OPINION"), epoch: EPOCH });
        expect((await world.records()).bans).toEqual(longer);
      });
    });

    describe("what PostgreSQL's types can't hold", () => {
      test("does not stop history: times past the calendar, NUL and broken Unicode", async () => {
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
    });

    describe("reputation", () => {
      test("votes are counted, and the newest tells when a peer was last seen", async () => {
        await append(vote(3n, "tx-b", "A"), vote(1n, "tx-a", "A"), vote(2n, "tx-a", "B"));
        await append(vote(4n, "tx-c", "A"));
        expect(await reputation("A")).toEqual({
          ...trustee("A"),
          state: { penalty: 0, penaltyAtMs: 0, proven: false },
          score: 1,
          totalVotes: 3,
          violationsCount: 0,
          lastSeenMs: START_MS + 4,
        });
      });

      test.each(["DOUBLE_VOTING", "INVALID_SIGNATURE"] as const)(
        "%s is proof and takes the whole score",
        async (type) => {
          await append(vote(1n, "tx-a", "A"), violation(2n, "tx-a", "A", type));
          expect(await reputation("A")).toMatchObject({ score: 0, violationsCount: 1 });
        },
      );

      test("a minority vote halves the score, and its ban takes no more", async () => {
        await append(
          violation(1n, "tx-a", "A", "MINORITY_VOTE"),
          violation(1n, "tx-a", "B", "MINORITY_VOTE"),
          ban(1n, "B", "OPINION"),
        );
        expect((await reputation("A")).score).toBeCloseTo(0.5);
        expect((await reputation("B")).score).toBeCloseTo(0.5);
      });

      test("each silence takes a tenth, and never more than there is", async () => {
        const silences = Array.from({ length: 12 }, (_, index) =>
          violation(BigInt(index + 1), `tx-${index}`, "A", "SILENT_FAILURE"),
        );
        await append(...silences.slice(0, 3));
        expect((await reputation("A")).score).toBeCloseTo(0.7);
        await append(...silences.slice(3));
        expect(await reputation("A")).toMatchObject({ score: 0, violationsCount: 12 });
      });

      test("how changes are cut into batches does not change the score", async () => {
        const types = [
          "SILENT_FAILURE",
          "MINORITY_VOTE",
          "SILENT_FAILURE",
          "SILENT_FAILURE",
          "MINORITY_VOTE",
        ] as const;
        const rowsOf = (letter: string) =>
          types.map((type, index) => violation(BigInt(index + 1), `tx-${index}`, letter, type));
        await append(...rowsOf("A"), ...rowsOf("B").slice(0, 2));
        await append(...rowsOf("B").slice(2, 3), vote(6n, "tx-z", "B"));
        await append(...rowsOf("B").slice(3), vote(7n, "tx-y", "A"));
        // (1 - 0.1) / 2 = 0.45; - 0.1 - 0.1 = 0.25; / 2 = 0.125.
        expect((await reputation("A")).score).toBeCloseTo(0.125, 6);
        expect((await reputation("B")).score).toBe((await reputation("A")).score);
      });

      test("a score that reached zero by silence recovers with time, one by proof never", async () => {
        await append(
          ...Array.from({ length: 12 }, (_, i) =>
            violation(BigInt(i + 1), `tx-${i}`, "A", "SILENT_FAILURE"),
          ),
          violation(1n, "tx-a", "B", "DOUBLE_VOTING"),
        );
        const laterMs = START_MS + REPUTATION.halfLifeMs;
        expect((await reputation("A", laterMs)).score).toBeCloseTo(0.5, 3);
        expect((await reputation("B", 100 * laterMs)).score).toBe(0);
      });

      test("what is not supported lowers nobody's score", async () => {
        const forged = (["DOUBLE_VOTING", "MINORITY_VOTE"] as const).map((type) => ({
          ...violation(1n, "tx-a", "A", type),
          verified: false,
        }));
        await append(...forged);
        expect(await reputation("A")).toMatchObject({ score: 1, violationsCount: 0 });
        expect((await world.records()).violations).toHaveLength(2);
      });

      test("a decided transaction makes up for a hundredth, for each that voted the decided value by then", async () => {
        const blame = ["A", "B", "C", "D"].map((letter) =>
          violation(1n, "tx-z", letter, "MINORITY_VOTE"),
        );
        await append(
          ...blame,
          vote(2n, "tx-a", "A", 7n),
          vote(2n, "tx-a", "B", 8n),
          // Later than the decision, in the same batch: it does not count.
          vote(5n, "tx-a", "C", 7n),
          transaction(2n, "tx-a", "COLLECTING", 7n),
          transaction(4n, "tx-a", "SUBMITTED", 7n),
          transaction(6n, "tx-a", "CONFIRMED", 7n),
        );
        await append(
          transaction(7n, "tx-a", "CONFIRMED", 7n),
          transaction(7n, "tx-b", "SUBMITTED"),
        );
        await append(vote(8n, "tx-a", "D", 7n));
        await append(transaction(9n, "tx-a", "CONFIRMED", 7n));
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
        const until = (rows: readonly AuditRow[], from: bigint, to: bigint) =>
          rows.filter(({ revision }) => revision > from && revision <= to);
        // B's rows come one revision at a time, C's in two batches, A's all at once (in the last).
        for (let revision = 1n; revision <= 7n; revision++)
          await append(
            ...until(rowsOf("B"), revision - 1n, revision),
            ...(revision === 4n ? until(rowsOf("C"), 0n, 4n) : []),
            ...(revision === 7n
              ? [...until(rowsOf("C"), 4n, 7n), ...rowsOf("A").toReversed()]
              : []),
          );
        const [a, b, c] = (await log.reputations()).map(({ state }) => state);
        expect(a).toEqual(b);
        expect(c).toEqual(b);
        expect(b?.penalty).toBeGreaterThan(0.5);
      });

      test("when a peer was last seen does not depend on how changes are cut either", async () => {
        const old = (letter: string) => ({
          ...vote(3n, `${letter}-v`, letter),
          issuedAtMs: START_MS - 9,
        });
        const rowsOf = (letter: string) => [
          violation(2n, `${letter}-b`, letter, "SILENT_FAILURE"),
          { ...violation(2n, `${letter}-a`, letter, "SILENT_FAILURE"), detectedAtMs: START_MS - 5 },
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
          { ...trustee("A"), state, totalVotes: 0, violationsCount: 1, lastSeenMs: START_MS + 4 },
        ]);
      });
    });
  });
}
