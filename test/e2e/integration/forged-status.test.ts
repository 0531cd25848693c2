import { readFile } from "node:fs/promises";
import { Etcd3 } from "etcd3";
import { afterAll, expect, test } from "vitest";
import { startWorld } from "./world.ts";

const ROOT = "/quorate/forgery/";
const world = await startWorld("forgery", { trustees: 4, threshold: 3 });
const { servers, cluster, settle, inEtcd, expectOnChain } = world;
const etcd = new Etcd3({ hosts: [...servers.etcd.endpoints] });
afterAll(() => etcd.close());

async function queuedInPostgres(): Promise<readonly string[]> {
  const { rows } = await world.database.query("SELECT tx_id FROM submission ORDER BY tx_id");
  return rows.map((row) => row.tx_id);
}

test("what is written straight into etcd without valid votes reaches neither queue nor chain", async () => {
  await settle("honest-1", "7");
  const votes = await inEtcd("votes/honest-1/");
  const record = (await inEtcd("transactions/")).get("honest-1") ?? expect.fail("no record");
  expect(votes.size).toBe(4);
  // As it stood when the threshold was reached: nothing on the chain yet.
  const forgedRecord = JSON.stringify({ ...JSON.parse(record), chain: null });

  // All keys in one revision, as a node's own commit would write them, or one after the other.
  const forge = async (keys: Readonly<Record<string, string>>, how: "at once" | "bit by bit") => {
    const puts = Object.entries(keys).map(([key, value]) => etcd.put(`${ROOT}${key}`).value(value));
    const always = etcd.if(`${ROOT}nothing`, "Version", "==", 0);
    if (how === "at once") expect((await always.then(...puts).commit()).succeeded).toBe(true);
    else for (const one of puts) await one;
  };
  const state = (txId: string, status: string): Readonly<Record<string, string>> => ({
    [`transactions/${txId}`]: forgedRecord,
    [`vote_counts/${txId}/7`]: "4",
    ...(status === "SUBMITTED"
      ? { [`decisions/${txId}`]: "SUBMIT:7", [`claims/${txId}`]: "7" }
      : {}),
    [`transaction_status/${txId}`]: status,
  });
  const copies = (txId: string, change: (vote: string) => string = (vote) => vote) =>
    Object.fromEntries([...votes].map(([key, vote]) => [`votes/${txId}/${key}`, change(vote)]));
  const edited = (vote: string): string => JSON.stringify({ ...JSON.parse(vote), value: "9" });
  await forge(state("no-votes", "THRESHOLD_REACHED"), "at once");
  await forge(state("no-votes-slow", "THRESHOLD_REACHED"), "bit by bit");
  await forge(state("claimed", "SUBMITTED"), "at once");
  await forge({ ...copies("copied"), ...state("copied", "THRESHOLD_REACHED") }, "at once");
  await forge({ ...copies("copied-claimed"), ...state("copied-claimed", "SUBMITTED") }, "at once");
  // The readable fields name another value; the signed bytes do not.
  await forge({ ...copies("edited", edited), ...state("edited", "THRESHOLD_REACHED") }, "at once");
  const junk = copies("junk", () => "{not json");
  await forge({ ...junk, ...state("junk", "THRESHOLD_REACHED") }, "at once");
  await forge({ "transaction_status/nonsense": "APPROVED" }, "bit by bit");

  await world.blocksPass(16n);
  await expectOnChain({ "honest-1": "7" });
  expect(await queuedInPostgres()).toEqual(["honest-1"]);

  // The forgeries stand in nobody's way.
  await settle("honest-2", "8");
  await expectOnChain({ "honest-1": "7", "honest-2": "8" });
  expect(await queuedInPostgres()).toEqual(["honest-1", "honest-2"]);
  expect(cluster.submitter.running).toBe(true);
  expect(cluster.nodes.every((node) => node.running)).toBe(true);
  const log = await readFile(cluster.submitter.logFile, "utf8");
  const forged = ["no-votes", "no-votes-slow", "claimed", "copied", "copied-claimed", "edited"];
  for (const txId of [...forged, "junk"])
    expect(log).toMatch(
      new RegExp(`not backed by votes.*"txId":"${txId}"|"txId":"${txId}".*not backed by votes`),
    );
});

test("real votes for a transaction whose status was forged decide it as they would have", async () => {
  await etcd.put(`${ROOT}transaction_status/taken-over`).value("THRESHOLD_REACHED");
  await settle("taken-over", "5");
  await expectOnChain({ "honest-1": "7", "honest-2": "8", "taken-over": "5" });
});
