import { type Rules, renewCharter, unwrap } from "@quorate/core";
import { audit } from "@quorate/ledger";
import { nodeAt, signedCharter, txIdOf, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { clusterOf, DOMAIN, openBench } from "../testing/bench.ts";

const TX = txIdOf("tx");
const LAST = 3;

async function begin(version: Rules["version"] = 3) {
  const first = clusterOf({ trustees: 4, threshold: 3, rules: { version } });
  const bench = await openBench(first);
  const { tally, state } = bench.at(0);
  /** @param ballot one character a trustee: its value, or "." for no vote */
  const votesOf = (
    ballot: string,
    txId = "tx",
    set = tally.setOf(tally.tx(txIdOf(txId)).snapshot),
  ) =>
    [...ballot.matchAll(/\d/g)].map((one) =>
      vote({ ...first, set }, one.index, txId, Number(one[0])),
    );
  const cast = (ballot: string, txId = "tx"): void => {
    bench.hear(votesOf(ballot, txId));
    bench.run();
  };
  return {
    ...bench,
    tally,
    votesOf,
    cast,
    last: nodeAt(first, LAST),
    tx: () => state.tx(TX),
    renew: (): void => {
      const next = unwrap(renewCharter(tally.charter, { validUntilSeconds: 1 }));
      for (const { mempool } of bench.nodes) mempool.attest([], signedCharter(first, next, DOMAIN));
      bench.run();
      expect(tally.charter).toEqual(next);
    },
    /** The ledger's decisions on the id, after an audit has passed. */
    decisions: async () => {
      await bench.certify();
      const { report } = await audit(state.ledger, { charter: first.set.fingerprint }, first);
      expect(report.verdict).toBe("PASS");
      const { year } = (await state.ledger.head()) ?? expect.fail("it has entries");
      const bundle = new TextDecoder().decode(state.ledgerFile(`${year}/tile/entries/000`));
      const lists = [...bundle.matchAll(/"decisions":(\[.*?\])/g)];
      return lists.flatMap(([, list]) => JSON.parse(list)).filter(({ txId }) => txId === TX);
    },
  };
}

test("a lone id leaves with the second charter after its own, and its voter stays bound", async () => {
  const { cast, renew, tx, tally, last } = await begin();
  cast("...7");
  renew();
  expect(tx().snapshot.status).toBe("COLLECTING");
  renew();
  expect(tx()).toMatchObject({
    snapshot: { status: null, record: null },
    clocks: { day: null },
    opener: null,
    expiredVotes: new Map([[last.peerId, 7n]]),
  });
  expect(tally.head.lone.get(last.peerId)).toBe(0);
  cast("7777");
  expect(tx().snapshot).toMatchObject({ status: "SUBMITTED", record: { epoch: 3 } });
});

test.for([
  ["an id with a deadline stays", 3, "77"],
  ["under rules version 2 a lone id stays", 2, "7"],
] as const)("%s after two charters", async ([, version, ballot]) => {
  const { cast, renew, tx } = await begin(version);
  cast(ballot);
  renew();
  renew();
  expect(tx().snapshot).toMatchObject({ status: "COLLECTING", record: { epoch: 1 } });
});

test("an id that is lone only through an exclusion leaves too", async () => {
  const { cast, renew, tx } = await begin();
  for (const ballot of ["...7", "...8", "7"]) cast(ballot);
  renew();
  renew();
  expect(tx().snapshot.status).toBe(null);
});

test("a double vote on a lone id aborts nothing, in the tally and in the ledger", async () => {
  const { cast, tx, decisions } = await begin();
  for (const ballot of ["...7", "...8", "777"]) cast(ballot);
  expect(tx().snapshot.status).toBe("SUBMITTED");
  expect(await decisions()).toMatchObject([{ value: "7", disputed: false }]);
});

test("dissent on a lone id aborts nothing after its trustee's ban has ended", async () => {
  const { cast, renew, tx, tally, decisions } = await begin();
  cast("...8");
  cast("7778", "other");
  renew();
  cast("777");
  expect([tx().snapshot.status, tally.head.bans.size]).toEqual(["SUBMITTED", 0]);
  expect(await decisions()).toMatchObject([{ value: "7", disputed: false }]);
});

test("no block may hold an excluded trustee's vote after its ban has ended", async () => {
  const { cast, renew, tally, votesOf } = await begin();
  cast("7");
  cast("7778", "other");
  renew();
  expect(votesOf(".7.7").map((one) => tally.standingOf(one))).toEqual(["NEW", "BANNED"]);
});

test.for([
  ["an earlier block", false],
  ["the block that starts the deadline", true],
] as const)(
  "the ledger has the timeout of an id that lacks only the vote of a trustee banned in %s",
  async ([, isSameBlock]) => {
    const { cast, hear, votesOf, run, clock, tally, tx, decisions } = await begin();
    cast("...7");
    cast("...7", "other");
    hear(votesOf("...8", "other"));
    if (!isSameBlock) run();
    cast("77");
    await clock.advance(2 * tally.charter.rules.deadlineMs);
    run();
    expect(tx().snapshot.record?.reason).toBe("SILENT_FAILURE");
    expect(await decisions()).toMatchObject([{ reason: "SILENT_FAILURE" }]);
  },
);

test("the ledger has the abort of a double vote that follows the deadline's start", async () => {
  const { cast, decisions } = await begin();
  for (const ballot of ["7..7", "...8"]) cast(ballot);
  expect(await decisions()).toMatchObject([{ reason: "DOUBLE_VOTING" }]);
});
