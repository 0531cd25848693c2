import {
  decide,
  decideClaim,
  decideConfirm,
  type EvidenceGrade,
  emptySnapshot,
  isArchived,
  type PeerId,
  statusWrites,
  type TxSnapshot,
  type TxStatus,
  type TxWrites,
} from "@quorate/core";
import type { ChangeSet, PurgeLevel, VersionedSnapshot } from "@quorate/core/ports";
import { nodeAt, testCluster, vote } from "@quorate/testkit";
import * as fc from "fast-check";
import { beforeEach, describe, expect, test } from "vitest";
import { doubleOffence, names, tx } from "../../testing/fixtures.ts";
import { Tally } from "../../testing/tally.ts";
import { TallyView } from "./tally-view.ts";

const rules = { policy: "quarantine-and-continue" } as const;
const cluster = testCluster({ trustees: 5, threshold: 4, rules });
const IDS = ["a", "b", "c", "d"] as const;

/** A store whose history is written one decision at a time. */
class History extends Tally {
  /** Every state there ever was, by transaction and version. */
  readonly states = new Map<string, TxSnapshot>();
  #read = 0n;

  read(id: string): Promise<VersionedSnapshot> {
    return this.store.read(tx(id));
  }

  bans(): ReadonlyMap<PeerId, EvidenceGrade> {
    return new Map([...this.shared.bans].map(([peer, { ban }]) => [peer, ban.grade]));
  }

  /** Change sets that were not taken yet. */
  news(): readonly ChangeSet[] {
    const set = this.shared.changesAfter(this.#read);
    if (set === null) return [];
    this.#read = set.revision;
    return [set, ...this.news()];
  }

  /** What the rules make of one step on a snapshot; null when nothing. */
  #writesOf(base: TxSnapshot, step: Decided): TxWrites | null {
    if (step.kind === "confirm") return decideConfirm(base, { txHash: "0x11", blockNumber: "5" });
    if (step.kind === "claim") {
      const claim = decideClaim(base, cluster.set, cluster.verify);
      return claim.kind === "claim" ? claim.writes : null;
    }
    const votes = step.kind === "vote" ? [vote(cluster, step.node, base.txId, step.value)] : [];
    const input = { votes, nowMs: 1, deadlinePassed: step.kind === "deadline" };
    return decide(base, input, { ...cluster, bans: this.bans() }).writes;
  }

  /** @param view a node's: it decides on what that offers, and reads when it offers nothing */
  async do(step: Step, view?: TallyView): Promise<void> {
    const before = await this.read(step.id);
    if (step.kind === "purge") {
      const throughRevision = this.shared.revision;
      await this.store.purge([{ txId: tx(step.id), level: step.level, throughRevision }]);
    } else {
      const base = view?.snapshot(tx(step.id)) ?? before;
      if (base === before) view?.adopt(base);
      const writes = this.#writesOf(base.snapshot, step);
      if (writes === null) return;
      const { epochVersion } = await this.config();
      const [outcome] = await this.store.commit([{ version: base.version, writes }], epochVersion);
      if (outcome?.kind === "committed") {
        // Only what is decided on the newest state may pass.
        expect(plain(base.snapshot)).toEqual(plain(before.snapshot));
        view?.adoptCommit(base, writes, outcome.revision);
      } else view?.adopt(outcome!.fresh);
    }
    const after = await this.read(step.id);
    this.states.set(`${step.id}/${after.version}`, after.snapshot);
  }

  async cast(id: string, ...nodes: readonly number[]): Promise<void> {
    for (const node of nodes) await this.do({ kind: "vote", id, node, value: 7 });
  }

  /** Tells a view what is stored, as a process does at its start. */
  async join(view: TallyView): Promise<void> {
    this.news();
    for (const { txId, status, record } of await this.list())
      view.noteExisting(txId, status, record);
  }
}

type Decided =
  | { readonly kind: "vote"; readonly id: string; readonly node: number; readonly value: number }
  | { readonly kind: "deadline" | "claim" | "confirm"; readonly id: string };
type Step = Decided | { readonly kind: "purge"; readonly id: string; readonly level: PurgeLevel };

