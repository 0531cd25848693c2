import { problemOf, problemsHeard, problemsOfChecks } from "@quorate/api";
import { NODE_STATUS } from "@quorate/testkit";
import { expect, test } from "vitest";
import { healthOf } from "../../shell/submitter-health.ts";
import { PLAIN } from "../../testing/test-terminal.ts";
import { renderStatus } from "./status.ts";

const NOW_MS = Date.parse("2030-01-01T12:00:00Z");
const NAMES = ["anna", "ben", "cleo", "dora"];
const addressOf = (digit) => `0x${String(digit).repeat(40)}`;

const bridgeOf = (name, digit, more = {}) => ({
  name,
  sourceChainId: 1,
  destinationChainId: 100,
  consumer: addressOf(digit),
  paid: 1_200,
  unchecked: 0,
  untracked: 0,
  unpaid: [],
  failingSince: null,
  silentSince: null,
  ...more,
});

function guardOf(digit, { kind = "unpaused", pausedBy = null, awaitingApproval } = {}) {
  const [balance, available, held] = ["900", "50", "0"].map((sum) => ({ text: `${sum} OUSD` }));
  const reportOf = (at) => ({ guardian: addressOf(at + 1), pausedBy });
  return {
    chainId: 100,
    address: addressOf(digit),
    statements: [{ kind }],
    watches: NAMES.map((nodeId, at) => ({ nodeId, state: "counts", report: reportOf(at) })),
    funds: { readAt: NOW_MS / 1_000, assets: [{ balance, available, held }], awaitingApproval },
  };
}

function render(more, submitter = healthOf([])) {
  const status = {
    ...NODE_STATUS,
    nodeId: "anna",
    clusterId: "prod",
    version: "1.0.0",
    ready: true,
    threshold: 3,
    faultBounds: { warnings: [] },
    checks: [],
    trustees: NAMES.map((nodeId) => ({ nodeId, online: true, banned: false })),
    openTransactions: 0,
    pendingVotes: 0,
    bridges: [bridgeOf("dollars", "a"), bridgeOf("euros", "b")],
    guards: [guardOf("a"), guardOf("b")],
    problems: [],
    ...more,
  };
  return renderStatus(status, submitter, PLAIN, { all: false, nowMs: NOW_MS });
}

const verdictOf = (more) => render(more).split("\n\n")[0];

test("two healthy bridges fit a screen, after the verdict", () => {
  expect(render({})).toBe(`Everything is working
No deposit is waiting. 4 of 4 trustees are online, and 3 are needed.

bridge      dollars: chain 1 to chain 100, open, watches 4 of 4 healthy
  deposits  none waiting, 1,200 paid
  funds     balance 900 OUSD, allowance left 50 OUSD, held 0 OUSD

bridge      euros: chain 1 to chain 100, open, watches 4 of 4 healthy
  deposits  none waiting, 1,200 paid
  funds     balance 900 OUSD, allowance left 50 OUSD, held 0 OUSD

node       anna of prod, version 1.0.0, ready
trustees   4 of 4 trustees are online, and 3 are needed.
submitter  ready
open       0 transactions, 0 pending votes`);
});

test("the verdict names the bridge, and who is missing or has paused", () => {
  const unpaid = [{ stage: "payable", count: 3, oldestSeenAt: "2030-01-01T11:41:00Z" }];
  const late = { bridges: [bridgeOf("euros", "b", { unpaid, isLate: true })] };
  const noRelay = problemOf("warning", "DepositsUnpaid", "x");
  const minor = problemOf("warning", "ClockSkew", "x");
  expect(verdictOf({ ...late, problems: [minor, noRelay] })).toMatch(
    /^Deposits look payable, but have not been paid\nBridge "euros" has 3 deposits waiting for a relay, the oldest for 19 min/,
  );
  const awaitingApproval = { first: [{ isLate: true, missing: [addressOf(2), addressOf(9)] }] };
  const waiting = [problemOf("warning", "ApprovalsMissing", "x")];
  expect(verdictOf({ guards: [guardOf("a", { awaitingApproval })], problems: waiting })).toMatch(
    /bridge "dollars" is waiting for approval from ben, 0x9{40}\.$/,
  );
  const paused = [guardOf("b", { kind: "paused", pausedBy: addressOf(3) })];
  const problems = [problemOf("critical", "GuardPaused", "x"), noRelay];
  expect(verdictOf({ guards: paused, problems })).toMatch(
    /^1 of 2 bridges is paused\nBridge "euros" was paused by cleo,/,
  );
});

test("the watch of an offline trustee is not called healthy", () => {
  const trustees = NAMES.map((nodeId, at) => ({ nodeId, online: at < 2, banned: false }));
  expect(render({ trustees })).toContain("watches 2 of 4 healthy");
});

test("a deposit that reverts is named in the verdict, although it raises no alert", () => {
  const unpaid = [{ stage: "reverts", count: 1, oldestSeenAt: "2030-01-01T11:41:00Z" }];
  expect(verdictOf({ bridges: [bridgeOf("euros", "b", { unpaid })] })).toMatch(
    /^Working, but 1 deposit cannot be paid\n1 deposit not paid yet: 1 reverting/,
  );
});

