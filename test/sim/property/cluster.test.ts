import { encodeFrame, type PeerId, verifyEvidence } from "@quorate/core";
import type { Change, GossipMessage } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import { nodeAt, onlySet, signedFrame, simVerify, tamper, txIdOf } from "@quorate/testkit";
import * as fc from "fast-check";
import { expect } from "vitest";
import { FaultLoss } from "../../kit/hooks/faults/fault-point.ts";
import { withFaultPoints } from "../../kit/hooks/faults/faulty-ports.ts";
import { faultOf } from "../etcd-mode/lib/faults/faults.ts";
import type { Mutant } from "../etcd-mode/lib/mutants.ts";
import { calmPlan, type Plan } from "../etcd-mode/lib/plan.ts";
import { inWorld, stormAndCalm } from "../etcd-mode/lib/run-seed.ts";
import type { World } from "../etcd-mode/lib/world.ts";
import { slowLaw } from "./budget.ts";
import { POLICIES } from "./scenario.ts";

// The five main properties in the simulator's world, whose own laws must hold as well.

/** All nodes are up by then. */
const START_MS = 500;
const TX = txIdOf("tx");

const of = fc.constantFrom;
const atMs = fc.nat(500).map((ms) => START_MS + ms);
const weather = { policy: of(...POLICIES), faulty: fc.boolean(), seed: fc.nat() };

interface Word {
  readonly node: number;
  readonly value: number;
  readonly atMs: number;
  readonly txId?: string;
  /** Who hears it; all by default. */
  readonly to?: readonly number[];
  /** Default: `atMs`. The same word at another time is other bytes. */
  readonly signedAtMs?: number;
  /** Published by another trustee than its signer. */
  readonly by?: number;
  readonly isSpoilt?: boolean;
}

interface Play extends Pick<Plan, "trustees" | "threshold" | "seed"> {
  readonly policy?: Plan["policy"];
  /** The trustees from this index on run no node. */
  readonly honest: number;
  /** etcd loses a fifth of its replies. */
  readonly faulty?: boolean;
  /** What operators ask of their nodes. */
  readonly casts?: readonly Word[];
  /** What is signed and published past the nodes. */
  readonly said?: readonly Word[];
}

const castOf = ({ node, value, atMs, txId = TX }: Word) => {
  return { node, value: BigInt(value), atMs, txId, mistake: null };
};

function publish({ keys, clock, gossips }: World, word: Word): void {
  const { node, value, txId = TX, by = node, to, signedAtMs = word.atMs } = word;
  const issuedAtMs = clock.nowMs() - clock.monotonicMs() + signedAtMs;
  const frame = encodeFrame(signedFrame(keys, node, [{ txId, value, issuedAtMs }]));
  const bytes = word.isSpoilt ? tamper(frame, frame.length - 1) : frame;
  if (to === undefined) void gossips[by]!.publish(bytes);
  else gossips[by]!.publishTo(new Set(to.map((one) => nodeAt(keys, one).peerId)), bytes);
}

/** Plays votes without a submitter, until all deadlines have passed. No peer forwards. */
async function play({ honest, faulty, casts = [], said = [], ...terms }: Play) {
  // Short, for simulated time costs real time. But longer than the retries after a lost reply.
  const deadlineMs = faulty ? 8_000 : 2_000;
  const plan = calmPlan({
    policy: "strict-abort",
    ...terms,
    deadlineMs,
    submitters: 0,
    byzantine: range(honest, terms.trustees).map((index) => ({ index, kind: "silent" })),
    casts: casts.map(castOf),
    faults: [
      faultOf("gossip-duplicate", 0, deadlineMs),
      ...(faulty
        ? [faultOf("etcd-reply-lost", START_MS, deadlineMs + 1_000, { extent: 1 / 6 })]
        : []),
    ],
  });
  const heard: GossipMessage[] = [];
  const disconnectedEarly: PeerId[] = [];
  const node: Mutant["node"] = ({ gossip, ...ports }, { tally }) => ({
    ...ports,
    gossip: overriding(gossip, {
      ban: (peer) => {
        if (!tally.bans.has(peer)) disconnectedEarly.push(peer);
        gossip.ban(peer);
      },
      setValidator: (validator) =>
        gossip.setValidator((message) => (heard.push(message), validator(message))),
    }),
  });
  const revisions: (readonly Change[])[] = [];
  const world = await inWorld(plan, { mutant: { node }, forwards: false }, async (world) => {
    world.tally.observe(({ changes }) => revisions.push(changes));
    for (const word of said) world.clock.schedule(word.atMs, () => publish(world, word));
    await world.clock.advance(deadlineMs + 5_000);
  });
  const { snapshot } = await world.etcdServer.read(TX);
  const bans = new Map([...world.tally.bans].map(([peer, { ban }]) => [world.placeOf(peer), ban]));
  const { findings } = world.witness;
  return { world, findings, snapshot, bans, revisions, heard, disconnectedEarly };
}

