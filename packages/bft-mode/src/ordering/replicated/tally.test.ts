// @module-tag sweeps

import {
  decideClaim,
  doubleVotingEvidence,
  framePartsOf,
  LIMITS,
  makeCharter,
  renewCharter,
  restartLog,
  type TxId,
  type TxSnapshot,
  unwrap,
  type VerifiedVote,
  withoutExcluded,
} from "@quorate/core";
import { audit } from "@quorate/ledger";
import {
  nodeAt,
  prng,
  SimClock,
  signedCharter,
  TallyFold,
  txIdOf,
  vote,
  votes,
} from "@quorate/testkit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { clusterOf, DOMAIN, openBench } from "../testing/bench.ts";
import { TALLY_MAX } from "./tally-state.ts";

const cluster = clusterOf({ trustees: 5, threshold: 4 });
const { settleMs, deadlineMs } = cluster.set.rules;
const [TX, HONEST, LIAR] = [txIdOf("tx"), [0, 1, 2, 3], 4];
const cast = (values: string, txId = "tx") =>
  [...values.matchAll(/\d/g)].map((one) => vote(cluster, one.index, txId, Number(one[0])));
const partsOf = (all: readonly VerifiedVote[]) =>
  framePartsOf(all, cluster.verify).map((part) => ({ part }));

async function begin(clock?: SimClock) {
  const bench = await openBench(cluster, clock);
  return { ...bench, tx: (txId = TX) => bench.at(0).tally.tx(txId).snapshot };
}

describe("the same votes through etcd's commits and through the log", () => {
  const outcomeOf = ({ status, claim, decision, record, votes: all, violations }: TxSnapshot) => ({
    said: [status, claim, decision, record?.offenders, record?.absent ?? []],
    votes: new Map([...all].map(([nodeId, one]) => [nodeId, one.vote.value])),
    violations,
  });

  test.for(Array.from({ length: 45 }, (_, seed) => seed))(
    "have the same outcome: seed %i",
    async (seed) => {
      const random = prng(seed);
      const trustees = 4 + random.below(4);
      const policy = seed % 2 === 0 ? "strict-abort" : "quarantine-and-continue";
      const own = clusterOf({
        trustees,
        threshold: 2 + random.below(trustees - 1),
        rules: { policy, version: seed < 30 ? 1 : 3 },
      });
      const txIds = ["a", "b", "c", "d"].map(txIdOf);
      const all = txIds.flatMap((txId) =>
        own.nodes.flatMap((_, i) => {
          const values = [[], [2], [1, 2], [2, 3]][random.below(24)] ?? [1];
          return values.map((value) => vote(own, i, txId, value));
        }),
      );
      const [log, etcd] = [await openBench(own), new TallyFold(own.set, own.verify)];
      const claim = (txId: TxId): void => {
        const decision = decideClaim(
          withoutExcluded(etcd.snapshot(txId), own.set),
          own.set,
          own.verify,
        );
        if (decision.kind === "claim") etcd.apply(decision.writes);
      };
      for (const one of random.shuffled(all)) {
        const { txId } = one.vote;
        // As `Admission` does. A banned trustee's second value is still evidence.
        const isHeard =
          !etcd.bans.has(one.peerId) || etcd.snapshot(txId).votes.has(one.vote.nodeId);
        if (isHeard) etcd.commit(txId, { votes: [one] });
        if (etcd.snapshot(txId).record?.unanimous) claim(txId);
        log.hear([one]);
        log.run();
        if (random.below(4) === 0) await log.restart(1 + random.below(trustees - 1));
      }
      txIds.forEach(claim);
      await log.clock.advance(2 * settleMs);
      log.run();
      for (const txId of txIds) etcd.commit(txId, { deadlinePassed: true });
      await log.clock.advance(2 * deadlineMs);
      log.run();
      await log.certify();
      for (const { tally, state } of log.nodes) {
        for (const txId of txIds)
          expect(outcomeOf(state.tx(txId).snapshot)).toEqual(outcomeOf(etcd.snapshot(txId)));
        expect([...tally.head.bans.keys()]).toEqual([...etcd.bans.keys()]);
      }
      // Each node's checkpoint has the others' cosignatures, so restarts have changed no byte.
      for (const { state } of log.nodes) {
        const { report } = await audit(state.ledger, { charter: own.set.fingerprint }, own);
        expect(report).toMatchObject({ verdict: "PASS", ids: etcd.decisions.size });
      }
    },
  );
});