test("a source transaction that stays unverified ends the claim that no deposit is waiting", () => {
  const renderSince = (unverifiedSince) =>
    render({ bridges: [bridgeOf("dollars", "a", { unverifiedSince })], guards: [guardOf("a")] });
  expect(renderSince("2030-01-01T11:59:50Z")).toMatch(/Everything is working[^]*none waiting/);
  const text = renderSince("2030-01-01T11:41:00Z");
  expect(text).toContain("a source transaction has been unverified for 19 min");
  expect(text).not.toMatch(/Everything is working|none waiting|No deposit is waiting/);
});

test("deposits that revert are not called an outage, because any depositor can make them", () => {
  const problems = [problemOf("warning", "PaymentsReverting", "x")];
  expect(verdictOf({ problems })).toBe("The payments of the newest deposits revert");
});

test("a displaced deposit is called a sign of theft, before deposits that are only overdue", () => {
  const overdue = problemOf("warning", "DepositsOverdue", "x");
  const displaced = { ...overdue, diagnosis: "deposit-displaced" };
  expect(verdictOf({ problems: [overdue] })).toBe("Deposits are overdue");
  expect(verdictOf({ problems: [overdue, displaced] })).toBe(
    "Theft suspected: a deposit is displaced",
  );
});

test("outdated figures never say that no deposit is waiting", () => {
  const bridges = [bridgeOf("dollars", "a", { failingSince: "2030-01-01T11:58:00Z" })];
  expect(verdictOf({ bridges, guards: [guardOf("a")] })).not.toContain("deposit");
  expect(render({ bridges })).toMatch(/warning +.*failed to check deposits for 2 min/);
});

test.each([
  ["no observer reports it", []],
  ["its observer is silent", [bridgeOf("euros", "b", { silentSince: "2030-01-01T11:58:00Z" })]],
  ["old deposits are not checked", [bridgeOf("euros", "b", { unchecked: 9 })]],
  ["its consumer reports no payments", [bridgeOf("euros", "b", { untracked: 9 })]],
])("the verdict does not vouch for a bridge if %s", (_, others) => {
  const verdict = verdictOf({ bridges: [bridgeOf("dollars", "a"), ...others] });
  expect(verdict).toMatch(/^Working, but this node cannot tell whether all deposits are paid\n/);
  expect(verdict).toMatch(/\nBridge "(euros|0xb{40})": /);
  expect(verdict).not.toContain("No deposit is waiting");
});

test("many problems are cut short, but an announcement is shown whole", () => {
  const call = `setGuardians([${NAMES.map((_, at) => addressOf(at)).join()}])`;
  const problems = Array.from({ length: 9 }, () => problemOf("warning", "ClockSkew", "x"));
  const text = render({
    problems: [...problems, problemOf("warning", "GuardChangeAnnounced", call)],
  });
  expect(text).toContain("and 5 more (ClockSkew): see quorate status --all");
  expect(text).toContain(call);
});

test("recent aborts are listed with their reason, and say when they become final", () => {
  const abort = { reason: "SPLIT_VOTE", openedAt: "11:00", final: false };
  const newest = [
    { ...abort, txId: "c", pendingAbort: { signed: false, finalAfter: null } },
    { ...abort, txId: "b", pendingAbort: { signed: true, finalAfter: "tomorrow" } },
    { ...abort, txId: "a", final: true },
  ];
  expect(render({ aborts: { count: 9, notFinal: 2, complete: false, newest } })).toContain(`
Aborted ids: at least 9 in the last two days, 2 not final yet. The newest 3:
TX  OPENED  REASON      FINAL
c   11:00   SPLIT_VOTE  not yet: it needs the trustees' signatures
b   11:00   SPLIT_VOTE  not before tomorrow, when the previous charter expires
a   11:00   SPLIT_VOTE  yes
`);
});

test("an empty account is named once", () => {
  const checks = [
    {
      name: "account",
      alert: "SubmitterLowBalance",
      ok: false,
      detail: `it holds 0 wei: fund ${addressOf(7)}`,
    },
  ];
  const problems = problemsHeard(problemsOfChecks("submitter", checks));
  const text = render({ problems }, healthOf(checks));
  expect(text.split(addressOf(7))).toHaveLength(2);
  expect(text).toMatch(/^submitter +not ready: see the problems above$/m);
});

test("questions get a line only if some are open or need attention", () => {
  const some = (count) => ({ count, names: [] });
  const none = { waiting: 0, overdue: some(0), disputed: some(0), overruled: some(0) };
  const lineOf = (counts) =>
    /^questions +(.*)$/m.exec(
      render({ questions: { ...none, exhausted: some(0), ...counts } }),
    )?.[1];
  expect(lineOf({})).toBeUndefined();
  expect(lineOf({ waiting: 7, overdue: some(2), overruled: some(1) })).toBe(
    "7 waiting (2 overdue), 1 overruled in the last day",
  );
  expect(lineOf({ disputed: some(3), held: some(2), expired: some(1) })).toBe(
    "3 disputed (2 held), 1 expired in the last day",
  );
});