const id = fc.constantFrom(...IDS);
const often = <T>(weight: number, arbitrary: fc.Arbitrary<T>) => ({ weight, arbitrary });
const named = <const Kind>(kind: Kind) => ({ kind: fc.constant(kind), id });
const decided: fc.Arbitrary<Decided> = fc.oneof(
  often(10, fc.record({ ...named("vote"), node: fc.nat(4), value: fc.constantFrom(7, 7, 7, 8) })),
  often(1, fc.record(named("deadline"))),
  often(2, fc.record(named("claim"))),
  often(2, fc.record(named("confirm"))),
);
const purge = fc.record({ ...named("purge"), level: fc.constantFrom<PurgeLevel>("votes", "all") });
const steps: fc.Arbitrary<Step> = fc.oneof(often(15, decided), often(3, purge));

/** Snapshots in a form that compares by content; verified and decoded votes are the same vote. */
function plain(snapshot: TxSnapshot): object {
  const votes = new Map([...snapshot.votes].map(([node, one]) => [node, [one.vote, one.proof]]));
  return { ...snapshot, votes };
}

test("the fold of the stream is what the store reads, for any history", async () => {
  const property = fc.property(fc.array(steps, { maxLength: 40 }), async (history) => {
    const [tally, view] = [new History(cluster), new TallyView()];
    for (const step of history) await tally.do(step);
    for (const set of tally.news()) view.apply(set);
    for (const one of IDS) {
      const { snapshot, version } = await tally.read(one);
      // Of what is purged to the last the store keeps violations, which concern no decision any more.
      const violations = version === 0n && isArchived(snapshot) ? new Map() : snapshot.violations;
      const seen = view.snapshot(tx(one))!;
      expect(seen.version).toBe(version);
      expect(plain(seen.snapshot)).toEqual(plain({ ...snapshot, violations }));
    }
    expect([view.bans, view.revision]).toEqual([tally.bans(), tally.shared.revision]);
  });
  await fc.assert(property, { numRuns: 100 });
});

const action = fc.oneof(
  often(6, fc.record({ kind: fc.constant("others"), step: steps })),
  often(4, fc.record({ kind: fc.constant("own"), step: decided })),
  often(4, fc.record(named("stream"))),
  often(2, fc.record(named("slow read"))),
  often(2, fc.record(named("read arrives"))),
);

test("whatever a view holds was the store's state at the version it names, or nothing is decided on it", async () => {
  const actions = fc.array(action, { maxLength: 60 });
  const bounds = { entriesMax: fc.constantFrom(2, 100), votesMax: fc.constantFrom(3, 100) };
  const runs = fc.record({ actions, ...bounds, joinsLate: fc.boolean() });
  const property = fc.property(runs, async ({ actions, entriesMax, votesMax, joinsLate }) => {
    const [tally, view] = [new History(cluster), new TallyView({ entriesMax, votesMax })];
    if (joinsLate) {
      await tally.cast("a", 0);
      await tally.cast("b", 1);
      await tally.join(view);
    }
    const stream: ChangeSet[] = [];
    const reads: VersionedSnapshot[] = [];
    for (const next of actions) {
      if (next.kind === "others") await tally.do(next.step);
      else if (next.kind === "own") await tally.do(next.step, view);
      else if (next.kind === "slow read") reads.push(await tally.read(next.id));
      else if (next.kind === "stream") for (const set of stream.splice(0, 1)) view.apply(set);
      else for (const read of reads.splice(0, 1)) view.adopt(read);
      stream.push(...tally.news());
      expect(view.recent().length).toBeLessThanOrEqual(entriesMax);
      const held = IDS.reduce((sum, one) => sum + view.votes(tx(one)).size, 0);
      expect(held).toBeLessThanOrEqual(votesMax);
      for (const one of IDS) {
        const bare = view.snapshotWithoutVotes(tx(one));
        if (bare !== null) {
          const stored = tally.states.get(`${one}/${bare.version}`)!;
          expect(plain(bare.snapshot)).toEqual(plain({ ...stored, votes: new Map() }));
        }
        const seen = view.snapshot(tx(one));
        if (seen === null || seen.version === 0n) continue;
        expect(plain(seen.snapshot)).toEqual(plain(tally.states.get(`${one}/${seen.version}`)!));
      }
    }
    for (const set of stream) view.apply(set);
    // With room for all of them, nothing is behind once the stream has been read.
    for (const one of entriesMax === 100 ? IDS : []) {
      const { snapshot, version } = await tally.read(one);
      expect(view.snapshot(tx(one))?.version ?? version).toBe(version);
      expect(view.status(tx(one))).toBe(snapshot.status);
    }
  });
  await fc.assert(property, { numRuns: 300 });
});

