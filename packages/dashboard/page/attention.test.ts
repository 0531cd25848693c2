import { expect, test } from "vitest";
import { conditionsOf } from "./attention.ts";
import { onTheWay, type State } from "./state.ts";

const conditions = (state: unknown) => conditionsOf(state as State);

test("while PostgreSQL is away the page names it, and makes no count of 0", () => {
  const checks = [
    { name: "etcd", ok: true, detail: "nothing is known against it" },
    { name: "postgres", ok: false, detail: "connect ECONNREFUSED" },
  ];
  const submitter = { status: { counts: null, checks }, sender: null };
  expect(conditions({ status: null, submitter })).toEqual([
    { alert: "PostgreSQLDown", tone: "bad", text: "connect ECONNREFUSED" },
  ]);
  expect(onTheWay(null)).toBeNull();
  const none = { ASSIGNED: 0, INCLUDED: 0, ABORTED: 0, QUARANTINED: 0 };
  expect(onTheWay({ ...none, QUEUED: 1, CERTIFIED: 2, FINALIZED: 9 })).toBe(3);
});

test("an absent trustee does not count for the threshold, though its node is online", () => {
  const absence = { since: "2026-01-01T00:00:00.000Z", advice: "Ask it." };
  const trustees = [{}, {}, {}, { banned: true }, { absence }].map((t) => ({ online: true, ...t }));
  const state = { status: { threshold: 4, totalNodes: 5, trustees }, submitter: null };
  expect(conditions(state)[0]).toMatchObject({
    tone: "bad",
    text: "only 3 vote, 4 are needed: nothing is decided",
  });
});
