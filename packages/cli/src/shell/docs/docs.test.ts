import { expect, test } from "vitest";
import { done, failure, quorate } from "../../testing/fixtures.ts";

test("the manual's pages are listed, and found by each spelling", async () => {
  expect(await done("docs")).toMatch(/^start\/install +Install$/m);
  for (const name of ["start/install", "install", "docs/start/install.md"])
    expect(await done("docs", name)).toMatch(/^# Install\n/);
});

test("a section comes with its subsections, and without the next one", async () => {
  const text = await done("docs", "build/command-line#a-file-of-votes");
  expect(text).toMatch(/^## A file of votes\n[^]*### Repeat a file/);
  expect(text).not.toContain("## Export results");
});

test("an unknown page or section is answered with those that exist", async () => {
  expect(await quorate("docs", "../README")).toEqual(failure(2, "start/install"));
  expect(await quorate("docs", "install#gone")).toEqual(failure(2, "your-own-chain"));
});

test("the archive's pages are found like the manual's", async () => {
  expect(await done("docs", "migrate.md#old-ids")).toMatch(/^## Old ids\n/);
});
