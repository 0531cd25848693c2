// The CPU time and memory of each operation on a list, beside OpenZeppelin's library. No node runs.

import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { bytesToHex, keccak256, utf8 } from "@quorate/core";
import type { Step, StepResult } from "./list-step.ts";
import { type Part, rounded, table } from "./part.ts";

const PROGRAM = join(import.meta.dirname, "list-step.ts");
/** About the young generation of the node's thread for documents. */
const LIKE_THE_NODE = ["--max-semi-space-size=5"];
/** The library takes minutes, and gigabytes, for a million rows. */
const LIBRARY_ROWS_MAX = 100_000;
const PROOFS = 10_000;
const ROWS_PER_WRITE = 10_000;

const LABELS: Readonly<Record<Exclude<Step, "other">, string>> = {
  library: "@openzeppelin/merkle-tree: CSV to root",
  csv: "CSV to root, stored list and index",
  jsonLines: "JSON Lines to root, stored list and index",
  verify: "verify and index a peer's list",
  proofs: `${PROOFS} rows with their proofs`,
  rows: "compare two lists",
  lines: "compare the two CSV files by line",
  publish: "write the static files",
};

export const lists: Part = {
  name: "lists",
  question: "What does a list cost, from its file to its root, proofs and differences?",
  minutesMax: 20,
  async measure({ directory, signal, say }, { ids: sizes = [1_000, 100_000, 1_000_000] }) {
    const rows: Record<string, number | string>[] = [];
    const lines: string[] = [];
    const problems: string[] = [];
    for (const size of sizes) {
      const folder = join(directory, String(size));
      await writeInputs(folder, size);
      const run = async (step: Step): Promise<StepResult> => {
        const flags = step === "library" ? [] : LIKE_THE_NODE;
        const args = ["--conditions=@quorate/source", ...flags, PROGRAM, step, folder];
        const { stdout } = await promisify(execFile)(process.execPath, args, { signal });
        const result: StepResult = JSON.parse(stdout);
        if (step === "other") return result;
        const { cpuMs, addedMiB } = result;
        rows.push({ rows: size, step: LABELS[step], "CPU, ms": cpuMs, "added MiB": addedMiB });
        say(JSON.stringify(rows.at(-1)));
        return result;
      };

      const csv = await run("csv");
      await writeFile(join(folder, "summary.json"), JSON.stringify(csv.answer));
      const library = size <= LIBRARY_ROWS_MAX ? await run("library") : null;
      const results = [csv, library ?? csv, await run("jsonLines"), await run("verify")];
      if (new Set(results.map(({ answer }) => (answer as { root: string }).root)).size > 1)
        problems.push(`the roots of ${size} rows differ`);
      if ((await run("proofs")).answer !== PROOFS) problems.push(`a row of ${size} was not found`);
      for (const step of ["other", "rows", "lines", "publish"] as const) await run(step);
      if (library !== null)
        lines.push(
          `${size} rows of CSV take ${rounded(csv.cpuMs / library.cpuMs)} of the library's time.`,
        );
      await rm(folder, { recursive: true });
    }
    return { figures: { lists: { rows } }, lines: [...table(rows), "", ...lines], problems };
  },
};

/** An address with its checksum, which is the dearest to read, and an amount of about 20 digits. */
function rowOf(index: number): { readonly address: string; readonly amount: bigint } {
  const random = hash("sha256", String(index));
  const digits = random.slice(0, 40);
  const checksum = bytesToHex(keccak256(utf8(digits)));
  const address = digits.replaceAll(/[a-f]/g, (letter, at: number) =>
    checksum.charAt(at) >= "8" ? letter.toUpperCase() : letter,
  );
  return { address: `0x${address}`, amount: BigInt(`0x${random.slice(47)}`) };
}

async function writeInputs(folder: string, size: number): Promise<void> {
  function* text(head: string, lineOf: (address: string, amount: bigint, index: number) => string) {
    yield head;
    for (let first = 0; first < size; first += ROWS_PER_WRITE)
      yield Array.from({ length: Math.min(ROWS_PER_WRITE, size - first) }, (_, at) => {
        const { address, amount } = rowOf(first + at);
        return `${lineOf(address, amount, first + at)}\n`;
      }).join("");
  }
  const head = "address,amount\n";
  const files = {
    "list.csv": text(head, (address, amount) => `${address},${amount}`),
    "other.csv": text(head, (address, amount, at) => `${address},${at === size - 1 ? 1 : amount}`),
    "list.jsonl": text("", (address, amount) => JSON.stringify({ address, amount: `${amount}` })),
    "keys.json": JSON.stringify(
      Array.from({ length: PROOFS }, (_, at) => rowOf(at % size).address),
    ),
  };
  await mkdir(folder, { recursive: true });
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
}