describe("single steps", () => {
  const A = tx("a");
  let tally: History;
  let view: TallyView;

  beforeEach(() => {
    tally = new History(cluster);
    view = new TallyView();
  });

  const follow = () => tally.news().flatMap((set) => [...view.apply(set)]);

  test("an own commit is in view before the stream brings it, and its echo changes nothing", async () => {
    follow();
    await tally.do({ kind: "vote", id: "a", node: 0, value: 7 }, view);
    expect(view.snapshot(A)?.snapshot.votes.size).toBe(1);
    // Those who wait for the change are told all the same.
    expect(follow()).toEqual([A]);
    expect(plain(view.snapshot(A)!.snapshot)).toEqual(plain(await tally.snapshot("a")));
  });

  test("after the stream has skipped revisions, a read from before them is not trusted", async () => {
    await tally.cast("a", 0);
    follow();
    const stale = await tally.read("a");
    await tally.cast("a", 1);
    tally.news();
    view.skipTo(tally.shared.revision);
    view.adopt(stale);
    await tally.cast("a", 2);
    follow();
    // The stale read and the last revision together would lack the second vote.
    expect(view.snapshot(A)).toBeNull();
    view.adopt(await tally.read("a"));
    expect(view.snapshot(A)?.snapshot.votes.size).toBe(3);
  });

  test("a violation recorded by itself touches its transaction, and no older read or decision hides it", async () => {
    await tally.cast("a", 0);
    follow();
    const before = await tally.read("a");
    await tally.store.recordViolation(doubleOffence(cluster, 4, "a"));
    expect(follow()).toEqual([A]);
    const expected = new Map([[nodeAt(cluster, 4).nodeId, new Set(["DOUBLE_VOTING"])]]);
    expect(view.violations(A)).toEqual(expected);
    view.adopt(before);
    expect(view.violations(A)).toEqual(expected);
    const writes = statusWrites(A, "COLLECTING", { record: null, decision: null });
    view.adoptCommit(before, writes, view.revision + 1n);
    expect(view.violations(A)).toEqual(expected);
  });

  test.each([
    ["before", 1n, 2n],
    ["after", 2n, 1n],
  ])("an own commit hides no vote that a writer has put just %s it", async (_, putAt, ownAt) => {
    await tally.cast("a", 0);
    follow();
    const base = view.snapshot(A)!;
    const dissent = vote(cluster, 4, A, 8);
    const put = { kind: "vote", txId: A, vote: dissent, peerId: dissent.peerId } as const;
    const echo = { kind: "status", txId: A, status: "COLLECTING", created: false } as const;
    // The stream is faster than the commit's answer.
    if (ownAt < putAt) view.apply({ revision: base.revision + ownAt, changes: [echo] });
    view.apply({ revision: base.revision + putAt, changes: [put] });
    const writes = statusWrites(A, "COLLECTING", { record: null, decision: null });
    view.adoptCommit(base, writes, base.revision + ownAt);
    expect(view.snapshot(A)?.snapshot.votes.get(dissent.vote.nodeId)).toBe(dissent);
  });

  test("a transaction that was there before the view began is not decided upon unread", async () => {
    await tally.cast("a", 0);
    await tally.join(view);
    expect([view.status(A), view.snapshot(A)]).toEqual(["COLLECTING", null]);
    // Changes that come meanwhile do not make it whole.
    await tally.cast("a", 1);
    follow();
    expect(view.snapshot(A)).toBeNull();
    view.adopt(await tally.read("a"));
    expect(view.snapshot(A)?.snapshot.votes.size).toBe(2);
  });

  test("a read that the stream has overtaken does not hide what came since", async () => {
    await tally.cast("a", 0);
    const slow = await tally.read("a");
    view.noteExisting(A, "COLLECTING", null as never);
    await tally.cast("a", 1, 2, 3);
    for (const set of tally.news().slice(2)) view.apply(set);
    expect(view.status(A)).toBe("THRESHOLD_REACHED");
    view.adopt(slow);
    expect(view.status(A)).toBe("THRESHOLD_REACHED");
  });

  test("a read from before a purge does not bring back what was purged", async () => {
    await tally.cast("a", 0, 1);
    await tally.do({ kind: "deadline", id: "a" });
    const slow = await tally.read("a");
    await tally.do({ kind: "purge", id: "a", level: "all" });
    follow();
    view.adopt(slow);
    expect(view.isArchived(A)).toBe(true);
    expect(view.status(A)).toBeNull();
  });

  test("settled transactions are dropped before open ones", async () => {
    view = new TallyView({ entriesMax: 2 });
    await tally.cast("a", 0);
    await tally.cast("b", 0, 1, 2, 3);
    await tally.do({ kind: "claim", id: "b" });
    await tally.cast("c", 0);
    follow();
    expect(view.recent(10)).toEqual([tx("c"), A]);
    expect(view.withStatus("COLLECTING")).toEqual([A, tx("c")]);
  });

  test("beyond the bound on votes, the oldest id keeps only its status, and is not archived", async () => {
    view = new TallyView({ votesMax: 7 });
    const held = () => ["a", "b"].map((id) => view.snapshot(tx(id))?.snapshot.votes.size);
    await tally.cast("a", 0, 1, 2, 3);
    await tally.do({ kind: "claim", id: "a" });
    await tally.cast("b", 0, 1, 2);
    follow();
    expect(held()).toEqual([4, 3]);
    await tally.cast("b", 3);
    follow();
    expect(held()).toEqual([undefined, 4]);
    expect([view.status(A), view.isArchived(A)]).toEqual(["SUBMITTED", false]);
    view.adopt(await tally.read("a"));
    expect(held()).toEqual([4, undefined]);
  });

  test("a change stream that goes backwards is a broken invariant", () => {
    view.apply({ revision: 2n, changes: [] });
    expect(() => view.apply({ revision: 2n, changes: [] })).toThrow("revisions come in order");
  });
});

