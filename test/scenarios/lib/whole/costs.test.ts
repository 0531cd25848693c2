import { expect, test } from "vitest";
import { costsBetween, LIMIT, RATE } from "./costs.ts";

const mark = (atMs, ids, [a, b], submitter, Anvil) => ({
  atMs,
  ids,
  cpuMs: { nodes: { a, b }, servers: { submitter }, around: { Anvil } },
  work: { calls: ids / 2 },
});
const FROM = mark(5_000, 100, [900, 100], 50, 10);

test("costs count only what lies between the marks", () => {
  expect(costsBetween(FROM, mark(15_000, 2_100, [1_900, 4_100], 2_050, 8_010))).toEqual({
    [RATE]: 200,
    [LIMIT]: 500,
    "CPU ms an id: all": 7.5,
    "CPU ms an id: nodes": 2.5,
    "CPU ms an id: submitter": 1,
    "CPU ms an id: Anvil": 4,
    "% of a core: busiest node": 40,
    "% of a core: idlest node": 10,
    "% of a core: submitter": 20,
    "% of a core: Anvil": 80,
    "an id: calls": 0.5,
  });
});

test("a server that is busier than each node sets the limit", () => {
  expect(costsBetween(FROM, mark(15_000, 2_100, [1_900, 4_100], 5_050, 10))[LIMIT]).toBe(400);
});
