import { expect, test } from "vitest";
import { drawFaults, FAULT_KINDS, type FaultKind, faultOf } from "./lib/faults/faults.ts";
import { findMutant } from "./lib/mutants.ts";
import { calmPlan, drawPlan, type Plan } from "./lib/plan.ts";
import { parsePlanFile, planFileText } from "./lib/plan-file.ts";
import { runPlan } from "./lib/run-seed.ts";
import { fewest, shrink } from "./lib/shrink.ts";

// The short version of `npm run sim -- etcd`.

/** Seeds that other tests do not use; their plans are as they come. */
const SEEDS = Array.from({ length: 6 }, (_, i) => 900_002 + i);
const SLOW_SEEDS = SEEDS.filter((seed) => seed !== 900_006);
/** Each once found a fault around a change of charters. */
const REGRESSIONS = [55, 423, 849, 1018];

for (const seed of [...SEEDS, ...REGRESSIONS])
  test(`seed ${seed} breaks no law, and everything settles`, {
    tags: SLOW_SEEDS.includes(seed) ? ["slow"] : [],
  }, async () => {
    const { findings, transactions } = await runPlan(drawPlan(seed));
    expect(findings).toEqual([]);
    expect(transactions.confirmed + transactions.aborted).toBeGreaterThan(0);
  });

test("a seed decides everything: its trace is the same to the byte", async () => {
  const lines: string[][] = [[], []];
  const digests: string[] = [];
  for (const into of lines)
    digests.push((await runPlan(drawPlan(900_050), { onLine: (line) => into.push(line) })).digest);
  expect(lines[1]).toEqual(lines[0]);
  expect(digests[1]).toBe(digests[0]);
  const other = await runPlan(drawPlan(900_051));
  expect(other.digest).not.toBe(digests[0]);
});

/** All trustees are honest, and each votes on each transaction at its time. */
function unanimous({ seed, trustees, threshold, transactions, clocks }: Plan): Plan {
  const casts = transactions.flatMap((tx) =>
    clocks.map((_, node) => ({ ...tx, node, mistake: null })),
  );
  return calmPlan({ seed, trustees, threshold, casts });
}

test.each<{ kinds: FaultKind[] }>([
  { kinds: [] },
  { kinds: ["node-clock-60s-off", "node-double"] },
])("honest trustees that are all needed confirm everything, under $kinds", async ({ kinds }) => {
  const plan = unanimous(drawPlan(900_060));
  const { findings, transactions } = await runPlan({
    ...plan,
    threshold: plan.trustees,
    deadlineMs: 30_000,
    faults: kinds.map((kind, id) => faultOf(kind, 5_000, 20_000, { id, target: id, salt: id })),
  });
  expect(findings).toEqual([]);
  expect(transactions).toEqual({ confirmed: plan.transactions.length, aborted: 0 });
});

/** Each digit is one trustee's vote. They come 200 ms apart. */
const ballot = (txId: string, atMs: number, digits: string): Plan["casts"] =>
  digits.split("").map((digit, node) => {
    return { txId, node, value: BigInt(digit), atMs: atMs + 200 * node, mistake: null };
  });

test("an abort that rests on a ban is not stored too early", async () => {
  const casts = [...ballot("wrong", 1_000, "7778"), ...ballot("split", 4_000, "778")];
  const rules = { policy: "strict-abort", settleMs: 1_000, deadlineMs: 10_000 } as const;
  const { findings, transactions } = await runPlan(
    calmPlan({ trustees: 4, threshold: 3, casts, ...rules }),
  );
  expect([findings, transactions]).toEqual([[], { confirmed: 0, aborted: 2 }]);
});

test("a split after a change of the threshold is not final too early", async () => {
  // No successor keeps this threshold.
  const faults = [faultOf("epoch-change", 1_000, 1, { id: 0 })];
  const casts = ballot("split", 15_000, "12345");
  const { findings, transactions } = await runPlan(
    calmPlan({ trustees: 5, threshold: 5, casts, faults, stormMs: 25_000 }),
  );
  expect([findings, transactions]).toEqual([[], { confirmed: 0, aborted: 1 }]);
});

