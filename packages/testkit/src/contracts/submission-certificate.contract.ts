import { describe, expect, test } from "vitest";

import {
  certifiedAborts,
  certifiedBatch,
  expectLost,
  expectRefused,
  firstHash,
  itemOf,
  recorded,
  SENDER,
  steps,
  store,
  submission,
  txIdOf,
  world,
} from "./submission-fixture.ts";

/** What holds of the signatures that trustees give for results and aborts. */
export function certificateLaws(): void {
  describe("a certificate", () => {
    test("is stored with the move of its results, and found by each of them", async () => {
      const lease = await steps.lead(0n);
      const items = await steps.enqueue("tx-b", "tx-a");
      expect(await store.certificateOf(txIdOf("tx-a"))).toBeNull();
      const { id, certificate } = certifiedBatch(items);
      expect(await store.certify(lease, certificate)).toBe("done");
      expect(await steps.get("tx-a")).toMatchObject({ state: "CERTIFIED", certificate: id });
      expect(await world.other.certificateOf(txIdOf("tx-a"))).toEqual(certificate);
      expect(await store.peekCertified(SENDER, 10)).toEqual([{ id, certificate }]);
      expect(await store.peekQueued(SENDER, 10)).toEqual([]);
    });

    test("certifies only what is queued with its value, and is kept all the same", async () => {
      const lease = await steps.lead(0n);
      await steps.assigned(lease, "tx-signed");
      await steps.enqueue("tx-a", "tx-other");
      const named = [
        ...["tx-signed", "tx-a", "tx-unknown"].map((id) => submission(id)),
        submission("tx-other", 8n),
      ].map(itemOf);
      const { id, certificate } = certifiedBatch(named);
      await store.certify(lease, certificate);
      expect(await steps.get("tx-a")).toMatchObject({ certificate: id });
      expect(await steps.stateOf("tx-signed")).toBe("ASSIGNED");
      expect((await steps.get("tx-signed"))?.certificate).not.toBe(id);
      expect(await steps.stateOf("tx-other")).toBe("QUEUED");
      // It goes as a whole: the contract takes nothing less.
      expect(await steps.assign(lease, named)).toMatchObject({ slot: { items: named } });
      expect(await steps.stateOf("tx-other")).toBe("QUEUED");
    });

    test("of results that wait longest goes first", async () => {
      const lease = await steps.lead(0n);
      await steps.enqueue("tx-old");
      await steps.certify(lease, "tx-new");
      await steps.certify(lease, "tx-old");
      const ids = async (limit: number) =>
        (await store.peekCertified(SENDER, limit)).map(({ certificate }) =>
          certificate?.batch.items.map(({ txId }) => txId),
        );
      expect(await ids(10)).toEqual([["tx-old"], ["tx-new"]]);
      expect(await ids(1)).toEqual([["tx-old"]]);
      expect(await store.peekCertified({ ...SENDER, chainId: 1 }, 10)).toEqual([]);
    });

    test("that is of no use any more lets its results be signed anew, but for those with a nonce", async () => {
      const lease = await steps.lead(0n);
      const items = await steps.certify(lease, "tx-a", "tx-b");
      const { id } = certifiedBatch(items);
      await store.quarantine(lease, txIdOf("tx-b"), "why");
      expect(await store.uncertify(lease, id)).toBe("done");
      expect(await steps.get("tx-a")).toMatchObject({ state: "QUEUED", certificate: null });
      expect(await steps.stateOf("tx-b")).toBe("QUARANTINED");
      const slot = await steps.assigned(lease, "tx-c");
      await store.uncertify(lease, certifiedBatch(slot.items).id);
      expect(await steps.stateOf("tx-c")).toBe("ASSIGNED");
    });

    test("is stored once when the reply is lost, and signed again it keeps its first signatures", async () => {
      const lease = await steps.lead(0n);
      const { certificate } = certifiedBatch(await steps.enqueue("tx-a"));
      world.loseNextReply();
      await expectLost(world.lossy.certify(lease, certificate));
      expect(await store.certify(lease, { ...certificate, signatures: [] })).toBe("done");
      expect(await store.certificateOf(txIdOf("tx-a"))).toEqual(certificate);
    });

    test("that does not check out keeps no good one of the same batch from its place", async () => {
      const lease = await steps.lead(0n);
      const { id, certificate } = certifiedBatch(await steps.enqueue("tx-a"));
      await store.certify(lease, { ...certificate, signatures: [] });
      const [bad] = await store.peekCertified(SENDER, 10);
      expect(bad).toMatchObject({ certificate: { signatures: [] } });
      await store.uncertify(lease, bad?.id ?? id);
      await store.certify(lease, certificate);
      expect(await store.peekCertified(SENDER, 10)).toEqual([{ id, certificate }]);
      expect(await store.certificateOf(txIdOf("tx-a"))).toEqual(certificate);
    });

    test("settles with what somebody else delivered, though its own nonce waits", async () => {
      const lease = await steps.lead(0n);
      const mined = firstHash(await steps.assigned(lease, "tx-a"));
      expect(await store.markAlreadyRecorded(lease, txIdOf("tx-a"), 4n)).toBe("done");
      expect(await steps.get("tx-a")).toMatchObject({ state: "FINALIZED", nonce: 0n });
      expect(await store.liveSlots(SENDER)).toMatchObject([{ nonce: 0n, state: "SIGNED" }]);
      await store.markFinalized(lease, 0n, recorded(mined, 9n, "tx-a"));
      expect(await steps.get("tx-a")).toMatchObject({ blockNumber: 4n, txHash: null });
    });
  });

  describe("an aborted id", () => {
    test("is kept for ever, and is never queued", async () => {
      const lease = await steps.lead(0n);
      const ids = ["tx-b", "tx-a", "tx-b"].map(txIdOf);
      const done = { kind: "done", aborted: ["tx-b", "tx-a"] };
      expect(await store.abort(lease, ids, "dissent")).toEqual(done);
      expect(await world.other.abort(lease, ids, "again")).toEqual(done);
      expect(await store.enqueue([submission("tx-a"), submission("tx-c")], SENDER)).toEqual([
        { kind: "aborted" },
        { kind: "queued" },
      ]);
      expect(await steps.get("tx-a")).toBeNull();
      expect(await store.abortedAmong(["tx-a", "tx-c"].map(txIdOf))).toEqual(new Set(["tx-a"]));
      const some = ["tx-a", "tx-c", "tx-never"].map(txIdOf);
      expect(await store.knownAmong(some)).toEqual(new Set(["tx-a", "tx-c"]));
    });

    test("was queued at most: what trustees have signed as a result stays", async () => {
      const lease = await steps.lead(0n);
      await steps.certify(lease, "tx-certified");
      await steps.assigned(lease, "tx-assigned");
      await steps.enqueue("tx-queued", "tx-done", "tx-old");
      for (const id of ["tx-done", "tx-old"])
        await store.markAlreadyRecorded(lease, txIdOf(id), 4n);
      await store.markConfirmed([txIdOf("tx-old")]);
      await world.archive(txIdOf("tx-old"));
      const names = ["tx-certified", "tx-assigned", "tx-queued", "tx-done", "tx-old"];
      expect(await store.abort(lease, names.map(txIdOf), "dissent")).toEqual({
        kind: "done",
        aborted: ["tx-queued"],
      });
      expect(await steps.get("tx-queued")).toMatchObject({ state: "ABORTED", reason: "dissent" });
      expect(await steps.stateOf("tx-certified")).toBe("CERTIFIED");
      expect(await store.enqueue([submission("tx-queued")], SENDER)).toEqual([
        { kind: "exists", state: "ABORTED" },
      ]);
      await expectRefused(store.quarantine(lease, txIdOf("tx-queued"), "terminal"));
      expect(await store.release(txIdOf("tx-queued"), "ada", "terminal")).toBe("not-quarantined");
    });

    test("waits for its certificate, oldest first, and has one", async () => {
      const lease = await steps.lead(0n);
      for (const id of ["tx-b", "tx-a", "tx-c"]) await store.abort(lease, [txIdOf(id)], "dissent");
      expect(await store.peekAborted(2)).toEqual(["tx-b", "tx-a"]);
      const { certificate } = certifiedAborts("tx-b", "tx-a", "tx-unknown");
      expect(await store.certify(lease, certificate)).toBe("done");
      expect(await store.peekAborted(10)).toEqual(["tx-c"]);
      expect(await store.certificateOf(txIdOf("tx-a"))).toEqual(certificate);
      expect(await store.certificateOf(txIdOf("tx-c"))).toBeNull();
      const later = certifiedAborts("tx-a");
      await store.certify(lease, later.certificate);
      expect(await store.certificateOf(txIdOf("tx-a"))).toEqual(certificate);
    });

    test("and its decision that come at the same time: one of them has it", async () => {
      const lease = await steps.lead(0n);
      const names = Array.from({ length: 10 }, (_, index) => `tx-${index}`);
      await Promise.all([
        ...names.map((id) => world.other.enqueue([submission(id)], SENDER)),
        store.abort(lease, names.map(txIdOf), "dissent"),
      ]);
      // Whichever came first, all are aborted now.
      expect(await store.abortedAmong(names.map(txIdOf))).toEqual(new Set(names));
      expect(await store.peekQueued(SENDER, 10)).toEqual([]);
    });

    test("and its certificate as a result that come at the same time: one of them has it", async () => {
      const lease = await steps.lead(0n);
      const { certificate } = certifiedBatch(await steps.enqueue("tx-a"));
      const [, aborted] = await Promise.all([
        world.other.certify(lease, certificate),
        store.abort(lease, [txIdOf("tx-a")], "dissent"),
      ]);
      const state = await steps.stateOf("tx-a");
      expect(["CERTIFIED", "ABORTED"]).toContain(state);
      expect(aborted).toEqual({ kind: "done", aborted: state === "ABORTED" ? ["tx-a"] : [] });
    });
  });
}
