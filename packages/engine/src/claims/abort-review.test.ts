import { encodeFrame, statusWrites } from "@quorate/core";
import { nodeAt, signedEnvelope, signedFrame, tamper } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ClaimsStage } from "../testing/claims-world.ts";
import { tx } from "../testing/node-world.ts";

const DEADLINE_MS = 30_000;

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

afterEach(() => stage.close());

const failing = (): void => {
  throw new Error("the database is away");
};

const isKept = async (txId: string): Promise<boolean> =>
  (await stage.submissions.abortedAmong([tx(txId)])).has(tx(txId));

test("an abort that somebody's vote supports is kept at once", async () => {
  const { metrics } = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7, null]);
  await stage.votes("tx", [null, null, null, null, 8]);
  await stage.world.clock.advance(100);
  expect(await stage.status("tx")).toBe("ABORTED_BYZANTINE");
  expect(await isKept("tx")).toBe(true);
  expect(metrics.value("submission_claims_total", { outcome: "abort" })).toBe(1);
});

test("who signed two values and forged a signature besides still supports it", async () => {
  const { cluster, store } = stage.world;
  await stage.votes("tx", [7, 7, 7, 7, 7]);
  await stage.votes("tx", [null, null, null, null, 8]);
  const frame = encodeFrame(signedFrame(cluster, 0, [{ txId: "tx", value: 7 }]));
  const envelope = signedEnvelope(cluster, 4, tamper(frame, 5));
  const type = "INVALID_SIGNATURE";
  const who = { ...nodeAt(cluster, 4), grade: "PROOF", evidence: { type, envelope } } as const;
  await store.recordViolation({
    violation: { ...who, txId: tx("tx"), type, detectedAtMs: 0 },
    ban: { ...who, reason: type, bannedAtMs: 0 },
  });
  expect((await store.readViolations(tx("tx"))).map((violation) => violation.type)).toEqual([
    "DOUBLE_VOTING",
    type,
  ]);
  await stage.start();
  await stage.world.clock.advance(100);
  expect(await isKept("tx")).toBe(true);
});

test("one for votes that are missing is kept when the charter's time has passed, as seen here", async () => {
  await stage.start();
  await stage.votes("tx", [7, 7, null, null, null]);
  await stage.world.clock.advance(10_000);
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.world.clock.advance(DEADLINE_MS - 11_000);
  expect(await isKept("tx")).toBe(false);
  await stage.world.clock.advance(2_000);
  expect(await isKept("tx")).toBe(true);
});

test("one that the votes speak against is somebody's forgery: it is never kept", async () => {
  const { logger } = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7, null]);
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.world.clock.advance(2 * DEADLINE_MS);
  expect(await isKept("tx")).toBe(false);
  expect(logger.records).toContainEqual(
    expect.objectContaining({ level: "error", fields: expect.objectContaining({ txId: "tx" }) }),
  );
});

test("what is kept is never claimed, though its status is changed back", async () => {
  const { queued } = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7, null]);
  await stage.votes("tx", [null, null, null, null, 8]);
  await stage.world.clock.advance(100);
  expect(await isKept("tx")).toBe(true);
  await stage.forge("tx", { status: "THRESHOLD_REACHED", value: 7 });
  await stage.world.clock.advance(10_000);
  expect(await stage.status("tx")).toBe("THRESHOLD_REACHED");
  expect(queued).toEqual([]);
});

test("an abort that was there before the start is looked at too", async () => {
  await stage.votes("tx", [7, 7, 7, 7, null]);
  await stage.votes("tx", [null, null, null, null, 8]);
  await stage.start();
  await stage.world.clock.advance(100);
  expect(await isKept("tx")).toBe(true);
});

test("votes that come after the deadline undo no abort", async () => {
  await stage.start();
  await stage.votes("tx", [7, 7, 7, null, null]);
  await stage.world.clock.advance(DEADLINE_MS);
  // Nor do they while the database is away.
  stage.storeFault = failing;
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.votes("tx", [null, null, null, 7, null]);
  await stage.world.clock.advance(100);
  expect((await stage.world.snapshot("tx")).votes.size).toBe(4);
  stage.storeFault = () => {};
  await stage.world.clock.advance(30_000);
  expect(await isKept("tx")).toBe(true);
});

