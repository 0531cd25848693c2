import { expect, test } from "vitest";
import { SourceSettingError } from "../errors.ts";
import { accumulate, coverageOf, describeOverlap, undeclaredOverlaps } from "./overlap.ts";

const event = "Sent(uint8 indexed a, uint8 indexed b)";
const route = (consumer, source) =>
  coverageOf({
    source: { chainId: 1, address: "vault", event, startBlock: 0, ...source },
    destination: { chainId: 2, consumer },
  });
const where = (filter) => ({ where: filter });
const UNINDEXED = { event: "Sent(uint8,uint8)" };

test.each([
  ["source.event", { event: "not an event" }],
  ["source.where.c", where({ c: 1 })],
])("a wrong %s is refused by its name", (setting, source) => {
  expect(() => route("x", source)).toThrow(SourceSettingError);
  expect(() => route("x", source)).toThrow(setting);
});

test.each([
  ["overlap if they spell one event differently", {}, UNINDEXED, 1],
  ["overlap if only one knows the indexed arguments", where({ a: 1 }), UNINDEXED, 1],
  ["are apart with different events", {}, { event: "Other()" }, 0],
  ["are apart on different chains", {}, { chainId: 3 }, 0],
  ["are apart with different contracts", {}, { address: "other" }, 0],
  ["overlap in a single block", { endBlock: 9 }, { startBlock: 9 }, 1],
  ["are apart if one starts after the other's end", { endBlock: 9 }, { startBlock: 10 }, 0],
  ["overlap if they filter different arguments", where({ a: 1 }), where({ b: 2 }), 1],
  ["overlap in a single value", where({ a: [1, 2] }), where({ a: [2, 3] }), 1],
  [
    "are apart if one argument has no common value",
    where({ a: 1, b: 1 }),
    where({ a: 1, b: 2 }),
    0,
  ],
  ["may overlap if either declares it", { sharedWith: ["y"] }, {}, 0],
  ["may not overlap by declaring a third consumer", { sharedWith: ["z"] }, {}, 1],
])("two routes %s", (_, x, y, count) => {
  const both = [route("x", x), route("y", y)];
  for (const own of both) expect(undeclaredOverlaps(own, both)).toHaveLength(count);
});

test.each([
  ["is new for a new route", undefined, {}, true],
  ["is old if nothing has changed", {}, {}, false],
  ["is old if only a later argument is filtered", where({ b: 1 }), where({ b: 1 }), false],
  ["is new after a lower start", { startBlock: 1 }, {}, true],
  ["is new after a higher end", { endBlock: 9 }, {}, true],
  ["is new after a filter is removed", where({ b: 1 }), {}, true],
  ["is new after a filter gains a common value", where({ a: 1 }), where({ a: [1, 2] }), true],
  ["is old if the filter had all common values", where({ a: [1, 2] }), where({ a: 1 }), false],
  [
    "is old if no added block is common",
    { startBlock: 5, endBlock: 9 },
    { startBlock: 5, endBlock: 9 },
    false,
  ],
])("an overlap %s", (_, before, source, isNew) => {
  const other = route("y", source);
  const found = undeclaredOverlaps(route("x"), [other], before && route("x", before));
  expect(found).toEqual([{ other, isNew }]);
});

test("an overlap is old if an unchanged filter meets a route that knows no indexed arguments", () => {
  const own = route("x", where({ a: 1 }));
  expect(undeclaredOverlaps(own, [route("y", UNINDEXED)], own)).toMatchObject([{ isNew: false }]);
});

test.each([
  ["is its first coverage at first", undefined, { startBlock: 9 }, { startBlock: 9 }],
  ["keeps a start that is raised", { startBlock: 3 }, { startBlock: 9 }, { startBlock: 3 }],
  ["takes a start that is lowered", { startBlock: 9 }, { startBlock: 3 }, { startBlock: 3 }],
  ["takes the new end", { endBlock: 9 }, { endBlock: 5 }, { endBlock: 5 }],
  ["keeps the values of both filters", where({ a: 1 }), where({ a: [1, 2] }), where({ a: [1, 2] })],
  ["keeps a value that is replaced", where({ a: 1 }), where({ a: 2 }), where({ a: [1, 2] })],
  ["ignores a filter that is added", {}, where({ a: 1 }), {}],
  ["drops a filter that is removed", where({ a: 1 }), {}, {}],
])("what a route may ever have accepted %s", (_, before, now, ever) => {
  const { filter, ...rest } = accumulate(before && route("x", before), route("x", now));
  const { filter: expectedFilter, ...expected } = route("x", ever);
  expect(rest).toEqual(expected);
  for (const at of [0, 1]) expect(filter[at] ?? null).toEqual(expectedFilter[at] ?? null);
});

test.each([
  [
    "the first free block, if the other route ends first",
    {},
    { endBlock: 41 },
    /startBlock\D+42\b/,
  ],
  ["an end block, if neither route has one", {}, {}, /source\.endBlock/],
  ["an end block, if the other route ends later", { endBlock: 41 }, {}, /source\.endBlock/],
])("the remedy for an overlap is %s", (_, own, other, remedy) => {
  expect(describeOverlap(route("x", own), route("y", other), "a file")).toMatch(remedy);
});

test("an overlap is described with the blocks of both routes", () => {
  const own = route("x", { startBlock: 17 });
  const text = describeOverlap(own, route("y", { startBlock: 23, endBlock: 41 }), "a file");
  expect(text.match(/\d+|Infinity/g)).toEqual(["17", "23", "41", "42"]);
});
