import type { TxStatus } from "@quorate/core";
import { valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { ClaimsStage, copiedTo, UNBACKED } from "../testing/claims-world.ts";
import {
  CLUSTER,
  failing,
  faultAt,
  HOUR_MS,
  logged,
  names,
  nextOf,
  votesOf,
} from "../../../../engine/src/testing/fixtures.ts";

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

const changeTwice = async () => stage.advance(nextOf(await stage.advance()));
const forgeOver = (status: TxStatus, ms = 0) =>
  stage.forge("a", status, ms, { newVotes: copiedTo("a", "7") });

describe("what t trustees voted is paid, whatever one of them writes beside the votes", () => {
  const nine = { kind: "SUBMIT", value: valueOf(9) } as const;
  const split = { kind: "ABORT", reason: "SPLIT_VOTE" } as const;
  const claimNine = () => stage.write("a", { status: "SUBMITTED", decision: nine });

  test.for([
    ["the word CONFIRMED", "7777", () => stage.forge("a", "CONFIRMED"), ""],
    ["a decision alone", "7777", () => stage.write("a", { decision: split }), ""],
    ["a claim for another value", "77", () => stage.write("a", { decision: nine }), "..777"],
    ["an early CONFIRMED", "", () => stage.forge("a", "CONFIRMED", 0, { value: 9 }), "77777"],
    ["an early claim and its decision", "", claimNine, "77777"],
    ["a forged vote over a real one", "7777", () => forgeOver("THRESHOLD_REACHED"), ""],
    ["a forged vote and an abort", "7777", () => forgeOver("ABORTED_BYZANTINE"), ""],
  ] as const)("%s", async ([, before, forge, after]) => {
    const { queued, logger } = await stage.start();
    await stage.votes("a", before);
    await forge();
    if (before === "") {
      await stage.pass(100);
      expect([queued, await stage.status("a")]).toEqual([[], "COLLECTING"]);
      expect(logged(logger)).toContain(UNBACKED);
    }
    await stage.votes("a", after, 5_000);
    expect([queued, (await stage.row("a"))?.value]).toEqual([["a"], 7n]);
    await stage.pass(HOUR_MS);
    const { status, claim, decision, votes } = await stage.snapshot("a");
    expect([queued, status, claim]).toEqual([["a"], "SUBMITTED", 7n]);
    expect([decision, votes.size]).toEqual([{ kind: "SUBMIT", value: 7n }, after === "" ? 4 : 5]);
  });

  test("an abort and a record that names an older charter", async () => {
    const next = await stage.advance(nextOf(CLUSTER, { threshold: 3 }));
    const { queued } = await stage.start();
    await stage.votes("a", "777", 0, next);
    expect(await stage.status("a")).toBe("THRESHOLD_REACHED");
    await stage.forge("a", "ABORTED_BYZANTINE", 60_000, { under: CLUSTER });
    expect([queued, await stage.isKept("a")]).toEqual([["a"], false]);
  });

  test("a record that names a newer charter, while the id has a clock", async () => {
    const { queued } = await stage.start();
    await stage.votes("a", "77");
    await stage.forge("a", "COLLECTING", 0, { under: await stage.advance() });
    await stage.votes("a", "..77", 5_000);
    expect(queued).toEqual(["a"]);
  });

  test("the word CONFIRMED, written before this process led", async () => {
    await stage.votes("a", "7777");
    await stage.forge("a", "CONFIRMED");
    expect((await stage.start(HOUR_MS)).queued).toEqual(["a"]);
  });
});

test.for([true, false])(
  "what was decided two charters ago is aborted for good, once the contract has closed its charter (known: %s)",
  async (isKnown) => {
    await stage.votes("a", "7777");
    await changeTwice();
    stage.knowsClosed = isKnown;
    const { queued } = await stage.start(5_000);
    if (!isKnown) expect(await stage.status("a")).toBe("THRESHOLD_REACHED");
    stage.knowsClosed = true;
    await stage.pass(65_000);
    expect([await stage.status("a"), queued]).toEqual(["ABORTED_BYZANTINE", []]);
    await stage.pass(50_000);
    expect(await stage.isKept("a")).toBe(true);
  },
);

test.for([
  ["whose votes are archived", () => stage.purge("a"), []],
  ["of a charter that is closed since: it is queued, and found on the chain", changeTwice, ["a"]],
] as const)("a restored database takes back no confirmed result %s", async ([, then, expected]) => {
  await stage.confirm("a");
  await then();
  const { queued } = await stage.start(HOUR_MS);
  expect([queued, await stage.status("a")]).toEqual([expected, "CONFIRMED"]);
});

test("what was claimed and not queued is queued though no endpoint tells which charters count", async () => {
  await stage.decide("a");
  await stage.advance(nextOf(CLUSTER, { threshold: 3 }));
  stage.counting = 1;
  expect((await stage.start(5_000)).queued).toEqual(["a"]);
});

test("a claim under a charter that is not adopted yet waits, and holds up no other", async () => {
  stage.isBehind = true;
  const { queued } = await stage.start();
  await stage.forge("ahead", "SUBMITTED", 0, { under: nextOf(CLUSTER) });
  await stage.votes("a", "77777", 20_000);
  expect([queued, await stage.status("ahead")]).toEqual([["a"], "SUBMITTED"]);
  stage.isBehind = false;
  await stage.pass(20_000);
  expect(await stage.status("ahead")).toBe("COLLECTING");
});

test("a result under a charter that is not adopted yet is claimed soon after that, without an error", async () => {
  stage.isBehind = true;
  const { queued, count } = await stage.start();
  const next = nextOf(CLUSTER);
  await stage.forge("a", "THRESHOLD_REACHED", 2_000, {
    under: next,
    newVotes: votesOf("a", "77777", next),
  });
  await stage.advance(next);
  stage.isBehind = false;
  await stage.pass(2_000);
  expect([queued, count("expired")]).toEqual([["a"], 0]);
});

test("a repair that fails is tried again", async () => {
  const { queued } = await stage.start();
  await stage.votes("a", "7777");
  stage.fault = faultAt("commit", { failBefore: true });
  await forgeOver("THRESHOLD_REACHED", 5_000);
  expect(queued).toEqual([]);
  stage.fault = () => null;
  await stage.pass(65_000);
  expect(queued).toEqual(["a"]);
});

test("repairs that keep failing hold up no other claim", async () => {
  const { queued } = await stage.start();
  // Only the repair asks this.
  stage.storeFault = failing("knownAmong");
  for (const id of names(20, "junk")) await stage.forge(id, "SUBMITTED");
  await stage.votes("a", "7777", 10_000);
  expect([queued, await stage.status("junk-0")]).toEqual([["a"], "SUBMITTED"]);
  stage.storeFault = () => {};
  await stage.pass(20_000);
  expect(await stage.status("junk-0")).toBe("COLLECTING");
});

test("a repair writes only the counters that it changes, or junk would make it too large", async () => {
  const { queued } = await stage.start();
  await stage.votes("a", "7777");
  await stage.forge("a", "THRESHOLD_REACHED", 0, { newVotes: copiedTo("a", "8...9") });
  const forgedAt = stage.shared.revision;
  await stage.pass(5_000);
  const later = stage.history.filter((set) => set.revision > forgedAt).flatMap((s) => s.changes);
  const counts = later.flatMap((one) => (one.kind === "count" ? [[one.value, one.count]] : []));
  expect([queued, Object.fromEntries(counts)]).toEqual([["a"], { 7: 4, 8: 0 }]);
});
