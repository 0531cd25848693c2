import { type NodeStatus, problemOf, type TransactionView, type TrusteeView } from "@quorate/api";
import { NODE_STATUS } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { healthOf, unknownHealth } from "../../shell/submitter-health.ts";
import { fields, table } from "../../shell/table.ts";
import { PLAIN } from "../../testing/test-terminal.ts";
import { renderStatus } from "./status.ts";
import { missingVotes, renderTransaction } from "./transaction.ts";

const ESCAPE = String.fromCharCode(27);

describe("tables", () => {
  it("line up whatever the cells' colours", () => {
    const red = `${ESCAPE}[31mbad${ESCAPE}[39m`;
    const lines = table(
      ["A", "B"],
      [
        [red, "x"],
        ["good!", "y"],
      ],
    ).split("\n");
    expect(lines).toEqual(["A      B", `${red}    x`, "good!  y"]);
  });

  it("leave out fields without a value", () => {
    const lines = fields([
      ["name", "a"],
      ["nothing", null],
      ["longer", "b"],
    ]);
    expect(lines).toBe("name    a\nlonger  b");
  });
});

const TX: TransactionView = {
  txId: "tx-1",
  status: "ABORTED_BYZANTINE",
  value: null,
  reason: "MINORITY_VOTE",
  settled: true,
  final: false,
  archived: false,
  epoch: 1,
  openedAt: "2026-01-01T00:00:00.000Z",
  deadlineAt: "2026-01-01T00:00:30.000Z",
  unanimous: false,
  offenders: ["trustee-2"],
  absent: ["trustee-3"],
  votes: [
    { nodeId: "trustee-1", value: "18446744073709551615", issuedAt: "2026-01-01T00:00:00.000Z" },
    { nodeId: "trustee-2", value: "0", issuedAt: "2026-01-01T00:00:01.000Z" },
  ],
  violations: [{ nodeId: "trustee-2", type: "MINORITY_VOTE", grade: "OPINION" }],
  chain: null,
};

describe("a transaction", () => {
  it("that collects votes says how many are missing, and gives no number that it does not know", () => {
    const status = { epoch: 1, threshold: 4, rules: { deadlineMs: 30_000 } } as NodeStatus;
    const open = { ...TX, status: "COLLECTING", offenders: [] } as const;
    // Its two votes differ.
    expect(missingVotes(open, status)).toMatch(/3 more of the .*\n.*00:00:30.*aborted/);
    expect(missingVotes({ ...open, epoch: 0 }, status)).toContain("decided: more trustees");
  });

  it("shows status, reason, every vote in full and every violation", () => {
    expect(renderTransaction(TX, PLAIN)).toBe(
      [
        "transaction  tx-1",
        "status       ABORTED_BYZANTINE",
        "reason       MINORITY_VOTE",
        'final        not yet: "quorate tx" says when',
        "epoch        1",
        "opened       2026-01-01T00:00:00.000Z",
        "deadline     2026-01-01T00:00:30.000Z",
        "unanimous    no",
        "absent       trustee-3",
        "",
        "VOTER      VALUE                 ISSUED",
        "trustee-1  18446744073709551615  2026-01-01T00:00:00.000Z",
        "trustee-2  0                     2026-01-01T00:00:01.000Z",
        "",
        "VIOLATION      BY         GRADE",
        "MINORITY_VOTE  trustee-2  OPINION",
      ].join("\n"),
    );
  });

  it("that is aborted says until when it can't be final", () => {
    const pendingAbort = { signed: true, finalAfter: "2026-01-02T00:00:00.000Z" };
    expect(renderTransaction({ ...TX, pendingAbort }, PLAIN)).toMatch(
      /^final +not before 2026-01-02T00:00:00.000Z, when the previous charter expires$/m,
    );
    const early = { ...pendingAbort, signed: false, waitsFor: "deadline" };
    expect(renderTransaction({ ...TX, pendingAbort: early }, PLAIN)).toMatch(
      /^final +not before 2026-01-02T00:00:00.000Z, when its deadline passes$/m,
    );
    expect(renderTransaction({ ...TX, final: true }, PLAIN)).not.toContain("not yet");
  });

  it("shows its place on the chain once it has one", () => {
    const chain = { txHash: "0xabc", blockNumber: "12" };
    const shown = renderTransaction(
      { ...TX, status: "CONFIRMED", value: "7", reason: null, violations: [], chain },
      PLAIN,
    );
    expect(shown).toContain("chain        block 12, 0xabc");
    expect(shown).toContain("value        7");
    expect(shown).not.toContain("VIOLATION");
  });
});

