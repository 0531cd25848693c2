import { type EvmAddress, parseEvmAddress, unwrap } from "@quorate/core";
import type { Sender } from "@quorate/ports";
import { describe, expect, test } from "vitest";

import {
  again,
  expectLost,
  firstHash,
  inclusion,
  SENDER,
  steps,
  store,
  submissionSteps,
  txIdOf,
  world,
} from "./submission-fixture.ts";

const OTHER_ADDRESS: EvmAddress = unwrap(parseEvmAddress(`0x${"b2".repeat(20)}`));
const NEIGHBOUR: Sender = { ...SENDER, address: OTHER_ADDRESS };

/** What holds of nonces that others used, and when another account takes over. */
export function accountLaws(): void {
  const state = () => store.senderState(SENDER);

  describe("a floor", () => {
    test("is raised under the lease and never lowered", async () => {
      const lease = await steps.lead(2n);
      expect(await store.raiseFloor(lease, 7n)).toBe("done");
      expect(await store.raiseFloor(lease, 7n)).toBe("done");
      expect(await store.raiseFloor(lease, 3n)).toBe("done");
      expect(await world.other.senderState(SENDER)).toMatchObject({ nextNonce: 7n });
      expect(await steps.assigned(lease, "tx-a")).toMatchObject({ nonce: 7n });
      expect(await store.gaps(SENDER, 5n, 10)).toEqual([5n, 6n]);
    });

    test("is raised while no nonce may be taken, and for its own sender only", async () => {
      const lease = await store.becomeLeader(SENDER, 0n);
      await store.becomeLeader(NEIGHBOUR, 1n);
      await store.becomeLeader({ ...SENDER, chainId: 1 }, 1n);
      await store.freeze(SENDER, "why");
      expect(await store.raiseFloor(lease, 1_000_000n)).toBe("done");
      expect(await state()).toMatchObject({ nextNonce: 1_000_000n });
      expect(await store.senderState(NEIGHBOUR)).toMatchObject({ nextNonce: 1n });
      expect(await store.senderState({ ...SENDER, chainId: 1 })).toMatchObject({ nextNonce: 1n });
    });

    test("that no account could have come to is refused, and changes nothing", async () => {
      const lease = await steps.lead(5n);
      const far = 1_000_006n;
      const refusal = { code: "REFUSED", retryable: false };
      await expect(store.raiseFloor(lease, far)).rejects.toMatchObject(refusal);
      await expect(store.becomeLeader(SENDER, far)).rejects.toMatchObject(refusal);
      expect(await store.isLeader(lease)).toBe(true);
      expect(await state()).toMatchObject({ nextNonce: 5n });
      await store.becomeLeader(SENDER, far - 1n);
      expect(await state()).toMatchObject({ nextNonce: far - 1n });
    });

    test("that was too high is lowered by a person: while frozen, past no slot, and under a new epoch", async () => {
      const lease = await steps.lead(3n);
      expect(await steps.assigned(lease, "tx-a")).toMatchObject({ nonce: 3n });
      expect(await store.raiseFloor(lease, 900n)).toBe("done");
      expect(await store.lowerNonce(SENDER, 7n, "ada")).toBeNull();
      expect(await store.lowerNonce(NEIGHBOUR, 7n, "ada")).toBeNull();
      await store.freeze(SENDER, "why");
      expect(await store.lowerNonce(SENDER, 7n, "ada")).toBe(7n);
      expect(await store.isLeader(lease)).toBe(false);
      expect(await store.lowerNonce(SENDER, 0n, "ada")).toBe(4n);
      // It never raises.
      expect(await store.lowerNonce(SENDER, 9n, "ada")).toBe(4n);
      expect(await state()).toMatchObject({ nextNonce: 4n, frozen: { reason: "why" } });
    });

    test("and nonces that are taken at the same time: none is taken below it twice", async () => {
      const lease = await steps.lead(0n);
      const items = await steps.certify(lease, "tx-a");
      const [, taken] = await Promise.all([
        store.raiseFloor(lease, 5n),
        submissionSteps(world.other).reserve(lease, items),
      ]);
      const nonce = taken.kind === "reserved" ? taken.slot.nonce : null;
      expect([0n, 5n]).toContain(nonce);
      expect(await state()).toMatchObject({ nextNonce: nonce === 5n ? 6n : 5n });
    });
  });

  describe("a floor's call", () => {
    test("changes nothing for a deposed leader, or for a sender that is not there", async () => {
      const old = await store.becomeLeader(SENDER, 1n);
      await world.other.becomeLeader(SENDER, 0n);
      const before = await state();
      expect(await store.raiseFloor(old, 9n)).toBe("fenced");
      expect(await state()).toEqual(before);
      expect(await store.raiseFloor({ ...NEIGHBOUR, leaderEpoch: 1n }, 9n)).toBe("fenced");
      expect(await store.senderState(NEIGHBOUR)).toBeNull();
    });

    test("has taken effect when its reply is lost, and may be repeated", async () => {
      const lease = await steps.lead(0n);
      world.loseNextReply();
      await expectLost(world.lossy.raiseFloor(lease, 4n));
      expect(await state()).toMatchObject({ nextNonce: 4n });
      await steps.assigned(lease, "tx-a");
      expect(await world.lossy.raiseFloor(lease, 4n)).toBe("done");
      expect(await state()).toMatchObject({ nextNonce: 5n });
    });
  });

  test("a deposed leader is told that, also while the sender is frozen", async () => {
    const old = await steps.lead(0n);
    await world.other.becomeLeader(SENDER, 0n);
    await store.freeze(SENDER, "why");
    expect(await steps.reserve(old, await steps.enqueue("tx-a"))).toEqual({ kind: "fenced" });
  });

  test("another account on the chain takes over what is open under the first one's nonces", async () => {
    const lease = await steps.lead(0n);
    const mined = firstHash(await steps.assigned(lease, "tx-a"));
    await steps.reserved(lease, "tx-b");
    const { items } = await steps.assigned(lease, "tx-c", "tx-d");
    await store.markIncluded(lease, 0n, inclusion(mined, 5n));
    await store.quarantine(lease, txIdOf("tx-d"), "why");
    const states = () =>
      Promise.all(["tx-a", "tx-b", "tx-c", "tx-d"].map((id) => steps.stateOf(id)));
    const first = await steps.lead(0n);
    await store.becomeLeader({ ...NEIGHBOUR, chainId: 1 }, 0n);
    expect(await states()).toEqual(["INCLUDED", "ASSIGNED", "ASSIGNED", "QUARANTINED"]);
    const neighbour = await world.other.becomeLeader(NEIGHBOUR, 7n);
    expect(await states()).toEqual(["CERTIFIED", "CERTIFIED", "CERTIFIED", "QUARANTINED"]);
    expect(await steps.assign(neighbour, items)).toMatchObject({ slot: { nonce: 7n } });
    // The first account's nonce ends, and moves no result that has left it.
    expect(await store.markFinalized(first, 2n, again("tx-c", "tx-d"))).toBe("done");
    expect(await steps.get("tx-c")).toMatchObject({ state: "ASSIGNED", nonce: 7n, tries: 0 });
    expect((await store.detail(txIdOf("tx-c")))?.slots).toHaveLength(2);
  });
}
