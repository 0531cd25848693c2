import {
  type Charter,
  type DecideContext,
  decide,
  emptySnapshot,
  isoTime,
  LIMITS,
  type NodeId,
  type PeerId,
  type Receipt,
  utf8,
  type ViolationType,
} from "@quorate/core";
import type { StandaloneViolation } from "@quorate/ports";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { testCertifier, txIdOf } from "../builders.ts";
import type { TallyClient } from "../simulation/sim-tally-client.ts";
import {
  castVotes,
  conflictOf,
  EIGHT,
  fail,
  forgery,
  NOW_MS,
  SEVEN,
  TallyFixture,
  type TallyWorld,
  Watched,
} from "./tally-fixture.ts";

const TTL_MS = LIMITS.receiptsTtlSeconds * 1_000;

/** The laws of what `TallyStore` keeps besides transactions: charters, bans, receipts, violations. */
export function tallyRecordsContract(name: string, makeWorld: () => Promise<TallyWorld>): void {
  describe(`tally store's records: ${name}`, () => {
    let world: TallyWorld;
    let store: TallyClient;
    let fixture: TallyFixture;
    let set: Charter;
    let epochVersion: bigint;

    beforeEach(async () => {
      world = await makeWorld();
      store = await world.client();
      fixture = new TallyFixture(world.clusterId, 5, { newcomers: 1 });
      set = fixture.charter;
      await store.initCluster(set);
      ({ epochVersion } = await store.readConfig());
    });
    afterEach(async () => {
      await world.close();
    });

    const memberOf = (index: number): { readonly nodeId: NodeId; readonly peerId: PeerId } =>
      fixture.members[index]?.trustee ?? fail();

    /** What a call changes in the store: whether the revision moved. */
    const isSilent = async (call: () => Promise<unknown>): Promise<boolean> => {
      const before = await store.revision();
      await call();
      return (await store.revision()) === before;
    };

    const advance = (
      charter: Charter,
      version: bigint,
      client: TallyClient = store,
    ): Promise<"changed" | "conflict"> =>
      client.advanceCharter({ charter, signatures: [] }, version);

    describe("charters", () => {
      test("a new cluster has one, and it is the one in force", async () => {
        const { sets, signed } = await store.readConfig();
        expect([...sets]).toEqual([[1, set]]);
        expect(signed).toEqual([{ charter: set, signatures: [] }]);
      });

      test("the next one comes into force in one step, with its signatures, and the one before is kept", async () => {
        const charter = fixture.next(set, [0, 2, 3, 5], 2);
        const signatures = [1, 2].map((by) =>
          testCertifier(fixture.members[by]?.trustee.evmAddress ?? fail()).sign(utf8("next")),
        );
        const watched = new Watched(store, await store.revision());
        expect(await store.advanceCharter({ charter, signatures }, epochVersion)).toBe("changed");
        const config = await store.readConfig();
        expect(config.set).toEqual(charter);
        expect(config.epochVersion).toBeGreaterThan(epochVersion);
        expect([...config.sets]).toEqual([
          [1, set],
          [2, charter],
        ]);
        expect(config.signed).toEqual([
          { charter: set, signatures: [] },
          { charter, signatures },
        ]);
        await watched.until(({ sets }) => sets.length > 0, "the change");
        await watched.stop();
        expect(watched.sets).toEqual([
          { revision: config.epochVersion, changes: [{ kind: "config" }] },
        ]);
      });

      test("only what follows a charter of the store comes into force", async () => {
        const next = fixture.next(set, [0, 1, 2], 2);
        const afterNext = fixture.next(next, [0, 1], 2);
        const silent = await isSilent(async () => {
          for (const charter of [set, afterNext])
            await expect(advance(charter, epochVersion)).rejects.toMatchObject({
              code: "REFUSED",
              retryable: false,
            });
        });
        expect(silent).toBe(true);
      });

      test("what the contract holds replaces what somebody forged in its place, and what followed that", async () => {
        const forged = fixture.next(set, [0], 1);
        await advance(forged, epochVersion);
        await advance(fixture.next(forged, [0, 1], 1), (await store.readConfig()).epochVersion);
        const real = fixture.next(set, [0, 1, 2, 3], 3);
        expect(await advance(real, (await store.readConfig()).epochVersion)).toBe("changed");
        const { set: inForce, signed } = await store.readConfig();
        expect(inForce).toEqual(real);
        expect(signed.map(({ charter }) => charter)).toEqual([set, real]);
      });

      test("a change made from a charter that is no longer in force is a conflict", async () => {
        await advance(fixture.next(set, [0, 1, 2, 3], 3), epochVersion);
        const late = fixture.next(set, [0, 1, 2, 3, 4, 5], 4);
        const silent = await isSilent(async () => {
          expect(await advance(late, epochVersion)).toBe("conflict");
        });
        expect(silent).toBe(true);
      });

      test("of two changes at once one is made, the other is a conflict", async () => {
        const other = await world.client();
        for (let times = 0; times < 10; times++) {
          const { epochVersion: version, set: before } = await store.readConfig();
          const nexts = [fixture.next(before, [0, 1, 2], 2), fixture.next(before, [0, 1, 2, 3], 3)];
          const outcomes = await Promise.all(
            [store, other].map((client, at) => advance(nexts[at] ?? fail(), version, client)),
          );
          expect([...outcomes].sort()).toEqual(["changed", "conflict"]);
          const config = await store.readConfig();
          expect(config.set).toEqual(nexts[outcomes.indexOf("changed")]);
          expect(config.sets.get(config.set.epoch)).toEqual(config.set);
        }
      });

      test("a change whose reply was lost, made again, is made once", async () => {
        const next = fixture.next(set, [0, 1, 2, 3], 3);
        await advance(next, epochVersion);
        const silent = await isSilent(async () => {
          expect(await advance(next, epochVersion)).toBe("changed");
        });
        expect(silent).toBe(true);
      });

      test("those that the store has lost stop nobody who knows them, and can be written back", async () => {
        const next = fixture.next(set, [0, 1, 2, 3], 3);
        await advance(next, epochVersion);
        const whole = await store.readConfig();
        const { signed: known } = whole;
        await world.loseCharters(set.epoch);
        expect((await store.readConfig()).signed).toEqual(known.slice(1));
        await store.restoreCharters(known);
        expect(await store.readConfig()).toEqual(whole);
        await world.loseCharters(null);
        await expect(store.readConfig()).rejects.toMatchObject({ code: "REFUSED" });
        const lost = await store.readConfig({ known });
        expect(lost).toMatchObject({ set: next, signed: [], problem: { code: "REFUSED" } });
        const txId = txIdOf("tx-meanwhile");
        const votes = [fixture.vote(0, txId, SEVEN, next)];
        await castVotes(store, next, lost.epochVersion, { txId, votes });
        await store.restoreCharters(known);
        const { epochVersion: version, ...restored } = await store.readConfig();
        expect({ ...whole, ...restored }).toEqual(whole);
        expect(version).toBeGreaterThan(whole.epochVersion);
        expect(await isSilent(() => store.restoreCharters(known))).toBe(true);
      });

      test("a commit decided before the change is a conflict after it", async () => {
        const txId = txIdOf("tx-late");
        const { writes } = decide(
          emptySnapshot(txId),
          { votes: [fixture.vote(0, txId, SEVEN)], nowMs: NOW_MS, deadlinePassed: false },
          contextOf(),
        );
        await advance(fixture.next(set, [0, 1, 2, 3], 3), epochVersion);
        const commit = { version: 0n, writes: writes ?? fail() };
        const { fresh } = conflictOf((await store.commit([commit], epochVersion))[0]);
        expect(fresh.version).toBe(0n);
        expect((await store.read(txId)).snapshot.votes.size).toBe(0);
      });

      test("what opened before the change goes on under the charter that it opened under", async () => {
        const txId = txIdOf("tx-open");
        await castVotes(store, set, epochVersion, { txId, votes: [fixture.vote(4, txId, SEVEN)] });
        await advance(fixture.next(set, [0, 1, 2, 3], 3), epochVersion);
        const config = await store.readConfig();
        const before = config.sets.get(set.epoch) ?? fail();
        const votes = [0, 1].map((i) => fixture.vote(i, txId, SEVEN));
        await castVotes(store, before, config.epochVersion, { txId, votes });
        expect((await store.read(txId)).snapshot.status).toBe("THRESHOLD_REACHED");
      });

      test("a hundred trustees make room for a hundred others in one step", async () => {
        const large = new TallyFixture(world.clusterId, LIMITS.trusteesMax, {
          newcomers: LIMITS.trusteesMax,
        });
        const half = (from: number): readonly number[] =>
          Array.from({ length: LIMITS.trusteesMax }, (_, i) => from + i);
        await advance(large.next(set, half(0), 67), epochVersion);
        const config = await store.readConfig();
        const others = large.next(config.set, half(LIMITS.trusteesMax), 51);
        expect(await advance(others, config.epochVersion)).toBe("changed");
        const { set: inForce, sets } = await store.readConfig();
        expect(inForce).toEqual(others);
        expect([...sets.keys()]).toEqual([1, 2, 3]);
        expect(sets.get(config.set.epoch)).toEqual(config.set);
      });

      test(`all are read; transactions go by the newest ${LIMITS.epochsKept}`, async () => {
        const last = LIMITS.epochsKept + 3;
        for (let epoch = 2; epoch <= last; epoch++) {
          const { epochVersion: version, set: before } = await store.readConfig();
          await advance(fixture.next(before, [epoch % 6], 1), version);
        }
        const { sets, signed } = await store.readConfig();
        const epochs = [...sets.keys()];
        expect(epochs).toHaveLength(LIMITS.epochsKept);
        expect([epochs[0], epochs.at(-1)]).toEqual([4, last]);
        expect(signed.map(({ charter }) => charter.epoch)).toEqual(
          Array.from({ length: last }, (_, i) => i + 1),
        );
      });
    });

    const contextOf = (): DecideContext => ({ set, bans: new Map(), verify: fixture.verify });

    describe("bans", () => {
      test("a ban key voids a commit only until its writer has seen the key", async () => {
        await store.recordViolation(forgery(fixture, set));
        const { revision } = await store.readBans();
        const txId = txIdOf("tx-after");
        const input = {
          votes: [fixture.vote(2, txId, SEVEN)],
          nowMs: NOW_MS,
          deadlinePassed: false,
        };
        const writes = decide(emptySnapshot(txId), input, contextOf()).writes ?? fail();
        const commit = (bansSeen: bigint) =>
          store.commit([{ version: 0n, writes, bansSeen }], epochVersion);
        expect(await commit(revision - 1n)).toMatchObject([{ kind: "conflict" }]);
        expect(await commit(revision)).toMatchObject([{ kind: "committed" }]);
      });

      test("are written back with their violation, over the version that was read and no other", async () => {
        const real = forgery(fixture, set);
        const { violation, ban } = real;
        const other = {
          violation: { ...violation, detectedAtMs: 1 },
          ban: { ...ban, bannedAtMs: 1 },
        };
        expect(await store.restoreBan(other, 0n)).toBe(true);
        expect(await isSilent(() => store.restoreBan(real, 0n))).toBe(true);
        const version = (await store.readBans()).versions.get(ban.peerId) ?? fail();
        expect(await store.restoreBan(real, version)).toBe(true);
        expect([...(await store.readBans()).bans.values()]).toEqual([ban]);
        expect(await store.readViolations(violation.txId)).toEqual([violation]);
      });
    });

    describe("receipts", () => {
      test("of all nodes are read newest first, as many as asked for", async () => {
        const at = (second: number): number => NOW_MS + second * 1_000;
        const a = [1, 2, 5].map((s) => fixture.receipt(0, s, at(s)));
        const b = [3, 4].map((s) => fixture.receipt(1, s, at(s)));
        await store.recordReceipts(a);
        await store.recordReceipts(b);
        const seconds = (receipts: readonly Receipt[]): readonly number[] =>
          receipts.map(({ issuedAtMs }) => (issuedAtMs - NOW_MS) / 1_000);
        const all = await store.readReceipts(100);
        expect(seconds(all)).toEqual([5, 4, 3, 2, 1]);
        expect([...all].sort((x, y) => x.issuedAtMs - y.issuedAtMs)).toEqual(
          [...a, ...b].sort((x, y) => x.issuedAtMs - y.issuedAtMs),
        );
        expect(seconds(await store.readReceipts(2))).toEqual([4, 3]);
        expect(await store.readReceipts(1)).toHaveLength(1);
      });

      test("that are recorded twice, also after a lost reply, are there and shown once", async () => {
        const watched = new Watched(store, await store.revision());
        const first = [1, 2].map((s) => fixture.receipt(0, s));
        const second = [3, 4, 5].map((s) => fixture.receipt(0, s));
        await store.recordReceipts(first);
        expect(await isSilent(() => store.recordReceipts(first))).toBe(true);
        await world.loseNextReply(store);
        await expect(store.recordReceipts(second)).rejects.toMatchObject({ retryable: true });
        expect(await isSilent(() => store.recordReceipts(second))).toBe(true);
        await watched.until(({ sets }) => sets.length >= 2, "both writings");
        await watched.stop();
        expect(watched.changes).toEqual([
          { kind: "receipts", receipts: first },
          { kind: "receipts", receipts: second },
        ]);
        expect(await store.readReceipts(100)).toHaveLength(5);
      });

      test("that were added to ones recorded already are not lost", async () => {
        const receipts = [1, 2, 3, 4].map((s) => fixture.receipt(0, s));
        await store.recordReceipts(receipts.slice(0, 2));
        await store.recordReceipts(receipts);
        await store.recordReceipts(receipts);
        const kept = await store.readReceipts(100);
        expect(kept.map(({ sequence }) => sequence)).toEqual([4, 3, 2, 1]);
      });

      test("none, and as many as may be written at once, are written", async () => {
        expect(await isSilent(() => store.recordReceipts([]))).toBe(true);
        const many = Array.from({ length: LIMITS.receiptsPerWriteMax }, (_, s) =>
          fixture.receipt(0, s),
        );
        await store.recordReceipts(many);
        expect(await store.readReceipts(1_000)).toEqual([...many].reverse());
      });

      test("of two runs of a node with the same numbers stay apart", async () => {
        const one = fixture.receipt(0, 1);
        const two = { ...one, runStartedAtMs: one.runStartedAtMs + 1, issuedAtMs: NOW_MS + 1 };
        await store.recordReceipts([one]);
        await store.recordReceipts([two]);
        expect(await store.readReceipts(100)).toEqual([two, one]);
      });

      test("are kept for the time promised", async () => {
        await store.recordReceipts([fixture.receipt(0, 1)]);
        await world.pass(TTL_MS - 1);
        expect(await store.readReceipts(1)).toHaveLength(1);
      });
    });

    describe("violations of all transactions", () => {
      const violationBy = (
        index: number,
        tx: string,
        type: ViolationType = "INVALID_SIGNATURE",
      ): StandaloneViolation => {
        const { violation, ban } = forgery(fixture, set);
        const { nodeId, peerId } = memberOf(index);
        const detectedAtMs = Date.parse(isoTime(NOW_MS));
        return {
          violation: { ...violation, nodeId, peerId, type, txId: txIdOf(tx), detectedAtMs },
          ban: { ...ban, nodeId, peerId },
        };
      };

      test("are listed page by page, each once, in order", async () => {
        const entries = ["tx-c", "tx-a", "tx-b", "tx-a:1", "tx-d"].flatMap((tx) => [
          violationBy(0, tx),
          violationBy(1, tx),
        ]);
        for (const entry of entries) await store.recordViolation(entry);
        const crime = txIdOf("tx-crime");
        const votes = [SEVEN, EIGHT].map((value) => fixture.vote(2, crime, value));
        await castVotes(store, set, epochVersion, { txId: crime, votes });
        const key = (v: StandaloneViolation["violation"]): string =>
          `${v.txId}/${v.peerId}/${v.type}`;
        for (const limit of [1, 3, 10, 11, 500]) {
          const listed: StandaloneViolation["violation"][] = [];
          let pages = 0;
          for (let after: string | null = null; ; ) {
            const page = await store.listViolations({ after, limit });
            expect(page.violations.length).toBeLessThanOrEqual(limit);
            listed.push(...page.violations);
            pages++;
            after = page.next;
            if (after === null) break;
          }
          expect(pages).toBe(Math.ceil(11 / limit));
          expect(listed.map(key)).toEqual(listed.map(key).sort());
          expect(listed.map(key)).toHaveLength(11);
          for (const { violation } of entries) expect(listed).toContainEqual(violation);
          expect(listed.filter(({ type }) => type === "DOUBLE_VOTING")).toHaveLength(1);
        }
      });

      test("none are one empty page", async () => {
        expect(await store.listViolations({ after: null, limit: 10 })).toEqual({
          violations: [],
          next: null,
        });
      });

      test.each(["", "nonsense", "!", Buffer.from("votes/tx-1/node-1").toString("base64url")])(
        "a place that no page gave is refused: %j",
        async (after) => {
          const page = store.listViolations({ after, limit: 10 });
          await expect(page).rejects.toMatchObject({ code: "REFUSED", retryable: false });
        },
      );
    });
  });
}