const trustee = (nodeId: string, rest: Partial<TrusteeView> = {}): TrusteeView => ({
  nodeId,
  peerId: `12D3Koo${nodeId}`,
  online: true,
  banned: false,
  banReason: null,
  version: "0.1.0",
  apiUrl: null,
  absence: null,
  upSince: null,
  participation: { votes: 0, transactions: 0 },
  clockOffsetMs: null,
  lastVoteAt: null,
  ...rest,
});

describe("a node's status", () => {
  it("tells banned, online and offline trustees apart, and repeats the warnings", () => {
    const absence = { since: "2026-01-01T00:00:00.000Z" };
    const status: NodeStatus = {
      ...NODE_STATUS,
      clusterId: "demo",
      nodeId: "trustee-1",
      peerId: "12D3Koo1",
      version: "0.1.0",
      epoch: 3,
      charter: "0x01",
      rules: { version: 1, policy: "strict-abort", settleMs: 500, deadlineMs: 30_000 },
      threshold: 1,
      totalNodes: 3,
      faultBounds: { specified: 1, safety: -2, liveness: 2, warnings: ["two could win"] },
      ready: false,
      checks: [{ name: "etcd", ok: false, detail: "gone" }],
      trustees: [
        trustee("trustee-1", { version: null, apiUrl: "http://x:1" }),
        trustee("trustee-2", { online: false }),
        trustee("trustee-6", { absence }),
        trustee("trustee-3", { banned: true, banReason: "DOUBLE_VOTING" }),
      ],
      openTransactions: 2,
      pendingVotes: 3,
    };
    const submitter = healthOf([{ name: "account", ok: false, detail: "holds 0 wei" }]);
    const { since } = absence;
    const problems = [problemOf("warning", "TrusteeAbsent", "6 is absent", since)];
    const ALL = { all: true, nowMs: 0 };
    const shown = renderStatus({ ...status, problems }, submitter, PLAIN, ALL);
    expect(shown).toMatch(/^trustee-1 +online +- +http:\/\/x:1/m);
    expect(shown).toMatch(/^trustee-2 +offline/m);
    expect(shown).toMatch(/^trustee-3 +banned: DOUBLE_VOTING/m);
    expect(shown).toMatch(/^trustee-6 +absent/m);
    expect(shown).toContain(`TrusteeAbsent: 6 is absent, since ${since}\n  Ask its operator`);
    expect(shown).toMatch(/^etcd +not ok +gone$/m);
    expect(shown).toMatch(/^this node +not ready$/m);
    expect(shown).toMatch(/^submitter +not ready: account: holds 0 wei$/m);
    expect(shown).toContain("warning: two could win");
    expect(shown).toMatch(/^A trustee has missed a vote\n\nTrusteeAbsent/);
    expect(shown).toContain("as last seen in etcd");
    const quiet = { ...status, checks: [], problems: [] };
    expect(renderStatus(quiet, healthOf([]), PLAIN, ALL)).toMatch(/^Everything is working\n/);
    expect(renderStatus(quiet, unknownHealth("no link"), PLAIN, ALL)).toMatch(
      /^This node works.*may not: no link\n/,
    );

    const cursor = { block: 9, state: "current" };
    const cursors = [
      { ...cursor, nodeId: "trustee-1", endBlock: 500 },
      { ...cursor, nodeId: "trustee-2" },
    ];
    const watches = [
      { nodeId: "trustee-1", state: "counts", detail: "" },
      { nodeId: "trustee-2", state: "stale", detail: "it reports no more", heardAt: since },
    ];
    const statements = [{ kind: "refuted", text: "the hold", trustees: ["trustee-2"] }];
    const observed = {
      routes: [{ topic: "0x11", trustees: cursors }],
      guards: [{ address: "0x22", watches, statements }],
    };
    const bridged = renderStatus({ ...quiet, ...observed }, healthOf([]), PLAIN, ALL);
    expect(bridged).toMatch(/trustee-1 +block 9, current, ends at block 500\n.*-2 .*, no end\n/);
    expect(bridged).toMatch(
      /^state +unknown.*\nrefuted +trustee-2 says: the hold\nwatches +1 of 2 /m,
    );
    expect(bridged).toContain(`trustee-2  stale since ${since}: it reports no more`);

    const assets = [{ balance: null, available: { text: "5 OUSD" }, held: { text: "0 OUSD" } }];
    const withFunds = (isComplete) => {
      const funds = { assets, holds: { count: 3 }, isComplete, block: 7, readAt: 86_400 };
      const guards = [{ address: "0x22", watches, statements, funds }];
      return renderStatus({ ...quiet, guards }, healthOf([]), PLAIN, ALL);
    };
    expect(withFunds(false)).toMatch(/^holds +3, and some may be missing/m);
    expect(withFunds(true)).not.toContain("may be missing");
    expect(withFunds(true)).toMatch(
      /^funds +allowance left 5 OUSD, held 0 OUSD, at block 7, read at 1970-01-02T/m,
    );
  });
});
