import { emptySnapshot } from "@quorate/core";
import { prng, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { CLOCKS } from "../replicated/clocks.ts";
import { encodeRow } from "../replicated/state-codec.ts";
import { StateStore } from "./state-store.ts";

function open(directory: string | null = null, isOwner = true) {
  const state = new StateStore(directory, isOwner);
  onTestFinished(() => state.db.close());
  return state;
}

function put(state, txId, status, clocks = { settle: null, deadline: null, day: 1 }) {
  const tx = { snapshot: { ...emptySnapshot(txId), status }, clocks, opener: null, seenBy: [] };
  state.putRow(tx, encodeRow(tx));
  state.snapshots.markChanged(txId);
}

test.for([1, 2, 3, 4, 5])("held rows change the answer to no query: seed %i", (seed) => {
  const random = prng(seed);
  // Outside a transaction each row is written at once.
  const [holding, plain] = [open(), open()];
  const id = () => `id-${random.below(12)}`;
  const height = () => (random.below(3) === 0 ? null : 1 + random.below(6));
  for (let step = 0; step < 400; step++) {
    holding.db.begin();
    const txId = id();
    const status = ["COLLECTING", "SUBMITTED", "CONFIRMED"][random.below(3)];
    const clocks = { settle: height(), deadline: height(), day: height() };
    for (const state of [holding, plain]) put(state, txId, status, clocks);
    const other = id();
    const limit = 1 + random.below(5);
    const range = [CLOCKS[random.below(3)], random.below(3), random.below(7), limit];
    const rarely = [
      (state) => state.pageAfter("stored", 0, "", limit),
      (state) => state.pageAfter("open", 1, other, limit),
      (state) => state.idsAfter(other, limit),
      (state) => state.withStatus("SUBMITTED").sort(),
      (state) => state.oldestDay(),
      (state) => state.storedIds(state.snapshots.takeChanged(limit)),
      (state) => state.lastWriteOf(txId) > 0,
      (state) => state.db.commit(),
    ][random.below(50)];
    const ask = (state) => [state.running(...range), state.tx(other), rarely?.(state)];
    expect(ask(holding)).toEqual(ask(plain));
  }
});

test("SQLite gets an id's last row, with the commit", () => {
  const directory = scratchFile("blocks");
  const [state, guest] = [open(directory), open(directory, false)];
  state.db.begin();
  for (const status of ["COLLECTING", "THRESHOLD_REACHED", "SUBMITTED"]) put(state, "a", status);
  state.db.commit();
  expect([guest.tx("a").snapshot.status, guest.lastWrite()]).toEqual(["SUBMITTED", 1]);
  expect(guest.db.column("SELECT id FROM changed")).toEqual(["a"]);
});

test("a snapshot's reads flush no row of a new id", () => {
  const state = open();
  put(state, "old", "SUBMITTED");
  state.db.begin();
  put(state, "new", "COLLECTING");
  expect(state.storedIds(state.snapshots.takeChanged(9))).toHaveLength(2);
  expect(state.oldestDay()).toBe(1);
  expect(state.db.column("SELECT id FROM tx")).toEqual(["old"]);
});

test("a rollback forgets the held rows", () => {
  const state = open();
  state.db.begin();
  put(state, "a", "COLLECTING");
  state.db.rollback();
  put(state, "b", "COLLECTING");
  expect([state.idsAfter("", 9), state.snapshots.takeChanged(9)]).toEqual([["b"], ["b"]]);
});

test("a transaction that SQLite has rolled back under a reader is never committed", () => {
  const state = open();
  // As a full disk may.
  state.db.run(`CREATE TEMP TRIGGER full BEFORE INSERT ON tx WHEN new.id = 'b'
    BEGIN SELECT RAISE(ROLLBACK, 'the disk is full'); END`);
  state.db.begin();
  for (const txId of ["a", "b"]) put(state, txId, "COLLECTING");
  expect(() => state.pageAfter("stored", 0, "", 9)).toThrow("the disk is full");
  const next = [() => state.db.begin(), () => state.putHead({}), () => state.db.commit()];
  for (const step of next) expect(step).toThrow(/has failed: free space/);
});
