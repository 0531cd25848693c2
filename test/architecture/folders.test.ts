import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { checkFolders, readImportGraph } from "./check-folders.ts";

const REPOSITORY = fileURLToPath(new URL("../../", import.meta.url));
const engine = (name: string): string => `packages/engine/src/${name}.ts`;

test("the folders of this repository keep their rules", () => {
  const graph = readImportGraph(REPOSITORY);
  expect(graph.get(engine("wire-node"))).toContain(engine("voting/vote-pipeline"));
  expect(checkFolders(graph)).toEqual([]);
});

const crowd = Object.fromEntries(Array.from({ length: 21 }, (_, i) => [`voting/f${i}`, []]));

test.for<[what: string, imports: Record<string, string[]>, says: string]>([
  ["a crowded folder", crowd, "21 source files"],
  ["a circle of three", { a: ["b"], b: ["c"], c: ["a"] }, "a circle"],
  ["a node's step that uses the submitter's", { "voting/a": ["sending/b"] }, "may not import"],
  ["a step that uses the wiring", { "voting/a": ["trustee-node"] }, "may not import"],
  ["a folder without a rule", { "new/a": ["util/job"] }, "new may not import"],
  ["test support in the product", { a: ["testing/world"] }, "only tests may"],
])("%s is caught", ([, imports, says]) => {
  const graph = Object.entries(imports).map(
    ([file, to]) => [engine(file), to.map(engine)] as const,
  );
  expect(checkFolders(new Map(graph))).toEqual([expect.stringContaining(says)]);
});
