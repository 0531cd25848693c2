import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { fixturesOf, readGzipped } from "./lib/fixtures.ts";
import { freeze, INSTALLED_COMMIT, planRelease } from "./lib/freeze.ts";
import { changedSince, productOf } from "./lib/product.ts";
import { CURRENT, LATEST, LISTED } from "./lib/releases.ts";
import { setVersion, withoutDev } from "./lib/versions.ts";

const OLD = "a".repeat(40);
const OLD_SECTION = `## 1.8.0\n\nCommit ${OLD}.\n`;
const json = (value) => `${JSON.stringify(value, null, 2)}\n`;

/** A repository that has released 1.8.0, and whose newest commit turns 1.9.0-dev into 1.9.0. */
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
  write("package.json", json({ version: "1.9.0-dev", dependencies: { other: "1.9.0" } }));
  write("CHANGELOG.md", `## 1.9.0\n\nNot released yet.\n\n- More.\n\n${OLD_SECTION}`);
  write("README.md", `npm install "git+file://$PWD#${OLD}"\n`);
  write("page.md", "Since 1.9.0, run quorate:1.9.0-dev.\n");
  for (const file of ["surface.txt", "product.json.gz", "data.tar.gz"])
    write(`test/upgrade/fixtures/1.8.0/${file}`, "of 1.8.0\n");
  git("init", "-q");
  const released = { version: "1.8.0", commit: OLD, features: [] };
  write("test/upgrade/releases.json", json([released, { version: "1.9.0", commit: null }]));
  commit();
  setVersion(root, "1.9.0");
  commit();
  const writeFixtures = async () =>
    write("test/upgrade/fixtures/1.9.0/surface.txt", "command quorate vote\n");
  return { root, read, write, git, commit, writeFixtures };
}

test("a release is named by its commit, and keeps its version until work goes on", async () => {
  const { root, read, git, commit, writeFixtures } = repository();
  const head = git("rev-parse", "HEAD");
  const product = productOf(root);
  const listed = () => JSON.parse(read("test/upgrade/releases.json"));
  expect(read("CHANGELOG.md")).toBe(`## 1.9.0\n\n- More.\n\n${OLD_SECTION}`);

  await freeze(root, planRelease(root, { version: "1.9.0" }), writeFixtures);
  const released = [{ commit: OLD }, { version: "1.9.0", commit: head }];
  const sections = `## 1.9.0\n\nCommit ${head}.\n\n- More.\n\n${OLD_SECTION}`;
  expect(listed()).toMatchObject(released);
  expect(read("CHANGELOG.md")).toBe(sections);
  expect(read("README.md")).toBe(`npm install "git+file://$PWD#${head}"\n`);
  const fixtures = globSync("*/*", { cwd: join(root, "test/upgrade/fixtures") });
  expect(fixtures.toSorted()).toEqual(["1.8.0/data.tar.gz", "1.9.0/surface.txt"]);
  expect(changedSince(product, root)).toEqual([]);
  commit();
  expect(() => planRelease(root, { version: "1.9.0" })).toThrow(`it is commit ${head}`);

  for (const next of ["1.10.0", "1.9.1"]) {
    const version = `${next}-dev`;
    setVersion(root, version);
    expect(listed()).toMatchObject([...released, { version: next, commit: null }]);
    expect(read("CHANGELOG.md")).toBe(`## ${next}\n\nNot released yet.\n\n${sections}`);
    expect(read("package.json")).toBe(json({ version, dependencies: { other: "1.9.0" } }));
    expect(read("page.md")).toBe(`Since 1.9.0, run quorate:${version}.\n`);
    expect(() => planRelease(root, { version: next })).toThrow(`release -- version ${next}`);
  }
});

test.each([
  ["CHANGELOG.md", "## 1.9.0\n\nNot released yet.\n", 'must not say "Not released yet."'],
  ["CHANGELOG.md", OLD_SECTION, "must have a section 1.9.0"],
  ["README.md", "npm install quorate\n", "must have an npm install line"],
])("a commit is refused if its %s is %j", (file, text, reason) => {
  const { root, write, commit } = repository();
  write(file, text);
  commit();
  expect(() => planRelease(root, { version: "1.9.0" })).toThrow(reason);
});

test("bad input is refused with its reason, and changes nothing", () => {
  const { root, write, git } = repository();
  for (const [request, reason] of [
    [{ version: "1.8.0" }, `1.8.0 is used: it is commit ${OLD}`],
    [{ version: "v1.9" }, "is not a release's version"],
    [{ version: "2.0.0" }, "calls itself 1.9.0"],
    [{ version: "1.9.0-dev" }, "is not a release's version"],
    [{ version: "1.9.0", commit: "nowhere" }, "nowhere is no commit"],
    [{ version: "1.9.0", commit: "HEAD~" }, "HEAD~ calls itself 1.9.0-dev"],
  ])
    expect(() => planRelease(root, request)).toThrow(reason);
  expect(() => setVersion(root, "1.9.0-rc1")).toThrow("is not a version");
  expect(() => setVersion(root, "1.8.0-dev")).toThrow("1.8.0 is released already");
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

test("a product file that is edited, added or removed is found without git, but not a test or a page", () => {
  const { root, write } = repository();
  rmSync(join(root, ".git"), { recursive: true });
  const files = ["contracts/Removed.sol", "packages/a/src/edited.ts", "deploy/helm/added.yaml"];
  const [removed, edited, added] = files;
  for (const file of [removed, edited]) write(file, "released");
  const product = productOf(root);
  rmSync(join(root, removed));
  const others = ["packages/a/src/a.test.ts", "packages/a/dist/a.js", "deploy/README.md"];
  for (const file of [edited, added, ...others]) write(file, "changed");
  expect(changedSince(product, root)).toEqual(files);
});

test("only the last release's product has that release's version", () => {
  const changed = changedSince(readGzipped(fixturesOf(LATEST).product), CURRENT.root);
  const advice = `The product has changed since ${LATEST.version}. Run npm run release -- version NEXT-dev`;
  expect(CURRENT.version === LATEST.version ? changed : [], advice).toEqual([]);
});

test("the list, the changelog, the README and every package agree on versions and commits", () => {
  const read = (file) => readFileSync(join(CURRENT.root, file), "utf8");
  const isDev = CURRENT.version.endsWith("-dev");
  // `release version` removes the remark only as a paragraph of its own.
  const upcoming = isDev ? "Not released yet." : "";
  const sections = read("CHANGELOG.md").matchAll(/^## (.+)\n\n(Commit \w+|Not released yet.*|)/gm);
  expect([...sections].toReversed().map(([, version, state]) => [version, state])).toEqual(
    LISTED.map(({ version, commit }) => [version, commit === null ? upcoming : `Commit ${commit}`]),
  );
  expect(LISTED.at(-1)).toMatchObject({
    version: withoutDev(CURRENT.version),
    ...(isDev && { commit: null }),
  });
  expect(INSTALLED_COMMIT.exec(read("README.md"))?.[0]).toBe(LATEST.commit);
  const manifests = globSync("{.,packages/*}/package.json", { cwd: CURRENT.root });
  expect(manifests.filter((file) => JSON.parse(read(file)).version !== CURRENT.version)).toEqual(
    [],
  );
});
