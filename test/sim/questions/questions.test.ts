import { valueOf } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { runFairWeather } from "./lib/fair-weather.ts";
import { forgeVotes } from "./lib/faulty.ts";
import { LAWS } from "./lib/laws.ts";
import { runScene } from "./lib/scenes.ts";
import { runStorm } from "./lib/storm.ts";
import { inWorld } from "./lib/world.ts";

// The short version of `npm run sim -- questions`.

const SEEDS = [14, 17, 3];
const FAIR_SEEDS = [1, 6, 11];
/** What the storms of each mode must have had between them. */
const EVENTS = [
  "agreed questions",
  "results after a retry",
  "corrections",
  "confirmations",
  "withdrawals",
  "votes of recipes",
  "forged frames",
  "crashes",
  "lost files",
  "charters",
];

describe.each([
  { mode: "etcd", events: [...EVENTS, "rollbacks"] },
  { mode: "bft", events: EVENTS },
] as const)("in $mode mode", ({ mode, events }) => {
  test("storms break no law, and a seed repeats its run", async () => {
    const runs = [];
    for (const seed of SEEDS) runs.push(await runStorm({ mode, seed }));
    expect(runs.filter(({ broken }) => broken.length > 0)).toEqual([]);
    expect(events.filter((event) => !runs.some(({ counts }) => counts[event]))).toEqual([]);
    expect(await runStorm({ mode, seed: SEEDS[0] })).toEqual(runs[0]);
  });

  test("in fair weather no trustee is banned, however corrections cross the votes", async () => {
    const runs = [];
    for (const seed of FAIR_SEEDS) runs.push(await runFairWeather({ mode, seed }));
    expect(runs.filter(({ broken }) => broken.length > 0)).toEqual([]);
    expect(runs.some(({ counts }) => counts["results after a retry"])).toBe(true);
  });

  test.for([
    ["a late backend's value gives the result on the first attempt", "late backends"],
    ["no node votes while a ready trustee is offline", "offline supporter"],
    ["a late vote leaves no attempt without an outcome", "late vote"],
    ["a question gets its result after two charters in a row", "two charters"],
    ["a hold lasts until the dissenter corrects or withdraws its value", "correction"],
    ["a withdrawal that no node has heard still ends its hold", "unheard withdrawal"],
    ["t confirmations overrule a dissenter", "confirmations"],
    ["one trustee that is always wrong holds no later question", "outlier"],
    ["every node reports a late value that differs", "late dissent"],
    ["an early vote costs one attempt, and no ban", "early vote"],
    ["an abort that becomes final after a purge leads to a retry", "purged votes"],
    ["a proven double voter holds nothing", "double voter"],
    ["false readiness does not use up the attempts before the expiry", "false readiness"],
    ["the first record is the result, whichever attempt has it", "plain votes"],
    ["questions get their results beside the recipe of 0.6.0", "recipes"],
    ["votes on every attempt use up none, and fill no store", "malicious trustee"],
    ["a question names the supporter that its attempt excludes", "excluded supporter"],
    ["double votes on every attempt use up none", "double votes on every attempt"],
  ])("%s", async ([, scene]) => {
    expect((await runScene(scene, { mode, seed: 1 })).broken).toEqual([]);
  });
});

test.for([
  ["a rollback of etcd gives no aborted attempt a result", "rollback"],
  ["a vote that was altered in etcd is not taken for dissent", "altered vote"],
])("%s", async ([, scene]) => {
  expect((await runScene(scene, { mode: "etcd", seed: 1 })).broken).toEqual([]);
});

test("under rules version 2, upgraded nodes compare their values too", async () => {
  expect((await runScene("correction", { mode: "bft", seed: 1, version: 2 })).broken).toEqual([]);
});

test("the laws notice a double vote in an honest trustee's name", async () => {
  const { broken } = await inWorld({ mode: "etcd", seed: 1 }, async (world) => {
    await world.startAll();
    const names = [world.laws.newName("twice")];
    for (const value of [7, 8]) forgeVotes(world, world.seats[0], names, valueOf(value), [1]);
  });
  expect(broken).toEqual([`${LAWS.double}: node-001 signs a second value for twice:1`]);
});
