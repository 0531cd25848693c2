import type { SubmitterStatusView } from "@quorate/api";
import { expect, test } from "vitest";
import { conditionsOf } from "./attention.ts";
import { onTheWay, type State } from "./state.ts";

const STATUS: SubmitterStatusView = {
  clusterId: "demo",
  version: "1",
  leading: true,
  address: "0xa1",
  chainId: 1,
  contractAddress: "0xc0",
  schema: "quorate",
  counts: null,
  projectorRevision: null,
  checks: [
    { name: "etcd", ok: true, detail: "nothing is known against it" },
    { name: "postgres", ok: false, detail: "connect ECONNREFUSED" },
  ],
};

test("while PostgreSQL is away the page names it, and makes no count of 0", () => {
  const state: State = {
    kind: "node",
    status: null,
    problem: null,
    feed: "live",
    transactions: [],
    bans: [],
    samples: [],
    counted: { votes: 0, decided: 0 },
    nowMs: 0,
    submitter: {
      problem: null,
      explorerUrl: null,
      status: STATUS,
      sender: null,
      reputations: [],
      submissions: [],
    },
  };
  expect(conditionsOf(state)).toEqual([
    { alert: "PostgreSQLDown", tone: "bad", text: "connect ECONNREFUSED" },
  ]);
  expect(onTheWay(STATUS.counts)).toBeNull();
  const none = { ASSIGNED: 0, INCLUDED: 0, ABORTED: 0, QUARANTINED: 0 };
  expect(onTheWay({ ...none, QUEUED: 1, CERTIFIED: 2, FINALIZED: 9 })).toBe(3);
});

test("an absent trustee does not count for the threshold, though its node is online", () => {
  const absence = { since: "2026-01-01T00:00:00.000Z", advice: "Ask it." };
  const trustees = [{}, {}, {}, { banned: true }, { absence }].map((t) => ({ online: true, ...t }));
  const state: unknown = { status: { threshold: 4, totalNodes: 5, trustees }, submitter: null };
  expect(conditionsOf(state as State)[0]).toMatchObject({
    tone: "bad",
    text: "only 3 vote, 4 are needed: nothing is decided",
  });
});
