import { expect, test } from "vitest";
import { shippedFiles } from "../../../scripts/lib/package-files.mjs";
import { deadLinks } from "../../kit/dead-links.ts";
import { read, REPOSITORY } from "./lint.ts";

test("each link in a page of the package leads to a file of the package", () => {
  const files = shippedFiles();
  expect(deadLinks(REPOSITORY, files)).toEqual([]);
  const withoutOne = files.filter((file) => file !== "docs/start/install.md");
  expect(deadLinks(REPOSITORY, withoutOne)).toContain("README.md: docs/start/install.md");
});

test("the package names no other package, so an upgrade changes no version in a user's project", () => {
  const fields = Object.keys(JSON.parse(read("package.json")));
  expect(fields.filter((field) => /dependencies/i.test(field))).toEqual([]);
});
