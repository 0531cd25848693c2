import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { NewFiles } from "./owners.ts";

const USER = 4_321;

/** Root's directory, in which `home` is the user's. */
function stage() {
  const top = fs.mkdtempSync(join(tmpdir(), "quorate-owners-"));
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const at = (path) => join(top, path);
  const write = (path) => {
    fs.mkdirSync(dirname(at(path)), { recursive: true });
    fs.writeFileSync(at(path), "", { mode: 0o600 });
  };
  fs.mkdirSync(at("home"));
  fs.chownSync(at("home"), USER, USER);
  const roots = () =>
    fs
      .readdirSync(top, { recursive: true, encoding: "utf8" })
      .filter((path) => fs.lstatSync(at(path)).uid === 0)
      .toSorted();
  return { at, write, roots };
}

describe.runIf(process.getuid() === 0)("root's new files", () => {
  test.each([
    ["home", ["home/key", "home/blocks/deep/log.db"]],
    ["home/a/b/out.json", ["home/a/b/out.json"]],
    ["home/relay.db", ["home/relay.db", "home/relay.db-wal", "home/relay.deposits.db"]],
    [".", ["home/key"]],
  ])("at %s go to the directory's owner", (tracked, written) => {
    const { at, write, roots } = stage();
    const files = new NewFiles([at(tracked)]);
    for (const path of written) write(path);
    expect(roots()).not.toEqual([]);
    files.handOver();
    expect(roots()).toEqual([]);
  });

  test("go to the owner of an empty directory that they replace", () => {
    const { at, write, roots } = stage();
    const files = new NewFiles([at("home")]);
    write("draft/key");
    fs.renameSync(at("draft"), at("home"));
    files.handOver();
    expect(roots()).toEqual([]);
  });

  test("stay root's under another name, behind a link, and in a directory for all users", () => {
    const { at, write, roots } = stage();
    const files = new NewFiles([at("home/out.json"), at("home/folder")]);
    for (const path of ["home/other.json", "own/key", "home/folder/shared/key"]) write(path);
    fs.symlinkSync(at("own/key"), at("home/folder/link"));
    fs.chmodSync(at("home/folder/shared"), 0o1777);
    files.handOver();
    expect(roots()).toEqual(["home/folder/shared/key", "home/other.json", "own", "own/key"]);
  });

  test("do not include an older file, or a secret that root shares with a group", () => {
    const { at, write, roots } = stage();
    write("home/old");
    vi.spyOn(Date, "now").mockReturnValueOnce(Date.now() + 60_000);
    new NewFiles([at("home")]).handOver();
    const files = new NewFiles([at("home/shared")]);
    write("home/shared");
    fs.chownSync(at("home/shared"), 0, USER);
    fs.chmodSync(at("home/shared"), 0o640);
    files.handOver();
    expect(roots()).toEqual(["home/old", "home/shared"]);
  });
});
