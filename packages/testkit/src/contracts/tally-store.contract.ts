import {
  type Charter,
  DEFAULT_RULES,
  decide,
  decideClaim,
  decideConfirm,
  emptySnapshot,
  isArchived,
  LIMITS,
  parseValue,
  type TxId,
  type TxWrites,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import type { Presence, PurgeLevel, PurgeOutcome, TxCommit } from "@quorate/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { txIdOf } from "../builders.ts";
import type { TallyClient } from "../simulation/sim-tally-client.ts";
import {
  castVotes,
  conflictOf,
  EIGHT,
  fail,
  forgery,
  NINE,
  NOW_MS,
  SEVEN,
  sortedRevisions,
  TallyFixture,
  type TallyWorld,
  Watched,
} from "./tally-fixture.ts";
import { tallyRecordsContract } from "./tally-records.contract.ts";

const VALUE_MAX = unwrap(parseValue(LIMITS.valueMax));

/** The laws of `TallyStore`, `TallyMaintenance` and `Election`, for every implementation. */
export function tallyStoreContract(name: string, makeWorld: () => Promise<TallyWorld>): void {
  tallyRecordsContract(name, makeWorld);
  describe(`tally store: ${name}`, () => {
    let world: TallyWorld;
    let store: TallyClient;
    let fixture: TallyFixture;
    let set: Charter;
    let epochVersion: bigint;

    beforeEach(async () => {
      world = await makeWorld();
      store = await world.client();
      fixture = new TallyFixture(world.clusterId, 5);
      set = fixture.charter;
      await store.initCluster(set);
      ({ epochVersion } = await store.readConfig());
    });
    afterEach(async () => {
      await world.close();
    });

    const cast = (txId: TxId, ...votes: readonly VerifiedVote[]): Promise<TxWrites | null> =>
      castVotes(store, set, epochVersion, { txId, votes });

    /** The commit of these votes as decided on what is stored now. */
    const prepare = async (txId: TxId, ...votes: readonly VerifiedVote[]): Promise<TxCommit> =>
      fixture.commitOn(await store.read(txId), votes);

    /** The first trustee's vote for 7 on each of these ids, one commit each. */
    const open = async (...ids: readonly string[]): Promise<void> => {
      for (const txId of ids.map(txIdOf)) await cast(txId, fixture.vote(0, txId, SEVEN));
    };

    describe("configuration", () => {
      test("a cluster is initialised once, and its first charter stands", async () => {
        const other = new TallyFixture(world.clusterId, 4).charter;
        expect(await store.initCluster(other)).toBe("exists");
        const config = await store.readConfig();
        expect(config.set).toEqual(set);
        expect(config.epochVersion).toBeGreaterThan(0n);
      });

      test("the revision grows with every write", async () => {
        const before = await store.revision();
        await cast(txIdOf("tx-rev"), fixture.vote(0, txIdOf("tx-rev"), SEVEN));
        expect(await store.revision()).toBeGreaterThan(before);
      });
    });

    describe("guards", () => {
      test("what is committed is what is read back, values up to 2^64-1 included", async () => {
        const txId = txIdOf("tx:big_1.0");
        const votes = [0, 1, 2].map((i) => fixture.vote(i, txId, VALUE_MAX));
        const writes = await cast(txId, ...votes);
        const { snapshot, version, revision } = await store.read(txId);
        expect(snapshot.status).toBe("THRESHOLD_REACHED");
        expect(snapshot.record).toEqual(writes?.record);
        expect(snapshot.record?.value).toBe(LIMITS.valueMax);
        expect([...snapshot.votes.keys()].sort()).toEqual(["node-000", "node-001", "node-002"]);
        for (const vote of votes) {
          const stored = snapshot.votes.get(vote.vote.nodeId);
          expect(stored?.vote).toEqual(vote.vote);
          expect(stored?.proof).toEqual(vote.proof);
        }
        expect(version).toBeGreaterThan(0n);
        expect(revision).toBeGreaterThanOrEqual(version);
      });

      test("a transaction that nobody voted on is empty and has version 0", async () => {
        const { snapshot, version } = await store.read(txIdOf("tx-none"));
        expect(version).toBe(0n);
        expect(snapshot.status).toBeNull();
        expect(snapshot.votes.size).toBe(0);
      });

      test("of two commits on one version the second is a conflict that shows the first", async () => {
        const txId = txIdOf("tx-race");
        const first = await prepare(txId, fixture.vote(0, txId, SEVEN));
        const second = await prepare(txId, fixture.vote(1, txId, SEVEN));
        expect((await store.commit([first], epochVersion))[0]?.kind).toBe("committed");
        const { fresh } = conflictOf((await store.commit([second], epochVersion))[0]);
        expect([...fresh.snapshot.votes.keys()]).toEqual(["node-000"]);
        expect(fresh).toEqual(await store.read(txId));
      });

      test("every commit moves the version, even when the status word stays", async () => {
        const txId = txIdOf("tx-move");
        await cast(txId, fixture.vote(0, txId, SEVEN));
        const before = await store.read(txId);
        await cast(txId, fixture.vote(1, txId, SEVEN));
        const after = await store.read(txId);
        expect(after.snapshot.status).toBe(before.snapshot.status);
        expect(after.version).toBeGreaterThan(before.version);
      });

      test("one vote delivered to five writers at once counts once", async () => {
        const writers = await Promise.all([0, 1, 2, 3].map(() => world.client()));
        for (let round = 0; round < 20; round++) {
          const txId = txIdOf(`tx-once-${round}`);
          const votes = [fixture.vote(0, txId, SEVEN)];
          await Promise.all(
            [store, ...writers].map((writer) =>
              castVotes(writer, set, epochVersion, { txId, votes }),
            ),
          );
          const { snapshot } = await store.read(txId);
          expect(snapshot.votes.size).toBe(1);
          expect(snapshot.status).toBe("COLLECTING");
        }
      });

      test("a commit of a lost reply, repeated, changes nothing", async () => {
        const txId = txIdOf("tx-lost");
        const commit = await prepare(txId, fixture.vote(0, txId, SEVEN));
        await world.loseNextReply(store);
        await expect(store.commit([commit], epochVersion)).rejects.toMatchObject({
          name: "StoreError",
          retryable: true,
        });
        const { fresh } = conflictOf((await store.commit([commit], epochVersion))[0]);
        expect(fresh.snapshot.votes.size).toBe(1);
        const again = conflictOf((await store.commit([commit], epochVersion))[0]);
        expect(again.fresh.version).toBe(fresh.version);
      });

      test("when the epoch has moved on every commit is a conflict and nothing is written", async () => {
        const [a, b] = [txIdOf("tx-epoch-a"), txIdOf("tx-epoch-b")];
        const commits = [
          await prepare(a, fixture.vote(0, a, SEVEN)),
          await prepare(b, fixture.vote(0, b, SEVEN)),
        ];
        const next = fixture.next(set, [0, 1, 2, 3, 4], 4);
        await store.advanceCharter({ charter: next, signatures: [] }, epochVersion);
        const outcomes = await store.commit(commits, epochVersion);
        expect(outcomes.map(({ kind }) => kind)).toEqual(["conflict", "conflict"]);
        expect((await store.read(a)).version).toBe(0n);
        const config = await store.readConfig();
        expect(config.set.epoch).toBe(2);
        expect(config.epochVersion).not.toBe(epochVersion);
      });
    });

    describe("violations and bans", () => {
      test("of two differing votes of one trustee the second brings proof, ban and abort in one commit", async () => {
        const txId = txIdOf("tx-double");
        await cast(txId, fixture.vote(0, txId, SEVEN));
        await cast(txId, fixture.vote(0, txId, EIGHT));
        const { snapshot } = await store.read(txId);
        expect(snapshot.status).toBe("ABORTED_BYZANTINE");
        expect(snapshot.votes.get(set.trustees[0]?.nodeId ?? fail())?.vote.value).toBe(7n);
        expect([...(snapshot.violations.get(set.trustees[0]?.nodeId ?? fail()) ?? [])]).toEqual([
          "DOUBLE_VOTING",
        ]);
        const { bans } = await store.readBans();
        const ban = bans.get(set.trustees[0]?.peerId ?? fail());
        expect(ban).toMatchObject({ reason: "DOUBLE_VOTING", grade: "PROOF", bannedAtMs: NOW_MS });
        const [violation] = await store.readViolations(txId);
        expect(violation).toMatchObject({ type: "DOUBLE_VOTING", nodeId: "node-000", txId });
        expect(violation?.evidence).toEqual(ban?.evidence);
      });

      test("a vote of a peer that was banned meanwhile is a conflict that names the ban", async () => {
        const [crime, race] = [txIdOf("tx-crime"), txIdOf("tx-ban-race")];
        const vote = fixture.vote(0, race, SEVEN);
        const commit = await prepare(race, vote, fixture.vote(1, race, SEVEN));
        await cast(crime, fixture.vote(0, crime, SEVEN));
        await cast(crime, fixture.vote(0, crime, EIGHT));
        const { fresh, bans } = conflictOf((await store.commit([commit], epochVersion))[0]);
        expect(fresh.version).toBe(0n);
        expect([...bans]).toEqual([[vote.peerId, "PROOF"]]);
        await cast(race, vote, fixture.vote(1, race, SEVEN));
        expect([...(await store.read(race)).snapshot.votes.keys()]).toEqual(["node-001"]);
      });

      test("an OPINION is not written over a PROOF that its writer has not heard of", async () => {
        const [crime, other] = [txIdOf("tx-crime"), txIdOf("tx-other")];
        const dissent = fixture.vote(0, other, EIGHT);
        await cast(other, dissent, fixture.vote(1, other, SEVEN), fixture.vote(2, other, SEVEN));
        const commit = await prepare(other, fixture.vote(3, other, SEVEN));
        expect(commit.writes.bans).toMatchObject([{ peerId: dissent.peerId, grade: "OPINION" }]);
        await cast(crime, fixture.vote(0, crime, SEVEN));
        await cast(crime, fixture.vote(0, crime, EIGHT));
        const { bans } = conflictOf((await store.commit([commit], epochVersion))[0]);
        expect([...bans]).toEqual([[dissent.peerId, "PROOF"]]);
        expect((await store.readBans()).bans.get(dissent.peerId)?.grade).toBe("PROOF");
      });

      test("a standalone violation is recorded and bans once", async () => {
        const entry = forgery(set);
        expect(await store.recordViolation(entry)).toBe(true);
        const before = await store.revision();
        expect(await store.recordViolation(entry)).toBe(false);
        expect(await store.revision()).toBe(before);
        expect((await store.readBans()).bans.get(entry.ban.peerId)).toEqual(entry.ban);
        expect(await store.readViolations(entry.violation.txId)).toEqual([entry.violation]);
      });

      test("five clients that record the same violation at once record it once", async () => {
        const clients = await Promise.all([0, 1, 2, 3].map(() => world.client()));
        const entry = forgery(set);
        const recorded = await Promise.all(
          [store, ...clients].map((c) => c.recordViolation(entry)),
        );
        expect(recorded.filter(Boolean)).toHaveLength(1);
      });

      test("who was absent is kept", async () => {
        const txId = txIdOf("tx-silent");
        const votes = [0, 1, 2, 3].map((i) => fixture.vote(i, txId, SEVEN));
        await cast(txId, ...votes);
        const nowMs = NOW_MS + DEFAULT_RULES.deadlineMs;
        await castVotes(store, set, epochVersion, { txId, votes: [], nowMs, deadlinePassed: true });
        expect((await store.read(txId)).snapshot.record?.absent).toEqual(["node-004"]);
      });
    });

    describe("batches", () => {
      test("each commit of a batch has its own outcome, in order", async () => {
        const ids = Array.from({ length: 10 }, (_, i) => txIdOf(`tx-batch-${i}`));
        const commits = await Promise.all(
          ids.map((txId) => prepare(txId, fixture.vote(0, txId, SEVEN))),
        );
        const taken = ids.filter((_, i) => i % 3 === 0);
        for (const txId of taken) await cast(txId, fixture.vote(1, txId, SEVEN));
        const outcomes = await store.commit(commits, epochVersion);
        expect(outcomes.map(({ kind }) => kind)).toEqual(
          ids.map((_, i) => (i % 3 === 0 ? "conflict" : "committed")),
        );
        for (const [i, txId] of ids.entries()) {
          const { snapshot } = await store.read(txId);
          expect([...snapshot.votes.keys()]).toEqual([i % 3 === 0 ? "node-001" : "node-000"]);
        }
      });

      test("more commits than one Txn holds all go in, with bans among them", async () => {
        const ids = Array.from({ length: 300 }, (_, i) => txIdOf(`tx-many-${i}`));
        const commits: TxCommit[] = [];
        for (const [i, txId] of ids.entries()) {
          // Every fiftieth is a double vote by another trustee: bans and an abort.
          const offender = i / 50;
          const votes = [0, 1, 2, 3, 4].map((n) => fixture.vote(n, txId, SEVEN));
          const isCrime = Number.isInteger(offender) && offender < 5;
          const own = isCrime ? [SEVEN, EIGHT].map((v) => fixture.vote(offender, txId, v)) : votes;
          commits.push(await prepare(txId, ...own));
        }
        const plain = commits.filter(({ writes }) => writes.bans.length === 0);
        const outcomes = await store.commit(plain, epochVersion);
        expect(outcomes.every(({ kind }) => kind === "committed")).toBe(true);
        const crimes = commits.filter(({ writes }) => writes.bans.length > 0);
        expect(crimes).toHaveLength(5);
        const others = await store.commit(crimes, epochVersion);
        expect(others.every(({ kind }) => kind === "committed")).toBe(true);
        expect((await store.readBans()).bans.size).toBe(5);
        for (const { writes } of commits) {
          const { snapshot } = await store.read(writes.txId);
          expect(snapshot.votes.size).toBe(writes.newVotes.length);
          expect(snapshot.status).toBe(writes.status);
        }
      });

      test("a hundred votes on a hundred values fit one commit", async () => {
        const large = new TallyFixture(world.clusterId, LIMITS.trusteesMax);
        const everybody = large.members.map((_, i) => i);
        const charter = large.next(set, everybody, LIMITS.trusteesMax);
        await store.advanceCharter({ charter, signatures: [] }, epochVersion);
        const config = await store.readConfig();
        const txId = txIdOf("tx-hundred");
        const votes = large.members.map((_, i) =>
          large.vote(i, txId, unwrap(parseValue(BigInt(i))), charter),
        );
        await castVotes(store, config.set, config.epochVersion, { txId, votes });
        const { snapshot } = await store.read(txId);
        expect(snapshot.votes.size).toBe(100);
        expect(snapshot.record?.reason).toBe("SPLIT_VOTE");
      });
    });

    describe("decisions", () => {
      test("a final decision is written once, though its status guard holds", async () => {
        const txId = txIdOf("tx-decided");
        await cast(txId, ...[0, 1, 2].map((i) => fixture.vote(i, txId, SEVEN)));
        const claim = decideClaim((await store.read(txId)).snapshot, set, fixture.verify);
        if (claim.kind !== "claim") throw new Error(`expected a claim, got ${claim.kind}`);
        await cast(txId, fixture.vote(0, txId, EIGHT));
        const { version } = await store.read(txId);
        const refused = await store.commit([{ version, writes: claim.writes }], epochVersion);
        expect(conflictOf(refused[0]).fresh.snapshot).toMatchObject({
          status: "ABORTED_BYZANTINE",
          claim: null,
        });
      });
    });

    describe("listing", () => {
      test("transactions are listed oldest first, page by page, each once", async () => {
        const ids = Array.from({ length: 25 }, (_, i) => txIdOf(`tx-list-${(i * 7) % 25}`));
        for (const txId of ids.slice(0, 5)) await cast(txId, fixture.vote(0, txId, SEVEN));
        const rest = await Promise.all(
          ids.slice(5).map((txId) => prepare(txId, fixture.vote(0, txId, SEVEN))),
        );
        await store.commit(rest, epochVersion);
        const listed: TxId[] = [];
        for (let after: TxId | null = null; ; ) {
          const page = await store.listTransactions({ after, limit: 4 });
          expect(page.length).toBeLessThanOrEqual(4);
          listed.push(...page.map(({ txId }) => txId));
          expect(
            page.every(({ status, record }) => status === "COLLECTING" && record.epoch === 1),
          ).toBe(true);
          after = page.at(-1)?.txId ?? null;
          if (after === null) break;
        }
        expect(listed.slice(0, 5)).toEqual(ids.slice(0, 5));
        expect([...listed].sort()).toEqual([...ids].sort());
      });
    });

    describe("purging", () => {
      const commit = async (txId: TxId, writes: TxWrites): Promise<void> => {
        const { version } = await store.read(txId);
        const [outcome] = await store.commit([{ version, writes }], epochVersion);
        expect(outcome?.kind).toBe("committed");
      };
      const claim = async (txId: TxId): Promise<void> => {
        await cast(txId, ...[0, 1, 2].map((i) => fixture.vote(i, txId, SEVEN)));
        const claimed = decideClaim((await store.read(txId)).snapshot, set, fixture.verify);
        if (claimed.kind !== "claim") throw new Error(`expected a claim, got ${claimed.kind}`);
        await commit(txId, claimed.writes);
      };
      const confirm = async (txId: TxId): Promise<void> => {
        await claim(txId);
        const chain = { txHash: `0x${"11".repeat(32)}`, blockNumber: "5" };
        await commit(txId, decideConfirm((await store.read(txId)).snapshot, chain) ?? fail());
      };
      const abort = async (txId: TxId): Promise<void> => {
        await cast(txId, fixture.vote(0, txId, SEVEN));
        await cast(txId, fixture.vote(0, txId, EIGHT));
      };
      const lateVote = (txId: TxId, index: number): Promise<TxCommit> =>
        prepare(txId, fixture.vote(index, txId, SEVEN));
      const purge = async (
        txId: TxId,
        level: PurgeLevel,
        throughRevision?: bigint,
      ): Promise<PurgeOutcome | undefined> => {
        const through = throughRevision ?? (await store.revision());
        return (await store.purge([{ txId, level, throughRevision: through }]))[0];
      };

      test("a dropped id leaves nothing and opens again; what changed or is decided is not dropped", async () => {
        const txId = txIdOf("lone");
        await cast(txId, fixture.vote(0, txId, SEVEN));
        const { version } = await store.read(txId);
        expect(await store.drop(txId, version)).toBe(true);
        expect((await store.read(txId)).snapshot).toEqual(emptySnapshot(txId));
        await cast(txId, fixture.vote(0, txId, SEVEN));
        expect(await store.drop(txId, version)).toBe(false);
        await abort(txId);
        expect(await store.drop(txId, (await store.read(txId)).version)).toBe(false);
      });

      test("of a confirmed transaction the votes go first, and its status, record and decision stay", async () => {
        const txId = txIdOf("tx-votes");
        await confirm(txId);
        const before = await store.read(txId);
        expect(isArchived(before.snapshot)).toBe(false);
        expect(await purge(txId, "votes")).toBe("purged");
        const { snapshot, version } = await store.read(txId);
        expect(snapshot).toMatchObject({
          status: "CONFIRMED",
          record: before.snapshot.record,
          claim: 7n,
          decision: { kind: "SUBMIT", value: 7n },
        });
        expect(snapshot.votes.size).toBe(0);
        expect(isArchived(snapshot)).toBe(true);
        expect(version).toBeGreaterThan(before.version);
      });

      test("of an aborted transaction all goes but its decision, its violations and the ban", async () => {
        const txId = txIdOf("tx-aborted");
        await abort(txId);
        expect(await purge(txId, "all")).toBe("purged");
        const { snapshot, version } = await store.read(txId);
        expect(snapshot).toMatchObject({ status: null, record: null });
        expect(snapshot.decision).toEqual({ kind: "ABORT", reason: "DOUBLE_VOTING" });
        expect(isArchived(snapshot)).toBe(true);
        expect(version).toBe(0n);
        expect(await store.readViolations(txId)).toHaveLength(1);
        expect((await store.readBans()).bans.size).toBe(1);
        expect(await store.listTransactions({ after: null, limit: 10 })).toEqual([]);
      });

      test("a claim leaves with the last that is left of its transaction", async () => {
        const txId = txIdOf("tx-claimed");
        await confirm(txId);
        expect(await purge(txId, "all")).toBe("purged");
        expect((await store.read(txId)).snapshot).toMatchObject({
          status: null,
          claim: null,
          decision: { kind: "SUBMIT", value: 7n },
        });
      });

      test("what is open, reached or submitted is kept", async () => {
        const [reached, submitted] = [txIdOf("tx-reached"), txIdOf("tx-submitted")];
        await open("tx-open");
        await cast(reached, ...[0, 1, 2].map((i) => fixture.vote(i, reached, SEVEN)));
        await claim(submitted);
        for (const txId of [txIdOf("tx-open"), reached, submitted]) {
          const before = (await store.read(txId)).snapshot;
          for (const level of ["votes", "all"] as const)
            expect(await purge(txId, level)).toBe("kept");
          expect((await store.read(txId)).snapshot).toEqual(before);
        }
      });

      test("what was written after the revision that history has is kept", async () => {
        const txId = txIdOf("tx-late-vote");
        await confirm(txId);
        const projected = await store.revision();
        await cast(txId, fixture.vote(3, txId, SEVEN));
        for (const level of ["votes", "all"] as const)
          expect(await purge(txId, level, projected)).toBe("kept");
        expect((await store.read(txId)).snapshot.votes.size).toBe(4);
        expect(await purge(txId, "votes")).toBe("purged");
        // The purge itself moved the status, and wrote nothing that history lacks.
        expect(await purge(txId, "all", projected)).toBe("purged");
      });

      test("purging again finds nothing and writes nothing", async () => {
        const txId = txIdOf("tx-again");
        await confirm(txId);
        for (const level of ["votes", "all"] as const) {
          expect(await purge(txId, level)).toBe("purged");
          const before = await store.revision();
          expect(await purge(txId, level)).toBe("gone");
          expect(await purge(txId, "votes")).toBe("gone");
          expect(await store.revision()).toBe(before);
        }
        expect(await purge(txIdOf("tx-never"), "all")).toBe("gone");
      });

      test("each request of a call has its own outcome, in order, however many there are", async () => {
        const ids = Array.from({ length: 70 }, (_, i) => txIdOf(`tx-many-${i}`));
        for (const [i, txId] of ids.entries()) if (i % 7 !== 0) await abortAlone(txId);
        const throughRevision = await store.revision();
        const outcomes = await store.purge(
          ids.map((txId) => ({ txId, level: "votes", throughRevision }) as const),
        );
        expect(outcomes).toEqual(ids.map((_, i) => (i % 7 === 0 ? "gone" : "purged")));
      });
      /** No ban comes of it, so that it can be done many times. */
      const abortAlone = async (txId: TxId): Promise<void> => {
        const votes = [0, 1, 2, 3, 4].map((i) =>
          fixture.vote(i, txId, i < 2 ? SEVEN : i < 4 ? EIGHT : NINE),
        );
        await cast(txId, ...votes);
      };

      test("a vote that was decided on before the purge is a conflict after it, and is then refused", async () => {
        const txId = txIdOf("tx-stale");
        await confirm(txId);
        const late = await lateVote(txId, 3);
        expect(await purge(txId, "votes")).toBe("purged");
        const { fresh } = conflictOf((await store.commit([late], epochVersion))[0]);
        expect(isArchived(fresh.snapshot)).toBe(true);
        const again = decide(
          fresh.snapshot,
          { votes: late.writes.newVotes, nowMs: NOW_MS, deadlinePassed: true },
          { set, bans: new Map(), verify: fixture.verify },
        );
        expect(again).toMatchObject({
          writes: null,
          outcomes: [{ kind: "ARCHIVED" }],
        });
        expect((await store.read(txId)).snapshot.votes.size).toBe(0);
      });

      test("a purged id is never open again, though nothing but its decision is left", async () => {
        const txId = txIdOf("tx-replayed");
        const fresh = txIdOf("tx-fresh");
        // Decided before anything was stored, as a node does that has never seen the id.
        const replay = await lateVote(txId, 3);
        const other = await lateVote(fresh, 3);
        await confirm(txId);
        expect(await purge(txId, "all")).toBe("purged");
        const outcomes = await store.commit([replay, other], epochVersion);
        expect(isArchived(conflictOf(outcomes[0]).fresh.snapshot)).toBe(true);
        expect(outcomes[1]?.kind).toBe("committed");
        expect((await store.read(txId)).snapshot.status).toBeNull();
      });

      test("the watch tells that votes are archived, and that a status is gone", async () => {
        const txId = txIdOf("tx-watched");
        await confirm(txId);
        const watched = new Watched(store, await store.revision());
        await purge(txId, "votes");
        await purge(txId, "all");
        await watched.until(
          ({ changes }) => changes.some((c) => c.kind === "status" && c.status === null),
          "the end of the status",
        );
        const [first, second] = watched.sets;
        const kinds = (changes: (typeof watched)["changes"]): string[] => [
          ...new Set(changes.map(({ kind }) => kind)),
        ];
        expect(kinds(first?.changes ?? []).sort()).toEqual(["archived", "status"]);
        expect(first?.changes.find((c) => c.kind === "status")).toMatchObject({
          status: "CONFIRMED",
          created: false,
        });
        expect(second?.changes).toContainEqual({
          kind: "status",
          txId,
          status: null,
          created: false,
        });
        await watched.stop();
      });

      test("transactions are counted while they have a status", async () => {
        const [a, b] = [txIdOf("tx-count-a"), txIdOf("tx-count-b")];
        await confirm(a);
        await cast(b, fixture.vote(0, b, SEVEN));
        expect(await store.countTransactions()).toBe(2);
        await purge(a, "votes");
        expect(await store.countTransactions()).toBe(2);
        await purge(a, "all");
        expect(await store.countTransactions()).toBe(1);
      });

      test("a compaction forgets history once, and repeating it is harmless", async () => {
        const txId = txIdOf("tx-compact");
        await confirm(txId);
        const revision = await store.revision();
        expect(await store.compact(revision)).toBe(true);
        expect(await store.compact(revision)).toBe(false);
        expect(await store.compact(revision - 1n)).toBe(false);
        const watched = new Watched(store, 1n);
        await expect(watched.end).rejects.toMatchObject({ code: "CORRUPT", retryable: false });
        expect((await store.read(txId)).snapshot.status).toBe("CONFIRMED");
      });

      test("storage tells sizes and alarms, and defragmenting and disarming a healthy store change nothing", async () => {
        await confirm(txIdOf("tx-storage"));
        const before = await store.storage();
        expect(before.alarms).toEqual([]);
        expect(before.dbSizeInUseBytes).toBeLessThanOrEqual(before.dbSizeBytes);
        await store.defragment();
        expect(await store.disarm()).toBe(0);
        expect((await store.read(txIdOf("tx-storage"))).snapshot.status).toBe("CONFIRMED");
      });
    });

    describe("watch", () => {
      test("every revision comes once, in order, and whole", async () => {
        const watched = new Watched(store, await store.revision());
        const ids = Array.from({ length: 30 }, (_, i) => txIdOf(`tx-watch-${i}`));
        const commits = await Promise.all(
          ids.map((txId) =>
            prepare(txId, fixture.vote(0, txId, SEVEN), fixture.vote(1, txId, SEVEN)),
          ),
        );
        const outcomes = await store.commit(commits, epochVersion);
        const last = await cast(txIdOf("tx-end"), fixture.vote(0, txIdOf("tx-end"), SEVEN));
        expect(last).not.toBeNull();
        await watched.until(
          ({ changes }) => changes.some((c) => c.kind === "status" && c.txId === "tx-end"),
          "the last commit",
        );
        await watched.stop();
        expect(sortedRevisions(watched.sets)).toBe(true);
        for (const [i, txId] of ids.entries()) {
          const outcome = outcomes[i];
          const of = watched.sets.filter((s) =>
            s.changes.some((c) => "txId" in c && c.txId === txId),
          );
          expect(of.map(({ revision }) => revision)).toEqual([
            outcome?.kind === "committed" ? outcome.revision : null,
          ]);
          const kinds = of[0]?.changes.filter((c) => "txId" in c && c.txId === txId);
          expect(kinds?.map(({ kind }) => kind).sort()).toEqual([
            "count",
            "record",
            "status",
            "vote",
            "vote",
          ]);
          expect(kinds?.find(({ kind }) => kind === "status")).toEqual({
            kind: "status",
            txId,
            status: "COLLECTING",
            created: true,
          });
        }
      });

      test("a later status of a transaction is not its opening", async () => {
        const after = await store.revision();
        const txId = txIdOf("tx-reopen");
        await cast(txId, fixture.vote(0, txId, SEVEN));
        await cast(txId, ...[1, 2].map((i) => fixture.vote(i, txId, SEVEN)));
        const watched = new Watched(store, after);
        const statuses = (w: Watched): readonly unknown[] =>
          w.changes.filter(({ kind }) => kind === "status");
        await watched.until((w) => statuses(w).length === 2, "both statuses");
        await watched.stop();
        expect(statuses(watched)).toEqual([
          { kind: "status", txId, status: "COLLECTING", created: true },
          { kind: "status", txId, status: "THRESHOLD_REACHED", created: false },
        ]);
      });

      test("the past is delivered from any revision on", async () => {
        const after = await store.revision();
        await open("tx-0", "tx-1", "tx-2");
        const all = new Watched(store, after);
        await all.until(({ sets }) => sets.length === 3, "three revisions");
        await all.stop();
        const rest = new Watched(store, all.sets[0]?.revision ?? fail());
        await rest.until(({ sets }) => sets.length === 2, "two revisions");
        await rest.stop();
        expect(rest.sets).toEqual(all.sets.slice(1));
      });

      test("the next change set waits for the callback", async () => {
        const after = await store.revision();
        await open("tx-0", "tx-1", "tx-2");
        const abort = new AbortController();
        let inside = 0;
        let calls = 0;
        const end = store.watch(
          after,
          async () => {
            inside++;
            expect(inside).toBe(1);
            await new Promise((resolve) => setImmediate(resolve));
            inside--;
            if (++calls === 3) abort.abort();
          },
          { signal: abort.signal },
        );
        await end;
        expect(calls).toBe(3);
      });

      test("what the callback throws ends the watch", async () => {
        const after = await store.revision();
        await open("tx-throw");
        const boom = new Error("callback failed");
        const end = store.watch(
          after,
          () => {
            throw boom;
          },
          { signal: new AbortController().signal },
        );
        await expect(end).rejects.toBe(boom);
      });

      test("an abort ends it though nothing happens", async () => {
        const watched = new Watched(store, await store.revision());
        await watched.stop();
        expect(watched.sets).toEqual([]);
      });

      test("over a restart of the servers nothing is missed and nothing comes twice", async () => {
        const watched = new Watched(store, await store.revision());
        const ids = Array.from({ length: 6 }, (_, i) => txIdOf(`tx-restart-${i}`));
        for (const txId of ids.slice(0, 3)) await cast(txId, fixture.vote(0, txId, SEVEN));
        await watched.until(({ sets }) => sets.length === 3, "what came before the restart");
        await world.restart();
        for (const txId of ids.slice(3)) {
          // The client may find its connection broken once.
          await cast(txId, fixture.vote(0, txId, SEVEN)).catch(() =>
            cast(txId, fixture.vote(0, txId, SEVEN)),
          );
        }
        await watched.until(({ sets }) => sets.length >= 6, "what came after the restart");
        await watched.stop();
        expect(sortedRevisions(watched.sets)).toBe(true);
        const opened = watched.changes.flatMap((c) => (c.kind === "vote" ? [c.txId] : []));
        expect(opened).toEqual(ids);
      });

      test("a key that nobody can read is named, and the watch goes on", async () => {
        const watched = new Watched(store, await store.revision());
        await world.writeUnreadable();
        await open("tx-after");
        await watched.until(({ sets }) => sets.length === 2, "two revisions");
        await watched.stop();
        expect(watched.sets[0]?.changes).toMatchObject([{ kind: "unreadable" }]);
      });

      test("bans, violations and decisions are shown with their commit", async () => {
        const watched = new Watched(store, await store.revision());
        const txId = txIdOf("tx-shown");
        await cast(txId, fixture.vote(0, txId, SEVEN), fixture.vote(0, txId, EIGHT));
        await watched.until(({ sets }) => sets.length === 1, "the commit");
        await watched.stop();
        const kinds = watched.changes.map(({ kind }) => kind).sort();
        expect(kinds).toEqual([
          "ban",
          "count",
          "decision",
          "record",
          "status",
          "violation",
          "vote",
        ]);
      });
    });

    const presenceOf = (index: number): Presence => {
      const trustee = set.trustees[index] ?? fail();
      return {
        peerId: trustee.peerId,
        nodeId: trustee.nodeId,
        addresses: [`/ip4/127.0.0.1/tcp/${4_000 + index}`],
        apiUrl: null,
        version: "0.1.0",
        startedAtMs: NOW_MS,
        answers: NOW_MS + 1,
        signature: "c2lnbmVk",
      };
    };
    const gone = ({ changes }: Watched): boolean =>
      changes.some((c) => c.kind === "presence" && c.presence === null);
    const there = ({ changes }: Watched): boolean =>
      changes.some((c) => c.kind === "presence" && c.presence !== null);

    describe("presence", () => {
      test("an announced node is seen, and gone at once when it ends in good order", async () => {
        const watched = new Watched(store, await store.revision());
        const abort = new AbortController();
        const announced = store.announce(presenceOf(0), 60, { signal: abort.signal });
        await watched.until(there, "the presence");
        expect(await store.readPresence()).toEqual([presenceOf(0)]);
        abort.abort();
        await announced;
        await watched.until(gone, "its end");
        await watched.stop();
        expect(await store.readPresence()).toEqual([]);
      });

      test("a crashed node is gone when its lease has run out, a live one stays", async () => {
        const crashing = await world.client();
        const watched = new Watched(store, await store.revision());
        const abort = new AbortController();
        const live = store.announce(presenceOf(0), 2, { signal: abort.signal });
        const dead = crashing.announce(presenceOf(1), 2, { signal: abort.signal });
        await watched.until(({ sets }) => sets.length >= 2, "both presences");
        await world.crash(crashing);
        for (let i = 0; i < 12; i++) await world.pass(500);
        await watched.until(gone, "the crashed node's end");
        expect(await store.readPresence()).toEqual([presenceOf(0)]);
        abort.abort();
        await Promise.allSettled([live, dead]);
        await watched.stop();
      });
    });

    describe("election", () => {
      test("candidates lead one after another, in the order of their coming", async () => {
        const second = await world.client();
        const order: string[] = [];
        const leading = Promise.withResolvers<void>();
        const release = Promise.withResolvers<void>();
        const a = store.campaign("submitter", "a", 60, async () => {
          order.push("a");
          leading.resolve();
          await release.promise;
          order.push("a ends");
          return 1;
        });
        await leading.promise;
        expect(await second.leader("submitter")).toBe("a");
        const b = second.campaign("submitter", "b", 60, async () => {
          order.push("b");
          return 2;
        });
        release.resolve();
        expect(await Promise.all([a, b])).toEqual([1, 2]);
        expect(order).toEqual(["a", "a ends", "b"]);
        expect(await store.leader("submitter")).toBeNull();
      });

      test("a candidate that gives up waiting leaves the queue", async () => {
        const second = await world.client();
        const leading = Promise.withResolvers<void>();
        const release = Promise.withResolvers<void>();
        const a = store.campaign("projector", "a", 60, async () => {
          leading.resolve();
          await release.promise;
        });
        await leading.promise;
        const abort = new AbortController();
        const b = second.campaign("projector", "b", 60, async () => {}, { signal: abort.signal });
        const reason = new Error("no patience");
        abort.abort(reason);
        await expect(b).rejects.toBe(reason);
        release.resolve();
        await a;
        expect(await store.leader("projector")).toBeNull();
      });

      test("names do not meet, even when one begins like another", async () => {
        await store.campaign("a", "x", 60, async () => {
          expect(await store.leader("a/b")).toBeNull();
          await store.campaign("a/b", "y", 60, async () => {
            expect(await store.leader("a")).toBe("x");
            expect(await store.leader("a/b")).toBe("y");
          });
        });
      });

      test("what the leader throws is thrown, and the leadership is free", async () => {
        const boom = new Error("leader failed");
        const campaign = store.campaign("n", "a", 60, async () => {
          throw boom;
        });
        await expect(campaign).rejects.toBe(boom);
        expect(await store.leader("n")).toBeNull();
      });

      test("a crashed leader learns that it has lost, and the next one takes over", async () => {
        const crashing = await world.client();
        const leading = Promise.withResolvers<void>();
        const lost = Promise.withResolvers<void>();
        const a = crashing.campaign("s", "a", 2, async (signal) => {
          leading.resolve();
          signal.addEventListener("abort", () => lost.resolve());
          await lost.promise;
        });
        await leading.promise;
        const b = store.campaign("s", "b", 2, async () => store.leader("s"));
        await world.crash(crashing);
        for (let i = 0; i < 12; i++) await world.pass(500);
        expect(await b).toBe("b");
        await lost.promise;
        await Promise.allSettled([a]);
      });
    });
  });
}
