import { expect, test } from "vitest";
import { shippedFiles } from "../../scripts/lib/package-files.mjs";
import { deadLinks } from "../lib/dead-links.ts";
import { REPOSITORY } from "./lint.ts";

test("each link in a page of the package leads to a file of the package", () => {
  const files = shippedFiles();
  expect(deadLinks(REPOSITORY, files)).toEqual([]);
  const withoutOne = files.filter((file) => file !== "docs/start/install.md");
  expect(deadLinks(REPOSITORY, withoutOne)).toContain("README.md: docs/start/install.md");
});
