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

/** The pages of release 0.5.0 by folder. They include those of all earlier releases. */
const RELEASED = {
  build: "adapters clients consumers observer relay upgrade-programs",
  internals: "architecture decisions dependencies formats retirement trustees-log",
  operate:
    "bridge cluster costs etcd hosting kubernetes ledger migrate other-setups recovery security tasks theft trustee trustees-order upgrade",
  reference:
    "api benchmarks evidence files glossary limits metrics polling queries rules settings tested",
  start: "concepts install tutorial",
};

test.each(Object.entries(RELEASED))(
  "each released page of %s is still found, with and without its folder",
  async (folder, pages) => {
    for (const page of pages.split(" ")) {
      const text = await done("docs", `${folder}/${page}`);
      expect(text).toMatch(/^#+ \w/);
      expect(await done("docs", page)).toBe(text);
    }
  },
);

test.each([
  ["operate/migrate", "# Migrate from the pre-charter release"],
  ["migrate.md#old-ids", "## Old ids"],
  ["operate/upgrade#what-differs-from-010", "## What differs from 0.1.0"],
  ["operate/theft#recover", "## Recover"],
  ["bridge", "# Run a bridge"],
  ["build/consumers#replace-a-consumer", "## Replace a consumer"],
  ["other-setups#observer-and-relay", "## systemd"],
  ["clients#python", "## Python with SQLite"],
  ["clients#curl", "## curl and other languages"],
  ["build/clients#a-file-of-votes", "## A file of votes"],
  ["reference/api#overload", "## Overload"],
  ["polling", "## Polling"],
  ["upgrade#roll-back", "## Roll back"],
])("the released name %s leads to the same text after a move", async (name, heading) => {
  expect((await done("docs", name)).split("\n")[0]).toBe(heading);
});