test("an id waits from when it was first seen in a status, however often its key is made", () => {
  const view = new TallyView();
  const at = (nowMs: number, ...submitted: string[]) => {
    const changes = ["a", "b"].map((id) => {
      const status = submitted.includes(id) ? "SUBMITTED" : "COLLECTING";
      return { kind: "status", txId: tx(id), status, created: true } as const;
    });
    view.apply({ revision: BigInt(nowMs), changes });
    return view.waitsMs("SUBMITTED", nowMs);
  };
  const waits = [at(5, "a"), at(9, "a", "b"), at(10, "b"), at(20, "a", "b")];
  expect(waits).toEqual([[0], [4, 0], [1], [0, 11]]);
});

test("a backlog stays in view while newer ids are confirmed", () => {
  const view = new TallyView({ entriesMax: 100 });
  const put = (id: string, status: TxStatus) => {
    const changes = [{ kind: "status", txId: tx(id), status, created: true } as const];
    view.apply({ revision: view.revision + 1n, changes });
  };
  for (const id of names(80)) put(`waiting-${id}`, "SUBMITTED");
  for (const id of names(200)) put(id, "CONFIRMED");
  expect(view.withStatus("SUBMITTED")).toHaveLength(80);
  expect(view.withStatus("CONFIRMED")).toEqual(names(200).slice(-20));
});

test("reading an id does not make it one that the stream has shown from its opening", () => {
  const view = new TallyView();
  const read = (id: string, status: TxStatus, revision: bigint) =>
    view.adopt({ snapshot: { ...emptySnapshot(tx(id)), status }, version: revision, revision });
  read("old", "CONFIRMED", 1n);
  read("open", "COLLECTING", 1n);
  read("ahead", "SUBMITTED", 3n);
  const changes = ["new", "ahead"].map(
    (id) => ({ kind: "status", txId: tx(id), status: "COLLECTING", created: true }) as const,
  );
  view.apply({ revision: 2n, changes });
  read("new", "CONFIRMED", 3n);
  expect(view.recent().filter((txId) => view.sawOpening(txId))).toEqual(["new", "ahead"]);
  expect(view.recent().filter((txId) => view.wasLookedUp(txId))).toEqual(["old"]);
});
