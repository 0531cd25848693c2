import { SqliteFileError } from "@quorate/platform/sqlite";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { word } from "../deposits/testing/entry.ts";
import { explainStateError, RelayState } from "./state.ts";

const logOf = (number) => ({
  key: word(number),
  transactionHash: word(100 + number),
  ordinal: number,
  topics: [word(1), word(2)],
  data: word(3),
});

/** Opens a file that an earlier process left with one sent and one parked deposit, at block 9. */
function reopen(startBlock, route) {
  const path = scratchFile("relay.db");
  const earlier = new RelayState(path, 5, "a route");
  earlier.add([logOf(1), logOf(2)], 7, 1_000);
  const [first, second] = earlier.due("new", 0, 2);
  earlier.update({ ...first, stage: "sent", dueMs: 5_000 });
  earlier.update({ ...second, stage: "parked", dueMs: 5_000 });
  earlier.scan.setCursor({ ...earlier.scan.cursor(), block: 9 });
  earlier.close();
  const state = new RelayState(path, startBlock, route);
  onTestFinished(() => state.close());
  return state;
}

test("a new process keeps the deposits, and examines the sent ones again", () => {
  const state = reopen(5, "a route");
  const { key, ...log } = logOf(1);
  expect(state.due("new", 0, 9)).toMatchObject([{ key, log, block: 7, seenMs: 1_000 }]);
  expect(state.census("parked")).toEqual({ count: 1, sinceMs: 1_000 });
  expect([102, 103].map((number) => state.has(word(number)))).toEqual([true, false]);
  expect([state.scan.cursor().block, state.isEmpty]).toEqual([9, false]);
});

test.each([
  [3, "a route"],
  [5, "another route"],
])("with the start block %i and %s, a process begins again", (startBlock, route) => {
  const state = reopen(startBlock, route);
  expect(state.scan.cursor()).toMatchObject({ block: startBlock - 1, isReorged: false });
  expect(state.isEmpty).toBe(true);
});

test("only an error of SQLite is blamed on the file", () => {
  const damaged = Object.assign(new Error("malformed"), { errcode: 11 });
  expect(explainStateError("relay.db", damaged)).toBeInstanceOf(SqliteFileError);
  for (const other of [new Error("a bug"), "text"])
    expect(explainStateError("relay.db", other)).toBe(other);
});
