import { tcpStandIn } from "@quorate/testkit";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { Database } from "./session.ts";
import { usePostgres } from "./testing/database.ts";

const server = await usePostgres();
const { admin } = server;
await admin.query("CREATE TABLE numbers (n int PRIMARY KEY)");
beforeEach(() => admin.query("DELETE FROM numbers"));

const insert = (tx, n) => tx.query(`inserting ${n}`, "INSERT INTO numbers VALUES ($1)", [n]);
const lock = (tx) => tx.query("locking", "SELECT n FROM numbers FOR UPDATE");
const stored = async () => (await admin.query("TABLE numbers ORDER BY n")).rows.map(({ n }) => n);

/** A database whose requests pass through `change`, as text. */
async function behindProxy(change) {
  const proxy = await tcpStandIn(server.url, (client, dial) => {
    const far = dial();
    client.on("data", (chunk) => far.write(change(chunk.toString("latin1")), "latin1"));
    far.pipe(client);
  });
  onTestFinished(proxy.close);
  return new Database(server.pool("public", { url: proxy.url }));
}

test.each([
  ["BEGIN", "FOR UPDATE"],
  ["INSERT", "DELETE"],
])("%s need not be answered before %s is sent", async (first, second) => {
  let held = "";
  const db = await behindProxy((text) => {
    const all = held + text;
    held = all.includes(first) && !all.includes(second) ? all : "";
    return held === "" ? all : "";
  });
  await db.transaction({}, async (tx) => {
    await lock(tx);
    const remove = () => tx.query("deleting", "DELETE FROM numbers WHERE n = 1");
    await Promise.all([insert(tx, 1), insert(tx, 2), remove()]);
  });
  expect(await stored()).toEqual([2]);
});

test("after a BEGIN that fails nothing is written", async () => {
  const db = await behindProxy((text) => text.replace("BEGIN", "BEGUN"));
  for (const body of [(tx) => insert(tx, 1), (tx) => Promise.all([lock(tx), insert(tx, 1)])])
    await expect(db.transaction({}, body)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  expect(await stored()).toEqual([]);
});

test("the first failure is reported, and a statement that comes after the rollback is not sent", async () => {
  let ended;
  const call = new Database(admin).transaction({}, (tx) => {
    ended = tx;
    return Promise.all([insert(tx, 1), insert(tx, 1), insert(tx, 2)]);
  });
  await expect(call).rejects.toThrow("inserting 1");
  await expect(insert(ended, 3)).rejects.toThrow("inserting 1");
  expect(await stored()).toEqual([]);
});
