import {
  framePartsOf,
  makeCharter,
  renewCharter,
  restartLog,
  toBase64,
  unwrap,
} from "@quorate/core";
import { nodeAt, signedCharter, txIdOf, vote, votes } from "@quorate/testkit";
import { describe, expect, test, vi } from "vitest";
import { PAYLOAD_CHARS_MAX } from "../../consensus/messages.ts";
import { clusterOf, DOMAIN, openBench } from "../testing/bench.ts";
import { NO_MARKS } from "./clocks.ts";
import { parsePayload } from "./payload.ts";
import {
  CONFIRMED_MAX,
  confirmationBytes,
  NO_REPORTS,
  timerReportBytes,
} from "./signed-reports.ts";

// Seven trustees: f is 2, and a quorum is 5.
const cluster = clusterOf({ trustees: 7, threshold: 5, rules: { version: 3 } });
const { settleMs, deadlineMs } = cluster.set.rules;
const TX = txIdOf("tx");
const PLACE = { txHash: `0x${"ab".repeat(32)}`, blockNumber: "5" };
const cast = (values: string, txId = "tx") =>
  [...values.matchAll(/\d/g)].map((one) => vote(cluster, one.index, txId, Number(one[0])));

function signedBy(index: number, fields: object, bytes: Uint8Array) {
  const { peerId, signer } = nodeAt(cluster, index);
  return { signer: peerId, ...fields, signature: toBase64(signer.sign(bytes)) };
}

/** A bench on which these votes are in a final block. */
async function after(values: string) {
  const bench = await openBench(cluster);
  bench.hear(cast(values));
  bench.run();
  const { tally } = bench.at(0);
  /** A block without votes, and with exactly these reports. */
  const blockOf = (signed: object) =>
    bench.propose(6, { parts: [], signed: { ...NO_REPORTS, ...signed } });
  const context = (other: object) => ({
    charter: tally.charter,
    segment: tally.segment,
    claimOf: (txId) => tally.claimOf(txId),
    ...other,
  });
  return {
    ...bench,
    tally,
    tx: () => tally.tx(TX),
    order: (signed: object) => bench.finalize(blockOf(signed)),
    isValid: (signed: object) => tally.isValid(blockOf(signed), bench.clock.nowMs()),
    timersOf: (indexes: number[], other = {}, height = tally.head.height) => {
      const marks = { ...NO_MARKS, settle: height };
      const bytes = timerReportBytes(marks, context(other));
      return { timers: indexes.map((index) => signedBy(index, { marks }, bytes)) };
    },
    confirmationsOf: (indexes: number[], other = {}, deliveries = [{ ...PLACE, count: 1 }]) => {
      const fields = { confirmed: [TX], deliveries };
      const bytes = confirmationBytes(fields, context(other));
      return { confirmations: indexes.map((index) => signedBy(index, fields, bytes)) };
    },
  };
}

describe("a settle window", () => {
  test("ends in one block", async () => {
    const { clock, run, tx } = await after("11111");
    await clock.advance(2 * settleMs);
    expect([run(), tx().snapshot.status]).toEqual([1, "SUBMITTED"]);
  });

  test("needs the reports of a quorum, which may come in several blocks", async () => {
    const { order, timersOf, tx } = await after("11111");
    order(timersOf([0, 1, 2, 3]));
    expect(tx().snapshot.status).toBe("THRESHOLD_REACHED");
    order(timersOf([4]));
    expect(tx().snapshot.status).toBe("SUBMITTED");
  });

  test("needs the reports of f + 1 trustees that are not banned", async () => {
    const { hear, run, order, timersOf, tx } = await after("11111");
    hear([...cast("----123", "twice"), ...cast("----456", "twice")]);
    run();
    order(timersOf([0, 1, 4, 5, 6]));
    expect(tx().snapshot.status).toBe("THRESHOLD_REACHED");
    order(timersOf([2]));
    expect(tx().snapshot.status).toBe("SUBMITTED");
  });

  test("is not reported by a trustee that holds dissent, so no leader can leave that out", async () => {
    const { hear, clock, report, finalize, propose, run, tx } = await after("11111");
    hear(cast("-----2"), [0, 1, 2]);
    await clock.advance(2 * settleMs);
    report();
    finalize(propose(6, { parts: [] }));
    expect(tx().snapshot.status).toBe("THRESHOLD_REACHED");
    run();
    expect(tx().snapshot.decision).toEqual({ kind: "ABORT", reason: "MINORITY_VOTE" });
  });

  test("is not held back by votes that came after its end, or that are on other ids", async () => {
    const { hear, clock, report, finalize, propose, tx } = await after("11111");
    hear(cast("1", "other"));
    await clock.advance(2 * settleMs);
    hear(cast("-----1"));
    report();
    finalize(propose(6, { parts: [] }));
    expect(tx().snapshot.status).toBe("SUBMITTED");
  });
});

