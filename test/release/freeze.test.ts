import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { freeze, planRelease } from "./lib/freeze.ts";
import { CURRENT, LISTED, RELEASED } from "./lib/releases.ts";

const OLD = "a".repeat(40);
const json = (value) => `${JSON.stringify(value, null, 2)}\n`;

/** A repository that has released 1.8.0, and works on 1.9.0. */
function repository() {
  const root = scratchFile("repository");
  const read = (file) => readFileSync(join(root, file), "utf8");
  const write = (file, text) => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  };
  const git = (...args) => execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim();
  const commit = () => {
    git("add", "-A");
    git("-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "-qm", "work");
  };
  write("package.json", json({ version: "1.8.0" }));
  git("init", "-q");
  commit();
  write("package.json", json({ version: "1.9.0", dependencies: { other: "1.9.0" } }));
  write("CHANGELOG.md", "## 1.9.0\n\nNot released yet.\n\n- More.\n");
  write("page.md", "Since 1.9.0, run quorate:1.9.0.\n");
  write("test/release/next-exports.txt", "# Names\n@quorate/core early\n@quorate/core late\n");
  const released = { version: "1.8.0", commit: OLD, features: [] };
  write("test/release/releases.json", json([released, { version: "1.9.0", commit: null }]));
  commit();
  const writeFixtures = async () =>
    write("test/release/fixtures/1.9.0/surface.txt", "export @quorate/core early\n");
  return { root, read, write, git, commit, writeFixtures };
}

test("a release is listed with its commit, and the next one can follow", async () => {
  const { root, read, git, commit, writeFixtures } = repository();
  const head = git("rev-parse", "HEAD");
  await freeze(root, planRelease(root, { version: "1.9.0" }), writeFixtures);
  expect(JSON.parse(read("test/release/releases.json"))).toMatchObject([
    { commit: OLD },
    { version: "1.9.0", commit: head },
    { version: "1.10.0", commit: null },
  ]);
  expect(read("CHANGELOG.md")).toBe(
    `## 1.10.0\n\nNot released yet.\n\n## 1.9.0\n\nCommit ${head}.\n\n- More.\n`,
  );
  expect(read("package.json")).toBe(json({ version: "1.10.0", dependencies: { other: "1.9.0" } }));
  expect(read("page.md")).toBe("Since 1.9.0, run quorate:1.10.0.\n");
  expect(read("test/release/next-exports.txt")).toBe("# Names\n@quorate/core late\n");
  commit();
  expect(() => planRelease(root, { version: "1.9.0" })).toThrow(`it is commit ${head}`);
  expect(planRelease(root, { version: "1.10.0", next: "2.0.0" }).next).toBe("2.0.0");
});

test("bad input is refused with its reason, and changes nothing", () => {
  const { root, write, git } = repository();
  for (const [request, reason] of [
    [{ version: "1.8.0" }, `1.8.0 is used: it is commit ${OLD}`],
    [{ version: "v1.9" }, "is no version"],
    [{ version: "2.0.0" }, "calls itself 1.9.0"],
    [{ version: "1.9.0", next: "1.8.1" }, "--next must be a version after 1.9.0"],
    [{ version: "1.9.0", commit: "nowhere" }, "nowhere is no commit"],
    [{ version: "1.9.0", commit: "HEAD~" }, "HEAD~ calls itself 1.8.0"],
  ])
    expect(() => planRelease(root, request)).toThrow(reason);
  expect(git("status", "--porcelain")).toBe("");
  for (const file of ["untracked.ts", "page.md"]) {
    write(file, "changed");
    expect(() => planRelease(root, { version: "1.9.0" })).toThrow(file);
  }
});

test("a commit of another branch is refused, though it has the right version", () => {
  const { root, write, git, commit } = repository();
  git("checkout", "-qb", "other");
  write("page.md", "Never merged.\n");
  commit();
  git("checkout", "-q", "-");
  const request = { version: "1.9.0", commit: "other" };
  expect(() => planRelease(root, request)).toThrow("other is no commit of this branch");
});

test("fixtures that fail halfway leave nothing behind", async () => {
  const { root, git, writeFixtures } = repository();
  const failing = () => writeFixtures().then(() => Promise.reject(new Error("no cluster")));
  const freezing = freeze(root, planRelease(root, { version: "1.9.0" }), failing);
  await expect(freezing).rejects.toThrow("no cluster");
  expect(git("status", "--porcelain")).toBe("");
});

test("the list, the changelog and every package agree on versions and commits", () => {
  const read = (file) => readFileSync(join(CURRENT.root, file), "utf8");
  const sections = [...read("CHANGELOG.md").matchAll(/^## (.+)\n\n([^.]+)\./gm)].toReversed();
  expect(sections.map(([, version, state]) => [version, state])).toEqual([
    ...RELEASED.map(({ version, commit }) => [version, `Commit ${commit}`]),
    [CURRENT.version, "Not released yet"],
  ]);
  expect(LISTED.at(-1)).toMatchObject({ version: CURRENT.version, commit: null });
  const manifests = globSync("{.,packages/*}/package.json", { cwd: CURRENT.root });
  expect(manifests.filter((file) => JSON.parse(read(file)).version !== CURRENT.version)).toEqual(
    [],
  );
});
