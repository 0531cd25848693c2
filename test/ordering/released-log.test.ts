import { TrusteesLog } from "@quorate/ordering";
import { expect, test } from "vitest";
import { inWorld } from "../log-simulation/lib/world.ts";

/** As programs of both releases did: the log runs the courier, and its store carries the batches. */
function composeAsReleased(seat) {
  seat.composeLog = (createCourier, dependencies) => {
    const log = new TrusteesLog({ ...dependencies, send: null });
    const ports = {
      charters: { counting: () => seat.now.charters.counting() },
      isPresent: (peer) => log.store.isOnline(peer),
      watchResult: () => {},
    };
    log.deliverer.attach((outcomes, requests) => createCourier({ ...ports, outcomes, requests }));
    return { log, ports: { order: log, store: log.store } };
  };
}

test("a caller of release 0.1.0 wires the log with its own node, and uses its store", async () => {
  const { laws } = await inWorld({}, async (world) => {
    world.seats.forEach(composeAsReleased);
    for (const seat of world.seats)
      seat.onBuild.push(({ log }) => {
        const { wire } = log;
        log.wire = ({ committed, metrics, standingOf, lookAtContract, noteGaps }, hooks) =>
          wire({ committed, metrics, standingOf, lookAtContract, noteGaps }, hooks);
      });
    await world.start();
    for (const seat of world.seats) world.cast(seat, "a", 7);
    await world.settle();
    world.putInForce(await world.approve({}));
    await world.settle();
    const [{ now, tally }, other] = world.seats;
    const { store } = now.log;
    expect(tally.tx("a").snapshot.status).toBe("CONFIRMED");
    expect(tally.charter.epoch).toBe(2);
    expect(
      now.node
        .checks()
        .map(({ name }) => name)
        .slice(0, 5),
    ).toEqual(["log", "delivery", "chain endpoint", "account", "ledger"]);
    expect(now.mempool.failingSinceMs).toBe(null);
    expect(await store.lineage()).toEqual({ id: "trustees", revision: await store.revision() });
    expect([await store.initCluster(), await store.restoreBan()]).toEqual(["exists", false]);
    await expect(store.commit([])).rejects.toMatchObject({ code: "REFUSED" });

    const presence = now.node.view.presence.get(other.peerId);
    other.crash();
    store.beat();
    expect(store.isOnline(other.peerId)).toBe(false);
    store.onHello(other.peerId, { kind: "hello", presence, proposals: [] });
    expect(store.isOnline(other.peerId)).toBe(true);
    const revision = await store.revision();
    store.onEcho({ kind: "echo", presence: { ...presence, startedAtMs: 1 } });
    expect(await store.revision()).toBe(revision + 1n);
    const greeted = [];
    now.link.send = (peer) => greeted.push(peer);
    store.greet(other.peerId);
    expect(greeted).toEqual([other.peerId]);
  });
  expect(laws.broken).toEqual([]);
});