test("a trustee whose vote waits for a block is not recorded as absent", async () => {
  const { hear, clock, report, finalize, propose, run, tx } = await after("111111");
  hear(cast("------1"));
  await clock.advance(2 * deadlineMs);
  report();
  finalize(propose(6, { parts: [] }));
  run();
  expect([tx().snapshot.votes.size, tx().snapshot.violations.size]).toEqual([7, 0]);
});

test("f + 1 confirmations confirm a result and name its transaction, and f do not", async () => {
  const { order, confirmationsOf, tx } = await after("1111111");
  order(confirmationsOf([5, 6]));
  expect(tx().snapshot.status).toBe("SUBMITTED");
  order(confirmationsOf([0, 1]));
  expect(tx()).toMatchObject({
    snapshot: { status: "CONFIRMED", record: { chain: PLACE } },
    seenBy: [],
  });
});

test("a leader includes only f + 1 confirmations of a result", async () => {
  const { nodes, report, propose } = await after("1111111");
  for (const { mempool } of nodes) mempool.attest([TX]);
  report();
  expect(unwrap(parsePayload(propose(3).payload, 3)).signed.confirmations).toHaveLength(3);
});

test("a leader reads each id of a backlog once, however many trustees confirm it", async () => {
  const { nodes, at, report, propose } = await after("1111111");
  at(0).tally.forget(TX);
  const read = vi.spyOn(at(0).state, "withoutVotes");
  for (const { mempool } of nodes) mempool.attest([TX]);
  report();
  propose(0);
  expect(read).toHaveBeenCalledOnce();
});

describe("a report is invalid", () => {
  const terms = { validUntilSeconds: 1 };
  const ELSEWHERE = {
    "of another cluster": { charter: unwrap(makeCharter({ ...cluster.set, clusterId: "other" })) },
    "of another charter": { charter: unwrap(renewCharter(cluster.set, terms)) },
    "of another segment": { segment: 2 },
  };

  test.for(Object.entries(ELSEWHERE))("%s", async ([, other]) => {
    const { isValid, timersOf, confirmationsOf } = await after("1111111");
    expect(isValid({ ...timersOf([0]), ...confirmationsOf([0]) })).toBe(true);
    expect(isValid(timersOf([0], other))).toBe(false);
    expect(isValid(confirmationsOf([0], other))).toBe(false);
  });

  test("if its signer confirmed another value", async () => {
    const { isValid, confirmationsOf } = await after("1111111");
    expect(isValid(confirmationsOf([0], { claimOf: () => 2n }))).toBe(false);
  });

  test("if a leader changes its signer, timer, height, id or transaction", async () => {
    const { isValid, timersOf, confirmationsOf, hear, run } = await after("1111111");
    hear(cast("1111111", "other"));
    run();
    const [timer] = timersOf([0]).timers;
    const [confirmation] = confirmationsOf([0]).confirmations;
    const signer = nodeAt(cluster, 1).peerId;
    const timers = [
      { signer },
      { marks: { ...NO_MARKS, deadline: timer.marks.settle } },
      { marks: { ...NO_MARKS, settle: timer.marks.settle - 1 } },
    ];
    for (const edit of timers) expect(isValid({ timers: [{ ...timer, ...edit }] })).toBe(false);
    for (const edit of [{ signer }, { confirmed: ["other"] }, { deliveries: [] }])
      expect(isValid({ confirmations: [{ ...confirmation, ...edit }] })).toBe(false);
  });

  test("twice, about a future block, or with a transaction for more ids than it has", async () => {
    const { isValid, order, timersOf, confirmationsOf, tally } = await after("1111111");
    expect(isValid(timersOf([0, 0]))).toBe(false);
    expect(isValid(confirmationsOf([0, 0]))).toBe(false);
    expect(isValid(timersOf([0], {}, tally.head.height + 1))).toBe(false);
    expect(isValid(confirmationsOf([0], {}, [{ ...PLACE, count: 2 }]))).toBe(false);
    const [timers, confirmations] = [timersOf([0]), confirmationsOf([0])];
    order({ ...timers, ...confirmations });
    expect([isValid(timers), isValid(confirmations)]).toEqual([false, false]);
  });

  test("with an id twice, or one that is confirmed already", async () => {
    const { hear, run, order, isValid, confirmationsOf, tally } = await after("1111111");
    hear(cast("1111111", "new"));
    run();
    order(confirmationsOf([1, 2, 3]));
    const verdicts = [["new"], ["new", "new"], ["new", "tx"], []].map((confirmed) => {
      const fields = { confirmed, deliveries: [] };
      return isValid({ confirmations: [signedBy(0, fields, confirmationBytes(fields, tally))] });
    });
    expect(verdicts).toEqual([true, false, false, false]);
  });

  test("in the block that restarts the log", async () => {
    const { tally, propose, timersOf, clock } = await after("11111");
    const last = { segment: 1, height: tally.head.height, hash: tally.head.hash };
    const next = unwrap(restartLog(cluster.set, last, terms));
    const charter = signedCharter(cluster, next, DOMAIN);
    const verdicts = [{}, timersOf([0])].map((some) =>
      tally.isValid(
        propose(6, { charter, signed: { ...NO_REPORTS, ...some } }),
        clock.nowMs(),
        next,
      ),
    );
    expect(verdicts).toEqual([true, false]);
  });
});

