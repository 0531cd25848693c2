import { expect, test } from "vitest";
import { inSimulatedTime, rawLog, word } from "../../deposits/testing/entry.ts";
import { ROUTE, signal } from "../testing/stage.ts";
import { claimOn, WatchStage } from "../testing/watch-stage.ts";
import { composeWatch } from "./compose-watch.ts";
import { SourceWitness } from "./source-witness.ts";

const [TRUE, YOUNG, INVENTED] = [rawLog(2, 1), rawLog(9, 2), rawLog(2, 777)];
const refuse = () => {
  throw new Error("it is down");
};

/** Block 3 is final, and the follower has found nothing. @param leads the blocks of its listings */
async function examine(claims, { all = {}, first = {}, leads = [], firstSourceBlock = 0 } = {}) {
  const { clock, settings, environment, sourceProviders } = new WatchStage([TRUE, YOUNG], "unused");
  for (const provider of sourceProviders) Object.assign(provider, all);
  Object.assign(sourceProviders[0], first);
  const { source } = composeWatch(settings, {}, environment).source;
  const follower = { readUntilMs: 5, leadsOf: () => leads, found: () => null };
  const witness = new SourceWitness({ route: ROUTE, firstSourceBlock, source, follower });
  let examination;
  await inSimulatedTime(
    clock,
    async () => void (examination = await witness.examine(claims, signal)),
  );
  return examination;
}

test("each claim of a round gets its own evidence from the receipts", async () => {
  const claims = [claimOn(TRUE), claimOn(TRUE, 1), claimOn(YOUNG), claimOn(INVENTED)];
  expect(await examine(claims)).toMatchObject({
    examined: [
      { evidence: { kind: "verified" } },
      { evidence: { kind: "refuted" } },
      { evidence: { kind: "unknown" } },
      { evidence: { kind: "absent", readUntilMs: 5 } },
    ],
    isSourceUp: true,
    wasCrowdedOut: false,
  });
});

const NO_RECEIPTS = { serveReceipt: () => null };
const FORGED = { ...INVENTED, blockHash: word(2), logs: [INVENTED] };

test.each([
  ["is listed in a block that lacks it", INVENTED, { leads: [1] }, "absent"],
  ["is listed in a block that is not final", INVENTED, { leads: [1, 4] }, "unknown"],
  ["has one forged receipt", INVENTED, { first: { serveReceipt: () => FORGED } }, "absent"],
  [
    "is in a block, without receipts",
    TRUE,
    { all: NO_RECEIPTS, leads: [2], firstSourceBlock: 2 },
    "unknown",
  ],
  [
    "is before the first block",
    TRUE,
    { all: NO_RECEIPTS, leads: [2], firstSourceBlock: 3 },
    "absent",
  ],
  ["has receipts that can't be read", INVENTED, { all: { serveReceipt: refuse } }, "unknown"],
])("the evidence on a transaction that %s", async (_, log, chain, kind) => {
  const { examined, isSourceUp } = await examine([claimOn(log)], chain);
  expect([examined[0].evidence.kind, isSourceUp]).toEqual([kind, true]);
});

test("a source without a final block is down", async () => {
  expect(await examine([claimOn(TRUE)], { all: { serveBlock: refuse } })).toMatchObject({
    examined: [{ evidence: { kind: "unknown" } }],
    isSourceUp: false,
  });
});