/** Exactly these trustees are banned, by evidence that convicts them, and all have disconnected them. */
function expectBanned(played: Awaited<ReturnType<typeof play>>, nodes: readonly number[]): void {
  const { keys, gossips, nodes: seats } = played.world;
  expect(played.findings).toEqual([]);
  expect(new Set(played.bans.keys())).toEqual(new Set(nodes));
  for (const { peerId, evidence } of played.bans.values()) {
    const found = verifyEvidence(evidence, onlySet(keys.set), simVerify);
    expect(found).toMatchObject({ ok: true, value: { peerId } });
    for (const { index } of seats) expect(gossips[index]!.banned).toContain(peerId);
  }
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => from + i);

const hearers = (minLength: number, nodes: number) =>
  fc.uniqueArray(fc.nat(nodes - 1), { minLength, maxLength: nodes });

// Submit(vote)ⁿ = Submit(vote)
{
  const to = hearers(2, 5);
  const again = fc.record({
    afterMs: fc.oneof(fc.nat(30), fc.nat(500)),
    how: of("re-publish", "re-sign", "re-sign", "to all"),
    to,
  });
  const repeats = fc.array(again, { minLength: 1, maxLength: 6 });
  const words = fc.uniqueArray(
    fc.record({ node: fc.nat(4), value: of(7, 7, 7, 7, 8), atMs, to, repeats }),
    { selector: ({ node }) => node, minLength: 1, maxLength: 5, size: "max" },
  );
  /** The reason of an abort may depend on the order of arrival, and nothing else does. */
  const outcomeOf = async (said: readonly Word[], seed: number) => {
    const played = await play({ trustees: 5, honest: 5, threshold: 4, said, seed });
    expect(played.findings).toEqual([]);
    const { status, record, votes, violations } = played.snapshot;
    const changes = played.revisions.flat();
    return {
      status,
      value: record?.value ?? null,
      votes: new Map([...votes].map(([node, { vote }]) => [node, vote.value])),
      counts: new Map(changes.flatMap((c) => (c.kind === "count" ? [[c.value, c.count]] : []))),
      violations,
      bans: new Map([...played.bans].map(([node, { reason }]) => [node, reason])),
      votesWritten: changes.filter(({ kind }) => kind === "vote").length,
    };
  };
  const law = "idempotency: votes that are repeated in any way come to what each once comes to";
  slowLaw(law, 15, fc.tuple(words, fc.nat()), async ([once, seed]) => {
    const repeated = once.flatMap(({ node, value, atMs, repeats }) =>
      repeats.map(({ afterMs, how, to }) => ({
        node,
        value,
        atMs: atMs + 1 + afterMs,
        ...(how !== "re-sign" && { signedAtMs: atMs }),
        ...(how !== "to all" && { to }),
      })),
    );
    expect(await outcomeOf([...once, ...repeated], seed)).toEqual(await outcomeOf(once, seed));
  });
}

