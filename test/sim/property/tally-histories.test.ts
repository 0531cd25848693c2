import { countVotes, isSettled, TX_STATUSES, type TxSnapshot, withClaim } from "@quorate/core";
import { nodeAt, txIdOf, valueOf } from "@quorate/testkit";
import * as fc from "fast-check";
import { it, expect } from "vitest";
import { forAll } from "./budget.ts";
import { type Cast, NODES_MAX, POLICIES, Scenario, TX } from "./scenario.ts";

const of = fc.constantFrom;

/** Whatever may happen to a few transactions of one cluster, also with a threshold of at most half. */
const histories = fc
  .integer({ min: 1, max: NODES_MAX })
  .chain((trustees) => fc.tuple(of(trustees), fc.nat(trustees)))
  .chain(([trustees, honest]) => {
    // Nodes from the index `honest` on may sign anything; those before it sign 1 only.
    const cast = fc
      .tuple(fc.nat(trustees - 1), of(1, 1, 1, 2, 3))
      .map(([node, value]): Cast => [node, node < honest ? 1 : value]);
    const what = fc.oneof(
      { weight: 8, arbitrary: fc.array(cast, { minLength: 1, maxLength: 6 }) },
      { weight: 3, arbitrary: of("deadline", "claim", "confirm") },
    );
    const op = fc.tuple(of(TX, txIdOf("tx-b"), txIdOf("tx-c")), what);
    return fc.record({
      trustees: of(trustees),
      threshold: fc.integer({ min: 1, max: trustees }),
      policy: of(...POLICIES),
      honest: of(honest),
      ops: fc.array(op, { minLength: 1, maxLength: 20 }),
    });
  });
type History = typeof histories extends fc.Arbitrary<infer T> ? T : never;
type Check = (s: Scenario, before: TxSnapshot, after: TxSnapshot, what: unknown) => void;

/** Runs a history; `check` sees each transaction before and after each step. */
function replay(history: History, check?: Check): Scenario {
  const s = new Scenario(history);
  for (const [nowMs, [txId, what]] of history.ops.entries()) {
    const before = s.snapshot(txId);
    if (what === "deadline") s.cast([], { deadlinePassed: true, nowMs }, txId);
    // The status comes from decide itself here, so it must always be backed.
    else if (what === "claim") expect(["claim", "not-ready"]).toContain(s.claim(txId).kind);
    else if (what === "confirm") s.confirm(txId);
    else s.cast(what, { nowMs }, txId);
    check?.(s, before, s.snapshot(txId), what);
  }
  return s;
}

const always = (runs: number, check: Check) => (): Promise<void> =>
  forAll(runs, histories, (history) => void replay(history, check));

it(
  "(c) the tally counts exactly the distinct votes, always",
  always(300, ({ fold }, _before, { txId, votes }) => {
    const counts = countVotes(votes.values());
    for (const value of [1, 2, 3].map(valueOf))
      expect(fold.count(txId, value)).toBe(counts.get(value) ?? 0);
  }),
);

it(
  "(d) it says THRESHOLD_REACHED only with t identical votes, and under strict-abort without dissent",
  always(700, ({ cluster: { set } }, _before, { status, record, votes, violations }) => {
    if (status !== "THRESHOLD_REACHED") return;
    const guilty = [...violations.keys()].filter((id) => violations.get(id)?.has("DOUBLE_VOTING"));
    const effective = [...votes].filter(([node]) => !guilty.includes(node));
    const forIt = effective.filter(([, v]) => v.vote.value === record?.value);
    expect(forIt.length).toBeGreaterThanOrEqual(set.threshold);
    if (set.rules.policy === "strict-abort") expect([guilty, forIt]).toEqual([[], effective]);
  }),
);

it("(e) it never bans an honest trustee with a PROOF", () =>
  forAll(700, histories, (history) => {
    const { fold, cluster } = replay(history);
    for (let node = 0; node < history.honest; node++)
      expect(fold.bans.get(nodeAt(cluster, node).peerId)?.grade).not.toBe("PROOF");
  }));

it("(f) it bans no trustee without stored evidence that convinces a stranger", () =>
  forAll(300, histories, (history) => {
    const s = replay(history);
    const { violations, bans } = s.fold;
    for (const { type, nodeId, evidence } of violations)
      expect(s.convicted(evidence)).toBe(type === "SILENT_FAILURE" ? null : nodeId);
    for (const { peerId, evidence } of bans.values())
      expect(violations.find((one) => one.evidence === evidence)?.peerId).toBe(peerId);
  }));

it(
  "(g) it never changes a settled outcome but from SUBMITTED to CONFIRMED, nor a recorded vote",
  always(700, ({ fold }, before, after, what) => {
    for (const [node, stored] of before.votes) expect(after.votes.get(node)).toBe(stored);
    if (!isSettled(before.status)) return;
    const confirmed = what === "confirm" && before.status === "SUBMITTED";
    expect(after.status).toBe(confirmed ? "CONFIRMED" : before.status);
    expect(after.record?.value).toBe(before.record?.value);
    expect(after.record?.reason).toBe(before.record?.reason);
    const kind = after.status === "ABORTED_BYZANTINE" ? "ABORT" : "SUBMIT";
    expect(fold.decisions.get(after.txId)?.kind).toBe(kind);
  }),
);

it("it heals or keeps whatever somebody forged, and never throws over it", async () => {
  const forgeries = fc.record({
    status: of(null, ...TX_STATUSES),
    value: of(null, ...[1, 2, 66].map(valueOf)),
    keepsRecord: fc.boolean(),
    hasStranger: fc.boolean(),
    late: fc.array(fc.nat(3), { maxLength: 3 }),
    deadlinePassed: fc.boolean(),
  });
  const foreign = new Scenario({ trustees: NODES_MAX, threshold: NODES_MAX }).vote([8, 2]);
  await forAll(
    700,
    histories,
    forgeries,
    (history, { status, value, late, deadlinePassed, ...how }) => {
      const s = replay(history);
      const real = s.snapshot();
      s.forge({
        status,
        record: how.keepsRecord && real.record ? { ...real.record, value } : null,
      });
      // A vote under the key of a node that is no trustee of this set.
      if (how.hasStranger && history.trustees < NODES_MAX)
        s.forge({ votes: new Map(real.votes).set(foreign.vote.nodeId, foreign) });
      const votes = late.filter((node) => node < history.trustees).map((node) => s.vote([node, 1]));
      const { writes } = s.decide({ votes, nowMs: 1_000, deadlinePassed });
      const stands = withClaim(s.snapshot()).status;
      if (isSettled(stands)) expect(writes?.status ?? stands).toBe(stands);
      if (writes?.status !== "THRESHOLD_REACHED") return;
      const counts = countVotes([...real.votes.values(), ...writes.newVotes]);
      expect(Math.max(0, ...counts.values())).toBeGreaterThanOrEqual(history.threshold);
    },
  );
});