describe("one lying proposer", () => {
  test("can't hurry a clock", async () => {
    const { hear, run, propose, finalize, at, tx } = await begin();
    hear([...cast("1111"), ...cast("11", "slow")]);
    run(HONEST);
    for (let turn = 0; turn < 3; turn++) {
      const { height } = at(0).tally.head;
      finalize(propose(LIAR, { marks: { settle: height, deadline: height, day: height } }));
    }
    expect([tx().status, tx(txIdOf("slow")).status]).toEqual(["THRESHOLD_REACHED", "COLLECTING"]);
  });

  test("can't keep dissent out until the claim, though the window has passed", async () => {
    const { hear, run, propose, finalize, clock, tx } = await begin();
    hear(cast("-1111"));
    run();
    hear(cast("2"));
    await clock.advance(2 * settleMs);
    finalize(propose(LIAR, { parts: [] }));
    expect(tx().status).toBe("THRESHOLD_REACHED");
    run();
    expect(tx().decision).toEqual({ kind: "ABORT", reason: "MINORITY_VOTE" });
  });

  test("can't end a clock with the word of a banned trustee, which hears nothing", async () => {
    const { hear, run, propose, finalize, clock, tx } = await begin();
    hear([...cast("11121", "banning"), ...cast("111")]);
    run();
    await clock.advance(2 * deadlineMs);
    for (const index of [3, LIAR]) finalize(propose(index));
    expect(tx().status).toBe("COLLECTING");
    run();
    expect(tx().status).toBe("ABORTED_BYZANTINE");
  });

  test("can't call a result confirmed, and f + 1 proposers can", async () => {
    const { hear, run, propose, finalize, at, clock, tx } = await begin();
    hear(cast("11111"));
    run();
    finalize(propose(LIAR, { confirmed: [TX] }));
    expect(at(0).tally.isValid(propose(LIAR, { confirmed: [TX] }), clock.nowMs())).toBe(false);
    expect(tx().status).toBe("SUBMITTED");
    at(0).mempool.attest([TX]);
    await clock.advance(3_000);
    run();
    expect(tx().status).toBe("CONFIRMED");
  });

  test("can't expire a claim, and c proposers can", async () => {
    const { hear, run, propose, finalize, at, tx } = await begin();
    hear(cast("11111"));
    run();
    const next = unwrap(renewCharter(cluster.set, { validUntilSeconds: 1 }));
    const renewed = unwrap(makeCharter({ ...next, rules: { ...next.rules, version: 2 } }));
    for (const index of HONEST)
      at(index).mempool.attest([], signedCharter(cluster, renewed, DOMAIN));
    run();
    const statuses = [LIAR, 0, 1, 2].map((index) => {
      finalize(propose(index, { expired: [TX] }));
      return tx().status;
    });
    expect(statuses).toEqual(["SUBMITTED", "SUBMITTED", "SUBMITTED", "ABORTED_BYZANTINE"]);
  });

  test("can't restart the log with a charter that the contract does not hold", async () => {
    const { hear, run, propose, at, clock } = await begin();
    hear(cast("1"));
    run();
    const { tally } = at(0);
    const last = { segment: 1, height: tally.head.height, hash: tally.head.hash };
    const next = unwrap(restartLog(cluster.set, last, { validUntilSeconds: 1 }));
    const block = propose(LIAR, { charter: signedCharter(cluster, next, DOMAIN) });
    expect(tally.isValid(block, clock.nowMs(), next)).toBe(true);
    expect(tally.isValid(block, clock.nowMs())).toBe(false);
  });

  test("gets no block accepted with an entry that is forged, or changes nothing", async () => {
    const { hear, run, propose, at, clock } = await begin();
    hear(cast("1"));
    run();
    const [fresh, other] = [vote(cluster, 1, "tx", 1), vote(cluster, 1, "tx", 2)];
    const forged = partsOf([fresh]).map(({ part }) => ({
      part: { ...part, signature: other.proof.signature },
    }));
    const unsigned = {
      charter: unwrap(renewCharter(cluster.set, { validUntilSeconds: 1 })),
      signatures: [],
    };
    const verdicts = [
      { parts: partsOf([fresh]), evidence: [doubleVotingEvidence(fresh, other)] },
      { parts: forged },
      { parts: partsOf(cast("1")) },
      { parts: [...partsOf([fresh]), ...partsOf([fresh])] },
      { evidence: [doubleVotingEvidence(fresh, fresh)] },
      { confirmed: [TX] },
      { charter: unsigned },
      { marks: { settle: 9, deadline: 0, day: 0 } },
      { timeMs: clock.nowMs() + 2 * 86_400_000 },
    ].map((edit) => at(0).tally.isValid(propose(LIAR, edit), clock.nowMs()));
    expect(verdicts).toEqual([true, ...Array(8).fill(false)]);
  });
});

test("a block that has a vote twice is invalid, whether or not a trustee has heard that vote", async () => {
  const { hear, propose, at, clock } = await begin();
  const fresh = cast("1");
  hear(fresh, [0]);
  const block = propose(LIAR, { parts: [...partsOf(fresh), ...partsOf(fresh)] });
  expect([0, 1].map((i) => at(i).tally.isValid(block, clock.nowMs()))).toEqual([false, false]);
});

