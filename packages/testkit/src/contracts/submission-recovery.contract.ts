import type { SubmissionState, TxId } from "@quorate/core";
import { describe, expect, test } from "vitest";

import {
  again,
  attempt,
  expectLost,
  expectRefused,
  firstHash,
  inclusion,
  recorded,
  SENDER,
  steps,
  store,
  submission,
  txIdOf,
  world,
} from "./submission-fixture.ts";

/** What holds when a person steps in, and of what a person can see. */
export function recoveryLaws(): void {
  const operatorLog = async () =>
    (await world.operatorLog()).map(({ action, subject, by, reason }) => [
      action,
      subject,
      by,
      reason,
    ]);

  describe("release", () => {
    test("puts a quarantined submission back at its place in the queue, and is logged", async () => {
      const lease = await steps.lead(0n);
      const [a, b] = await steps.enqueue("tx-a", "tx-b");
      await store.quarantine(lease, txIdOf("tx-a"), "guard differs");
      expect(await steps.get("tx-a")).toMatchObject({ reason: "guard differs" });
      expect(await store.release(txIdOf("tx-a"), "ada", "looked, it is right")).toBe("released");
      expect(await steps.get("tx-a")).toMatchObject({ state: "QUEUED", nonce: null, reason: null });
      expect(await store.peekQueued(SENDER, 10)).toEqual([a, b]);
      expect(await operatorLog()).toEqual([["RELEASE", "tx-a", "ada", "looked, it is right"]]);
    });

    test("is for what is quarantined only", async () => {
      await steps.enqueue("tx-a");
      expect(await store.release(txIdOf("tx-a"), "ada", "why")).toBe("not-quarantined");
      expect(await store.release(txIdOf("tx-unknown"), "ada", "why")).toBe("unknown");
      expect(await operatorLog()).toEqual([]);
    });

    test.each(["RESERVED", "SIGNED", "INCLUDED"])(
      "does not wait for the nonce it had, while that is %s",
      async (slotState) => {
        const lease = await steps.lead(0n);
        if (slotState === "RESERVED") await steps.reserved(lease, "tx-a");
        else {
          const mined = firstHash(await steps.assigned(lease, "tx-a"));
          if (slotState === "INCLUDED") await store.markIncluded(lease, 0n, inclusion(mined, 5n));
        }
        await store.quarantine(lease, txIdOf("tx-a"), "for the test");
        expect(await store.release(txIdOf("tx-a"), "ada", "why")).toBe("released");
        expect(await operatorLog()).toHaveLength(1);
        // Signed anew: what was released may have another charter by now.
        expect(await steps.get("tx-a")).toMatchObject({ state: "QUEUED", certificate: null });
        expect(await steps.assigned(lease, "tx-a")).toMatchObject({ nonce: 1n });
        await store.markFinalized(lease, 0n, again("tx-a"));
        expect(await steps.get("tx-a")).toMatchObject({ state: "ASSIGNED", nonce: 1n });
      },
    );

    test("happens once, of two at once and after a lost reply", async () => {
      const lease = await steps.lead(0n);
      await steps.enqueue("tx-a", "tx-b");
      for (const id of ["tx-a", "tx-b"]) await store.quarantine(lease, txIdOf(id), "why");
      const outcomes = await Promise.all(
        [store, world.other].map((each) => each.release(txIdOf("tx-a"), "ada", "why")),
      );
      expect(outcomes.toSorted()).toEqual(["not-quarantined", "released"]);
      world.loseNextReply();
      await expectLost(world.lossy.release(txIdOf("tx-b"), "bob", "why"));
      expect(await store.release(txIdOf("tx-b"), "bob", "why")).toBe("not-quarantined");
      expect(await steps.stateOf("tx-b")).toBe("QUEUED");
      expect(await operatorLog()).toHaveLength(2);
    });
  });

  describe("freeze and unfreeze", () => {
    const subject = `${SENDER.chainId}/${SENDER.address}`;

    test("a sender that is not there has no state and can't be frozen", async () => {
      expect(await store.senderState(SENDER)).toBeNull();
      expect(await store.freeze(SENDER, "why")).toBe(false);
      expect(await store.unfreeze(SENDER, "ada")).toBe(false);
      expect(await operatorLog()).toEqual([]);
    });

    test("the state tells of leader, nonce and freeze, and both are logged once", async () => {
      const { leaderEpoch } = await steps.lead(4n);
      const state = { ...SENDER, leaderEpoch, nextNonce: 4n };
      expect(await store.senderState(SENDER)).toEqual({ ...state, frozen: null });
      for (let times = 0; times < 2; times += 1) {
        expect(await store.freeze(SENDER, "key may be known")).toBe(true);
      }
      const frozen = (await world.other.senderState(SENDER))?.frozen;
      expect(frozen).toMatchObject({ reason: "key may be known" });
      expect(frozen?.sinceMs).toBeGreaterThan(0);
      for (let times = 0; times < 2; times += 1) {
        expect(await store.unfreeze(SENDER, "ada")).toBe(true);
      }
      expect(await store.senderState(SENDER)).toEqual({ ...state, frozen: null });
      expect(await operatorLog()).toEqual([
        ["FREEZE", subject, null, "key may be known"],
        ["UNFREEZE", subject, "ada", "key may be known"],
      ]);
    });

    test("the first reason stays", async () => {
      await steps.lead(0n);
      await store.freeze(SENDER, "a person said stop");
      await store.freeze(SENDER, "another person did");
      expect((await store.senderState(SENDER))?.frozen?.reason).toBe("a person said stop");
    });

    test("what was signed before goes on to finality", async () => {
      const lease = await steps.lead(0n);
      const mined = firstHash(await steps.assigned(lease, "tx-a"));
      await steps.reserved(lease, "tx-b");
      await store.freeze(SENDER, "why");
      expect(await store.addAttempt(lease, 1n, attempt("ORIGINAL", "b"))).toBe("done");
      expect(await store.addAttempt(lease, 0n, attempt("BUMP", "a"))).toBe("done");
      expect(await store.markIncluded(lease, 0n, inclusion(mined, 5n))).toBe("done");
      const final = recorded(mined, 9n, "tx-a");
      expect(await store.markFinalized(lease, 0n, final)).toBe("done");
      expect(await steps.stateOf("tx-a")).toBe("FINALIZED");
    });

    test("both happen once when the reply is lost", async () => {
      await steps.lead(0n);
      world.loseNextReply();
      await expectLost(world.lossy.freeze(SENDER, "why"));
      expect(await store.freeze(SENDER, "why")).toBe(true);
      world.loseNextReply();
      await expectLost(world.lossy.unfreeze(SENDER, "ada"));
      expect(await store.unfreeze(SENDER, "ada")).toBe(true);
      expect(await operatorLog()).toHaveLength(2);
    });
  });

  describe("what a person sees", () => {
    test("pages of submissions, oldest first, each once", async () => {
      expect(await store.list({ after: null, limit: 5 })).toEqual({ submissions: [], next: null });
      const names = ["tx-c", "tx-a", "tx-e", "tx-b", "tx-d"];
      await steps.enqueue(...names);
      const seen: TxId[] = [];
      let after: string | null = null;
      let pages = 0;
      do {
        const page = await world.other.list({ after, limit: 2 });
        expect(page.submissions.length).toBeLessThanOrEqual(2);
        seen.push(...page.submissions.map(({ txId }) => txId));
        after = page.next;
        pages += 1;
      } while (after !== null);
      expect(seen).toEqual(names);
      expect(pages).toBe(3);
      // A page that ends where the list does says so.
      expect(await store.list({ after: null, limit: 5 })).toMatchObject({ next: null });
      for (const bad of ["x", "", "-1", "1".repeat(19)]) {
        await expectRefused(store.list({ after: bad, limit: 2 }));
      }
    });

    test("pages of chosen states only", async () => {
      const lease = await steps.lead(0n);
      await steps.assigned(lease, "tx-a", "tx-d");
      await steps.enqueue("tx-b", "tx-c");
      await store.quarantine(lease, txIdOf("tx-b"), "why");
      const listed = async (...states: readonly SubmissionState[]) =>
        (await store.list({ states, after: null, limit: 10 })).submissions.map(({ txId }) => txId);
      expect(await listed("QUARANTINED")).toEqual(["tx-b"]);
      expect(await listed("QUARANTINED", "ASSIGNED")).toEqual(["tx-a", "tx-d", "tx-b"]);
      expect(await listed("FINALIZED")).toEqual([]);
      const states = ["ASSIGNED", "QUEUED"] as const;
      const first = await store.list({ states, after: null, limit: 2 });
      expect(first.submissions).toEqual([await steps.get("tx-a"), await steps.get("tx-d")]);
      expect(await store.list({ states, after: first.next, limit: 2 })).toEqual({
        submissions: [await steps.get("tx-c")],
        next: null,
      });
    });

    test("every nonce a submission had, with all that was signed and what became of it", async () => {
      expect(await store.detail(txIdOf("tx-a"))).toBeNull();
      const lease = await steps.lead(0n);
      await steps.enqueue("tx-a");
      expect(await store.detail(txIdOf("tx-a"))).toEqual({
        submission: await steps.get("tx-a"),
        slots: [],
        history: [],
      });
      const items = await steps.certify(lease, "tx-a");
      await steps.reserve(lease, items);
      await store.addAttempt(lease, 0n, attempt("ORIGINAL", "first"));
      const mined = attempt("BUMP", "second");
      await store.addAttempt(lease, 0n, mined);
      await store.markIncluded(lease, 0n, inclusion(mined.hash, 5n));
      await store.markReorged(lease, 0n, "block 5 went away");
      await store.markFinalized(lease, 0n, again("tx-a"));
      await steps.assigned(lease, "tx-other");
      await steps.assign(lease, items);
      const detail = await world.other.detail(txIdOf("tx-a"));
      expect(detail?.submission).toEqual(await steps.get("tx-a"));
      expect(detail?.slots).toMatchObject([
        { nonce: 0n, state: "FINALIZED_FOREIGN", attempts: [{ kind: "ORIGINAL" }, mined] },
        { nonce: 2n, state: "SIGNED", attempts: [{ kind: "ORIGINAL" }] },
      ]);
      const { leaderEpoch } = lease;
      expect(
        detail?.history.map(({ nonce, from, to, blockNumber }) => [nonce, from, to, blockNumber]),
      ).toEqual([
        [0n, null, "RESERVED", null],
        [0n, "RESERVED", "SIGNED", null],
        [0n, "SIGNED", "INCLUDED", 5n],
        [0n, "INCLUDED", "SIGNED", null],
        [0n, "SIGNED", "FINALIZED_FOREIGN", 9n],
        [2n, null, "SIGNED", null],
      ]);
      expect(detail?.history[3]).toMatchObject({ leaderEpoch, reason: "block 5 went away" });
    });

    test("an archived submission, whole", async () => {
      const lease = await steps.lead(0n);
      const mined = firstHash(await steps.assigned(lease, "tx-a"));
      await store.markFinalized(lease, 0n, recorded(mined, 9n, "tx-a"));
      expect(await steps.get("tx-a")).toMatchObject({ confirmedAtMs: null, archivedAtMs: null });
      await store.markConfirmed([txIdOf("tx-a")]);
      const before = await steps.get("tx-a");
      expect(before?.confirmedAtMs).toBeGreaterThan(0);
      await world.archive(txIdOf("tx-a"));
      const after = await steps.get("tx-a");
      expect(after).toEqual({ ...before, archivedAtMs: after?.archivedAtMs });
      expect(after?.archivedAtMs).toBeGreaterThan(0);
      expect(await store.detail(txIdOf("tx-a"))).toMatchObject({
        submission: after,
        slots: [{ nonce: 0n, state: "FINALIZED_OK" }],
        history: [{ to: "SIGNED" }, { to: "FINALIZED_OK" }],
      });
      expect(await store.list({ after: null, limit: 10 })).toMatchObject({ submissions: [] });
      expect(await store.counts()).toMatchObject({ FINALIZED: 0 });
      expect(await store.release(txIdOf("tx-a"), "ada", "why")).toBe("not-quarantined");
      const stolen = { ...submission("tx-b"), key: submission("tx-a").key };
      await expectRefused(store.enqueue([stolen], SENDER));
    });
  });
}