/** The first of these plans that breaks a law with the mutant: this law, if one is named. */
async function hunt(name: string, plans: readonly Plan[], law?: string) {
  for (const plan of plans) {
    const { findings } = await runPlan(plan, { mutant: findMutant(name) });
    const finding = findings.find((one) => one.law === (law ?? one.law));
    if (finding !== undefined) return { plan, law: finding.law };
  }
  return expect.fail(`${name} is not found`);
}

const PLANS = Array.from({ length: 80 }, (_, i) => drawPlan(i + 1));

// A hunt leaves out the first seeds where they are known to miss its mutant.
test.each([
  ["recorded-before-commit", 1],
  ["count-before-vote", 1],
  ["ban-without-evidence", 3],
  ["threshold-minus-one", 2],
  ["send-before-commit", 2],
])("the mutant %s is found within a few seeds", async (name, first) => {
  await hunt(name, PLANS.slice(first - 1, 8));
});

test("a vote that is published before its journal is synced is found in one seed", async () => {
  const plan = PLANS.find(({ storeLies }) => !storeLies);
  await hunt("publishes-before-journal", [plan], "what is sent was stored");
});

test.each([
  ["signature-unchecked", "the contract holds what trustees voted"],
  ["outcomes-forgotten", "one outcome a transaction"],
  ["contract-not-read", "what is said for good is true"],
  ["charters-of-etcd", "charters are the contract's"],
])("under an etcd that lies, the mutant %s breaks the law that %s", async (name, law) => {
  const lying = PLANS.filter(({ storeLies }) => storeLies);
  await hunt(name, lying, law);
});

/** Two transactions while requests to etcd are lost, beside two faults that do no harm. */
function withLostRequests(drawn: Plan): Plan {
  const transactions = drawn.transactions.slice(0, 2).map((tx) => ({ ...tx, atMs: 1_000 }));
  const kinds = ["rpc-slow", "etcd-request-lost", "pg-slow"] as const;
  const faults = kinds.map((kind, id) => faultOf(kind, 950, 4_000, { id, extent: 0.9 }));
  return { ...unanimous({ ...drawn, transactions }), stormMs: 6_000, faults };
}

test("a failing plan is cut down to the fault that it needs, and fails again from the file", async () => {
  const name = "unknown-taken-for-success";
  const { plan, law } = await hunt(name, PLANS.slice(0, 40).map(withLostRequests));
  const shrunk = await shrink(plan, law, findMutant(name), 20);
  expect(shrunk.faults.map(({ kind }) => kind)).toEqual(["etcd-request-lost"]);
  const read = parsePlanFile(
    planFileText({ version: 1, mutant: name, findings: [], plan: shrunk }),
  );
  expect(read.plan).toEqual(shrunk);
  await hunt(name, [read.plan], law);
});

test("cutting down keeps what is needed together and nothing else", async () => {
  const all = Array.from({ length: 23 }, (_, i) => i);
  const needed = [3, 4, 17];
  const kept = await fewest(all, async (items) => needed.every((one) => items.includes(one)));
  expect(kept).toEqual(needed);
});

test("a fault can be left out without another one changing", () => {
  const faults = drawFaults(7, 200, 60_000);
  expect(new Set(faults.map(({ id }) => id)).size).toBe(200);
  expect(drawFaults(7, 200, 60_000)).toEqual(faults);
  const kinds = new Set(drawFaults(7, 5_000, 60_000).map(({ kind }) => kind));
  expect(kinds.size).toBe(FAULT_KINDS.length);
});

test.each([
  ["not json", "it is not JSON"],
  ["{}", "it is not a plan of this simulator's version"],
  ['{"version":1,"plan":{}}', "it holds no whole plan"],
])("a file that is no plan is refused with the reason: %s", (text, reason) => {
  expect(() => parsePlanFile(text)).toThrow(reason);
});
