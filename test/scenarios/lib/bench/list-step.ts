// One step of the `lists` benchmark, in a process of its own so that its peak memory can be told.
// usage: list-step.ts STEP DIRECTORY. It prints a `StepResult`.

import { createReadStream, readFileSync } from "node:fs";
import { join } from "node:path";
import { StandardMerkleTree } from "@openzeppelin/merkle-tree";
import { hashesCompiled, type ListSummary, PAYOUT_TYPES, unwrap } from "@quorate/core";
import {
  countDifferences,
  diffDocuments,
  findRow,
  hashList,
  saveList,
  writePublishedList,
} from "@quorate/platform/files/lists";

export interface StepResult {
  readonly cpuMs: number;
  /** The peak of resident memory, above that before the step. */
  readonly addedMiB: number;
  /** What the step has computed. */
  readonly answer: unknown;
}

const [step = "", directory = ""] = process.argv.slice(2);
const path = (name: string): string => join(directory, name);
const json = (name: string): unknown => JSON.parse(readFileSync(path(name), "utf8"));
const filesOf = (name: string) => ({
  listPath: path(`${name}.list`),
  indexPath: path(`${name}.index`),
});
const save = async (name: string): Promise<ListSummary> =>
  unwrap(await saveList(createReadStream(path(name)), filesOf(name)));
const stored = filesOf("list.csv");
const types = PAYOUT_TYPES;

const STEPS = {
  library: async () => {
    const lines = readFileSync(path("list.csv"), "utf8").trim().split("\n").slice(1);
    const rows = lines.map((line) => line.split(","));
    return { root: StandardMerkleTree.of(rows, [...types]).root };
  },
  csv: () => save("list.csv"),
  jsonLines: () => save("list.jsonl"),
  other: () => save("other.csv"),
  verify: async () =>
    unwrap(await hashList(createReadStream(stored.listPath), { types, ...stored })),
  proofs: async () => {
    const { root } = json("summary.json") as ListSummary;
    let found = 0;
    for (const key of json("keys.json") as string[])
      if (unwrap(await findRow(stored, { root, types, key })) !== null) found++;
    return found;
  },
  rows: () => countDifferences(stored, filesOf("other.csv")),
  lines: () => diffDocuments(path("list.csv"), path("other.csv"), { limit: 100 }),
  publish: () =>
    writePublishedList(stored, path("site"), { summary: json("summary.json") as ListSummary }),
} satisfies Record<string, () => Promise<unknown>>;

export type Step = keyof typeof STEPS;

await hashesCompiled();
const residentBefore = process.memoryUsage.rss();
const before = process.cpuUsage();
const answer = await STEPS[step as Step]();
const { user, system } = process.cpuUsage(before);
const addedMiB = (process.resourceUsage().maxRSS * 1024 - residentBefore) / 2 ** 20;
const result: StepResult = { cpuMs: (user + system) / 1_000, addedMiB, answer };
console.log(JSON.stringify(result));