// Vote(node, v₁) ∧ Vote(node, v₂) ∧ v₁ ≠ v₂ ⇒ Banned(node)
{
  const word = (value: number) => fc.record({ value: of(value), atMs, to: hearers(1, 4) });
  const values = fc.shuffledSubarray([7, 8, 9], { minLength: 2 });
  const lie = fc.tuple(
    of("tx", "tx", "other"),
    values.chain((all) => fc.tuple(...all.map(word))),
  );
  const cast = fc.record({ node: fc.nat(3), value: of(7), atMs });
  const plans = fc.record({
    ...weather,
    threshold: of(4, 4, 5, 6),
    casts: fc.uniqueArray(cast, { selector: ({ node }) => node, maxLength: 4 }),
    lies: fc.array(lie, { minLength: 1, maxLength: 2 }),
  });
  const law = "Byzantine detection: all ban a trustee that signs two values, and no other";
  slowLaw(law, 20, plans, async ({ lies, ...plan }) => {
    const said = lies.flatMap(([txId, all], i) => all.map((w) => ({ ...w, txId, node: 4 + i })));
    const played = await play({ ...plan, trustees: 6, honest: 4, said });
    expectBanned(played, range(4, 4 + lies.length));
    // I4, I6. A ban for a minority vote can disconnect a liar before its second value arrives.
    for (const ban of played.bans.values()) {
      const own = played.heard.filter(({ author }) => author === ban.peerId);
      const isHeardTwice = new Set(own.map(({ data }) => data.join())).size > 1;
      expect(`${ban.grade} ${ban.reason}`).toBe(
        isHeardTwice ? "PROOF DOUBLE_VOTING" : "OPINION MINORITY_VOTE",
      );
    }
    expect(played.disconnectedEarly, "before the ban was committed (I11)").toEqual([]);
  });
}

// Count(v_maj) ≥ t ∧ Vote(node, v_min) ⇒ Banned(node)
{
  const words = (from: number, to: number, value: fc.Arbitrary<number>) =>
    fc.tuple(...range(from, to).map((node) => fc.record({ node: of(node), value, atMs })));
  // More than half are honest, and enough of them to reach the threshold.
  const plans = fc.integer({ min: 3, max: 5 }).chain((honest) =>
    fc.integer({ min: honest + 1, max: 2 * honest - 1 }).chain((trustees) =>
      fc.record({
        ...weather,
        threshold: fc.integer({ min: Math.floor(trustees / 2) + 1, max: honest }),
        casts: words(0, honest, of(7)),
        said: words(honest, trustees, of(8, 8, 9)),
      }),
    ),
  );
  const law = "minority detection: all ban a trustee that votes against t others, and no other";
  slowLaw(law, 20, plans, async (plan) => {
    const [honest, trustees] = [plan.casts.length, plan.casts.length + plan.said.length];
    const played = await play({ ...plan, trustees, honest });
    expectBanned(played, range(honest, trustees));
    for (const ban of played.bans.values())
      expect(ban).toMatchObject({ reason: "MINORITY_VOTE", grade: "OPINION" });
    const { votes, record, status } = played.snapshot;
    expect([...votes.values()].filter(({ vote }) => vote.value === 7n)).toHaveLength(honest);
    if (plan.policy === "strict-abort") expect(status).toBe("ABORTED_BYZANTINE");
    else expect([status, record?.value]).toEqual(["THRESHOLD_REACHED", 7n]);
  });
}

// Consensus(v) ⇒ |{votes for v}| ≥ t. The simulator's tally law adds, at each revision: a vote is
// genuine and written once, and the counters are the votes (I7).
{
  const how = of("vote", "vote", "vote", "twice", "forged", "spoilt");
  const value = of(7, 7, 7, 7, 8);
  const act = fc.record({ node: fc.nat(4), txId: of("tx-a", "tx-b"), value, atMs, how });
  const acts = fc.array(act, { minLength: 1, maxLength: 16, size: "max" });
  const plans = fc.record({ ...weather, threshold: fc.integer({ min: 2, max: 5 }), acts });
  const law = "threshold safety: a revision that says THRESHOLD_REACHED has t votes for its value";
  slowLaw(law, 20, plans, async ({ acts, ...plan }) => {
    const words = acts.flatMap(({ how, ...word }): readonly Word[] => {
      if (how === "twice") return [word, word];
      // Published by the other one of trustees 3 and 4, a vote counts for its signer, once.
      return [
        { ...word, by: how === "forged" ? 7 - word.node : word.node, isSpoilt: how === "spoilt" },
      ];
    });
    const { casts = [], said = [] } = Object.groupBy(words, (w) => (w.node < 3 ? "casts" : "said"));
    const { findings, revisions } = await play({ ...plan, trustees: 5, honest: 3, casts, said });
    expect(findings).toEqual([]);
    for (const [at, changes] of revisions.entries())
      for (const change of changes) {
        if (change.kind !== "status" || change.status !== "THRESHOLD_REACHED") continue;
        const soFar = revisions.slice(0, at + 1).flat();
        const own = soFar.filter((one) => "txId" in one && one.txId === change.txId);
        const claimed = own.findLast((one) => one.kind === "record")?.record.value;
        const votes = own.filter((one) => one.kind === "vote" && one.vote.vote.value === claimed);
        expect(votes.length).toBeGreaterThanOrEqual(plan.threshold);
      }
  });
}