test("an abort of what t trustees voted in time is removed, though the database was away until the deadline had passed", async () => {
  const { queued } = await stage.start();
  stage.storeFault = failing;
  await stage.votes("early", [7, 7, 7, 7, null]);
  await stage.votes("late", [7, 7, 7, null, null]);
  for (const id of ["early", "late"])
    await stage.forge(id, { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.world.clock.advance(DEADLINE_MS / 2);
  await stage.votes("late", [null, null, null, 7, null]);
  await stage.world.clock.advance(DEADLINE_MS);
  stage.storeFault = () => {};
  await stage.world.clock.advance(DEADLINE_MS);
  expect([await isKept("early"), await isKept("late")]).toEqual([false, false]);
  expect(queued.toSorted()).toEqual(["early", "late"]);
});

test("who votes long before the others, and calls it aborted as they come, ends nothing", async () => {
  const { queued } = await stage.start();
  await stage.votes("tx", [7, null, null, null, null]);
  await stage.world.clock.advance(DEADLINE_MS);
  await stage.votes("tx", [null, 7, 7, null, null]);
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.world.clock.advance(1_000);
  expect(await isKept("tx")).toBe(false);
  await stage.votes("tx", [null, null, null, 7, null]);
  await stage.world.clock.advance(DEADLINE_MS);
  expect(queued).toEqual(["tx"]);
});

test("an abort of what one trustee alone voted on is removed, however long it has waited", async () => {
  await stage.start();
  await stage.votes("tx", [7, null, null, null, null]);
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await stage.world.clock.advance(2 * DEADLINE_MS);
  expect([await isKept("tx"), await stage.status("tx")]).toEqual([false, "COLLECTING"]);
});

/** Says that it is aborted and archived, as any trustee's user in etcd can. */
async function archive(txId: string): Promise<void> {
  const { store } = stage.world;
  const { snapshot, version } = await store.read(tx(txId));
  const reason = "SILENT_FAILURE";
  const record = snapshot.record && ({ ...snapshot.record, reason } as const);
  const decision = { kind: "ABORT", reason } as const;
  const writes = statusWrites(tx(txId), "ABORTED_BYZANTINE", { record, decision });
  await store.commit([{ version, writes }], (await store.readConfig()).epochVersion);
  if (snapshot.votes.size === 0) return;
  const throughRevision = await store.revision();
  expect(await store.purge([{ txId: tx(txId), level: "votes", throughRevision }])).toEqual([
    "purged",
  ]);
}

test("whoever takes away the votes of what is open, and calls it aborted, ends nothing: they are written back", async () => {
  const { queued, logger } = await stage.start();
  await stage.votes("decided", [7, 7, 7, 7, null]);
  await stage.votes("open", [7, 7, null, null, null]);
  for (const id of ["decided", "open", "future"]) await archive(id);
  await stage.world.clock.advance(1_000);
  expect((await stage.world.snapshot("open")).votes.size).toBe(2);
  await stage.votes("open", [null, null, 7, 7, null]);
  await stage.votes("future", [7, 7, 7, 7, 7]);
  await stage.world.clock.advance(2 * DEADLINE_MS);
  expect(queued.toSorted()).toEqual(["decided", "future", "open"]);
  expect(logger.records.filter(({ level }) => level === "error")).toHaveLength(3);
});

test("an abort whose votes were purged before this process led is neither kept nor opened again", async () => {
  await stage.votes("tx", [7, 7, 8, 8, 9]);
  await archive("made-up");
  const throughRevision = await stage.world.store.revision();
  await stage.world.store.purge([{ txId: tx("tx"), level: "votes", throughRevision }]);
  await stage.start();
  await stage.world.clock.advance(2 * DEADLINE_MS);
  for (const id of ["tx", "made-up"]) {
    expect(await isKept(id)).toBe(false);
    expect(await stage.status(id)).toBe("ABORTED_BYZANTINE");
  }
});

test("somebody who writes an abort again and again until the deadline has passed kills nothing", async () => {
  const { queued } = await stage.start();
  await stage.votes("tx", [7, 7, 7, 7, null]);
  for (let ms = 0; ms < 2 * DEADLINE_MS; ms += 200) {
    await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
    await stage.world.clock.advance(200);
  }
  expect(await isKept("tx")).toBe(false);
  await stage.world.clock.advance(DEADLINE_MS);
  expect(queued).toEqual(["tx"]);
});