describe("a payload", () => {
  const specsOf = (count: number, name = (i: number) => `id-${i}`) =>
    Array.from({ length: count }, (_, i) => ({ txId: name(i), value: 10n ** 18n + BigInt(i) }));

  test("lists each id and value once, and reads back whole and partial frames", async () => {
    const { hear, propose } = await openBench(cluster);
    const frames = cluster.nodes.map((_, index) => votes(cluster, index, specsOf(50)));
    const all = frames.flatMap((frame, index) => frame.slice(index % 2));
    hear(all);
    const { payload } = propose(0);
    expect(payload.split("id-7")).toHaveLength(2);
    expect(payload.split(String(10n ** 18n + 7n))).toHaveLength(2);
    const parts = unwrap(parsePayload(payload, 3)).parts.map(({ part }) => part);
    expect(parts).toEqual(framePartsOf(all, cluster.verify));
  });

  test("is invalid with an unused, repeated or missing pair", async () => {
    const { hear, propose, at, clock } = await openBench(cluster);
    hear(cast("11"));
    const block = propose(0);
    const json = JSON.parse(block.payload);
    const [pair] = json.pairs;
    const verdicts = [[pair], [pair, ["other", "1"]], [pair, pair], [], [7]].map((pairs) =>
      at(0).tally.isValid({ ...block, payload: JSON.stringify({ ...json, pairs }) }, clock.nowMs()),
    );
    expect(verdicts).toEqual([true, false, false, false, false]);
  });

  test("has room for a full confirmation of the longest ids", { tags: ["sweeps"] }, async () => {
    const small = clusterOf({ trustees: 2, threshold: 2, rules: { version: 3 } });
    const { hear, run, at, report, propose, finalize } = await openBench(small);
    const specs = specsOf(CONFIRMED_MAX, (i) => String(i).padStart(128, "x"));
    for (let from = 0; from < specs.length; from += 250)
      for (const index of [0, 1]) hear(votes(small, index, specs.slice(from, from + 250)));
    run();
    at(0).mempool.attest(specs.map(({ txId }) => txId));
    report();
    const block = propose(1);
    expect(block.payload.length).toBeLessThan(0.6 * PAYLOAD_CHARS_MAX);
    finalize(block);
    expect(at(0).state.withStatus("CONFIRMED")).toHaveLength(CONFIRMED_MAX);
  });
});