// The simulator holds each answer RECORDED against the tally: in that moment, and at the end.
{
  const casts = fc.uniqueArray(
    fc.record({ node: fc.nat(4), txId: of("tx-a", "tx-b", "tx-c"), value: of(7), atMs }),
    { selector: ({ node, txId }) => `${node}/${txId}`, minLength: 1, maxLength: 12, size: "max" },
  );
  const plans = fc.record({ threshold: fc.integer({ min: 1, max: 5 }), casts, seed: fc.nat() });
  const law = "recorded votes [I8, I11]: over lost replies each vote is recorded, and then told so";
  slowLaw(law, 15, plans, async (plan) => {
    const { world, findings } = await play({ ...plan, trustees: 5, honest: 5, faulty: true });
    expect(findings).toEqual([]);
    expect(world.clients.map(({ outcome }) => outcome)).toEqual(plan.casts.map(() => "RECORDED"));
    expect(world.clients.filter(({ setbacks }) => setbacks > 0)).toEqual([]);
  });
}

// ∀ tx_id : |Submissions(tx_id)| ≤ 1. The simulator's laws: what is sent was stored, the contract
// has each claim of t valid votes once and nothing else (I1 to I3), and each claim is confirmed.
{
  const stormMs = 20_000;
  // All the same, only as many as are needed, too few, or one against the others.
  const values = of([7, 7, 7, 7], [7, 7, 7, 7], [7, 7, 7], [7, 7], [7, 7, 7, 8]);
  const crash = "submitter-crash";
  const onChain = ["chain-reorg", "chain-reorg-to-pool", "chain-pool-dropped"] as const;
  const kind = of(crash, crash, crash, ...onChain, "chain-full-blocks");
  const trouble = fc.tuple(kind, fc.nat(stormMs), fc.nat(5_000), fc.record({ target: fc.nat(2) }));
  const plans = fc.record({
    txs: fc.array(fc.tuple(values, fc.nat(stormMs)), { minLength: 4, maxLength: 4 }),
    troubles: fc.array(trouble, { maxLength: 8, size: "max" }),
    submitters: of(1, 2, 3),
    loss: of(0, 0.02, 0.06),
    seed: fc.nat(),
  });
  const law = "exactly once: over crashes, losses, reorgs and rivals each claim is recorded once";
  slowLaw(law, 15, plans, async ({ txs, troubles, loss, ...terms }) => {
    const words = txs.flatMap(([all, atMs], i) =>
      all.map((value, node) => ({ node, value, atMs: START_MS + atMs, txId: `tx-${i}` })),
    );
    const plan = calmPlan({
      ...terms,
      trustees: 4,
      threshold: 3,
      stormMs,
      byzantine: [{ index: 3, kind: "silent" }],
      casts: words.map(castOf),
      faults: troubles.map((one) => faultOf(...one)),
    });
    // Any call of a submitter may lose its request or its answer.
    const submitter: Mutant["submitter"] = (ports, world) => ({
      ...ports,
      ...withFaultPoints(ports, (point) => {
        const isLost = world.clock.monotonicMs() < stormMs && world.stream("loss").next() < loss;
        if (isLost) throw new FaultLoss(point);
      }),
    });
    const { witness, submissions } = await inWorld(plan, { mutant: { submitter } }, (world) => {
      for (const word of words.filter(({ node }) => node === 3))
        world.clock.schedule(word.atMs, () => publish(world, word));
      return stormAndCalm(world);
    });
    expect(witness.findings).toEqual([]);
    for (const [txId, { decision, status }] of witness.tally.transactions) {
      const row = await submissions.get(txIdOf(txId));
      if (decision?.kind === "SUBMIT")
        expect(`${row?.state} ${status}`).toBe("FINALIZED CONFIRMED");
    }
  });
}
