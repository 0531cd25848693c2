import { readFileSync } from "node:fs";
import { expect } from "vitest";

const PAGE = new URL("../../../docs/reference/benchmarks.md", import.meta.url);

/** Prints a row of figures, rounded to three digits, and expects the page of benchmarks to have it. */
export function expectPublished(labels: readonly string[], figures: readonly bigint[]): void {
  const cells = figures.map((gas) => gas.toLocaleString("en", { maximumSignificantDigits: 3 }));
  const row = `| ${[...labels, ...cells].join(" | ")} |`;
  console.log(row);
  const isPublished = readFileSync(PAGE, "utf8").split("\n").includes(row);
  expect.soft(isPublished, `docs/reference/benchmarks.md lacks the row ${row}`).toBe(true);
}
