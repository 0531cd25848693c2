import { emptySnapshot } from "@quorate/core";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { LogFiles } from "./log-files.ts";

test("open ids are read by their index, and a list continues behind an archived id", async () => {
  const reader = new LogFiles(scratchFile("blocks"), true);
  onTestFinished(() => reader.close());
  const { state } = reader;
  state.putHead({ height: 9 });
  const put = (txId, status, day, deadline = null) => {
    const snapshot = { ...emptySnapshot(txId), status, record: {} };
    state.putTx({ snapshot, clocks: { settle: null, deadline, day } }, new Map());
  };
  put("done", "CONFIRMED", 1);
  put("awaiting", "CONFIRMED", 2, 2);
  put("lone", "COLLECTING", 2);
  const idsOf = ({ transactions }) => transactions.map(({ txId }) => txId);

  const column = vi.spyOn(state.db, "column");
  expect(idsOf(await reader.listOpen({ after: null, limit: 10 }))).toEqual(["awaiting", "lone"]);
  const [sql, ...values] = column.mock.calls[0];
  // SQLite refuses this if the partial index does not cover the query.
  expect(
    state.db.column(sql.replace("FROM tx", "FROM tx INDEXED BY open_tx"), ...values),
  ).toHaveLength(2);

  const { next } = await reader.listStored({ after: null, limit: 1 });
  put("done", null, null);
  expect(idsOf(await reader.listStored({ after: next, limit: 10 }))).toEqual(["awaiting", "lone"]);
});

test("aborted ids are listed by their index, also when they are archived", async () => {
  const reader = new LogFiles(scratchFile("blocks"), true);
  onTestFinished(() => reader.close());
  const { state } = reader;
  const statuses = { a: "ABORTED_BYZANTINE", b: "CONFIRMED", c: "ABORTED_BYZANTINE" };
  for (const [txId, status] of Object.entries(statuses)) {
    const snapshot = { ...emptySnapshot(txId), status, record: {} };
    state.putTx({ snapshot, clocks: { settle: null, deadline: null, day: null } }, new Map());
  }
  const column = vi.spyOn(state.db, "column");
  expect(await reader.listAborted({ after: null, limit: 1 })).toEqual({ txIds: ["a"], next: "a" });
  expect(await reader.listAborted({ after: "a", limit: 2 })).toEqual({ txIds: ["c"], next: null });
  const [sql, ...values] = column.mock.calls[0];
  expect(JSON.stringify(state.db.rows(`EXPLAIN QUERY PLAN ${sql}`, ...values))).toMatch(
    "aborted_tx",
  );
});

test("a damaged row is named with its file and the remedy", () => {
  const reader = new LogFiles(scratchFile("blocks"), true);
  onTestFinished(() => reader.close());
  reader.state.db.run("INSERT INTO file VALUES ('head', ?)", Uint8Array.of(1, 2, 3));
  expect(() => reader.state.head()).toThrow(/state\.db .*a row is damaged.*move it/);
});
