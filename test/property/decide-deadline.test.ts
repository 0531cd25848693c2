import { describe, expect, it } from "vitest";
import { five } from "./scenario.ts";

describe("[rule 5] at the deadline", () => {
  it("without t votes: aborts as SILENT_FAILURE and records the absent, once its clock runs", () => {
    const s = five({ threshold: 3 }).agree(0, 1);
    s.deadline();
    expect(s.outcome()).toBe("COLLECTING");
    expect(s.snapshot().record).toMatchObject({ deadlineAtMs: null, absent: null });
    s.cast([2, 2]);
    s.deadline();
    expect(s.outcome()).toBe("ABORTED_BYZANTINE SILENT_FAILURE");
    expect(s.absent()).toEqual([3, 4]);
    expect(s.fold.decisions.get(s.tx)).toEqual({ kind: "ABORT", reason: "SILENT_FAILURE" });
  });

  it("with t votes: records the absent, and the transaction goes on [spec §14.2]", () => {
    const s = five().agree(0, 1, 2, 3);
    s.deadline();
    expect(s.outcome()).toBe("THRESHOLD_REACHED 1");
    expect(s.absent()).toEqual([4]);
    expect(s.violations()).toEqual(["4 SILENT_FAILURE"]);
    expect(s.claim().kind).toBe("claim");
  });

  it("judges once: a second sweep changes nothing", () => {
    const s = five().agree(0, 1, 2, 3);
    s.deadline();
    expect(s.deadline().writes).toBeNull();
    expect(s.violations()).toHaveLength(1);
  });

  it("writes nothing when the last vote was recorded first", () => {
    const s = five().agree(0, 1, 2, 3, 4);
    expect(s.deadline().writes).toBeNull();
  });

  it("takes votes that come in the same commit into account", () => {
    const s = five().agree(0, 1, 2);
    s.fold.commit(s.tx, { votes: [s.vote([3, 1])], deadlinePassed: true });
    expect(s.outcome()).toBe("THRESHOLD_REACHED 1");
    expect(s.absent()).toEqual([4]);
  });

  it("opens nothing: the sweep of an unknown transaction writes nothing", () => {
    expect(five().deadline().writes).toBeNull();
  });

  it("holds nothing against anybody when more than N−t are missing at once: an outage", () => {
    const s = five().agree(0, 1, 2);
    s.deadline();
    expect(s.outcome()).toBe("ABORTED_BYZANTINE SILENT_FAILURE");
    expect(s.absent()).toEqual([3, 4]);
    expect([s.bans(), s.violations()]).toEqual([[], []]);
  });

  it("judges nobody for a transaction that was aborted before", () => {
    const s = five();
    s.cast([0, 1], [0, 2]);
    expect(s.deadline().writes).toBeNull();
    expect(s.absent()).toBeNull();
  });

  it("does not expect trustees that are banned", () => {
    const s = five({ threshold: 3 });
    s.castIn("earlier", [4, 1], [4, 2]);
    s.cast([0, 1], [1, 1], [2, 1]);
    s.deadline();
    expect(s.absent()).toEqual([3]);
    expect(s.bans()).toEqual(["4 DOUBLE_VOTING PROOF"]);
  });

  it("bans nobody, however often a trustee is silent", () => {
    const s = five();
    for (let i = 0; i < 20; i++) {
      s.castIn(`tx${i}`, [0, 1], [1, 1], [2, 1], [3, 1]);
      s.deadline(`tx${i}`);
    }
    expect([s.fold.violations.length, s.bans()]).toEqual([20, []]);
  });

  it("holds nothing against anybody when the tally was in trouble meanwhile, and says that it is an outage", () => {
    const s = five().agree(0, 1, 2, 3);
    const judge = (storeTrouble: boolean) =>
      s.decide({ nowMs: 30_000, deadlinePassed: true, storeTrouble });
    const troubled = judge(true);
    expect(troubled.outage).toBe(true);
    expect(troubled.writes?.record?.absent).toEqual(["node-005"]);
    expect([troubled.writes?.violations, troubled.writes?.bans]).toEqual([[], []]);
    const calm = judge(false);
    expect([calm.outage, calm.writes?.violations.length]).toEqual([false, 1]);
  });

  it("judges by the charter's rules, whatever a record says of times", () => {
    const s = five().agree(0, 1, 2, 3);
    const { record } = s.snapshot();
    s.forge({ record: { ...record!, openedAtMs: 9, deadlineAtMs: 9 } });
    expect(s.cast([0, 1]).writes).toBeNull();
    s.deadline();
    expect(s.violations()).toEqual(["4 SILENT_FAILURE"]);
  });
});
