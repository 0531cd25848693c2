import { recordKeyOf } from "@quorate/core";
import { valueOf } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ClaimsStage } from "../testing/claims-world.ts";
import { tx } from "../testing/node-world.ts";

// What somebody writes to PostgreSQL who has its password.

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

afterEach(() => stage.close());

test("a row that calls an unpaid result final confirms nothing, and is a problem until the contract holds it", async () => {
  const { claims, problems, signal } = await stage.start();
  const { clusterId, epoch } = stage.world.cluster.set;
  const txId = tx("a");
  const key = recordKeyOf(clusterId, txId);
  const row = { txId, key, value: valueOf(7), epoch, decisionRevision: 1n };
  await stage.submissions.enqueue([row], stage.lease);
  await stage.submissions.markAlreadyRecorded(stage.lease, txId, 1n);
  await stage.votes("a", [7, 7, 7, 7, 7]);
  await stage.world.clock.advance(1_000);
  expect(await claims.confirmOnce({ signal })).toBe(0);
  expect(await stage.status("a")).toBe("SUBMITTED");
  expect(problems.text).toContain("a among them: they are not paid");
  stage.chain.plant(txId, valueOf(7));
  expect(await claims.confirmOnce({ signal })).toBe(1);
  expect([await stage.status("a"), problems.text]).toEqual(["CONFIRMED", null]);
});

test("a row that calls a decided result aborted is a problem, and holds up nothing else", async () => {
  const { queued, problems } = await stage.start();
  await stage.submissions.abort(stage.lease, [tx("a")], "forged");
  for (const id of ["a", "b"]) await stage.votes(id, [7, 7, 7, 7, 7]);
  await stage.world.clock.advance(1_000);
  expect(queued).toEqual(["b"]);
  expect(problems.text).toContain("a among them: PostgreSQL says that they are aborted for good");
  stage.submissions.abortedAmong = async () => new Set();
  await stage.world.clock.advance(61_000);
  expect(await stage.status("a")).toBe("SUBMITTED");
});
