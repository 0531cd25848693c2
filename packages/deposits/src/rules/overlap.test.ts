import { expect, test } from "vitest";
import { accumulate, coverageOf, undeclaredOverlaps } from "./overlap.ts";

const event = "Sent(uint8 indexed a, uint8 indexed b)";
const route = (consumer, source) =>
  coverageOf({
    source: { chainId: 1, address: "vault", event, startBlock: 0, ...source },
    destination: { chainId: 2, consumer },
  });

test.each([
  [{}, { event: "Sent(uint8,uint8)" }, 1],
  [{}, { event: "Other()" }, 0],
  [{}, { chainId: 3 }, 0],
  [{}, { address: "other" }, 0],
  [{ endBlock: 9 }, { startBlock: 9 }, 1],
  [{ endBlock: 9 }, { startBlock: 10 }, 0],
  [{ where: { a: 1 } }, { where: { b: 2 } }, 1],
  [{ where: { a: [1, 2] } }, { where: { a: [2, 3] } }, 1],
  [{ where: { a: 1, b: 1 } }, { where: { a: 1, b: 2 } }, 0],
  [{ sharedWith: ["y"] }, {}, 0],
  [{ sharedWith: ["z"] }, {}, 1],
])("routes with %j and %j have %i undeclared overlaps", (x, y, count) => {
  const both = [route("x", x), route("y", y)];
  for (const own of both) expect(undeclaredOverlaps(own, both)).toHaveLength(count);
});

test.each([
  [{}, false],
  [{ startBlock: 1 }, true],
  [{ endBlock: 9 }, true],
  [{ where: { b: 1 } }, true],
])("an overlap is new only if the route is wider than before, with %j", (before, isNew) => {
  const found = undeclaredOverlaps(route("x"), [route("y")], route("x", before));
  expect(found).toMatchObject([{ isNew }]);
});

test("a raised start and a changed filter do not free logs that may be paid", () => {
  const first = { where: { a: 1 }, endBlock: 5 };
  const ever = accumulate(route("x", first), route("x", { where: { a: 2 }, startBlock: 9 }));
  expect(undeclaredOverlaps(route("y", first), [ever])).toHaveLength(1);
});