test("a full block says nothing of clocks that ran out after the first vote that it leaves out", async () => {
  const { hear, run, propose, finalize, clock, tx } = await begin();
  hear(cast("1111"));
  run();
  for (let frame = 0; frame < 30; frame++)
    hear(
      votes(
        cluster,
        frame % 4,
        Array.from({ length: 256 }, (_, i) => ({ txId: `${frame}-${i}`, value: 1 })),
      ),
    );
  hear(cast("----2"));
  await clock.advance(2 * settleMs);
  for (const index of [0, 1]) finalize(propose(index));
  expect([tx().status, tx().votes.size]).toEqual(["THRESHOLD_REACHED", 4]);
  run();
  expect(tx().status).toBe("ABORTED_BYZANTINE");
});

test("after a day a lone id leaves and may open again, and one that has ended takes no vote", async () => {
  const { hear, run, at, clock, tx } = await begin();
  hear([...cast("1"), ...cast("1122", "split")]);
  run();
  await clock.advance(1.02 * LIMITS.loneTransactionMs);
  expect(run()).toBe(2);
  const standings = [...cast("1"), ...cast("----1", "split")].map((one) =>
    at(0).tally.standingOf(one),
  );
  expect([tx().status, ...standings]).toEqual([null, "NEW", "ARCHIVED"]);
  expect([
    at(0).state.pageAfter("stored", 0, "", 9),
    at(0).tally.head.lone.get(nodeAt(cluster, 0).peerId),
  ]).toEqual([[], 0]);
});

test("the next charter holds once f + 1 proposers have seen it in the contract, and ends a minority ban", async () => {
  const { hear, run, at } = await begin();
  hear(cast("11112"));
  run();
  const next = signedCharter(
    cluster,
    unwrap(renewCharter(cluster.set, { validUntilSeconds: 1 })),
    DOMAIN,
  );
  const after = (index: number) => {
    at(index).mempool.attest([], next);
    run();
    return [at(0).tally.charter.epoch, at(0).tally.head.bans.size];
  };
  expect([after(1), after(2)]).toEqual([
    [1, 1],
    [2, 0],
  ]);
});

test("a late vote under the charter before bans nobody under this one", async () => {
  const { hear, run, at, tx } = await begin();
  hear(cast("1112"));
  run();
  const charter = unwrap(renewCharter(cluster.set, { validUntilSeconds: 1 }));
  for (const index of [1, 2]) at(index).mempool.attest([], signedCharter(cluster, charter, DOMAIN));
  run();
  hear([...cast("----1"), vote({ ...cluster, set: charter }, 3, "next", 1)]);
  run();
  const found = [[...tx().violations.values()], at(0).tally.head.bans.size];
  expect(found).toEqual([[new Set(["MINORITY_VOTE"])], 0]);
  expect(tx(txIdOf("next")).record?.epoch).toBe(2);
});

test("a result whose votes lie in last year's shard passes the audit", async () => {
  const { hear, run, certify, at, clock } = await begin(
    new SimClock({ startMs: Date.UTC(2028, 0) - 100 }),
  );
  hear([...cast("1111"), ...cast("11112", "dissent")]);
  run();
  await clock.advance(2 * settleMs);
  run();
  await certify();
  const { report } = await audit(at(0).state.ledger, {}, cluster);
  expect(report).toMatchObject({ verdict: "PASS", ids: 2, entries: { shard: 2, ban: 2 } });
});

test("the cache of ids is bounded by their votes", async () => {
  const { cachedVotes } = TALLY_MAX;
  Object.assign(TALLY_MAX, { cachedVotes: 6 });
  onTestFinished(() => void Object.assign(TALLY_MAX, { cachedVotes }));
  const { at, hear, run, tx } = await begin();
  for (const txId of ["old", "new"]) {
    hear(cast("11111", txId));
    run();
  }
  const read = vi.spyOn(at(0).state, "tx");
  expect([tx(txIdOf("new")).votes.size, tx(txIdOf("old")).votes.size]).toEqual([5, 5]);
  expect(read.mock.calls).toEqual([["old"]]);
});

test("under rules version 1 a field that release 0.1.0 overlooks is overlooked", async () => {
  const { at, propose } = await openBench(clusterOf({ trustees: 4, threshold: 3 }));
  const block = propose(0, { timeMs: 1_700_000_000_000 });
  // The shorter number makes room, so the payload has the length that both releases expect.
  const payload = block.payload.replace("1700000000000", '17e11,"via":0');
  expect(payload).toHaveLength(block.payload.length);
  expect(at(0).tally.execute({ ...block, payload }).height).toBe(1);
});
