import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LIMITS } from "@quorate/core";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** Most constants are private to their module, so the source is read. Each is a product of numbers and `LIMITS`. */
function sizeOf(constant: string, source: string): number {
  const [name, field] = constant.split(".");
  const pattern = field
    ? `const ${name} = \\{[^]*?\\b${field}: ([^,}\\n]+)`
    : `const ${name} = ([^;]+);`;
  const [, product = ""] = new RegExp(pattern).exec(source) ?? [];
  return product
    .split("*")
    .map((factor) => factor.trim().replaceAll("_", ""))
    .map((factor) => LIMITS[factor.replace("LIMITS.", "")] ?? Number.parseInt(factor, 10))
    .reduce((a, b) => a * b);
}

test("each size in the table of limits is that of its constant", () => {
  const [, tables] = read("docs/reference/limits.md").split("\n## Queues and batches\n");
  const lines = tables.match(/^\| (?!Limit \|).*$/gm);
  const rows = lines.map((line) => {
    const [, size, constant, path] = /\| ([\d,]+) \|.*\| `(.+)` \| `(.+)` \|$/.exec(line);
    return { constant, path, size: Number(size.replaceAll(",", "")) };
  });
  expect(rows).toEqual(rows.map((row) => ({ ...row, size: sizeOf(row.constant, read(row.path)) })));
});
