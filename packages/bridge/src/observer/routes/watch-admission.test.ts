import { writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { coverageOf } from "../../deposits/rules/overlap.ts";
import { EVENT, VAULT } from "../../deposits/testing/entry.ts";
import { RouteAdmission } from "./route-admission.ts";
import { RouteHistory } from "./route-history.ts";
import { WatchAdmission } from "./watch-admission.ts";

const [OLD, NEXT] = ["0a", "0b"].map((byte) => `0x${byte.repeat(20)}`);
const TWICE = expect.stringMatching(/approves no hold.*paid twice/);

/** The new route is listed first. The old one ends at block 100. */
function setUp(standalone: boolean, changeOfNext = {}) {
  const routeOf = (consumer, source) => ({
    source: { chainId: 1, address: VAULT, event: EVENT, startBlock: 0, ...source },
    destination: { chainId: 2, consumer },
    watch: { standalone },
  });
  const next = routeOf(NEXT, changeOfNext);
  const old = routeOf(OLD, { endBlock: 100 });
  const stateFile = scratchFile("observer.db");
  const voting = new RouteAdmission([stateFile]);
  const watches = new WatchAdmission([next, old], voting);
  const objections = (firstOfNext = 0) =>
    [watches.enrol(next, firstOfNext), watches.enrol(old, 0)].map((objection) => objection());
  const history = new RouteHistory(dirname(stateFile));
  return { next, old, voting, watches, objections, history };
}

describe("beside an observer", () => {
  test("only the route that may vote gets approvals", () => {
    const { next, old, voting, history, objections } = setUp(false);
    history.storeRoute("served", coverageOf(old));
    for (const route of [next, old]) voting.enrol(coverageOf(route), history);
    expect(objections()).toEqual([TWICE, null]);
    expect(objections(101)).toEqual([null, null]);
  });

  test("routes that were both served keep their approvals", () => {
    const { next, old, history, objections } = setUp(false);
    for (const route of [next, old]) history.storeRoute("served", coverageOf(route));
    expect(objections()).toEqual([null, null]);
  });

  test("a route that failed to open yields to the others", () => {
    const { old, voting, history, objections } = setUp(false);
    voting.enrol(coverageOf(old), history);
    expect(objections()).toEqual([TWICE, null]);
  });

  test("a damaged history stops approvals, and throws nothing", () => {
    const { history, objections } = setUp(false, { startBlock: 101 });
    writeFileSync(history.path, "not a database".repeat(100));
    expect(objections()).toEqual(Array(2).fill(expect.stringContaining("cannot rule out")));
  });
});

describe("without a node", () => {
  test("neither of two overlapping routes gets approvals", () => {
    expect(setUp(true).objections()).toEqual([TWICE, TWICE]);
  });

  test.each([
    ["starts after the old one", { startBlock: 101 }, 0],
    ["has a guard that starts after the old one", {}, 101],
    ["declares the overlap", { sharedWith: [OLD] }, 0],
  ])("both get approvals if the new route %s", (_, change, firstSourceBlock) => {
    expect(setUp(true, change).objections(firstSourceBlock)).toEqual([null, null]);
  });

  test("a basic guard, which never asks for approval, still ends an apparent overlap", () => {
    const { next, old, watches } = setUp(true);
    const objectionToOld = watches.enrol(old, 0);
    expect(objectionToOld()).toEqual(TWICE);
    watches.enrol(next, 101);
    expect(objectionToOld()).toBeNull();
  });

  test("an invalid filter stops only its own route", () => {
    expect(setUp(true, { where: { amount: 1 } }).objections()).toEqual([
      expect.stringContaining("source.where"),
      null,
    ]);
  });
});
