import { expect, test } from "vitest";
import { testScope } from "../../../../engine/src/testing/fixtures.ts";
import { Tally } from "../../../../engine/src/testing/tally.ts";
import { SharedWatch } from "./shared-watch.ts";

/** Makes a change set count as 6 MB. */
const BALLAST = { kind: "ledger", nodeId: null, text: "x".repeat(6_000_000) };

/** A follower that begins behind the process's watch, and has caught up. */
async function start() {
  const tally = new Tally();
  const state = { ownWatches: 0, isStalled: false, pauseMs: 0, all: [], followed: [] };
  const shared = new SharedWatch({
    watch: (...parameters) => {
      state.ownWatches++;
      return tally.store.watch(...parameters).finally(() => state.ownWatches--);
    },
  });
  const onChanges = ({ revision, changes }) => {
    state.all.push(revision);
    if (!state.isStalled) shared.onChanges({ revision, changes: [...changes, BALLAST] });
  };
  void tally.store.watch(0n, onChanges, testScope());
  const decide = async (...ids) => {
    for (const id of ids) {
      await tally.decide(id);
      await tally.pass(10);
    }
  };
  await decide("old");
  const follow = async ({ revision }) => {
    state.followed.push(revision);
    if (state.pauseMs > 0) await tally.clock.sleep(state.pauseMs);
  };
  void shared.watch(0n, follow, testScope());
  await decide("a", "b");
  return { tally, shared, state, decide };
}

test("a follower gets each revision once, and closes its own watch when it has caught up", async () => {
  const { state } = await start();
  expect(state.all.length).toBeGreaterThan(2);
  expect(state).toMatchObject({ followed: state.all, ownWatches: 0 });
});

test("a slow follower reads what was dropped from the store", async () => {
  const { tally, state, decide } = await start();
  state.pauseMs = 1_000;
  await decide("c", "d", "e", "f", "g", "h");
  await tally.pass(1_500);
  expect(state.ownWatches).toBe(1);
  await tally.pass(60_000);
  expect(state).toMatchObject({ followed: state.all, ownWatches: 0 });
});

test("a follower goes on while the process's watch stands still", async () => {
  const { shared, state, decide } = await start();
  state.isStalled = true;
  shared.detach();
  await decide("c");
  expect(state).toMatchObject({ followed: state.all, ownWatches: 1 });
  state.isStalled = false;
  await decide("d", "e");
  expect(state).toMatchObject({ followed: state.all, ownWatches: 0 });
});
